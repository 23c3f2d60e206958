/**
 * JobUpdate: the command that changes a job which waits.
 * @module
 */
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { type Answer, jsonBody, orNull, readJson, type RequestCommand } from "../command.ts";
import { fieldsOf, JOB_OPTIONS } from "./submission.ts";

/** The path of a job. */
export function job(id = ""): string {
  return `/job/${encodeURIComponent(id)}`;
}

/** A job in one line. */
export function jobLine({ id, state, name, runAt, collected }: Answer): string {
  // Who may write but not read is told less.
  const parts = [id, state, name, runAt, listText(collected)];
  return parts.filter((part) => part !== undefined).join("  ");
}

/** A job's `collected` in words; undefined if it has none. */
export function listText(collected: unknown): string | undefined {
  if (collected === undefined) return undefined;
  const { key, count, size, open } = collected as NonNullable<Job["collected"]>;
  const items = open
    ? `collecting ${count} of ${size} items`
    : `${count} ${count === 1 ? "item" : "items"}`;
  // If values are hidden, so is the key.
  return key === null || key === undefined ? items : `${items} for ${JSON.stringify(key)}`;
}

/** `update`. */
export const UPDATE_COMMAND: RequestCommand = {
  takes: "ID",
  summary: "update a waiting job; options that you omit stay unchanged",
  options: [
    ...["run-at", "delay", "payload", "queue", "priority", "attempts", "timeout"] as const,
    ...["idle-timeout", "expires", "tag", "concurrency-key", "backoff"] as const,
    ...JOB_OPTIONS.filter((option) => option.startsWith("retry-")),
  ],
  meanings: {
    delay: "start after this delay from now",
    timeout: "timeout per attempt; none removes the job's own timeout",
    "idle-timeout": "end an attempt without progress for this long; none removes the job's own",
    expires: "cancel the job if it has not started by then; none removes the expiry",
    tag: "replace the job's tags; may be repeated",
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
        idleTimeout: orNull(values["idle-timeout"]),
        expires: orNull(expires),
        payload: payload === undefined ? undefined : readJson("--payload", payload, readText),
      }),
    };
  },
};
