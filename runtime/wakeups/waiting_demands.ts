/**
 * WaitingDemands: the consumers' side of one match: who is next for each pool, and what each still wants.
 *
 * Cost: a demand is looked at only when one of its pools has a due actor, so thousands of idle ones cost nothing.
 * @module
 */
import { invariant } from "../fault.ts";
import type { Consumers, Demand } from "./wake_admission.ts";

/** What is left of a demand. */
export class OpenDemand {
  left: number;
  pools: readonly string[];

  constructor(readonly demand: Demand) {
    invariant(demand.count >= 0, "a demand's count is not negative");
    this.left = demand.count;
    this.pools = demand.pools;
  }

  took(count: number): void {
    invariant(count <= this.left, "a demand gets no more than it wants");
    this.left -= count;
  }

  /** It takes no more of this pool. */
  drop(pool: string): void {
    this.pools = this.pools.filter((other) => other !== pool);
  }
}

export class WaitingDemands {
  readonly #open = new Map<Demand, OpenDemand>();
  readonly #queues = new Map<string, { first?: OpenDemand; readonly rest: Iterator<Demand> }>();

  constructor(readonly consumers: Consumers) {}

  /** The first demand that still wants actors of this pool. */
  firstFor(pool: string): OpenDemand | undefined {
    let queue = this.#queues.get(pool);
    if (queue === undefined) {
      this.#queues.set(pool, queue = { rest: this.consumers.waitingFor(pool)[Symbol.iterator]() });
    }
    while (!queue.first?.left || !queue.first.pools.includes(pool)) {
      const { done, value: demand } = queue.rest.next();
      if (done) return undefined;
      queue.first = this.#open.get(demand) ?? new OpenDemand(demand);
      this.#open.set(demand, queue.first);
    }
    return queue.first;
  }
}
