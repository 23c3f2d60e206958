/**
 * Submission: the job that operands and options ask for, for `submit` and for schedules.
 * @module
 */
import { given, readJson, readNumber, type Values } from "../command.ts";
import { JOB_FIELD_OPTIONS } from "../../services/import/job_fields.ts";
import type { OptionName } from "../options.ts";
import type { ReadText } from "../world.ts";

/** The options that say when a single job runs; a schedule says so itself. */
export const TIME_OPTIONS = ["delay", "run-at"] as const satisfies readonly OptionName[];

/** The options that add the payload to a list, which a schedule can't do. */
export const ITEM_OPTIONS = [
  "collect-key",
  "collect-wait",
  "collect-size",
] as const satisfies readonly OptionName[];

/** The options that say how a job is to be run. */
export const JOB_OPTIONS: readonly OptionName[] = (Object.keys(JOB_FIELD_OPTIONS) as OptionName[])
  .filter((name) => ![...TIME_OPTIONS, ...ITEM_OPTIONS].some((one) => one === name)).concat(
    "retry-inherit",
    "whole-list",
  );

/** What they mean for a job, where that is not what they mean elsewhere. */
export const JOB_MEANINGS = {
  expires: "cancel the job if it has not started this long after it is due",
} as const;

/** What a submission is made of. */
export interface Submitted {
  readonly name: string;
  readonly payload: string | undefined;
  readonly values: Values;
  readonly readText: ReadText;
}

/** The body of a submission; the API validates it. Throws when a number or the payload cannot be read. */
export function submission(
  { name, payload, values, readText }: Submitted,
): Record<string, unknown> {
  const job = fieldsOf(values);
  if (payload !== undefined) job["payload"] = readJson("PAYLOAD", payload, readText);
  if (values["whole-list"]) {
    const other = ITEM_OPTIONS.find((option) => values[option] !== undefined);
    if (other !== undefined) {
      throw new Error(
        `--whole-list can't be used with --${other}, which makes the payload an item`,
      );
    }
    job["collect"] = false;
  }
  return { name, ...job, ...sharedKey(values), ...signalOf({ name, payload, values, readText }) };
}

function signalOf({ payload, values, readText }: Submitted): object {
  const { signal: name, body, follow } = values;
  if (name !== undefined && follow) {
    throw new Error(
      "--follow can't be used with --signal: a job's result is no answer to one signal, which " +
        "a later job may get. To watch the job, use `orrery logs ID --follow`",
    );
  }
  if (body === undefined) return name === undefined ? {} : { signal: { name } };
  if (name === undefined) throw new Error("--body is that of a signal: name it with --signal");
  if (body === "-" && payload === "-") {
    throw new Error("PAYLOAD and --body can't both be read from stdin: give one as JSON or @FILE");
  }
  return { signal: { name, body: readJson("--body", body, readText) } };
}

/** The fields that options name, within others where they lie there. */
export function fieldsOf(values: Values): Record<string, unknown> {
  const job: Record<string, unknown> = {};
  for (const [option, { field, form }] of Object.entries(JOB_FIELD_OPTIONS)) {
    const value = values[option as keyof typeof JOB_FIELD_OPTIONS];
    if (value === undefined) continue;
    const read = form === "number" ? readNumber(option, String(value)) : value;
    const [outer = "", inner] = field.split(".");
    job[outer] = inner === undefined ? read : { ...job[outer] as object, [inner]: read };
  }
  if (values["retry-inherit"]) job["retry"] = { ...job["retry"] as object, inherit: true };
  return job;
}

/** The key that the job shares, and its rule. */
function sharedKey(values: Values): Record<string, unknown> {
  const { unique, window, debounce, wait, throttle, every } = values;
  const onConflict = values["on-conflict"];
  const maxWait = values["max-wait"];
  const shared = values.shared || undefined;
  return {
    ...(unique !== undefined && { unique: given({ key: unique, window, onConflict, shared }) }),
    ...(debounce !== undefined && { debounce: given({ key: debounce, wait, maxWait, shared }) }),
    ...(throttle !== undefined && { throttle: given({ key: throttle, every, shared }) }),
  };
}
