/**
 * JobUpdate: the command that changes a job which waits.
 * @module
 */
import { type Answer, jsonBody, orNull, readJson, type RequestCommand } from "../command.ts";
import { fieldsOf, JOB_OPTIONS } from "./submission.ts";

/** The path of a job. */
export function job(id = ""): string {
  return `/job/${encodeURIComponent(id)}`;
}

/** A job in one line. */
export function jobLine({ id, state, name, runAt }: Answer): string {
  // Who may write but not read is told less.
  return [id, state, name, runAt].filter((part) => part !== undefined).join("  ");
}

/** `update`. */
export const UPDATE_COMMAND: RequestCommand = {
  takes: "ID",
  summary: "change a job that waits; what is not given stays",
  options: [
    ...["run-at", "delay", "payload", "queue", "priority", "attempts", "timeout"] as const,
    ...["expires", "tag", "concurrency-key", "backoff"] as const,
    ...JOB_OPTIONS.filter((option) => option.startsWith("retry-")),
  ],
  meanings: {
    delay: "start that much later than now",
    timeout: "the longest that an attempt may take; none: no limit of its own",
    expires: "cancel it unless it has begun by then; none: never",
    tag: "a tag, instead of those that it has; may be repeated",
  },
  examples: [
    "update order-7 --delay 2h --priority 9",
    `update order-7 --payload '{"customer":"c-18"}'`,
  ],
  request: ([id], values, readText) => {
    const { payload, timeout, expires } = values;
    return {
      method: "PATCH",
      path: job(id),
      show: jobLine,
      ...jsonBody({
        ...fieldsOf(values),
        timeout: orNull(timeout),
        expires: orNull(expires),
        payload: payload === undefined ? undefined : readJson("--payload", payload, readText),
      }),
    };
  },
};
