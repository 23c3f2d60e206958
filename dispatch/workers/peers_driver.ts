/**
 * Peers: the other nodes, for those who ask with every job. The list is made anew only now and then.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../../runtime/ids.ts";

const KEPT_MS = 50;

/** One per node. */
export class Peers {
  #all: readonly InstanceId[] = [];
  #set: ReadonlySet<InstanceId> = new Set();
  #older: readonly InstanceId[] = [];
  #listedMs = -Infinity;

  constructor(private readonly clock: Clock, private readonly nodes: Nodes) {}

  all(): readonly InstanceId[] {
    this.#update();
    return this.#all;
  }

  has(node: InstanceId): boolean {
    this.#update();
    return this.#set.has(node);
  }

  /** Those before version 0.6.0, which expect to be told everything. */
  older(): readonly InstanceId[] {
    this.#update();
    return this.#older;
  }

  #update(): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#listedMs < KEPT_MS) return;
    this.#listedMs = nowMs;
    const newer = new Set(this.nodes.since("0.6.0").all());
    this.#all = this.nodes.others().map(({ boot }) => boot);
    this.#set = new Set(this.#all);
    this.#older = this.#all.filter((boot) => !newer.has(boot));
  }
}
