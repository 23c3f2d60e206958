/**
 * Search: a filter of jobs in the terms of the store, and whose jobs, schedules and flows are looked for.
 * @module
 */
import { label, queueOfTally } from "../../actors/job/codec.ts";
import { LABEL_PAST_DEADLINE } from "../../actors/job/stored/indexing.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import { FIND_ANY_MAX } from "../../runtime/limits.ts";
import type { FindQuery } from "../../runtime/store/port.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { JobFilter, Within } from "./requests.ts";

/** The labels and the span of time that `filter` asks for, except for `waitingFor` (find/waiting_for.ts). */
export function searchOf(filter: JobFilter): Pick<FindQuery, "labels" | "fromMs" | "toMs"> {
  const labels: string[] = [];
  if (filter.state !== undefined) labels.push(label.state(filter.state));
  if (filter.name !== undefined) labels.push(label.name(filter.name));
  if (filter.queue !== undefined) labels.push(label.queue(filter.queue));
  if (filter.tag !== undefined) labels.push(label.tag(filter.tag));
  if (filter.pastDeadline) labels.push(LABEL_PAST_DEADLINE);
  if (filter.scheduleId !== undefined) labels.push(label.schedule(filter.scheduleId));
  if (filter.flowId !== undefined) labels.push(label.flow(filter.flowId));
  if (filter.failure !== undefined) labels.push(label.failure(filter.failure));
  return {
    labels,
    ...(filter.fromMs === undefined ? {} : { fromMs: filter.fromMs }),
    ...(filter.toMs === undefined ? {} : { toMs: filter.toMs }),
  };
}

/**
 * Narrows a search to the queues of some namespaces that have anything of `kind`; undefined when it can't be: nobody asks
 * for that, there are too many queues, or some are still counted as in `isOld`. Cost: O(tallies).
 */
export async function queuesWithin(
  system: Pick<ActorSystem, "tallies">,
  kind: string,
  { within, isOld = () => false }: Within & { readonly isOld?: (tally: string) => boolean },
): Promise<{ readonly anyOf: readonly string[] } | undefined> {
  if (within === undefined) return undefined;
  const own = new Set<string>();
  for (const tally of (await system.tallies(kind)).keys()) {
    if (isOld(tally)) return undefined;
    const queue = queueOfTally(tally);
    if (queue !== undefined && covers(within, queue)) own.add(label.queue(queue));
  }
  return own.size > FIND_ANY_MAX ? undefined : { anyOf: [...own] };
}
