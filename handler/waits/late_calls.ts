/**
 * LateCalls: warns of a branch that calls a step or wait after its job was suspended.
 *
 * Intuition: that branch was awaiting something that `ctx` can't see, and the job may now wait for ever for what the
 * step would have done. The attempt is over, so its job's log can't say so.
 * @module
 */
import { JSON, Map } from "../attempt/primordials.ts";

/** Between two warnings of one handler. */
const WARN_EVERY_MS = 60_000;

export interface LateCall {
  readonly jobId: string;
  readonly handler: string;
  /** Of the step or wait. */
  readonly name: string;
}

/** One for each worker or sandbox. */
export class LateCalls {
  readonly #warnedAtMs = new Map<string, number>();

  constructor(private readonly warn: (call: LateCall) => void) {}

  note(call: LateCall, nowMs: number): void {
    if (nowMs - (this.#warnedAtMs.get(call.handler) ?? -Infinity) < WARN_EVERY_MS) return;
    this.#warnedAtMs.set(call.handler, nowMs);
    this.warn(call);
  }
}

export function lateCallText({ jobId, handler, name }: LateCall): string {
  return `job ${jobId} (${handler}) was suspended before one of its branches came to ` +
    `${JSON.stringify(name)}, which now can't begin until the job's wait has ended. That branch ` +
    "awaited something outside of steps, such as a limiter, a timer or I/O: move that into a step";
}
