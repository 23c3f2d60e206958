/**
 * Weight: the weights that a queue can have, in the API and in the configuration.
 * @module
 */
import { hasAnyLimit, hasAnyRate, type QueueLimits } from "../limiter/limits.ts";
import type { QueueState } from "./state.ts";

/** A queue takes its turns in a row, so another may wait for this many of its starts. */
export const WEIGHT_MAX = 100;

/** Why a weight is refused. */
export const WEIGHT_RULE = `must be a whole number from 1 to ${WEIGHT_MAX}. ` +
  "To give a queue fewer turns, raise the weights of the others; to give it none, pause it. " +
  "For strict priority, put the jobs into one queue and give them priorities";

/** Undefined: the queue gets its weight. `isAlone`: the cluster has one node. */
export function limitedWeightWarning(
  queue: QueueLimits & Pick<QueueState, "name" | "weight" | "perKey">,
  { sharesSlots, isAlone }: { readonly sharesSlots: boolean; readonly isAlone: boolean },
): string | undefined {
  if ((queue.weight ?? 1) === 1) return undefined;
  const advice =
    "To be sure of its share, give the other queues a concurrency below your number of slots";
  if (hasAnyRate(queue)) {
    return `the queue "${queue.name}" has a weight and a rate. It can get fewer starts than its ` +
      "weight says even far below that rate, because it loses turns when more slots come free " +
      `at once than its burst allows. ${advice}`;
  }
  if (queue.perKey.ordered) {
    return `the queue "${queue.name}" has a weight and perKey.ordered. It can get fewer starts ` +
      "than its weight says, because it loses turns until the next job of a key is ready, above " +
      `all while few of its keys have jobs. ${advice}`;
  }
  const causes = [
    hasAnyLimit(queue) && "limits",
    sharesSlots && "a namespace with slots",
  ].filter(Boolean);
  if (isAlone || causes.length === 0) return undefined;
  return `the queue "${queue.name}" has a weight and ${causes.join(" and ")}, and the cluster ` +
    "has several nodes. It can get fewer starts than its weight says, because it loses turns " +
    `while the nodes agree on which of its jobs may start. ${advice}`;
}

/** The message for an unknown field of a queue, if it asks for a queue that always goes first. */
export function refusalOfPriority(field: string): string | undefined {
  if (!/^(priority|strict|strict[_-]?priority)$/i.test(field)) return undefined;
  return `unknown field; queues have a weight of up to ${WEIGHT_MAX}, but no strict priority. ` +
    "For that, put the jobs into one queue and give them priorities";
}
