/**
 * FaultyStore: a store with injected faults, for the simulator and for tests.
 *
 * Intuition: a call to a store may be late, its answer may be late, either may be lost, or the store may refuse. A
 * function decides which, call by call; the wrapper uses no randomness and no clock of its own, so that a run can be
 * repeated.
 *
 * Whatever the plan, what the port promises holds: every code but `timeout` means that nothing was
 * applied. Delayed calls may overtake each other, as they may between connections.
 * @module
 */
import { delay } from "../async.ts";
import type { Clock } from "../clock.ts";
import { Fault, LockFault } from "../fault.ts";
import { BATCH_WRITES_MAX } from "../limits.ts";
import type { Store } from "./port.ts";
import { type StoreOp, wrapStore } from "./wrapped_driver.ts";

/** What happens to one call. An empty plan: nothing. */
export interface FaultPlan {
  /** How long the call takes to reach the store, ms. */
  readonly delayMs?: number;
  /** How long its answer takes, ms. With a time-out: how long the caller waits for it. */
  readonly replyDelayMs?: number;
  readonly fault?:
    /** Refused, nothing applied: unreachable, no space, reads only, a missing right. */
    | "unavailable"
    | "full"
    | "read-only"
    | "mismatch"
    /** Refused after a wait for a lock, nothing applied. */
    | "locked"
    /** Timed out; the call was lost. */
    | "timeout-before"
    /** Timed out; the call took effect, its answer was lost. */
    | "timeout-after"
    /** Timed out first; the call takes effect `lateMs` after that, unknown to the caller. */
    | "timeout-late";
  /** For `timeout-late`, ms. */
  readonly lateMs?: number;
  /** What the store says with a refusal. */
  readonly message?: string;
}

/** One call, as the deciding function sees it. */
export interface StoreCall {
  readonly op: StoreOp;
  /** Grows by one per call of this wrapper, from 1. */
  readonly call: number;
}

/** Decides the outcome of a call. */
export type DecideFault = (call: StoreCall) => FaultPlan;

/** The wrapper. Delays run on `clock`. */
export function faultyStore(
  inner: Store,
  { clock, decide }: { clock: Pick<Clock, "after">; decide: DecideFault },
): Store {
  let calls = 0;
  const wait = (ms = 0) => ms > 0 ? delay(ms, { clock }) : undefined;
  const store = wrapStore(inner, async (op, work) => {
    const plan = decide({ op, call: ++calls });
    // Without a delay the call is made in this turn, in its caller's order.
    if (plan.delayMs) await wait(plan.delayMs);
    switch (plan.fault) {
      case undefined: {
        const answer = await work();
        await wait(plan.replyDelayMs);
        return answer;
      }
      case "locked":
        await wait(plan.replyDelayMs);
        throw new LockFault(`store.${op}`, "injected");
      case "timeout-before":
        break;
      case "timeout-after":
        await work();
        break;
      case "timeout-late":
        clock.after((plan.replyDelayMs ?? 0) + (plan.lateMs ?? 0), () => {
          // No caller waits for this answer any more.
          work().catch(() => {});
        });
        break;
      default:
        throw new Fault(`store.${op}`, plan.fault, { message: plan.message ?? "injected" });
    }
    await wait(plan.replyDelayMs);
    throw new Fault(`store.${op}`, "timeout", { message: "injected" });
  });
  return { commitWritesMax: BATCH_WRITES_MAX, ...store };
}
