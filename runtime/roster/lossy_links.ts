/**
 * LossyLinks: whether this node's links lose far more packets than those of the others.
 *
 * Invariants: roster.X2. Loss counts against a node only if the links that don't end at it lose far
 * less. roster.X3. A round trip that a pause or a large job may have held up doesn't count against a node.
 * @module
 */
import type { InstanceId } from "../ids.ts";
import { LOST_ANSWERS_MIN } from "../limits.ts";
import {
  isLossy,
  isSuspect,
  losesFarMore,
  LOSS_WITHIN_MS,
  RESEND_MS,
  shareOf,
} from "./packet_loss.ts";
import { lineUp } from "./roster.ts";
import type { Delay, ListedNode, Loss, Measured, Slow } from "./session_notes.ts";

/** From the first suspicion, the others need so long to measure their links too, ms. */
const CONFIRM_MS = 4_000;
const NONE: Loss = { lost: 0, of: 0 };

/** The nodes that one is compared with. */
export interface Comparison {
  /** Those that could take its work. */
  readonly peers: readonly Measured[];
  /** All, with itself. */
  readonly nodes: number;
}

/** One per node. Times are monotonic, ms. */
export class LossyLinks {
  /** When each node that measures no loss last noted a late round trip that wasn't to this node. */
  #lateMs = new Map<InstanceId, number>();
  #suspectedMs = Infinity;

  judge(own: Measured, { peers, nodes }: Comparison, nowMs: number): Slow | undefined {
    this.#lateMs = new Map(
      peers.filter(({ notes }) => !notes.delays.losses).map(({ boot, notes: { delays } }) => {
        const links = peers.map((other) => delays.links[other.boot]);
        const isLate = [delays.store, delays.workers, ...links].some(hasLate);
        return [boot, isLate ? nowMs : this.#lateMs.get(boot) ?? nowMs];
      }),
    );
    const isFarBetter = (peer: Measured, loss: Loss, links: readonly ListedNode[]) =>
      nowMs - (this.#lateMs.get(peer.boot) ?? -Infinity) >= LOSS_WITHIN_MS &&
      [storeLoss(peer), ...links.map((other) => linkLoss(peer, other))]
        .every((other) => losesFarMore(loss, other)); // (roster.X2)
    const store = netStoreLoss(own);
    const link = ownLinkLoss(own, peers);
    const { lost, of } = own.notes.delays.losses?.workers ?? NONE;
    const workers = { lost: lost - excusedBy(own), of };
    const found = isLossy(store) &&
        2 * peers.filter((peer) => isFarBetter(peer, store, [])).length >= nodes
      ? slowBy("store", store)
      : link && peers.every((peer) => isFarBetter(peer, link, peers))
      ? slowBy("links", link)
      : isLossy(workers) && peers.every((peer) => isFarBetter(peer, workers, [])) &&
          servesWorkersBetter(peers, workers)
      ? slowBy("workers", workers)
      : undefined;
    const isSuspected = mayBeLossy(own, peers) || isSuspect(workers);
    this.#suspectedMs = isSuspected ? Math.min(this.#suspectedMs, nowMs) : Infinity;
    return (nowMs - this.#suspectedMs >= CONFIRM_MS ? found : undefined) ?? lostAnswers(own, peers);
  }
}

/** Tells whether a slow node loses packets, and clearly more than some peer. Heavy loss may first have shown as a delay. */
export function remainsLossy(own: Measured, peers: readonly Measured[]): boolean {
  const losses = [netStoreLoss(own), ...peers.map((peer) => netLinkLoss(own, peer))];
  return losses.some((loss) =>
    isSuspect(loss) &&
    peers.some((peer) => 1.5 * shareOf(storeLoss(peer)) <= shareOf(loss))
  );
}

/** Tells whether a link of that node may be lossy, so that the others should measure theirs. */
export function mayBeLossy(one: Measured, others: readonly Measured[]): boolean {
  return [netStoreLoss(one), ...others.map((other) => netLinkLoss(one, other))].some(isSuspect);
}

/** The loss of a lossy link to a peer, if this node is the end that has to go. */
function ownLinkLoss(own: Measured, peers: readonly Measured[]): Loss | undefined {
  const peer = peers.find((one) => isLossy(netLinkLoss(own, one)));
  if (peer === undefined) return undefined;
  const loss = netLinkLoss(own, peer);
  const isShared = peers.some((one) => one !== peer && isSuspect(netLinkLoss(own, one)));
  // A node that measures no loss never goes for it.
  if (isShared || peer.notes.delays.losses === undefined) return loss;
  const line = lineUp([own, ...peers]);
  const isLater = line.indexOf(own) > line.indexOf(peer);
  return isLater && isSuspect(linkLoss(peer, own)) ? loss : undefined;
}

/** Some peer has about as many requests, and none loses nearly as much (roster.X2). */
function servesWorkersBetter(peers: readonly Measured[], own: Loss): boolean {
  const losses = peers.map(({ notes: { delays: { losses } } }) =>
    losses ? losses.workers ?? NONE : { lost: 0, of: own.of }
  );
  return losses.some(({ of }) => 2 * of >= own.of) &&
    losses.every((loss) => 3 * shareOf(loss) <= shareOf(own));
}

function lostAnswers(own: Measured, peers: readonly Measured[]): Slow | undefined {
  const countOf = ({ notes }: Measured) => notes.delays.losses?.answers ?? 0;
  if (countOf(own) < LOST_ANSWERS_MIN || peers.length === 0) return undefined;
  return { cause: "workers", ms: RESEND_MS, isSmallOnly: true };
}

function slowBy(cause: Slow["cause"], loss: Loss): Slow {
  return { cause, ms: RESEND_MS, lostPercent: Math.min(100, Math.round(100 * shareOf(loss))) };
}

function hasLate(delay: Delay | undefined): boolean {
  return delay !== undefined && delay.worstMs >= RESEND_MS;
}

function storeLoss({ notes }: Measured): Loss {
  return notes.delays.losses?.store ?? NONE;
}

function linkLoss({ notes }: Measured, to: ListedNode): Loss {
  return notes.delays.losses?.links?.[to.boot] ?? NONE;
}

function netStoreLoss(one: Measured): Loss {
  const { lost, of } = storeLoss(one);
  return { lost: lost - excusedBy(one), of };
}

function netLinkLoss(one: Measured, other: Measured): Loss {
  const { lost, of } = linkLoss(one, other);
  return { lost: lost - excusedBy(one) - excusedBy(other), of };
}

/** How many late round trips that node may have caused itself (roster.X3). */
export function excusedBy({ notes }: ListedNode): number {
  const { losses, pauses } = notes?.delays ?? {};
  if (losses !== undefined) return losses.excused ?? 0;
  return pauses !== undefined && pauses.worstMs < RESEND_MS / 2 ? 0 : Infinity;
}
