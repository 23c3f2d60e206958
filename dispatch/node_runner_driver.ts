/**
 * NodeRunner: runs jobs on this node's executor: in its sandboxes, inline or built in.
 *
 * A job needs a slot, a sandbox and room for its history. One that lacks one of the last two, or its handler,
 * moves to its handler's lane of its queue, where it stays due and holds up no other job.
 *
 * Invariant: dispatch.HL2. Loading or removing a handler rewrites no waiting job.
 * @module
 */
import { baseLane, type DueEntry } from "../runtime/snapshot.ts";
import type { NoRoom, Run } from "../runtime/wakeups/wake_admission.ts";
import type { AttemptKey, AttemptOrder } from "../actors/job/attempt/attempt.ts";
import type { Attempts, Execution } from "./attempts_driver.ts";
import type { Executor } from "./executor.ts";
import type { HistoryGate } from "./history_gate_driver.ts";
import type { AbortEffect, AttemptDispatch, ConfirmEffect, Reservation, Runner } from "./runner.ts";
import type { Slots } from "./slots.ts";
import { SandboxGate } from "./sandbox_gate_driver.ts";

export interface NodeRunnerOptions {
  readonly slots: Slots;
  readonly attempts: Attempts;
  /** Absent: jobs never wait for room for their histories. */
  readonly histories?: HistoryGate | undefined;
  /** A slot is free again in this lane. */
  readonly capacityFreed: (lane: string) => void;
  /** A lane that was refused may have room now. */
  readonly open: (lane: string) => void;
}

export type JoinedExecutor = Pick<Executor, "run" | "abort" | "knows" | "sandboxes">;

/** One per node. */
export class NodeRunner implements Runner {
  readonly sandboxes: SandboxGate;
  readonly #options: NodeRunnerOptions;
  readonly #execution: Execution;
  #executor: JoinedExecutor | undefined;

  constructor(options: NodeRunnerOptions) {
    this.#options = options;
    this.sandboxes = new SandboxGate(options.open);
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

  reserve(run: Run, handler: string | undefined): Reservation | NoRoom | undefined {
    const [first] = run;
    if (handler === undefined) {
      const count = this.#options.slots.reserve(first.lane, run.length);
      return typeof count === "string" ? count : this.#reservation(first.lane, count);
    }
    if (!this.knows(handler)) return undefined;
    let count = 0;
    for (const entry of run) {
      const refusal = this.#admit(entry, handler);
      if (refusal === undefined) count++;
      else if (count === 0) return refusal;
      else break;
    }
    return this.#reservation(first.lane, count);
  }

  /** A job in its handler's lane may be the one that gets the last sandbox. */
  #admit(entry: DueEntry, handler: string): NoRoom | undefined {
    const { slots, histories } = this.#options;
    if (this.sandboxes.refuses(entry.lane, handler)) return "no-lane";
    const lane = baseLane(entry.lane);
    const room = slots.reserve(lane);
    if (typeof room === "string") return room;
    if (histories?.admits(entry, handler) === false) {
      slots.settled(lane);
      return "no-lane";
    }
    this.sandboxes.admitted(entry, handler);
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

  #reservation(dueIn: string, count: number): Reservation {
    const { slots, attempts, histories, capacityFreed } = this.#options;
    const lane = baseLane(dueIn);
    return {
      count,
      start: { kind: "start", lane: dueIn },
      afterWake: (entry) => this.sandboxes.afterWake(entry),
      run: ({ order, repeated }) => {
        const { jobId } = order.key;
        attempts.begin({ order, lane, repeated }, this.#execution);
        histories?.settled(jobId);
        this.sandboxes.wakeEnded(jobId, { started: true });
      },
      release: ({ id }) => {
        histories?.settled(id);
        this.sandboxes.wakeEnded(id, { started: false });
        slots.settled(lane);
        capacityFreed(lane);
      },
    };
  }
}
