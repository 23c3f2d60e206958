/**
 * Reservations: empties a remote worker's process for jobs that must run alone, and keeps other jobs away during their trials.
 *
 * Intuition: the node that has such a job reserves the process of a worker that asks for it, with all of its workers.
 * It tells all nodes again and again, and they answer how many attempts they have there. A reservation that isn't
 * repeated ends by itself.
 *
 *     emptying ──no attempts, or out of patience──▶ ready ──a job is admitted──▶ in use ──its trial ends──▶ emptying
 *
 * Invariants: worker.RS1. A node reserves any idle process for one trial. It empties one process at a time, and
 * none while half of those that could run its job are reserved. worker.RS2. Of two nodes that reserve the same process, the one with the lower id keeps it.
 * worker.RS3. Long jobs hold up a suspect only for a time that doubles with its level. Then it runs beside them,
 * unless one is delivered at most once: a process with a long one of those is let go (exemptions_driver.ts).
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import { delay } from "../../runtime/async.ts";
import type { Timer } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { ALONE_LEVEL } from "../../actors/job/suspicion.ts";
import { Exemptions, type ExemptionsOptions, logFields } from "./exemptions_driver.ts";
import { PEER_WAIT } from "./limits.ts";
import type { Channel } from "../../runtime/cluster/nodes_driver.ts";
import { type DueJobs, isAtMostOnce, processOf, takes, type WorkerInfo } from "./protocol.ts";
import type { WorkerRegistry } from "./registry_driver.ts";

/** How often a reservation is repeated: that of the process which is emptied, and the others, ms. */
const REPEAT_EVERY_MS = { emptied: 100, idle: 500 } as const;
const VALID_MS = 1_500;
/** A process that seemed idle, and was not, is left alone for this long, ms: the end of its last job may be on its way. */
const BUSY_MS = 500;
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
  readonly registry: Pick<WorkerRegistry, "all" | "isPaused">;
  readonly occupancyOf: (process: string) => Occupancy;
  /** The worker's process may be able to take a job that must run alone. */
  readonly ready: (worker: WorkerInfo) => void;
}

/** A worker that asks for jobs while it is the turn of one that must run alone. */
export interface Candidate {
  readonly worker: WorkerInfo;
  readonly jobs: DueJobs;
  /** The worker's own, by its poll. */
  readonly attempts: number;
  /** The job may be on trial while others of this node are. */
  readonly isOneOfMany: boolean;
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
  /** A job is on trial there. */
  isInUse: boolean;
}

/** One per node. */
export class Reservations {
  readonly #options: ReservationsOptions;
  /** Those of all nodes, by process. */
  readonly #held = new Map<string, { readonly holder: InstanceId; readonly timer: Timer }>();
  /** This node's, by process. */
  readonly #own = new Map<string, Reservation>();
  /** The one of them that is kept until no such job waits (worker.RS1). */
  #emptied: Reservation | undefined;
  /** Processes that lately seemed idle, and were not. */
  readonly #busy = new Set<string>();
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

  /** Tells whether a process has been emptied for such a job, and waits for it. */
  awaits(jobs: DueJobs): boolean {
    const own = this.#emptied;
    return own?.ready !== undefined && own.ready.level === jobs.level && takes(own.worker, jobs);
  }

  /** Tells whether the candidate's process is ready for its job, or would be reserved for it. */
  mayEnter(candidate: Candidate): boolean {
    const { worker, jobs, attempts, isOneOfMany } = candidate;
    const process = processOf(worker.id);
    const own = this.#own.get(process);
    if (own !== undefined) return own.ready?.level === jobs.level;
    if (this.#held.has(process) || this.#busy.has(process)) return false;
    return this.#exemptions.mayTry(process) &&
      (attempts <= 0 && isOneOfMany || this.#isBestToEmpty(candidate));
  }

  /**
   * The job is being woken for the candidate, which {@link mayEnter}. `isReady` is present if the attempts in its process
   * must be counted first. `leave` ends its trial.
   */
  enter(candidate: Candidate): { isReady: Promise<boolean> | undefined; leave: () => void } {
    const known = this.#own.get(processOf(candidate.worker.id));
    const own = known ?? this.#reserve(candidate);
    Object.assign(own, { isInUse: true, ready: undefined });
    return {
      isReady: known ? undefined : this.#begin(own, candidate.jobs),
      leave: () => own === this.#emptied ? own.isInUse = false : this.#release(own),
    };
  }

  #isBestToEmpty({ worker, jobs, attempts }: Candidate): boolean {
    const own = this.#emptied;
    // A poll doesn't show the other workers of its process, so two processes could displace each other for ever.
    return own === undefined
      ? this.#hasRoom(jobs)
      : isEmptying(own) && attempts < Math.min(own.attempts, own.polled) &&
        !this.#exemptions.has(processOf(worker.id));
  }

  #reserve(candidate: Candidate): Reservation {
    const { worker, attempts } = candidate;
    const own: Reservation = {
      worker,
      process: processOf(worker.id),
      polled: attempts,
      attempts,
      isLogged: false,
      sinceMs: this.#options.clock.monotonicMs(),
      ready: undefined,
      isInUse: false,
    };
    if (this.#isBestToEmpty(candidate)) {
      own.sinceMs = this.#emptied?.sinceMs ?? own.sinceMs;
      this.#release(this.#emptied);
      this.#emptied = own;
    }
    this.#own.set(own.process, own);
    return own;
  }

  /** (worker.RS1) */
  #hasRoom(jobs: DueJobs): boolean {
    const { registry } = this.#options;
    const workers = registry.all()
      .filter(({ worker }) => takes(worker, jobs) && !registry.isPaused(worker.id));
    const able = new Set(workers.map(({ worker }) => processOf(worker.id)));
    const reserved = [...able].filter((process) => this.#held.has(process));
    return reserved.length < Math.max(1, Math.floor(able.size / 2));
  }

  /** Tells all nodes of a new reservation; true: the process is ready. */
  async #begin(own: Reservation, jobs: DueJobs): Promise<boolean> {
    const counts = await this.#claim(own);
    const isReady = counts !== undefined && this.#isReady(own, { counts, jobs });
    if (!isReady && own !== this.#emptied) {
      this.#busy.add(own.process);
      this.#options.clock.after(BUSY_MS, () => {
        this.#busy.delete(own.process);
        this.#options.ready(own.worker);
      });
    }
    void this.#keep(own);
    return isReady;
  }

  async #keep(own: Reservation): Promise<void> {
    const { clock, waitingFor, ready } = this.#options;
    for (;;) {
      await delay(REPEAT_EVERY_MS[own === this.#emptied ? "emptied" : "idle"], { clock });
      // Otherwise the count may lack a job that was admitted meanwhile.
      const wasEmptying = isEmptying(own);
      const counts = await this.#claim(own);
      if (counts === undefined) return;
      if (own.isInUse) continue;
      const [jobs, nowMs] = [waitingFor(own.worker), clock.monotonicMs()];
      if (!jobs || nowMs - (own.ready?.sinceMs ?? nowMs) >= READY_MS) return this.#release(own);
      if (wasEmptying && this.#isReady(own, { counts, jobs })) {
        own.ready = { level: jobs.level!, sinceMs: nowMs };
      }
      if (own.ready !== undefined) ready(own.worker);
    }
  }

  /** The attempts that the nodes have in the process; undefined: the reservation is over. */
  async #claim(own: Reservation): Promise<Occupancy[] | undefined> {
    if (this.#own.get(own.process) !== own) return undefined;
    const answers = await Promise.all(
      this.#options.nodes.all()
        .map((node) => this.#claims.ask(node, own.process, PEER_WAIT).catch(reportIfBug)),
    );
    if (answers.includes(null)) this.#release(own); // (worker.RS2)
    return this.#own.get(own.process) === own ? answers.filter((one) => one != null) : undefined;
  }

  #isReady(own: Reservation, { counts, jobs }: { counts: Occupancy[]; jobs: DueJobs }): boolean {
    const { clock, log } = this.#options;
    const { level = ALONE_LEVEL } = jobs;
    const startedAtMs = earliest(counts.map(({ atMostOnceSinceMs }) => atMostOnceSinceMs));
    if (startedAtMs !== null && clock.wallMs() - startedAtMs >= LONG_MS) {
      this.#exemptions.add(own.worker, { jobs, startedAtMs }); // (worker.RS3)
      this.#release(own);
      return false;
    }
    if (!own.isLogged && own === this.#emptied) {
      const message =
        "a worker gets no new jobs until one that may end its process has run there alone";
      log("warn", message, logFields(own.worker, jobs));
      own.isLogged = true;
    }
    const nowMs = clock.monotonicMs();
    own.attempts = counts.reduce((sum, { attempts }) => sum + attempts, 0);
    if (own.attempts === 0) own.sinceMs = nowMs;
    else if (nowMs - own.sinceMs < PATIENCE_MS * 2 ** (level - ALONE_LEVEL)) return false; // (worker.RS3)
    if (startedAtMs === null) this.#exemptions.end(own.process);
    return startedAtMs === null;
  }

  #release(own: Reservation | undefined): void {
    if (own === undefined || this.#own.get(own.process) !== own) return;
    const { process } = own;
    this.#own.delete(process);
    if (own === this.#emptied) this.#emptied = undefined;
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
    if (holder !== nodes.self) this.#release(this.#own.get(process));
    return occupancyOf(process);
  }

  #drop(process: string, holder: InstanceId): void {
    const known = this.#held.get(process);
    if (known?.holder !== holder) return;
    known.timer.cancel();
    this.#held.delete(process);
    this.#options.released(process);
  }
}

function isEmptying({ ready, isInUse }: Reservation): boolean {
  return ready === undefined && !isInUse;
}
