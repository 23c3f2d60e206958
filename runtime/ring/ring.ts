/**
 * Ring: a consistent-hash ring: the points of each node, and the order of the nodes from a given point on.
 *
 * Intuition: every node has many points that depend on its name alone, so that a node that comes or goes changes
 * nothing between the others, and one that comes back has its former points. A heavier node has more points.
 *
 * Invariants: ring.RG1. A node's points depend on its name and weight alone. ring.RG2. `from` visits every node once.
 * Source: Karger et al., Consistent Hashing and Random Trees (1997).
 * @module
 */
import { invariant } from "../fault.ts";
import type { NodeName, ShardId } from "../ids.ts";
import { RING_POINTS_MAX } from "../limits.ts";
import { hash32 } from "./hash.ts";

/** A node that can own shards; `weight` (more than 0) is its share relative to the others'. */
export interface RingNode {
  readonly name: NodeName;
  readonly weight: number;
}

/** Points of a node of weight 1: few enough to be cheap, enough that shares differ little before the cap levels them. */
const POINTS = 64;
/** A point is sorted as one number, with its hash above the 16 bits of its holder. */
const HOLDERS = 2 ** 16;

/** The ring of one set of nodes. Its construction costs O(points · log points). */
export class Ring {
  readonly #hashes: Uint32Array;
  /** The index of the node at each point. */
  readonly #holders: Uint16Array;
  /** The nodes, sorted by name. */
  readonly nodes: readonly RingNode[];

  constructor(nodes: Iterable<RingNode>) {
    this.nodes = [...nodes].sort((a, b) => a.name < b.name ? -1 : a.name > b.name ? 1 : 0);
    const points: number[] = [];
    for (const [holder, { name, weight }] of this.nodes.entries()) {
      invariant(weight > 0, `node ${name} has weight ${weight}`);
      invariant(this.nodes[holder + 1]?.name !== name, `two nodes are named ${name}`);
      const count = Math.min(RING_POINTS_MAX, Math.max(1, Math.round(POINTS * weight)));
      for (let at = 0; at < count; at++) points.push(hash32(`${name}#${at}`) * HOLDERS + holder);
    }
    // Two points may coincide: then the name decides, on every node alike.
    const sorted = new Float64Array(points).sort();
    this.#hashes = new Uint32Array(sorted.map((point) => point / HOLDERS));
    this.#holders = new Uint16Array(sorted.map((point) => point % HOLDERS));
  }

  /**
   * The nodes clockwise from the point of `shard`, as indexes into {@link nodes} (ring.RG2). Lazy: the first costs
   * O(log points), all of them O(points).
   */
  *from(shard: ShardId): Generator<number, void> {
    const { length } = this.#hashes;
    const start = this.#firstFrom(hash32(`shard ${shard}`));
    const seen = new Set<number>();
    for (let step = 0; step < length && seen.size < this.nodes.length; step++) {
      const holder = this.#holders[(start + step) % length] as number;
      if (seen.has(holder)) continue;
      seen.add(holder);
      yield holder;
    }
  }

  /**
   * The first node clockwise from the point of `shard` that `accepts` returns true for, as an index into {@link nodes};
   * -1 when there is none. `accepts` may be called for the same node again. Cost: O(log points + points passed),
   * nothing allocated.
   */
  first(shard: ShardId, accepts: (node: number) => boolean): number {
    const { length } = this.#holders;
    let at = length === 0 ? 0 : this.#firstFrom(hash32(`shard ${shard}`));
    for (let step = 0; step < length; step++) {
      const holder = this.#holders[at] as number;
      if (accepts(holder)) return holder;
      at = at + 1 === length ? 0 : at + 1;
    }
    return -1;
  }

  /** The first point at or behind `hash`, wrapping around. */
  #firstFrom(hash: number): number {
    let [low, high] = [0, this.#hashes.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#hashes[middle] as number) < hash) low = middle + 1;
      else high = middle;
    }
    return low % Math.max(1, this.#hashes.length);
  }
}
