/**
 * SignalStops: the unique keys of one list that get no more of its signals, because an earlier one may not have arrived.
 *
 * Invariant: client.SS1. No signal of a list overtakes an earlier one of its key that its sender may want to repeat.
 * @module
 */
import type { ItemProblem } from "./bulk.ts";
import { isOutcomeUnknown } from "./failures.ts";
import type { Attempt } from "./requester.ts";

/** The problem of a signal that is held back. */
const BEHIND_STOP: ItemProblem = {
  status: 503,
  title: "Not sent",
  detail: "an earlier signal of its key was not accepted; send both again in their order",
};

/** The outcome of such a signal. `attempt`: the one that it has had in a batch, which didn't accept it. */
export function behindStop(attempt: Attempt<unknown> | undefined, idempotencyKey: string) {
  const problem = BEHIND_STOP;
  return attempt && (attempt.kind !== "refused" || isOutcomeUnknown(attempt.problem.status))
    ? { kind: "unknown", id: null, problem, idempotencyKey } as const
    : { kind: "refused", problem } as const;
}

/** Tells whether a signal that was refused with `status` may be accepted later, as when a mailbox was full. */
export function stopsKey(status: number): boolean {
  return status === 429 || status >= 500;
}
