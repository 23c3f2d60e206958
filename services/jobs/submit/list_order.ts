/**
 * ListOrder: whether an item of an ordered key may join the open list, which has an earlier place than the item would get.
 *
 * Invariant: collect.C4. An item overtakes nothing in its ordered key. It joins a list only if no place counts between
 * that list's and its own, which is the one that its relay has reserved, or else the last.
 * @module
 */
import { decodeJob } from "../../../actors/job/codec.ts";
import { isOpen, type OpenSpec } from "../../../actors/job/collect/list.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import type { JobState } from "../../../actors/job/state.ts";
import {
  type Merger,
  ORDERED_KEY_KIND,
  type OrderedKeyMessage,
} from "../../../actors/order/behaviour.ts";
import { joinKeys } from "../../../actors/order/join_driver.ts";
import type { PageMark } from "../../../actors/order/page.ts";
import { readStanding } from "../../../actors/order/standing_driver.ts";
import { keyIdOf, takesPlace } from "../../../actors/order/turns.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import type { SubmissionDeps } from "./needs.ts";

/** "closes": the list must close, and the item begins the next. `mark` leads to the item's reservation. */
export type Joining = { readonly kind: "closes" } | {
  readonly kind: "joins";
  readonly mark?: PageMark;
};

const CLOSES = { kind: "closes" } as const;
const JOINS = { kind: "joins" } as const;

/** Tells whether such a job, or the list of such an item, takes a place in an ordered key. */
export function keepsOrder({ queues }: Pick<SubmissionDeps, "queues">, spec: JobSpec): boolean {
  return takesPlace(spec) && queues.isOrdered(spec.queue);
}

/** What the order of its key asks of an item for the list `jobId` (collect.C4). `since`: as in `readStanding`. Rejects with `Fault`. */
export async function joiningOf(
  deps: SubmissionDeps,
  item: OpenSpec,
  list: { readonly jobId: ActorId; readonly since: PageMark | undefined },
): Promise<Joining> {
  if (!keepsOrder(deps, item)) return JOINS;
  const { system, reserved } = deps;
  const read = () => readStanding(system, { key: keyIdOf(item), ...list, reserved });
  const standing = await read();
  if (standing.kind === "last") return { kind: "joins", mark: standing.mark };
  // A list that has no place yet gets one behind the reservation.
  if (standing.kind === "followed" || reserved) return CLOSES;
  const stored = await system.read(list.jobId);
  const job = stored && ifReadable(() => decodeJob(stored));
  if (job === undefined || !isOpen(job.spec)) return JOINS;
  // One from before the queue was ordered takes the last place when it is due, so later jobs would overtake the item.
  if (job.turn === undefined) return CLOSES;
  await joinKeys(deps, [stored!]);
  return (await read()).kind === "followed" ? CLOSES : JOINS;
}

/** Tells whether `job` has a place that nothing follows before the submission that is to replace it (order.T12). Rejects with `Fault`. */
export async function isLastInKey(
  { system, reserved }: SubmissionDeps,
  jobId: ActorId,
  { turn, spec }: JobState,
): Promise<boolean> {
  if (turn === undefined) return false;
  const place = { key: keyIdOf(spec), jobId, ticket: turn.ticket, since: undefined };
  return (await readStanding(system, { ...place, reserved })).kind === "last";
}

/** Gives up the reservation of an item that has joined an earlier list. If this is lost, the key finds out when it calls that place. */
export async function giveUpReservation(
  { system, reserved }: SubmissionDeps,
  item: OpenSpec,
  into: Merger,
): Promise<void> {
  if (reserved === undefined) return;
  await system.ref<OrderedKeyMessage, never>(ORDERED_KEY_KIND, keyIdOf(item))
    .ask({ kind: "news", news: [{ leave: reserved.place, into }] });
}
