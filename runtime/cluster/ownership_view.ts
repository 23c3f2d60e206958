/**
 * OwnershipView: which instance owns which shard, and which sessions are live, as last read from the store.
 *
 * Intuition: the view is at most a second old. It says where to send a message and when a takeover is worth trying;
 * whether a takeover is allowed is decided by the fence in the store alone.
 *
 * Invariant: cluster.OW1. An observation that is older than the last one, shard by shard, changes nothing.
 * @module
 */
import type { InstanceId, NodeName, ShardId } from "../ids.ts";
import type { Fence, Session } from "../store/port.ts";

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

  /** Takes in what was read; returns the instances whose sessions were live before and are not any more. */
  observe(fences: readonly Fence[], { sessions, storeNowMs }: SessionsReading): InstanceId[] {
    for (const fence of fences) this.learn(fence);
    const before = this.#live;
    this.#live = new Map(
      sessions.filter(({ leaseUntilMs }) => leaseUntilMs > storeNowMs)
        .map(({ boot, node }) => [boot, node]),
    );
    return [...before.keys()].filter((boot) => !this.#live.has(boot));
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

  /** The epoch of `shard` as last seen; 0 when it was never owned. */
  epochOf(shard: ShardId): number {
    return this.#fences.get(shard)?.epoch ?? 0;
  }

  /** True when the session of `boot` had not lapsed when sessions were last read. */
  isLive(boot: InstanceId): boolean {
    return this.#live.has(boot);
  }

  /** The names of the instances with live sessions. */
  live(): ReadonlyMap<InstanceId, NodeName> {
    return this.#live;
  }

  /** The fences as last seen, in no order. */
  fences(): Fence[] {
    return [...this.#fences.values()];
  }
}
