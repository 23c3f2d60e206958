/**
 * Trials: keeps this node's suspects apart at their workers. See actors/job/suspicion.ts.
 *
 * Intuition: a worker's process has room for one group of each level, beside any other jobs, and each node fills its share of
 * it. A job that must be alone needs a reserved process (reservations_driver.ts). All this only brings a guilty job
 * nearer to its end: whether it was alone is found out after the loss (neighbours_driver.ts).
 *
 * Invariant: worker.TR1. A suspect keeps its place until its attempt or its trial ends, whichever is first.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import { ALONE_LEVEL, groupSizeOf } from "../../actors/job/suspicion.ts";
import type { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { type DueJobs, processOf } from "./protocol.ts";
import type { Reservations } from "./reservations_driver.ts";

export interface TrialsOptions {
  readonly clock: Clock;
  readonly nodes: Pick<Nodes, "all">;
  readonly reservations: Pick<Reservations, "withholds" | "isReady" | "enter" | "leave">;
  /** A suspect has left its place in a group. */
  readonly vacated: () => void;
}

interface Trial {
  readonly workerId: string;
  readonly level: number;
  timer?: Timer;
}

/** One per node. */
export class Trials {
  readonly #options: TrialsOptions;
  /** By job. */
  readonly #trials = new Map<string, Trial>();

  constructor(options: TrialsOptions) {
    this.#options = options;
  }

  /** Tells whether the worker may get one of these jobs now. */
  allows(workerId: string, jobs: DueJobs): boolean {
    const { level = 0 } = jobs;
    const { reservations, nodes } = this.#options;
    if (level >= ALONE_LEVEL) return reservations.isReady(workerId, level);
    if (reservations.withholds(workerId, jobs)) return false;
    if (groupSizeOf(level) === Infinity) return true;
    let room = Math.ceil(groupSizeOf(level) / nodes.all().length);
    for (const one of this.#trials.values()) {
      if (one.level === level && processOf(one.workerId) === processOf(workerId)) room--;
    }
    return room > 0;
  }

  /** The job is being woken for the worker, which {@link allows} it. */
  admit(jobId: string, { workerId, level }: Trial): void {
    if (groupSizeOf(level) === Infinity) return;
    this.end(jobId);
    this.#trials.set(jobId, { workerId, level });
    if (level >= ALONE_LEVEL) this.#options.reservations.enter(jobId);
  }

  /** The job's start is committed (worker.TR1). */
  begin(jobId: string, trialMs: number): void {
    const trial = this.#trials.get(jobId);
    if (trial) trial.timer = this.#options.clock.after(trialMs, () => this.end(jobId));
  }

  end(jobId: string): void {
    const trial = this.#trials.size === 0 ? undefined : this.#trials.get(jobId);
    if (trial === undefined) return;
    this.#trials.delete(jobId);
    trial.timer?.cancel();
    if (trial.level >= ALONE_LEVEL) this.#options.reservations.leave(jobId);
    else this.#options.vacated();
  }
}
