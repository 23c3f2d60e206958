/**
 * JobFilter: the options that choose jobs, for lists and for commands on many.
 * @module
 */
import type { Values } from "../command.ts";
import { RANGE_OPTIONS, timeRange } from "./time_range.ts";

/** The options, but `--state`, which some commands imply. */
export const FILTER = [
  "name",
  "queue",
  "tag",
  "concurrency-key",
  "schedule",
  "flow",
  "failure",
  "waiting-for",
  "search",
  ...RANGE_OPTIONS,
] as const;

/** What they mean in a filter. */
export const FILTER_MEANINGS = {
  queue: "only jobs in this queue",
  tag: "only jobs with this tag",
  "concurrency-key": "only jobs with this concurrency key",
  timezone: "time zone for dates and times; default: this machine's",
} as const;

/** The API's fields, and how times were understood. Throws when one cannot be read. */
export function jobFilter(values: Values) {
  const { state, name, queue, tag, schedule: scheduleId, flow: flowId, failure, search } = values;
  const concurrencyKey = values["concurrency-key"];
  const { notes, ...range } = timeRange(values);
  return {
    filter: {
      state,
      name,
      queue,
      tag: tag?.at(-1),
      concurrencyKey,
      scheduleId,
      flowId,
      failure,
      waitingFor: values["waiting-for"],
      search,
      ...range,
    },
    notes: notes.map((note) => `jobs created ${note}`),
  };
}
