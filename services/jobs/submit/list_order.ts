/**
 * ListOrder: whether an item of an ordered key may join the open list, which has an earlier place than the item would get.
 *
 * Invariant: collect.C4. An item doesn't overtake a job that had its place in their ordered key when the item came.
 * @module
 */
import { decodeJob } from "../../../actors/job/codec.ts";
import { isOpen, type OpenSpec } from "../../../actors/job/collect/list.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import { joinKeys } from "../../../actors/order/join_driver.ts";
import {
  type PageMark,
  readStanding,
  type Standing,
} from "../../../actors/order/standing_driver.ts";
import { keyIdOf, takesPlace } from "../../../actors/order/turns.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import type { SubmissionDeps } from "./needs.ts";

/** The list must close, and the item begins the next. `warning` is for the list's log. */
export interface Closing {
  readonly warning?: string;
}

/** Tells whether such a job, or the list of such an item, takes a place in an ordered key. */
export function keepsOrder({ queues }: Pick<SubmissionDeps, "queues">, spec: JobSpec): boolean {
  return takesPlace(spec) && queues.isOrdered(spec.queue);
}

/** Undefined: the item may join the list `jobId` (collect.C4). `since`: as in `readStanding`. Rejects with `Fault`. */
export async function closingFor(
  deps: SubmissionDeps,
  item: OpenSpec,
  list: { readonly jobId: ActorId; readonly since: PageMark | undefined },
): Promise<Closing | undefined> {
  if (!keepsOrder(deps, item)) return undefined;
  const read = () => readStanding(deps.system, { key: keyIdOf(item), ...list });
  const standing = await read();
  if (standing.kind !== "absent") return closingAt(standing, item);
  const stored = await deps.system.read(list.jobId);
  const job = stored && ifReadable(() => decodeJob(stored));
  if (job === undefined || !isOpen(job.spec)) return undefined;
  // Its first item has inherited the key, so it would run beside the key's earlier jobs.
  if (!takesPlace(job.spec)) return {};
  // One from before the queue was ordered takes the last place when it is due.
  if (job.turn === undefined) return undefined;
  await joinKeys(deps, [stored!]);
  return closingAt(await read(), item);
}

function closingAt(standing: Standing, item: OpenSpec): Closing | undefined {
  if (standing.kind !== "followed") return undefined;
  const later = standing.by?.spec;
  if (!later?.collect || later.name !== item.name || later.collect.key === item.collect.key) {
    return {};
  }
  const warning = "this list has closed before it was full, because an item with another " +
    `collect.key has followed it in the ordered key "${item.concurrencyKey}". For longer lists, ` +
    "give the items of each list a concurrencyKey of their own";
  return { warning };
}
