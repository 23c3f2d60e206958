/**
 * Reservations: empties a remote worker for jobs that must run alone, and keeps other jobs away during their trials.
 *
 * Intuition: the node that has such a job reserves a worker that asks for it. It tells all nodes again and again, and
 * they answer how many attempts they have there. A reservation that isn't repeated ends by itself.
 *
 *     emptying ──no attempts, or out of patience──▶ ready ──a job is admitted──▶ in use ──its trial ends──▶ emptying
 *
 * Invariants: worker.RS1. A node reserves one worker at a time, and none while half of those that could run its job
 * are reserved. worker.RS2. Of two nodes that reserve the same worker, the one with the lower id keeps it.
 * worker.RS3. Long jobs hold up a suspect only for a time that doubles with its level. Then it runs beside them,
 * unless one is delivered at most once.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { ALONE_LEVEL } from "../job/suspicion.ts";
import { PEER_WAIT } from "./limits.ts";
import type { Channel, Nodes } from "./nodes_driver.ts";
import { type DueJobs, takes, type WorkerInfo } from "./protocol.ts";
import type { WorkerRegistry } from "./registry_driver.ts";

const REPEAT_EVERY_MS = 100;
const VALID_MS = 1_500;
/** How long a suspect of the lowest level that runs alone waits for a worker's other jobs, ms (worker.RS3). */
export const PATIENCE_MS = 30_000;
/** A worker that is ready and takes no job for this long has gone, ms. */
const READY_MS = 2_000;

/** The attempts that a node has at a worker, or is about to start there. */
export interface Occupancy {
  readonly attempts: number;
  readonly hasAtMostOnce: boolean;
}

export interface ReservationsOptions {
  readonly clock: Clock;
  readonly nodes: Nodes;
  readonly registry: Pick<WorkerRegistry, "all">;
  readonly occupancyOf: (workerId: string) => Occupancy;
  /** This node's jobs of the highest level that wait to run alone, of those that the worker takes. */
  readonly waitingFor: (worker: WorkerInfo) => DueJobs | undefined;
  /** The reserved worker can take one of them. */
  readonly ready: () => void;
  /** The worker may take any jobs again. */
  readonly released: (workerId: string) => void;
}

interface Reservation {
  readonly worker: WorkerInfo;
  /** Its attempts, when they were last counted. */
  attempts: number;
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
  /** Those of all nodes, by worker. */
  readonly #held = new Map<string, { readonly holder: InstanceId; readonly timer: Timer }>();
  #own: Reservation | undefined;
  readonly #claims: Channel<string, Occupancy | null>;
  readonly #releases: Channel<string, void>;

  constructor(options: ReservationsOptions) {
    const { nodes } = options;
    this.#options = options;
    this.#claims = nodes.channel("workers/reserve", (id: string, from) => this.#grant(id, from));
    this.#releases = nodes.channel("workers/release", (id: string, from) => this.#drop(id, from));
  }

  /** The node that has reserved the worker, if any. */
  holderOf(workerId: string): InstanceId | undefined {
    return this.#held.size === 0 ? undefined : this.#held.get(workerId)?.holder;
  }

  isReady(workerId: string, level: number): boolean {
    return this.#own?.worker.id === workerId && this.#own.ready?.level === level;
  }

  /** The worker, which has `free` slots, asks for jobs while `jobs` wait: it is reserved if it is the best so far. */
  consider(worker: WorkerInfo, { free, jobs }: { free: number; jobs: DueJobs }): void {
    if (this.#held.has(worker.id)) return;
    const attempts = (worker.concurrency ?? free) - free;
    const own = this.#own;
    if (own === undefined ? !this.#hasRoom(jobs) : !isEmptying(own) || attempts >= own.attempts) {
      return;
    }
    const sinceMs = own?.sinceMs ?? this.#options.clock.monotonicMs();
    this.#release();
    this.#own = { worker, attempts, sinceMs, ready: undefined, jobId: undefined };
    void this.#keep(this.#own);
  }

  /** The reserved worker gets this job. */
  enter(jobId: string): void {
    if (this.#own !== undefined) Object.assign(this.#own, { jobId, ready: undefined });
  }

  /** The job's trial is over. */
  leave(jobId: string): void {
    if (this.#own?.jobId === jobId) this.#own.jobId = undefined;
  }

  /** (worker.RS1) */
  #hasRoom(jobs: DueJobs): boolean {
    const able = this.#options.registry.all().filter(({ worker }) => takes(worker, jobs));
    const reserved = able.filter(({ worker }) => this.#held.has(worker.id)).length;
    return reserved < Math.max(1, Math.floor(able.length / 2));
  }

  async #keep(own: Reservation): Promise<void> {
    const { clock, nodes } = this.#options;
    if (this.#own !== own) return;
    const wasEmptying = isEmptying(own);
    const answers = await Promise.all(
      nodes.all().map((node) => this.#claims.ask(node, own.worker.id, PEER_WAIT).catch(() => {})),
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
    const { level } = this.#options.waitingFor(own.worker) ?? {};
    if (level === undefined) return this.#release();
    const nowMs = this.#options.clock.monotonicMs();
    own.attempts = counts.reduce((sum, { attempts }) => sum + attempts, 0);
    if (own.attempts === 0) own.sinceMs = nowMs;
    else if (nowMs - own.sinceMs < PATIENCE_MS * 2 ** (level - ALONE_LEVEL)) return; // (worker.RS3)
    if (!counts.some(({ hasAtMostOnce }) => hasAtMostOnce)) own.ready = { level, sinceMs: nowMs };
  }

  #release(): void {
    const workerId = this.#own?.worker.id;
    if (workerId === undefined) return;
    this.#own = undefined;
    for (const node of this.#options.nodes.all()) this.#releases.tell(node, workerId);
  }

  /** Null: another node keeps the worker (worker.RS2). */
  #grant(workerId: string, holder: InstanceId): Occupancy | null {
    const { clock, nodes, occupancyOf } = this.#options;
    const known = this.#held.get(workerId);
    if (known !== undefined && known.holder < holder) return null;
    known?.timer.cancel();
    const timer = clock.after(VALID_MS, () => this.#drop(workerId, holder));
    this.#held.set(workerId, { holder, timer });
    if (holder !== nodes.self && this.#own?.worker.id === workerId) this.#release();
    return occupancyOf(workerId);
  }

  #drop(workerId: string, holder: InstanceId): void {
    const known = this.#held.get(workerId);
    if (known?.holder !== holder) return;
    known.timer.cancel();
    this.#held.delete(workerId);
    // Not at once: a poll may take, which must not happen within another take.
    queueMicrotask(() => this.#options.released(workerId));
  }
}

function isEmptying({ ready, jobId }: Reservation): boolean {
  return ready === undefined && jobId === undefined;
}
