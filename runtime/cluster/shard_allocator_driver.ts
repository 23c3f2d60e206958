/**
 * ShardAllocator: decides which shards this node should own, whenever the set of live nodes changes.
 *
 * Intuition: a node gets shards when its session is live, which only an admitted node's is (roster.P1), and it works
 * and is not about to leave. A new node takes
 * part only after the view was stable for a while, because nodes often start together. A lapsed session counts only
 * after a while: after an outage of the store all sessions have lapsed, and the first node to renew must not take the
 * shards of those that are about to. One that gossip misses too is left out at once, because two independent signs
 * say that it is gone.
 *
 * Invariants: cluster.PR1. A node that drains takes no part, nor does one without a session that gossip suspects or
 * calls dead; one that gossip calls alive is left out when its session was seen lapsed for `LAPSE_GRACE_MS`. cluster.PR2.
 * New nodes take no part before the view, with their live sessions, was stable for `VIEW_STILL_MS`, unless there is
 * only one. cluster.PR3. A node
 * without the role `worker` owns nothing while there is a worker; otherwise it serves what needs no slot: deadlines,
 * alerts, cancels. cluster.PR4. While no other node takes part, those that drain do: their attempts' steps and ends
 * need owners.
 * Not here: where a shard belongs (ring/), taking and giving it (shards/).
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import type { InstanceId, NodeName, ShardId } from "../ids.ts";
import { LAPSE_GRACE_MS, VIEW_STILL_MS } from "../limits.ts";
import type { MemberView } from "../membership/swim_events.ts";
import { placement } from "../ring/placement.ts";
import type { NextOwnerOf } from "../shards/owned_shards.ts";
import type { OwnershipView } from "./ownership_view.ts";

/** What the shard allocator needs of its node. */
export interface ShardAllocatorOptions {
  readonly clock: Clock;
  /** Number of shards of the cluster. */
  readonly shards: number;
  readonly self: InstanceId;
  /** All nodes that gossip knows, this one included, except those that are on standby or slow. */
  readonly members: () => readonly MemberView[];
  readonly owners: OwnershipView;
  /** True while there is no other node to wait for. */
  readonly isOnlyNode: () => boolean;
  /** Called after every check with the shards that this node should own; `nextOwnerOf` gives the node for each other shard. */
  readonly want: (shards: readonly ShardId[], nextOwnerOf: NextOwnerOf) => void;
}

/** See the module's header. */
export class ShardAllocator {
  readonly #options: ShardAllocatorOptions;
  /** Nodes that took part when the view was last stable. */
  #settled: ReadonlySet<InstanceId> = new Set();
  /** Nodes that may take part; undefined before the first check. */
  #present: ReadonlySet<InstanceId> | undefined;
  /** True once the view was stable. */
  #wasStill = false;
  /** Since when the sessions of participating nodes are seen lapsed, ms. */
  readonly #lapsedSinceMs = new Map<InstanceId, number>();
  #timer: Timer | undefined;

  constructor(options: ShardAllocatorOptions) {
    this.#options = options;
  }

  /** True once the view was stable and this node, if it is a worker, takes part. */
  get settled(): boolean {
    const { self, members } = this.#options;
    if (this.#settled.has(self)) return true;
    const own = members().find(({ boot }) => boot === self);
    return this.#wasStill && own !== undefined && !works(own);
  }

  /** Checks again, after members, sessions or owners may have changed. Cost: one placement. */
  look(): void {
    const { clock, self, members, owners, want, shards } = this.#options;
    const fit = members().filter((member) => mayOwn(member) && this.#hasSession(member)); // (cluster.PR1)
    const workers = fit.filter(works);
    const present = new Set((workers.length > 0 ? workers : fit).map(({ boot }) => boot)); // (cluster.PR3)
    if (this.#present === undefined || !sameSet(present, this.#present)) {
      this.#present = present;
      this.#timer?.cancel();
      const stillMs = this.#options.isOnlyNode() ? 0 : VIEW_STILL_MS;
      this.#timer = clock.after(stillMs, () => this.#settle());
    }
    const settled = ({ boot }: MemberView) => this.#settled.has(boot); // (cluster.PR2)
    // A new worker takes no shards from gateways before it takes part itself.
    const staying = (workers.some(settled) ? workers : fit).filter(settled);
    const drains = ({ state, boot }: MemberView) => state === "draining" && owners.isLive(boot);
    const nodes = staying.length > 0 ? staying : members().filter(drains); // (cluster.PR4)
    const names = new Set(nodes.map(({ name }) => name));
    const places = placement({
      shards,
      nodes: nodes.map(({ name, meta }) => ({ name, weight: meta.weight })),
      ownerOf: (shard) => {
        const node = owners.expectedOf(shard);
        return node !== null && names.has(node) ? node : null;
      },
    });
    const own = nodes.find(({ boot }) => boot === self)?.name;
    want(own === undefined ? [] : shardsOf(places, own), (shard) => places[shard] ?? null);
  }

  /** Stops checking. Idempotent. */
  close(): void {
    this.#timer?.cancel();
  }

  #hasSession({ boot, state }: MemberView): boolean {
    const { owners, clock } = this.#options;
    if (owners.isLive(boot)) {
      this.#lapsedSinceMs.delete(boot);
      return true;
    }
    if (!this.#settled.has(boot)) return false;
    const nowMs = clock.monotonicMs();
    const sinceMs = this.#lapsedSinceMs.getOrInsert(boot, nowMs);
    return state === "alive" && nowMs - sinceMs < LAPSE_GRACE_MS;
  }

  #settle(): void {
    this.#wasStill = true;
    this.#settled = this.#present ?? new Set();
    for (const boot of this.#lapsedSinceMs.keys()) {
      if (!this.#settled.has(boot)) this.#lapsedSinceMs.delete(boot);
    }
    this.look();
  }
}

function mayOwn({ state, meta }: MemberView): boolean {
  return state !== "left" && state !== "draining" && !meta.draining;
}

function works({ meta }: MemberView): boolean {
  return meta.roles.includes("worker");
}

function shardsOf(places: readonly (NodeName | null)[], own: NodeName): ShardId[] {
  const found: ShardId[] = [];
  places.forEach((place, shard) => place === own && found.push(shard as ShardId));
  return found;
}

function sameSet<Item>(one: ReadonlySet<Item>, other: ReadonlySet<Item>): boolean {
  return one.size === other.size && [...one].every((item) => other.has(item));
}
