/**
 * Placement: which node should own each shard, given the live nodes and the present owners.
 *
 * Intuition: an owner keeps its shards up to its cap. A shard without an owner, or beyond its owner's cap, goes to the
 * first node clockwise among those that have least: below their floor, else below their fair share. Only a node that is
 * then still below its floor, such as a new one in a large cluster, takes the rest from those that have most. Every
 * node computes this by itself from the same view and gets the same result; while views differ, the store decides who
 * gets a shard.
 *
 *     0 ──── floor = ⌊share ÷ 1.1⌋ ──── fair = ⌈share⌉ ──── cap = ⌈share × 1.1⌉
 *
 * Invariants:
 *   ring.PL1. The answer depends on the set of nodes, their weights and the owners alone, not on any order.
 *   ring.PL2. Every shard has an owner if there is a node, and no node has more than its cap or less than its floor.
 *   ring.PL3. When a node goes, only its own shards move, except for one shard to each node that rounding leaves below
 *     its floor, and no node ends above its fair share because of it.
 *   ring.PL4. When a node comes, at most its fair share and a tenth moves, and it gets at most its fair share.
 *   ring.PL5. While moves are under way, a new computation adds none to them; so a result that was put into effect is
 *     its own result.
 * Source: Mirrokni, Thorup, Zadimoghaddam, Consistent Hashing with Bounded Loads (2017); floors: design/shard-placement.md.
 * @module
 */
import type { NodeName, ShardId } from "../ids.ts";
import { Ring, type RingNode } from "./ring.ts";

/** The input. */
export interface PlacementView {
  /** Number of shards of the cluster. */
  readonly shards: number;
  /** Nodes that may own shards: alive, not draining, of the right role. */
  readonly nodes: Iterable<RingNode>;
  /** The present owner of a shard, as far as known; null when it has none. */
  readonly ownerOf: (shard: ShardId) => NodeName | null;
}

/** The cap relative to the fair share, in tenths: a higher one moves less, a lower one balances better. */
const TENTHS = 11;
/** Larger than rounding errors of a fair share, smaller than any real difference. */
const EPSILON = 1e-6;
const NOWHERE = -1;

/**
 * The owner that each shard should have, by shard number; all null without nodes.
 * Cost: O(points · log points + shards · log points) typical, some ms for 4,096 shards on 50 nodes.
 */
export function placement(view: PlacementView): readonly (NodeName | null)[] {
  const plan = new Plan(view);
  if (plan.ring.nodes.length > 0) {
    plan.keep();
    plan.trim();
    plan.spread();
    plan.draw();
  }
  return Array.from(plan.places, (node) => plan.ring.nodes[node]?.name ?? null);
}

/** How many shards a node may have. */
export interface Bounds {
  /** Below it, a node takes shards from others. */
  readonly floor: number;
  /** Up to here a node gets shards without an owner; all find one, since these bounds add up to at least their number. */
  readonly fair: number;
  /** Above it, a node gives up the rest. */
  readonly cap: number;
}

/** The bounds of each of `nodes`, by their weights (ring.PL2). */
export function boundsOf(nodes: readonly RingNode[], shards: number): Bounds[] {
  // Sorted, because the sum of fractions depends on their order in its last bit (ring.PL1).
  const weights = nodes.map(({ weight }) => weight).sort((one, other) => one - other);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  return nodes.map(({ weight }) => {
    const share = shards * weight / total;
    return {
      floor: Math.floor(share * 10 / TENTHS + EPSILON),
      fair: Math.ceil(share - EPSILON),
      cap: Math.ceil(share * TENTHS / 10 - EPSILON),
    };
  });
}

/** A placement being computed: its steps, in their order. */
class Plan {
  readonly ring: Ring;
  /** The index of each shard's node. */
  readonly places: Int32Array;
  readonly #ownerOf: PlacementView["ownerOf"];
  readonly #bounds: readonly Bounds[];
  /** The number of shards of each node. */
  readonly #counts: number[];

  constructor({ shards, nodes, ownerOf }: PlacementView) {
    this.ring = new Ring(nodes);
    this.places = new Int32Array(shards).fill(NOWHERE);
    this.#ownerOf = ownerOf;
    this.#bounds = boundsOf(this.ring.nodes, shards);
    this.#counts = this.#bounds.map(() => 0);
  }

  /** Leaves every shard with its present owner. */
  keep(): void {
    const numbers = new Map(this.ring.nodes.map(({ name }, number) => [name, number]));
    for (let shard = 0 as ShardId; shard < this.places.length; shard++) {
      const number = numbers.get(this.#ownerOf(shard) as NodeName);
      if (number !== undefined) this.#put(shard, number);
    }
  }

  /** Takes from every owner what is above its cap. */
  trim(): void {
    const belowFloor = this.#counts.map((_, node) => this.#lacks(node, "floor"));
    for (const [node, { cap }] of this.#bounds.entries()) {
      const surplus = this.#count(node) - cap;
      if (surplus <= 0) continue;
      for (const shard of this.#leavingFirst(node, belowFloor).slice(0, surplus)) this.#take(shard);
    }
  }

  /** Gives shards without an owner to the first node on the ring among those that have least. */
  spread(): void {
    for (let shard = 0 as ShardId; shard < this.places.length; shard++) {
      if (this.places[shard] !== NOWHERE) continue;
      const anyBelowFloor = this.#counts.some((_, node) => this.#lacks(node, "floor"));
      const bound = anyBelowFloor ? "floor" : "fair";
      this.#put(shard, this.ring.first(shard, (node) => this.#lacks(node, bound)));
    }
  }

  /** Fills every node to its floor from those that have most for their weight. */
  draw(): void {
    for (let node = 0; node < this.#counts.length; node++) {
      const only = this.#counts.map((_, at) => at === node);
      const leaving = new Map<number, ShardId[]>();
      while (this.#lacks(node, "floor")) {
        const giver = this.#richest();
        const shards = leaving.getOrInsertComputed(
          giver,
          () => this.#leavingFirst(giver, only).reverse(),
        );
        const shard = shards.pop() as ShardId;
        this.#take(shard);
        this.#put(shard, node);
      }
    }
  }

  /**
   * The shards of `node` in the order in which it gives them up: first those for which a node below its floor precedes
   * it on the ring.
   */
  #leavingFirst(node: number, belowFloor: readonly boolean[]): ShardId[] {
    const leaving: ShardId[] = [];
    const staying: ShardId[] = [];
    for (let shard = 0 as ShardId; shard < this.places.length; shard++) {
      if (this.places[shard] !== node) continue;
      const met = this.ring.first(shard, (other) => other === node || belowFloor[other] === true);
      (met === node ? staying : leaving).push(shard);
    }
    return [...leaving, ...staying];
  }

  #richest(): number {
    const wealth = (node: number) => this.#count(node) / (this.ring.nodes[node] as RingNode).weight;
    let richest = 0;
    for (let node = 1; node < this.#counts.length; node++) {
      if (wealth(node) > wealth(richest)) richest = node;
    }
    return richest;
  }

  #lacks(node: number, bound: keyof Bounds): boolean {
    return this.#count(node) < (this.#bounds[node] as Bounds)[bound];
  }

  #count(node: number): number {
    return this.#counts[node] as number;
  }

  #put(shard: ShardId, node: number): void {
    this.places[shard] = node;
    this.#counts[node] = this.#count(node) + 1;
  }

  #take(shard: ShardId): void {
    const node = this.places[shard] as number;
    this.places[shard] = NOWHERE;
    this.#counts[node] = this.#count(node) - 1;
  }
}
