/**
 * LimitWarnings: tells in the log that a limit of the node slows work down, once a minute while that lasts.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { LogFields } from "./log.ts";

const AGAIN_MS = 60_000;

export interface LimitWarningOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly log: (level: "warn", message: string, fields: LogFields) => void;
}

/** Returns the function to call with whatever has reached the limit. `limit`: its name in docs/reference/capacity.md. */
export function limitWarning(
  { clock, log }: LimitWarningOptions,
  limit: string,
  messageOf: (subject: string) => string,
): (subject: string) => void {
  let toldMs = -Infinity;
  return (subject) => {
    if (clock.monotonicMs() - toldMs < AGAIN_MS) return;
    toldMs = clock.monotonicMs();
    log("warn", messageOf(subject), { event: "limit.reached", limit });
  };
}
