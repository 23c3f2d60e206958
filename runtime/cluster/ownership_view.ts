/**
 * OwnershipView: which instance owns which shard, and which sessions are live, as last read from the store.
 *
 * Intuition: the view is at most a second old. It says where to send a message and when a takeover is worth trying;
 * whether a takeover is allowed is decided by the fence in the store alone.
 *
 * Invariants: cluster.OW1. An observation that is older than the last one, shard by shard, changes nothing.
 * cluster.OW2. An outage of the store lets all sessions lapse. So after a gap in the observations, an instance that was
 *   alive before has `LAPSE_GRACE_MS` to renew its session before it counts as ended and loses its attempts and permits.
 * cluster.OW3. A node that pauses keeps its shards for a while after its session has lapsed (cluster.PR1), and so the
 *   attempts of their jobs. A slow node has given its shards away, so it gets that time here.
 * @module
 */
import type { InstanceId, NodeName, ShardId } from "../ids.ts";
import { LAPSE_GRACE_MS, SESSION_RENEW_MS, SESSION_TTL_MS } from "../limits.ts";
import { isStandby, listedNodeOf, standbyOf } from "../roster/session_notes.ts";
import type { Fence, Session } from "../store/port.ts";

/** Observations that are further apart than this have a gap between them: a renewal was missed, ms. */
const GAP_MS = 2 * SESSION_RENEW_MS;
/** The grace of a lapsed session begins and ends with a reading, each of which may come a renewal late, ms (cluster.OW3). */
const SLOW_GRACE_MS = LAPSE_GRACE_MS + 2 * SESSION_RENEW_MS;

/** An owner of a shard. */
export interface Owner {
  readonly node: NodeName;
  readonly boot: InstanceId;
}

/** The sessions that the store has, and the store's time when it was asked. */
export interface SessionsReading {
  readonly sessions: readonly Session[];
  readonly storeNowMs: number;
}

/** See the module's header. */
export class OwnershipView {
  readonly #fences = new Map<ShardId, Fence>();
  #live: ReadonlyMap<InstanceId, NodeName> = new Map();
  /** Those with live sessions, and those that still have time to renew theirs (cluster.OW2). */
  #alive: ReadonlyMap<InstanceId, NodeName> = new Map();
  #observedMs = -Infinity;
  /** Until when each of those may renew, by the store's clock, ms. */
  #graceUntilMs: ReadonlyMap<InstanceId, number> = new Map();

  /** Takes in what was read; returns the instances that were alive before and have ended. */
  observe(fences: readonly Fence[], { sessions, storeNowMs }: SessionsReading): InstanceId[] {
    for (const fence of fences) this.learn(fence);
    const [before, wasLive] = [this.#alive, this.#live];
    this.#live = new Map(
      sessions.filter(({ leaseUntilMs }) => leaseUntilMs > storeNowMs)
        .map(({ boot, node }) => [boot, node]),
    );
    const gapMs = Math.abs(storeNowMs - this.#observedMs); // The store's clock may go back.
    // A slow store makes short gaps all the time, which must not keep a dead node alive.
    const getsGrace = (boot: InstanceId) => gapMs > (wasLive.has(boot) ? GAP_MS : SESSION_TTL_MS);
    this.#graceUntilMs = new Map(Array.from(before.keys(), (boot) => [
      boot,
      getsGrace(boot) ? storeNowMs + LAPSE_GRACE_MS : this.#graceUntilMs.get(boot) ?? -Infinity,
    ]));
    this.#observedMs = storeNowMs;
    // An instance whose name has another live session was replaced.
    const names = new Set(this.#live.values());
    const awaited = [...before].filter(([boot, node]) =>
      !names.has(node) &&
      (storeNowMs < this.#graceUntilMs.get(boot)! ||
        sessions.some((one) => one.boot === boot && this.#mayBeSlowToRenew(one, storeNowMs)))
    );
    this.#alive = new Map([...this.#live, ...awaited]);
    return [...before.keys()].filter((boot) => !this.#alive.has(boot));
  }

  /** Takes in one fence, such as one that came with a rejected write (cluster.OW1). */
  learn(fence: Fence): void {
    const known = this.#fences.get(fence.shard);
    if (known === undefined || known.epoch <= fence.epoch) this.#fences.set(fence.shard, fence);
  }

  /** The owner of `shard`; null when it has none, or none is known. */
  ownerOf(shard: ShardId): Owner | null {
    return this.#fences.get(shard)?.owner ?? null;
  }

  /**
   * The node that owns `shard` or is about to: its owner, or the node that it was released for; null when there is
   * neither.
   */
  expectedOf(shard: ShardId): NodeName | null {
    const fence = this.#fences.get(shard);
    return fence?.owner?.node ?? fence?.reservation?.for ?? null;
  }

  /** True when the session of `boot` had not lapsed when sessions were last read. */
  isLive(boot: InstanceId): boolean {
    return this.#live.has(boot);
  }

  /** True unless `boot` has ended, as far as is known (cluster.OW2). */
  isAlive(boot: InstanceId): boolean {
    return this.#alive.has(boot);
  }

  /** The names of the instances with live sessions. */
  live(): ReadonlyMap<InstanceId, NodeName> {
    return this.#live;
  }

  /** The fences as last seen, in no order. */
  fences(): Fence[] {
    return [...this.#fences.values()];
  }

  /** A standby session shows that it has lost the store instead, and has its newer notes (cluster.OW3). */
  #mayBeSlowToRenew(session: Session, storeNowMs: number): boolean {
    return storeNowMs < session.leaseUntilMs + SLOW_GRACE_MS && !isStandby(session) &&
      !this.isLive(standbyOf(session).boot) && listedNodeOf(session).notes?.slow !== undefined;
  }
}
