/**
 * JobSignals: what has become of the signals that were sent to a job by its unique key, for `orrery get`.
 * @module
 */
import type { Job } from "../../sdk/typescript/client.ts";
import type { Answer } from "../command.ts";

/** The lines of a job's card. Those that are null aren't shown. */
export function signalFields(job: Answer): Record<string, string | null> {
  const { id, finishedAt, signals } = job as unknown as Job;
  if (signals === undefined) return {};
  const { unread, interrupted, predecessor, successor } = signals;
  const fate = finishedAt === null ? "" : `; orrery logs ${id} says who gets them`;
  return {
    unreadSignals: unread === 0 ? null : `${unread}${fate}`,
    interruptedSignal: interrupted && `${interrupted}, which it may still have been handling`,
    predecessor,
    successor,
  };
}
