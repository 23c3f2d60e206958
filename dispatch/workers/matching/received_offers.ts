/**
 * ReceivedOffers: the jobs that nodes have offered to the polls at this one.
 *
 * Invariant: worker.OF1. An offer stands until its time is up, or a take has gone to its node, which then makes a new
 * one if it has more. An offer of suspects is not used up by takes (worker.P4).
 * @module
 */
import type { InstanceId } from "../../../runtime/ids.ts";
import type { Offer } from "../protocol.ts";

/** How long an offer stands that doesn't say, ms. */
const VALID_MS = 2_500;
/** The same after a take has followed it: its node has no more jobs, or hangs. */
const FOLLOWED_VALID_MS = 100;

export interface ReceivedOffer {
  readonly offer: Offer;
  readonly from: InstanceId;
  /** Polls that may still follow it. */
  polls: number;
  untilMs: number;
}

/** One per node. Times are of the monotonic clock. */
export class ReceivedOffers {
  readonly #offers = new Map<string, ReceivedOffer>();

  get isEmpty(): boolean {
    return this.#offers.size === 0;
  }

  add(offer: Offer, { from, nowMs }: { from: InstanceId; nowMs: number }): ReceivedOffer {
    const { queue, name, level, needsNewPoll, polls = 1, validForMs = VALID_MS } = offer;
    const needs = `${offer.needsCollect} ${offer.keepsKeys}`;
    const kind = `${from} ${name} ${queue} ${offer.except?.pool ?? ""} ${needs}`;
    const key = `${kind}${needsNewPoll ? ` ${level} ${offer.process}` : ""}`;
    if (!this.#offers.has(key)) this.drop(({ untilMs }) => untilMs < nowMs);
    const received = { offer, from, polls, untilMs: nowMs + validForMs };
    this.#offers.set(key, received);
    return received;
  }

  /** The standing offers for which `holds` is true. */
  where(holds: (received: ReceivedOffer) => boolean, nowMs: number): ReceivedOffer[] {
    const found: ReceivedOffer[] = [];
    for (const [key, received] of this.#offers) {
      if (received.untilMs < nowMs) this.#offers.delete(key);
      else if (holds(received)) found.push(received);
    }
    return found;
  }

  /** (worker.OF1) */
  followed(received: ReceivedOffer, nowMs: number): void {
    if (received.offer.level) return;
    received.polls--;
    received.untilMs = Math.min(received.untilMs, nowMs + FOLLOWED_VALID_MS);
  }

  drop(isVoid: (received: ReceivedOffer) => boolean): void {
    for (const [key, received] of this.#offers) if (isVoid(received)) this.#offers.delete(key);
  }
}
