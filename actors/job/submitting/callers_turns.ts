/**
 * CallersTurns: the entries of `JobSpec.callersTurns`. An ordered key is `QUEUE KEY`, and a unique key has no queue.
 * Names of queues have no spaces.
 * @module
 */
import type { JobSpec } from "../spec.ts";

export type OrderedKey = Pick<JobSpec, "queue" | "concurrencyKey">;

export function turnOf({ queue, concurrencyKey }: OrderedKey): string {
  return `${queue} ${concurrencyKey}`;
}

export function uniqueTurnOf(uniqueKey: string): string {
  return ` ${uniqueKey}`;
}

/** That of the nearest caller is last. */
export function callersOrderedKeys({ callersTurns = [] }: JobSpec): OrderedKey[] {
  return [...new Set(callersTurns)].flatMap((turn) => {
    const at = turn.indexOf(" ");
    return at > 0 ? { queue: turn.slice(0, at), concurrencyKey: turn.slice(at + 1) } : [];
  });
}

/** There is one at most, because children have none of their own. */
export function callersUniqueKey({ callersTurns }: JobSpec): string | undefined {
  return callersTurns?.find((turn) => turn.startsWith(" "))?.slice(1);
}

/** The job's own unique key, or that of its caller if it is a retried undo that the key observes (unique.Q13). */
export function uniqueKeyOf(spec: JobSpec): string | undefined {
  return spec.uniqueKey ?? (spec.observer && callersUniqueKey(spec));
}

/** The key in which the job takes its place, if it takes one. */
export function orderedKeyOf(spec: JobSpec): OrderedKey {
  return spec.retakesTurn && callersOrderedKeys(spec)[spec.retakenTickets?.length ?? 0] || spec;
}
