/**
 * WorkerDefaults: what a worker's `sdk` tells a node of its default time limits. The worker applies them itself.
 *
 * They are no fields of its declaration, because nodes of 0.10.0 would refuse every worker that has `defaults`.
 * @module
 */
import { IDLE_MARK, PARTLY_IDLE_MARK } from "../../runtime/defaults.ts";
import type { WorkerInfo } from "./protocol.ts";

type Worker = Pick<WorkerInfo, "sdk">;

const IDLE = RegExp(` (${IDLE_MARK}|${PARTLY_IDLE_MARK})(\\d+)(?: |$)`);

/** Tells whether this is a worker of 0.10.0 that lets the result of a step restart its default timeout. */
export function restartsTimeouts({ sdk }: Worker): boolean {
  return sdk?.includes("timeout/steps") ?? false;
}

/** The worker's `idleTimeout`. `isForAll`: none of its handlers declines it. */
export function defaultIdleTimeoutOf(
  { sdk }: Worker,
): { readonly ms: number; readonly isForAll: boolean } | undefined {
  const [, mark, ms] = IDLE.exec(sdk ?? "") ?? [];
  return ms === undefined ? undefined : { ms: Number(ms), isForAll: mark === IDLE_MARK };
}
