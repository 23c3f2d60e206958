/**
 * NodeRunner: runs jobs on this node's executor: in its sandboxes, inline or built in.
 *
 * A job needs a slot, a sandbox and room for its payload and history. One that lacks one of the last two, or its handler,
 * moves to its handler's lane of its queue, where it stays due and holds up no other job.
 *
 * Invariant: dispatch.HL2. Loading or removing a handler rewrites no waiting job.
 * @module
 */
import { pushed } from "../runtime/memory/short_lists.ts";
import { baseLane, isLargeLane, laneWithoutKey } from "../runtime/snapshot.ts";
import {
  type Demand,
  type NoRoom,
  type Run,
  WAKES_AT_ONCE_MAX,
} from "../runtime/wakeups/wake_admission.ts";
import type { AttemptKey, AttemptOrder, SandboxNeed } from "../actors/job/attempt/attempt.ts";
import { handlerOfLane, isAtMostOnceLane } from "../actors/job/codec.ts";
import type { Attempts, Execution } from "./attempts_driver.ts";
import type { Executor } from "./executor.ts";
import type { HistoryGate } from "./history_gate_driver.ts";
import { type Hold, holdSlots } from "./hold_driver.ts";
import type {
  AbortEffect,
  AttemptDispatch,
  ConfirmEffect,
  Matching,
  Reservation,
  Runner,
} from "./runner.ts";
import type { Slots } from "./slots.ts";
import { SandboxGate } from "./sandbox_gate_driver.ts";

export interface NodeRunnerOptions {
  readonly slots: Slots;
  readonly attempts: Attempts;
  readonly histories: HistoryGate;
  /** A sandbox has become free. */
  readonly vacancy: () => void;
}

/** Jobs that need the same of this node. */
export interface NodePool {
  readonly name: string;
  /** Their queue, if that has slots of its own; otherwise empty. */
  readonly line: string;
  /** Present: they wait in their handler's lanes. */
  readonly need: SandboxNeed | undefined;
  /** No limit counts them, so any node may run them. */
  readonly mayMove: boolean;
}

export type JoinedExecutor = Pick<Executor, "run" | "abort" | "knows" | "sandboxes">;

/** One per node. */
export class NodeRunner implements Runner {
  readonly sandboxes: SandboxGate;
  readonly #options: NodeRunnerOptions;
  readonly #execution: Execution;
  readonly #pools = new Map<string, NodePool>();
  #executor: JoinedExecutor | undefined;

  constructor(options: NodeRunnerOptions) {
    this.#options = options;
    this.sandboxes = new SandboxGate(options.vacancy);
    this.#execution = {
      slots: options.slots,
      histories: options.histories,
      run: (order: AttemptOrder) => this.#executor?.run(order),
      abort: (token, reason) => this.#executor?.abort(token, reason),
      // It may have ended before it reached the sandbox that was held for it.
      ended: ({ jobId }: AttemptKey) => this.#executor?.sandboxes?.release(jobId),
    };
  }

  /** Connects the executor, which reports to the node's attempts. */
  join(executor: JoinedExecutor): void {
    this.#executor = executor;
    this.sandboxes.join(executor.sandboxes);
  }

  knows(name: string): boolean {
    return this.#executor?.knows(name) === true;
  }

  poolOf(lane: string, handler: string | undefined): string | undefined {
    if (handler !== undefined && !this.knows(handler)) return undefined;
    const { slots } = this.#options;
    const base = baseLane(lane);
    const line = slots.isDedicated(laneWithoutKey(base)) ? laneWithoutKey(base) : "";
    const mayMove = line === "" && !slots.countsAttempts(base);
    const need = handler === undefined
      ? undefined
      : { name: handler, exclusive: isAtMostOnceLane(lane) };
    // Large jobs have their own, because a refusal for lack of memory blocks its key in the whole pool.
    const own = need ? ` ${need.name} ${need.exclusive} ${isLargeLane(lane)}` : "";
    const name = `job/node ${line} ${mayMove}${own}`;
    if (!this.#pools.has(name)) this.#pools.set(name, { name, line, need, mayMove });
    return name;
  }

  /** Its pools that have due jobs which don't wait for a sandbox, with free slots or without. */
  poolsIn(due: Pick<Matching, "pools">, { withSlots }: { withSlots: boolean }): NodePool[] {
    const { slots } = this.#options;
    let pools: NodePool[] = [];
    for (const name of due.pools()) {
      const pool = this.#pools.get(name);
      if (pool === undefined || slots.freeFor(pool.line) > 0 !== withSlots) continue;
      if (!(pool.need && this.sandboxes.shortageOf(pool.need))) pools = pushed(pools, pool);
    }
    return pools;
  }

  /** Its pools whose due jobs wait for a slot or for a sandbox. */
  waitingPoolsIn(due: Pick<Matching, "pools">): NodePool[] {
    const starting = new Set(this.poolsIn(due, { withSlots: true }));
    return due.pools().flatMap((name) => this.#pools.get(name) ?? []).filter((pool) =>
      !starting.has(pool)
    );
  }

  /** That of its free slots. `reserve` takes the place of this runner's own. */
  demand(due: Matching, reserve = (run: Run) => this.reserve(run)): Demand {
    const pools = this.poolsIn(due, { withSlots: true }).map(({ name }) => name);
    return due.demand({ pools, count: WAKES_AT_ONCE_MAX }, reserve);
  }

  /** Jobs in their handler's lane go one by one: each may be the one that gets the last sandbox. */
  reserve(run: Run): Reservation | NoRoom {
    const { slots, histories } = this.#options;
    const [first] = run;
    const name = handlerOfLane(first.lane);
    if (name !== undefined) {
      const need = { name, exclusive: isAtMostOnceLane(first.lane) };
      if (!this.knows(name) || this.sandboxes.shortageOf(need) !== null) return "no-slot";
      if (!histories.admits(first, name)) return "no-key";
    }
    const wanted = name === undefined ? run.length : 1;
    const hold = holdSlots(slots, { lane: baseLane(first.lane), wanted });
    if (typeof hold === "string") {
      histories.withdrawn(first.id);
      return hold;
    }
    if (name !== undefined) this.sandboxes.admitted(first, name);
    return this.#reservation(first.lane, hold);
  }

  /** Runs an attempt for which nothing is reserved; false: there is no slot for it. */
  runIfFree(dispatch: AttemptDispatch): boolean {
    const { slots, attempts } = this.#options;
    if (typeof slots.reserve(dispatch.lane) === "string") return false;
    attempts.begin(dispatch, this.#execution);
    return true;
  }

  abort({ key, reason }: Pick<AbortEffect, "key" | "reason">): void {
    this.#options.attempts.abort(key.token, reason);
  }

  confirm({ key }: Pick<ConfirmEffect, "key">): void {
    this.#options.attempts.confirm(key);
  }

  #reservation(dueIn: string, { count, decision, release }: Hold): Reservation {
    const { attempts, histories } = this.#options;
    const lane = baseLane(dueIn);
    return {
      count,
      start: { kind: "start", lane: dueIn },
      beforeWake: () => decision,
      afterWake: (entry) => this.sandboxes.afterWake(entry),
      run: ({ order, repeated }) => {
        const { jobId } = order.key;
        attempts.begin({ order, lane, repeated }, this.#execution);
        histories.settled(jobId);
        this.sandboxes.wakeEnded(jobId, { started: true });
      },
      release: ({ id }) => {
        histories.settled(id);
        this.sandboxes.wakeEnded(id, { started: false });
        release();
      },
    };
  }
}
