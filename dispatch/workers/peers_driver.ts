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

  #update(): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#listedMs < KEPT_MS) return;
    this.#listedMs = nowMs;
    this.#all = this.nodes.others().map(({ boot }) => boot);
    this.#set = new Set(this.#all);
  }
}
