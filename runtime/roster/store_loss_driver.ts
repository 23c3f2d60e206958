/**
 * StoreLoss: finds out whether this node has lost the store while the others go on.
 *
 * Intuition: once its session has lapsed, it asks its peers to renew its standby session for it. If one can, the store
 * works, and the roster shows this node like any other that is excluded.
 *
 * Invariants: roster.L1. While all members answer and none has the store, no node is excluded. roster.L2. If a member
 * doesn't answer either, this node must assume that the cluster goes on without it. roster.L3. After an outage for all,
 * a node helps only when the others have had time to come back (cluster.OW2).
 * roster.L4. A node whose checks fail has lost the store too, however well its renewals pass, if a peer's checks pass or
 * no peer answers. It then lets its session lapse. roster.L5. A node that has lost the store returns only after a check.
 * roster.L6. A probation keeps a node out, but puts none out: after a fault that all have shared, all are on probation.
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import { LAPSE_GRACE_MS, SESSION_RENEW_MS, SESSION_TTL_MS } from "../limits.ts";
import type { PeerLinks, RosterView } from "./roster_view_driver.ts";
import type { ListedNode } from "./session_notes.ts";

/** Peers that are asked at a time, until one has helped. */
const ASKED_MAX = 3;

/** A node whose checks fail stays out for so long after a peer last vouched for the store, ms. That peer may have a short fault. */
const FAILING_OUT_MS = 15_000;

export interface StoreLossOptions {
  readonly clock: Clock;
  readonly peers: PeerLinks;
  readonly view: Pick<RosterView, "others" | "own" | "silenceOf" | "storeChecks" | "turnMs">;
  /** For its standby session. */
  readonly contact: () => string;
  /** Called repeatedly, until the store works again. */
  readonly lost: () => void;
}

/** One per node of a cluster. Times are monotonic, ms. */
export class StoreLoss {
  readonly #options: StoreLossOptions;
  #timer: Timer | undefined;
  #renewedMs = -Infinity;
  /** Since when the renewals have had no gap. */
  #steadySinceMs = Infinity;
  /** When it was last found to have lost the store. */
  #lostMs = -Infinity;
  #isAsking = false;
  #helper: ListedNode | undefined;
  #turn = 0;

  constructor(options: StoreLossOptions) {
    this.#options = options;
  }

  /** (roster.L3) */
  get canHelp(): boolean {
    return !this.#hasGap && this.#renewedMs - this.#steadySinceMs >= LAPSE_GRACE_MS;
  }

  /** True while this node must not renew its own session (roster.L4, roster.L5). */
  get staysOut(): boolean {
    const { clock, view: { storeChecks } } = this.#options;
    const outMs = storeChecks.isFailing ? FAILING_OUT_MS : SESSION_TTL_MS;
    return storeChecks.isInDoubt && clock.monotonicMs() - this.#lostMs < outMs;
  }

  /** The store has answered a renewal. */
  renewed(): void {
    const { clock, view } = this.#options;
    if (this.#hasGap) this.#steadySinceMs = clock.monotonicMs();
    this.#renewedMs = clock.monotonicMs();
    if (view.others.length > 0) void view.storeChecks.renewed();
    if (this.#isUnfit && this.#isAsking) return;
    this.#timer?.cancel();
    this.#isAsking = false;
    if (this.#isUnfit) return this.#askLater(0);
    // Two timers: after a pause of this process, the store and the peers get time to answer.
    this.#timer = clock.after(SESSION_TTL_MS, () => this.#askLater());
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** (roster.L6) */
  get #isUnfit(): boolean {
    const { storeChecks } = this.#options.view;
    return storeChecks.isFailing || storeChecks.isBroken && this.staysOut;
  }

  get #hasGap(): boolean {
    return this.#options.clock.monotonicMs() - this.#renewedMs > 2 * SESSION_RENEW_MS;
  }

  #askLater(delayMs = SESSION_RENEW_MS): void {
    const { clock, view, peers } = this.#options;
    this.#isAsking = true;
    this.#timer = clock.after(delayMs, () => {
      this.#askLater();
      const others = view.others.filter(({ boot }) => !peers.hasLeft(boot));
      const isSilent = ({ boot }: ListedNode) =>
        view.silenceOf(boot) > SESSION_TTL_MS + view.turnMs;
      const admitted = others.filter(({ notes }) => notes?.admittedMs !== undefined);
      const isUnanswered = clock.monotonicMs() - this.#renewedMs >= SESSION_TTL_MS;
      if (isUnanswered && admitted.some(isSilent)) this.#lost(); // (roster.L2)
      else if (view.storeChecks.isFailing && admitted.length > 0) {
        const { unreachable } = view.own.notes;
        if (admitted.every((one) => isSilent(one) || unreachable.includes(one.boot))) this.#lost(); // (roster.L4)
      }
      // Versions that note no delays can't help.
      const able = others.filter((one) => one.notes?.delays && !isSilent(one));
      const inTurn = able.slice(0, ASKED_MAX).map(() => able[this.#turn++ % able.length]!);
      for (const one of this.#helper ? [this.#helper] : inTurn) void this.#ask(one);
      this.#helper = undefined;
    });
  }

  async #ask(peer: ListedNode): Promise<void> {
    const { peers, contact } = this.#options;
    const renewedMs = this.#renewedMs;
    if (!await peers.renewThrough(peer, contact())) return;
    if (renewedMs !== this.#renewedMs && !this.#isUnfit) return;
    this.#helper = peer;
    this.#lost();
  }

  #lost(): void {
    this.#lostMs = this.#options.clock.monotonicMs();
    this.#options.lost();
  }
}
