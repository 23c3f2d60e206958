/**
 * RetriedUndo: no key waits for an undo that has failed. So if it is retried, it takes the ordered keys of its callers
 * itself, in the order in which they took them, and then its own.
 *
 * Intuition: a job has one place at a time. So the undo keeps the ticket of each turn that it has got but the last, and
 * answers that key's calls until it has wound down. Like a caller, it so holds one key while it waits for another
 * (../../order/deadlock_driver.ts).
 * Not here: a unique key (services/jobs/unique_retry.ts), and joining and leaving (../../order/turns.ts).
 * @module
 */
import { withBody } from "../commands/respec.ts";
import type { JobSpec } from "../spec.ts";
import { type JobChange, type JobStep, withState } from "../step.ts";
import { callersOrderedKeys, turnOf } from "./callers_turns.ts";
import { isUndoId } from "./child_ids.ts";

type IsOrdered = (queue: string) => boolean;

/** `step`, in which an undo that runs again, or is moved afterwards, no longer counts on its callers' turns. */
export function outOfCallersTurn(
  step: JobStep,
  { before, context }: JobChange,
  isOrdered: IsOrdered,
): JobStep {
  const job = step.state;
  if (job.finishedAtMs !== null || job.spec.callersTurns === undefined) return step;
  const { retakesTurn, retakenTickets } = before.spec;
  // One that is winding down still has its places.
  const isRetried = before.finishedAtMs !== null && !before.turn && !retakenTickets;
  const isMoved = (retakesTurn || retakenTickets) && turnOf(before.spec) !== turnOf(job.spec);
  if (!isRetried && !isMoved || !isUndoId(context.id)) return step;
  const isInTurn = job.spec.callersTurns.includes(turnOf(job.spec));
  const own: JobSpec = isInTurn ? { ...job.spec, keyOrigin: "caller" } : job.spec;
  const spec = isRetried ? withRetaken(own, [], isOrdered) : own;
  return withBody(withState(step, { ...job, spec }));
}

/** The spec of a retried undo that has the turns of its callers' first keys with these tickets. */
export function withRetaken(
  { retakesTurn: _, retakenTickets: __, ...spec }: JobSpec,
  tickets: readonly string[],
  isOrdered: IsOrdered,
): JobSpec {
  const left = callersOrderedKeys(spec).slice(tickets.length);
  const next = left.findIndex(({ queue }) => isOrdered(queue));
  const retakenTickets = [...tickets, ...left.slice(0, Math.max(next, 0)).map(() => "")];
  return {
    ...spec,
    ...(next >= 0 && { retakesTurn: true }),
    ...(retakenTickets.length > 0 && { retakenTickets }),
  };
}
