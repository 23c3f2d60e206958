/**
 * StoreLoss: finds out whether this node has lost the store while the others go on.
 *
 * Intuition: once its session has lapsed, it asks its peers to renew its standby session for it. If one can, the store
 * works, and the roster shows this node like any other that is excluded.
 *
 * Invariants: roster.L1. While all members answer and none has the store, no node is excluded. roster.L2. If a member
 * doesn't answer either, this node must assume that the cluster goes on without it. roster.L3. After an outage for all,
 * a node helps only when the others have had time to come back (cluster.OW2).
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import { LAPSE_GRACE_MS, SESSION_RENEW_MS, SESSION_TTL_MS } from "../limits.ts";
import type { PeerLinks, RosterView } from "./roster_view_driver.ts";
import type { ListedNode } from "./session_notes.ts";

/** Peers that are asked at a time, until one has helped. */
const ASKED_MAX = 3;

export interface StoreLossOptions {
  readonly clock: Clock;
  readonly peers: PeerLinks;
  readonly view: Pick<RosterView, "others" | "silenceOf" | "turnMs">;
  /** For its standby session. */
  readonly contact: () => string;
  /** Called repeatedly, until the store answers again. */
  readonly lost: () => void;
}

/** One per node of a cluster. Times are monotonic, ms. */
export class StoreLoss {
  readonly #options: StoreLossOptions;
  #timer: Timer | undefined;
  #renewedMs = -Infinity;
  /** Since when the renewals have had no gap. */
  #steadySinceMs = Infinity;
  #helper: ListedNode | undefined;
  #turn = 0;

  constructor(options: StoreLossOptions) {
    this.#options = options;
  }

  /** (roster.L3) */
  get canHelp(): boolean {
    return !this.#hasGap && this.#renewedMs - this.#steadySinceMs >= LAPSE_GRACE_MS;
  }

  /** The store has answered a renewal. */
  renewed(): void {
    const { clock } = this.#options;
    if (this.#hasGap) this.#steadySinceMs = clock.monotonicMs();
    this.#renewedMs = clock.monotonicMs();
    this.#timer?.cancel();
    // Two timers: after a pause of this process, the store and the peers get time to answer.
    this.#timer = clock.after(SESSION_TTL_MS, () => this.#askLater());
  }

  close(): void {
    this.#timer?.cancel();
  }

  get #hasGap(): boolean {
    return this.#options.clock.monotonicMs() - this.#renewedMs > 2 * SESSION_RENEW_MS;
  }

  #askLater(): void {
    const { clock, view, peers, lost } = this.#options;
    this.#timer = clock.after(SESSION_RENEW_MS, () => {
      this.#askLater();
      const others = view.others.filter(({ boot }) => !peers.hasLeft(boot));
      const isSilent = ({ boot }: ListedNode) =>
        view.silenceOf(boot) > SESSION_TTL_MS + view.turnMs;
      if (others.some((one) => one.notes?.admittedMs !== undefined && isSilent(one))) lost(); // (roster.L2)
      // Versions that note no delays can't help.
      const able = others.filter((one) => one.notes?.delays && !isSilent(one));
      const inTurn = able.slice(0, ASKED_MAX).map(() => able[this.#turn++ % able.length]!);
      for (const one of this.#helper ? [this.#helper] : inTurn) void this.#ask(one);
      this.#helper = undefined;
    });
  }

  async #ask(peer: ListedNode): Promise<void> {
    const { peers, contact, lost } = this.#options;
    const renewedMs = this.#renewedMs;
    if (!await peers.renewThrough(peer, contact()) || renewedMs !== this.#renewedMs) return;
    this.#helper = peer;
    lost();
  }
}
