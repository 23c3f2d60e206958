/**
 * Reservations: empties a remote worker's process for jobs that must run alone, and keeps other jobs away during their trials.
 *
 * Intuition: the node that has such a job reserves the process of a worker that asks for it, with all of its workers.
 * It tells all nodes again and again, and they answer how many attempts they have there. A reservation that isn't
 * repeated ends by itself.
 *
 *     emptying ──no attempts, or out of patience──▶ ready ──a job is admitted──▶ in use ──its trial ends──▶ emptying
 *
 * Invariants: worker.RS1. A node reserves one process at a time, and none while half of those that could run its job
 * are reserved. worker.RS2. Of two nodes that reserve the same process, the one with the lower id keeps it.
 * worker.RS3. Long jobs hold up a suspect only for a time that doubles with its level. Then it runs beside them,
 * unless one is delivered at most once: a process with a long one of those is let go (exemptions_driver.ts).
 * @module
 */
import type { Timer } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { ALONE_LEVEL } from "../../actors/job/suspicion.ts";
import { Exemptions, type ExemptionsOptions, logFields } from "./exemptions_driver.ts";
import { PEER_WAIT } from "./limits.ts";
import type { Channel } from "../../runtime/cluster/nodes_driver.ts";
import { type DueJobs, isAtMostOnce, processOf, takes, type WorkerInfo } from "./protocol.ts";
import type { WorkerRegistry } from "./registry_driver.ts";

const REPEAT_EVERY_MS = 100;
const VALID_MS = 1_500;
/** How long a suspect of the lowest level that runs alone waits for a worker's other jobs, ms (worker.RS3). */
export const PATIENCE_MS = 30_000;
/** An at-most-once attempt that has run for this long isn't waited for, ms (worker.RS3). */
const LONG_MS = 5_000;
/** A worker that is ready and takes no job for this long has gone, ms. */
const READY_MS = 2_000;

/** The attempts that a node has in a process, or is about to start there. */
export interface Occupancy {
  readonly attempts: number;
  /** When the oldest of those began that are delivered at most once (wall clock, ms); null: there is none. */
  readonly atMostOnceSinceMs: number | null;
}

/** The earliest of these times; null if there is none. */
export function earliest(times: readonly (number | null)[]): number | null {
  return times.reduce((first, ms) => ms !== null && ms < (first ?? Infinity) ? ms : first, null);
}

export interface ReservationsOptions extends ExemptionsOptions {
  readonly registry: Pick<WorkerRegistry, "all">;
  readonly occupancyOf: (process: string) => Occupancy;
  /** The reserved process can take a job that must run alone. */
  readonly ready: () => void;
}

interface Reservation {
  readonly worker: WorkerInfo;
  readonly process: string;
  /** The worker's own attempts, by its poll. */
  readonly polled: number;
  /** The attempts in its process, when they were last counted. */
  attempts: number;
  isLogged: boolean;
  /** Since when a suspect has waited for them (monotonic, ms). */
  sinceMs: number;
  /** Present: it may get a job of this level. */
  ready: { readonly level: number; readonly sinceMs: number } | undefined;
  /** The job that is on trial there. */
  jobId: string | undefined;
}

/** One per node. */
export class Reservations {
  readonly #options: ReservationsOptions;
  /** Those of all nodes, by process. */
  readonly #held = new Map<string, { readonly holder: InstanceId; readonly timer: Timer }>();
  #own: Reservation | undefined;
  readonly #exemptions: Exemptions;
  readonly #claims: Channel<string, Occupancy | null>;
  readonly #releases: Channel<string, void>;

  constructor(options: ReservationsOptions) {
    const { nodes } = options;
    this.#options = options;
    this.#exemptions = new Exemptions(options);
    this.#claims = nodes.channel("workers/reserve", (id: string, from) => this.#grant(id, from));
    this.#releases = nodes.channel("workers/release", (id: string, from) => this.#drop(id, from));
  }

  /** The node that has reserved the worker's process, if any. */
  holderOf(workerId: string): InstanceId | undefined {
    return this.#held.size === 0 ? undefined : this.#held.get(processOf(workerId))?.holder;
  }

  /** Tells whether these jobs, which need not run alone, are kept from the worker. */
  withholds(workerId: string, jobs: DueJobs): boolean {
    return this.holderOf(workerId) !== undefined ||
      isAtMostOnce(jobs) && this.#exemptions.isBarred(workerId);
  }

  isReady(workerId: string, level: number): boolean {
    return this.#own?.process === processOf(workerId) && this.#own.ready?.level === level;
  }

  /** The worker, which has `free` slots, asks for jobs while `jobs` wait: it is reserved if it is the best so far. */
  consider(worker: WorkerInfo, { free, jobs }: { free: number; jobs: DueJobs }): void {
    const process = processOf(worker.id);
    if (this.#held.has(process) || !this.#exemptions.mayTry(process)) return;
    const attempts = (worker.concurrency ?? free) - free;
    const own = this.#own;
    // A poll doesn't show the other workers of its process, so two processes could displace each other for ever.
    const isBest = own === undefined
      ? this.#hasRoom(jobs)
      : isEmptying(own) && attempts < Math.min(own.attempts, own.polled) &&
        !this.#exemptions.has(process);
    if (!isBest) return;
    const sinceMs = own?.sinceMs ?? this.#options.clock.monotonicMs();
    this.#release();
    this.#own = {
      worker,
      process,
      polled: attempts,
      attempts,
      isLogged: false,
      sinceMs,
      ready: undefined,
      jobId: undefined,
    };
    void this.#keep(this.#own);
  }

  /** The reserved process gets this job. */
  enter(jobId: string): void {
    if (this.#own !== undefined) Object.assign(this.#own, { jobId, ready: undefined });
  }

  /** The job's trial is over. */
  leave(jobId: string): void {
    if (this.#own?.jobId === jobId) this.#own.jobId = undefined;
  }

  /** (worker.RS1) */
  #hasRoom(jobs: DueJobs): boolean {
    const workers = this.#options.registry.all().filter(({ worker }) => takes(worker, jobs));
    const able = new Set(workers.map(({ worker }) => processOf(worker.id)));
    return able.intersection(this.#held).size < Math.max(1, Math.floor(able.size / 2));
  }

  async #keep(own: Reservation): Promise<void> {
    const { clock, nodes } = this.#options;
    if (this.#own !== own) return;
    const wasEmptying = isEmptying(own);
    const answers = await Promise.all(
      nodes.all().map((node) => this.#claims.ask(node, own.process, PEER_WAIT).catch(() => {})),
    );
    if (this.#own !== own) return;
    if (answers.includes(null)) return this.#release(); // (worker.RS2)
    // Otherwise the count may lack a job that was admitted meanwhile.
    if (wasEmptying) this.#counted(own, answers.filter((answer) => answer != null));
    else if (clock.monotonicMs() - (own.ready?.sinceMs ?? Infinity) >= READY_MS) this.#release();
    if (own.ready !== undefined && this.#own === own) this.#options.ready();
    clock.after(REPEAT_EVERY_MS, () => void this.#keep(own));
  }

  #counted(own: Reservation, counts: readonly Occupancy[]): void {
    const { clock, log, waitingFor } = this.#options;
    const jobs = waitingFor(own.worker);
    if (jobs?.level === undefined) return this.#release();
    const { level } = jobs;
    const startedAtMs = earliest(counts.map(({ atMostOnceSinceMs }) => atMostOnceSinceMs));
    if (startedAtMs !== null && clock.wallMs() - startedAtMs >= LONG_MS) {
      this.#exemptions.add(own.worker, { jobs, startedAtMs }); // (worker.RS3)
      return this.#release();
    }
    if (!own.isLogged) {
      const message =
        "a worker gets no new jobs until one that may end its process has run there alone";
      log("warn", message, logFields(own.worker, jobs));
      own.isLogged = true;
    }
    const nowMs = clock.monotonicMs();
    own.attempts = counts.reduce((sum, { attempts }) => sum + attempts, 0);
    if (own.attempts === 0) own.sinceMs = nowMs;
    else if (nowMs - own.sinceMs < PATIENCE_MS * 2 ** (level - ALONE_LEVEL)) return; // (worker.RS3)
    if (startedAtMs !== null) return;
    own.ready = { level, sinceMs: nowMs };
    this.#exemptions.end(own.process);
  }

  #release(): void {
    const process = this.#own?.process;
    if (process === undefined) return;
    this.#own = undefined;
    for (const node of this.#options.nodes.all()) this.#releases.tell(node, process);
  }

  /** Null: another node keeps the process (worker.RS2). */
  #grant(process: string, holder: InstanceId): Occupancy | null {
    const { clock, nodes, occupancyOf } = this.#options;
    const known = this.#held.get(process);
    if (known !== undefined && known.holder < holder) return null;
    known?.timer.cancel();
    const timer = clock.after(VALID_MS, () => this.#drop(process, holder));
    this.#held.set(process, { holder, timer });
    if (holder !== nodes.self && this.#own?.process === process) this.#release();
    return occupancyOf(process);
  }

  #drop(process: string, holder: InstanceId): void {
    const known = this.#held.get(process);
    if (known?.holder !== holder) return;
    known.timer.cancel();
    this.#held.delete(process);
    // Not at once: a poll may take, which must not happen within another take.
    queueMicrotask(() => this.#options.released(process));
  }
}

function isEmptying({ ready, jobId }: Reservation): boolean {
  return ready === undefined && jobId === undefined;
}
