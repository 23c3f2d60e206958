/**
 * Probations: keeps a handler's jobs from the workers that fail them while others don't.
 *
 * Intuition: a broken worker is always free, so it would get most jobs and then their retries. From a handler's first
 * failure on, nodes note how its attempts end, and tell each other. Each judges for itself (failure_streaks.ts), and
 * decides only about its own jobs, so they need not agree: one that has missed a message learns from its next jobs.
 *
 * Not here: the pools that leave those workers out (worker_pools.ts), and the pace of their probes (probation.ts).
 * @module
 */
import { WAITING } from "../../actors/job/attempt/suspension.ts";
import { laneOf, queueOfLane } from "../../actors/job/codec.ts";
import type { JobEvent } from "../../actors/job/events.ts";
import type { JobState } from "../../actors/job/state.ts";
import { isInStepBackoff } from "../../actors/job/waits/step_backoff.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { DueEntry } from "../../runtime/snapshot.ts";
import type { Reservation } from "../runner.ts";
import { type Blame, FailureStreaks, type LaneEnd } from "./failure_streaks.ts";
import { Probation } from "./probation.ts";
import { ProbeSearch } from "./probe_search_driver.ts";
import type { ConnectedWorker, WorkerRegistry } from "./registry_driver.ts";
import type { WorkerPool, WorkerPools } from "./worker_pools.ts";

/** Pairs of worker and handler whose ends are kept. Beyond it, the handlers that failed longest ago are forgotten. */
const HISTORIES_MAX = 5_000;
/** Ends are gathered for this long before they are judged, and 1 ms longer for each worker of their handler, ms. */
const REVIEW_MS = 20;
/** They are gathered for this long for each other node before those hear of them, ms; and only so many. */
const SHARE = { gatherMs: 50, endsMax: 128 } as const;
/** Pools whose last takes are remembered. */
const POOLS_MAX = 1_000;

interface WorkerEnd extends LaneEnd {
  readonly workerId: string;
  readonly name: string;
}

export interface ProbationsOptions {
  readonly clock: Clock;
  readonly log: (
    level: "info" | "warn" | "error",
    message: string,
    fields: Readonly<Record<string, unknown>>,
  ) => void;
  readonly nodes: Nodes;
  readonly registry: Pick<WorkerRegistry, "get" | "onChange">;
  readonly pools: Pick<WorkerPools, "takersOf" | "setProbations">;
  /** All pools are void. */
  readonly regroup: () => void;
  readonly isEnabled: boolean;
}

/** One per node. */
export class Probations {
  readonly #options: ProbationsOptions;
  /** By handler; the one that failed longest ago first. */
  readonly #streaks = new Map<string, FailureStreaks>();
  #histories = 0;
  /** By handler, and then by worker. */
  readonly #probations = new Map<string, Map<string, Probation>>();
  readonly #searches = new WeakMap<Probation, ProbeSearch>();
  /** The handlers that are judged next. */
  readonly #unreviewed = new Set<string>();
  #haveWorkersChanged = false;
  readonly #unshared: WorkerEnd[] = [];
  readonly #ends: Channel<readonly WorkerEnd[], void>;
  /** By the name of a pool with probations: when another worker last took from it (monotonic, ms). */
  readonly #takenMs = new Map<string, number>();

  constructor(options: ProbationsOptions) {
    this.#options = options;
    this.#ends = options.nodes.channel("workers/ends", (ends: readonly WorkerEnd[]) => {
      for (const end of ends) this.#note(end);
    });
    options.registry.onChange((changed) => this.#workerChanged(changed));
  }

  changed(events: readonly JobEvent[]): void {
    for (const { before, after } of events) {
      const { running, attempts } = before;
      if (running?.worker === undefined || after.attempts === attempts) continue;
      const { name, queue, concurrencyKey } = after.spec;
      const failed = running.cancelling ? undefined : hasHandlerFailed(after, before);
      if (failed === undefined || !failed && !this.#streaks.has(name)) continue;
      const lane = laneOf(queue, concurrencyKey);
      const end = { workerId: running.worker.id, name, lane, failed };
      if (this.#note(end)) this.#share(end);
    }
  }

  /** The handlers with which the worker is on probation for failures in these namespaces. */
  handlersOf(workerId: string, namespaces: readonly string[] | null): string[] {
    const isVisible = (lane: string) => covers(namespaces, queueOfLane(lane) ?? "");
    return [...this.#probations]
      .filter(([, byWorker]) => [...byWorker.get(workerId)?.blame.lanes ?? []].some(isVisible))
      .map(([name]) => name);
  }

  /** `room` was reserved in a pool with probations. For a worker that has one, it becomes a probe (worker.PB1). */
  admit(
    room: Reservation,
    { workerId, pool, job }: { workerId: string; pool: WorkerPool; job: DueEntry },
  ): Reservation {
    const { clock } = this.#options;
    const probation = pool.probations?.get(workerId);
    if (probation === undefined) {
      if (this.#takenMs.size >= POOLS_MAX) this.#takenMs.clear();
      this.#takenMs.set(pool.name, clock.monotonicMs());
      return room;
    }
    const untakenMs = clock.monotonicMs() - (this.#takenMs.get(pool.name) ?? -Infinity);
    const leftForMs = Math.min(untakenMs, clock.wallMs() - job.wakeAtMs);
    const search = this.#searches.get(probation) ?? new ProbeSearch(probation, clock);
    this.#searches.set(probation, search);
    return search.probe(room, { leftForMs });
  }

  /** True: it may change a judgement. */
  #note(end: WorkerEnd): boolean {
    const { registry, isEnabled } = this.#options;
    const { workerId, name, failed } = end;
    if (!isEnabled || registry.get(workerId)?.state !== "working") return false;
    const streaks = this.#streaks.get(name) ?? new FailureStreaks();
    const matters = failed || streaks.hasStreaks;
    if (failed) {
      this.#streaks.delete(name);
      this.#makeRoom();
      this.#streaks.set(name, streaks);
    }
    this.#histories -= streaks.workerCount;
    streaks.add(workerId, end);
    this.#keep(name, streaks);
    if (matters) this.#reviewSoon(name);
    return matters;
  }

  #keep(name: string, streaks: FailureStreaks): void {
    if (streaks.hasFailures) this.#histories += streaks.workerCount;
    else this.#streaks.delete(name);
  }

  #makeRoom(): void {
    for (const [name, { workerCount }] of this.#streaks) {
      if (this.#histories < HISTORIES_MAX) return;
      this.#streaks.delete(name);
      this.#histories -= workerCount;
      this.#reviewSoon(name);
    }
  }

  #share(end: WorkerEnd): void {
    const { clock, nodes } = this.#options;
    if (nodes.isOnlyNode || this.#unshared.length === SHARE.endsMax) return;
    if (this.#unshared.push(end) > 1) return;
    clock.after(SHARE.gatherMs * nodes.others().length, () => {
      const ends = this.#unshared.splice(0);
      for (const { boot } of nodes.others()) this.#ends.tell(boot, ends);
    });
  }

  #workerChanged({ worker, state }: ConnectedWorker): void {
    this.#haveWorkersChanged ||= this.#probations.size > 0;
    for (const [name, streaks] of this.#streaks) {
      if (streaks.hasStreaks) this.#reviewSoon(name);
      if (state === "working") continue;
      this.#histories -= streaks.workerCount;
      streaks.forget(worker.id);
      this.#keep(name, streaks);
    }
  }

  #reviewSoon(name: string): void {
    if (this.#unreviewed.size === 0) {
      const histories = this.#streaks.get(name)?.workerCount ?? 0;
      this.#options.clock.after(REVIEW_MS + histories, () => this.#review());
    }
    this.#unreviewed.add(name);
  }

  #review(): void {
    const { pools, regroup } = this.#options;
    let hasChanged = this.#haveWorkersChanged; // (worker.PB2)
    for (const name of this.#unreviewed) {
      const blames = this.#streaks.get(name)?.judge(pools.takersOf(name)) ?? new Map();
      if (this.#apply(name, blames)) hasChanged = true;
    }
    this.#unreviewed.clear();
    this.#haveWorkersChanged = false;
    if (!hasChanged) return;
    pools.setProbations(this.#probations);
    regroup();
  }

  /** True: other lanes are covered than before. */
  #apply(name: string, blames: ReadonlyMap<string, Blame>): boolean {
    const { clock, log, registry } = this.#options;
    const probations = this.#probations.get(name) ?? new Map<string, Probation>();
    const before = coverageOf(probations);
    for (const worker of probations.keys()) {
      if (blames.has(worker)) continue;
      probations.delete(worker);
      const fields = { event: "worker.probation-ended", worker, handler: name };
      log("info", "a worker's probation has ended", fields);
    }
    for (const [worker, blame] of blames) {
      const known = probations.get(worker);
      if (known !== undefined) {
        known.blame = blame;
        continue;
      }
      probations.set(worker, new Probation(blame, () => clock.monotonicMs()));
      const host = registry.get(worker)?.worker.host ?? null;
      log(
        "warn",
        "a worker keeps failing a handler's jobs, and gets few of them until one succeeds; see orrery workers",
        { event: "worker.probation", worker, host, handler: name },
      );
    }
    if (probations.size > 0) this.#probations.set(name, probations);
    else this.#probations.delete(name);
    return coverageOf(probations) !== before;
  }
}

function coverageOf(probations: ReadonlyMap<string, Probation>): string {
  return JSON.stringify(
    Array.from(probations, ([id, { blame }]) => [id, blame.hasAllKeys, ...blame.lanes]),
  );
}

/** Of the attempt that has just ended. Undefined: it shows neither, as when it was lost, postponed or held. */
function hasHandlerFailed(job: JobState, before: JobState): boolean | undefined {
  const { outcome, error } = job.attempts.at(-1) ?? {};
  if (outcome === "ok") return false;
  if (outcome === "error" || outcome === "timeout") return true;
  if (outcome !== "interrupted") return undefined;
  if (error?.name === WAITING.name) return isInStepBackoff(job);
  return job.run === before.run ? undefined : false; // It continues as new.
}
