/**
 * ListOrder: whether an item of an ordered key may join the open list, which has an earlier place than the item would get.
 *
 * Invariant: collect.C4. An item doesn't overtake a plain job that had its place in their ordered key when the item came.
 * It does overtake other lists, or the items of several lists under one ordered key would never share one.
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
import { joinsWhenDue, keyIdOf, takesPlace } from "../../../actors/order/turns.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import type { SubmissionDeps } from "./needs.ts";

/** What the order of its key asks of an item. `warning` is for the list's log. */
export interface Joining {
  /** "closes": the list must close, and the item begins the next. "overtakes": it joins, ahead of other lists. */
  readonly kind: "closes" | "overtakes";
  readonly warning: string;
}

/** Tells whether such a job, or the list of such an item, takes a place in an ordered key. */
export function keepsOrder({ queues }: Pick<SubmissionDeps, "queues">, spec: JobSpec): boolean {
  return takesPlace(spec) && queues.isOrdered(spec.queue);
}

/** Tells whether the list of such an item must have that place before it is due (order.T7). */
export function needsPlaceNow(deps: Pick<SubmissionDeps, "queues">, item: JobSpec): boolean {
  return keepsOrder(deps, item) && item.keyOrigin !== "submitter";
}

/** Undefined: the item just joins the list `jobId` (collect.C4). `since`: as in `readStanding`. Rejects with `Fault`. */
export async function joiningOf(
  deps: SubmissionDeps,
  item: OpenSpec,
  list: { readonly jobId: ActorId; readonly since: PageMark | undefined },
): Promise<Joining | undefined> {
  if (!keepsOrder(deps, item)) return undefined;
  const read = () => readStanding(deps.system, { key: keyIdOf(item), ...list });
  const standing = await read();
  if (standing !== "absent") return joiningAt(standing, item);
  const stored = await deps.system.read(list.jobId);
  const job = stored && ifReadable(() => decodeJob(stored));
  if (job === undefined || !isOpen(job.spec)) return undefined;
  const isLate = joinsWhenDue(job) && job.turn === undefined && needsPlaceNow(deps, item);
  if (isLate || !takesPlace(job.spec)) {
    return closing(
      `it has inherited the ordered key "${item.concurrencyKey}" without a place in its order, and ` +
        "a later item needs one. For longer lists, name the concurrencyKey with all items",
    );
  }
  // One that has inherited its key, or is from before the queue was ordered, takes the last place when it is due.
  if (job.turn === undefined) return undefined;
  await joinKeys(deps, [stored!]);
  return joiningAt(await read(), item);
}

function joiningAt(standing: Standing, { concurrencyKey: key }: OpenSpec): Joining | undefined {
  if (standing === "followed-by-job") {
    return closing(
      `another job has followed it in the ordered key "${key}", and later items must not overtake ` +
        "that job. If they may, give the items a concurrencyKey of their own",
    );
  }
  if (standing !== "followed-by-lists") return undefined;
  const warning =
    "an item has joined this list after another list had followed it in the ordered " +
    `key "${key}", so it runs before that list's earlier items. For strict order, give all items ` +
    "of that key the same handler and collect.key. If these lists need no common order, give each " +
    "a concurrencyKey of its own";
  return { kind: "overtakes", warning };
}

function closing(why: string): Joining {
  return { kind: "closes", warning: `this list has closed before it was full, because ${why}` };
}
