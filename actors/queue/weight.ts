/**
 * Weight: the weights that a queue can have, in the API and in the configuration.
 * @module
 */
import { hasAnyLimit, type QueueLimits } from "../limiter/limits.ts";
import type { QueueState } from "./state.ts";

/** A queue takes its turns in a row, so another may wait for this many of its starts. */
export const WEIGHT_MAX = 100;

/** Why a weight is refused. */
export const WEIGHT_RULE = `must be a whole number from 1 to ${WEIGHT_MAX}. ` +
  "To give a queue fewer turns, raise the weights of the others; to give it none, pause it. " +
  "For strict priority, put the jobs into one queue and give them priorities";

/** For a cluster of several nodes; undefined: the queue gets its weight there. */
export function limitedWeightWarning(
  queue: QueueLimits & Pick<QueueState, "name" | "weight" | "perKey">,
  { sharesSlots }: { readonly sharesSlots: boolean },
): string | undefined {
  const causes = [
    hasAnyLimit(queue) && "limits",
    queue.perKey.ordered && "perKey.ordered",
    sharesSlots && "a namespace with slots",
  ].filter(Boolean);
  if ((queue.weight ?? 1) === 1 || causes.length === 0) return undefined;
  return `the queue "${queue.name}" has a weight and ${causes.join(" and ")}, and the cluster ` +
    "has several nodes. It can get fewer starts than its weight says, because it loses turns " +
    "while the nodes agree on which of its jobs may start. To be sure of its share, give the " +
    "other queues a concurrency below your number of slots";
}

/** The message for an unknown field of a queue, if it asks for a queue that always goes first. */
export function refusalOfPriority(field: string): string | undefined {
  if (!/^(priority|strict|strict[_-]?priority)$/i.test(field)) return undefined;
  return `unknown field; queues have a weight of up to ${WEIGHT_MAX}, but no strict priority. ` +
    "For that, put the jobs into one queue and give them priorities";
}
