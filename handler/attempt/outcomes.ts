/**
 * AttemptOutcomes: the outcomes of attempts that do not end by themselves.
 * @module
 */
import {
  type Exceeded,
  NO_LIMITS,
  type TimeLimits,
  timeoutError,
} from "../../actors/job/attempt/time_limits.ts";
import { isPostponed } from "../../actors/job/attempt/postponement.ts";
import type { AttemptOutcome, OrderedStopReason } from "../../actors/job/attempt/attempt.ts";

/** The outcome of an attempt that was stopped for `reason`. */
export function stopped(reason: StopReason, limits: TimeLimits): AttemptOutcome {
  switch (reason) {
    case "timeout":
    case "idle":
      return { kind: "timeout", error: timeoutError(limits, reason) };
    case "cancelled":
    case "deadline":
      return { kind: "cancelled" };
    case "drain":
      return interrupted("the node is draining");
  }
}

/**
 * The outcome of an attempt that reported `said`; `reason`: why it had been asked to stop, if it was. A postponement
 * also counts during a drain.
 */
export function endOf(
  said: AttemptOutcome,
  { reason, limits }: {
    readonly reason: StopReason | null | undefined;
    readonly limits: TimeLimits;
  },
): AttemptOutcome {
  if (!reason || reason === "drain" && isPostponed(said)) return said;
  return stopped(reason, limits);
}

/** It ended for a reason outside of it. */
export function interrupted(why: string): AttemptOutcome & { readonly kind: "interrupted" } {
  return {
    kind: "interrupted",
    error: { name: "Interrupted", message: `the attempt was interrupted: ${why}` },
  };
}

/** It was sent back before its handler was called. */
export function neverBegan(why: string): AttemptOutcome {
  return { ...interrupted(why), begun: false };
}

/** No sandbox began it in time: its job waits for one. */
export const NO_SANDBOX: AttemptOutcome = {
  ...interrupted("no sandbox was ready for it"),
  begun: false,
  noWorker: true,
};

/** The outcome of an attempt that was stopped for `reason` before its handler was called. */
export function stoppedBefore(reason: StopReason, limits = NO_LIMITS): AttemptOutcome {
  return reason === "drain" ? neverBegan("the node is draining") : stopped(reason, limits);
}

/** Its sandbox or host ended, for an unknown reason. */
export function lost(why: string): AttemptOutcome & { readonly kind: "lost" } {
  return { kind: "lost", error: { name: "AttemptLost", message: `the attempt was lost: ${why}` } };
}

/** It did something that ended its sandbox, while no other attempt could have done it. */
export function broke(name: string, message: string): AttemptOutcome {
  return { kind: "error", error: { name, message }, retryable: true };
}

/**
 * Its host ended. `neighbour`: other attempts in it are suspected, so that this one is not blamed (executor.E3).
 * `alone`: only this attempt can be the cause; otherwise the loss does not count against its job.
 */
export function hostDied(
  exit: { readonly memory: boolean; readonly description: string },
  { alone, neighbour, heapMiB }: {
    readonly alone: boolean;
    readonly neighbour: boolean;
    readonly heapMiB: number;
  },
): AttemptOutcome {
  if (neighbour) return interrupted(`another attempt caused the crash: ${exit.description}`);
  if (!alone) return { ...lost(exit.description), shared: true };
  if (!exit.memory) return lost(exit.description);
  return broke(
    "MemoryLimitExceeded",
    `the handler's process was stopped for exceeding its memory limit of ${heapMiB} MiB`,
  );
}

/** From the signal that asks an attempt to stop until its end, if its handler sets no `grace`, ms. */
export const GRACE_MS = 5_000;
/** Why an attempt is to stop. */
export type StopReason = Exceeded | OrderedStopReason;

/** What the `reason` of an attempt's aborted signal says. A deadline is a cancellation, and an idle timeout a timeout. */
export function abortOf(
  why: StopReason,
): { message: string; reason: Exclude<StopReason, "deadline" | "idle"> } {
  const reason = why === "deadline" ? "cancelled" : why === "idle" ? "timeout" : why;
  const cause = why === "deadline" ? ", because the job's sla.cancelAfter has run out" : "";
  return { message: `the attempt was aborted: ${reason}${cause}`, reason };
}
