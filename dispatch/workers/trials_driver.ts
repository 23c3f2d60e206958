/**
 * Trials: keeps this node's suspects apart at their workers. See actors/job/suspicion.ts.
 *
 * Intuition: a worker's process has room for one group of each level, beside any other jobs, and each node fills its share of
 * it. A job that must be alone needs a reserved process (reservations_driver.ts). All this only brings a guilty job
 * nearer to its end: whether it was alone is found out after the loss (neighbours_driver.ts).
 *
 * Invariants: worker.TR1. A suspect keeps its place until its attempt or its trial ends, whichever is first.
 * worker.TR2. If more jobs pass their trials alone than a guilty one had neighbours, their workers died of something else,
 * such as a bad deploy. Then the other suspects are treated as of a lower level, until the next loss.
 * worker.TR3. While workers keep dying, jobs whose next loss may fail them are tried one at a time.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import { ALONE_LEVEL, groupSizeOf } from "../../actors/job/suspicion.ts";
import type { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { type DueJobs, processOf, type WorkerInfo } from "./protocol.ts";
import type { Candidate, Reservations } from "./reservations_driver.ts";

/** Passed trials that lower the suspicion by one level (worker.TR2). */
const PASSES_PER_LEVEL = groupSizeOf(ALONE_LEVEL - 1);

export interface TrialsOptions {
  readonly clock: Clock;
  readonly nodes: Pick<Nodes, "all">;
  readonly reservations: Pick<Reservations, "awaits" | "withholds" | "mayEnter" | "enter">;
  /** A suspect has left its place in a group at this worker. */
  readonly vacated: (worker: WorkerInfo) => void;
}

/** A poll that asks for jobs, and how many it has got so far. */
export interface Asker {
  readonly worker: WorkerInfo;
  readonly request: { readonly free: number };
  readonly woken: number;
}

/** A suspect's place at a worker. */
export interface Trial {
  /** Present: the job may start only if this says that the worker's process is ready for it. */
  readonly isReady: Promise<boolean> | undefined;
  /** The job's start is committed. */
  begin(trialMs: number): void;
  /** Its worker is still there; `hasEnded`: and has completed the job. */
  heard(hasEnded: boolean): void;
  end(): void;
}

/** One per node. */
export class Trials {
  readonly #options: TrialsOptions;
  /** The number of suspects in each group, by level and process. */
  readonly #groups = new Map<string, number>();
  /** Jobs that had to run alone, and have passed their trials since the last loss. */
  #passed = 0;

  constructor(options: TrialsOptions) {
    this.#options = options;
  }

  /** The jobs with the level that applies to them now (worker.TR2). */
  treatmentOf(jobs: DueJobs): DueJobs {
    const lower = Math.floor(this.#passed / PASSES_PER_LEVEL);
    return jobs.level && lower > 0 ? { ...jobs, level: Math.max(1, jobs.level - lower) } : jobs;
  }

  /** How many of these jobs one worker may run at once. */
  groupSizeOf(stored: DueJobs): number {
    return groupSizeOf(this.treatmentOf(stored).level ?? 0);
  }

  /** A worker has died with an attempt. */
  lost(): void {
    this.#passed = 0;
  }

  /** Tells whether a worker is kept idle for one of these jobs. */
  isAwaited(stored: DueJobs): boolean {
    return this.#options.reservations.awaits(this.treatmentOf(stored));
  }

  /** Tells whether the poll may get one of these jobs now. */
  allows(asker: Asker, stored: DueJobs): boolean {
    const { reservations, nodes } = this.#options;
    const jobs = this.treatmentOf(stored);
    const { level = 0 } = jobs;
    if (level >= ALONE_LEVEL) {
      return asker.woken === 0 && reservations.mayEnter(this.#candidate(asker, jobs));
    }
    if (reservations.withholds(asker.worker.id, jobs)) return false;
    const size = groupSizeOf(level);
    return size === Infinity ||
      (this.#groups.get(groupOf(asker.worker, level)) ?? 0) < size / nodes.all().length;
  }

  /** One of these jobs is being woken for the poll, which {@link allows} it. Undefined: it needs no trial. */
  admit(asker: Asker, stored: DueJobs): Trial | undefined {
    const { clock, reservations } = this.#options;
    const jobs = this.treatmentOf(stored);
    const { level = 0 } = jobs;
    if (groupSizeOf(level) === Infinity) return undefined;
    const { isReady, leave } = level >= ALONE_LEVEL
      ? reservations.enter(this.#candidate(asker, jobs))
      : { isReady: undefined, leave: this.#joinGroup(asker.worker, level) };
    let timer: Timer | undefined;
    let isOver = false;
    let counts = stored.level! >= ALONE_LEVEL;
    const end = () => {
      timer?.cancel();
      if (!isOver) leave();
      isOver = true;
    };
    return {
      isReady,
      begin: (trialMs) => void (timer = clock.after(trialMs, end)), // (worker.TR1)
      heard: (hasEnded) => {
        if (!counts || !hasEnded && !isOver) return;
        counts = false;
        this.#passed++;
      },
      end,
    };
  }

  #candidate({ worker, request: { free } }: Asker, jobs: DueJobs): Candidate {
    const isOneOfMany = jobs.level === ALONE_LEVEL || this.#passed > 0; // (worker.TR3)
    return { worker, jobs, attempts: (worker.concurrency ?? free) - free, isOneOfMany };
  }

  /** Returns the function that leaves the group. */
  #joinGroup(worker: WorkerInfo, level: number): () => void {
    const group = groupOf(worker, level);
    this.#groups.set(group, (this.#groups.get(group) ?? 0) + 1);
    return () => {
      const left = this.#groups.get(group)! - 1;
      if (left > 0) this.#groups.set(group, left);
      else this.#groups.delete(group);
      this.#options.vacated(worker);
    };
  }
}

function groupOf({ id }: WorkerInfo, level: number): string {
  return `${level} ${processOf(id)}`;
}
