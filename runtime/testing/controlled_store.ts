/**
 * ControlledStore: a memory store whose calls tests can delay, fail and observe, one by one.
 * @module
 */
import type { InstanceId, NodeName, ShardId } from "../ids.ts";
import { type FaultPlan, faultyStore, type StoreCall } from "../store/faulty_store.ts";
import { MemoryStore } from "../store/memory.ts";
import type { Claimant, Store } from "../store/port.ts";
import type { StoreOp } from "../store/wrapped_driver.ts";
import type { VirtualClock } from "./virtual_clock.ts";

/** A claimant by its short name: node `a`, its instance `a1`. */
export function claimantOf(name: string): Claimant {
  return { node: name.slice(0, 1) as NodeName, boot: name as InstanceId };
}

/** All shards of a cluster of `count`. */
export function shardsOf(count: number): ShardId[] {
  return Array.from({ length: count }, (_, shard) => shard as ShardId);
}

/** `truth` is the store itself, `store` applies the faults. */
export class ControlledStore {
  readonly truth: MemoryStore;
  readonly store: Store;
  readonly calls: StoreOp[] = [];
  readonly #plans = new Map<StoreOp, FaultPlan[]>();
  #always: (call: StoreCall) => FaultPlan = () => ({});

  constructor(clock: VirtualClock, options: { shards: number }) {
    this.truth = new MemoryStore(clock, options);
    this.store = faultyStore(this.truth, { clock, decide: (call) => this.#decide(call) });
  }

  /** The faults of the next calls of `op`, one plan each. */
  next(op: StoreOp, ...plans: readonly FaultPlan[]): void {
    this.#plans.set(op, [...(this.#plans.get(op) ?? []), ...plans]);
  }

  /** The faults of every call without a plan of its own, from now on. */
  always(decide: (call: StoreCall) => FaultPlan): void {
    this.#always = decide;
  }

  #decide(call: StoreCall): FaultPlan {
    this.calls.push(call.op);
    return this.#plans.get(call.op)?.shift() ?? this.#always(call);
  }
}
