/**
 * Probations: keeps a handler's jobs from the workers that fail them while others don't.
 *
 * Intuition: a broken worker is always free, so it would get most jobs and then their retries. From a handler's first
 * failure on, nodes note how its attempts end, and tell each other. Each judges for itself (failure_streaks.ts), and
 * decides only about its own jobs, so they need not agree: one that has missed a message learns from its next jobs.
 *
 * Not here: the pools that leave those workers out (worker_pools.ts), the pace of their probes (probation.ts), and how
 * long jobs may wait for the other workers (probation_limits_driver.ts).
 * @module
 */
import { queueOfLane } from "../../actors/job/codec.ts";
import type { JobEvent } from "../../actors/job/events.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { DueEntry } from "../../runtime/snapshot.ts";
import type { Reservation } from "../runner.ts";
import { DELAY_MS_MAX } from "./delay_budget_driver.ts";
import { type Blame, FailureStreaks } from "./failure_streaks.ts";
import { Probation } from "./probation.ts";
import { ProbationLimits } from "./probation_limits_driver.ts";
import { ProbeSearch } from "./probe_search_driver.ts";
import { takes, type WorkerInfo } from "./protocol.ts";
import type { ConnectedWorker, WorkerRegistry } from "./registry_driver.ts";
import { EarlyRetries, LateRetries } from "./retry_probes.ts";
import {
  hasPassed,
  type WorkerEnd,
  workerEndOf,
  type WorkerStart,
  workerStartOf,
} from "./worker_ends.ts";
import type { WorkerPool, WorkerPools } from "./worker_pools.ts";

/** Pairs of worker and handler whose ends are kept. Beyond it, the handlers that failed longest ago are forgotten. */
const HISTORIES_MAX = 5_000;
/** Ends are gathered for this long before they are judged, and 1 ms longer for each worker of their handler, ms. */
const REVIEW_MS = 20;
/** They are gathered for this long for each other node before those hear of them, ms; and only so many. */
const SHARE = { gatherMs: 50, itemsMax: 128 } as const;
/** A sound worker that has stopped keeps probations going for as long as jobs may wait for its successor, ms. */
const ABSENCE_MS = 2 * DELAY_MS_MAX;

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
  /** The setting `workers.retryOnProbation`. */
  readonly retriesEarly: boolean;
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
  readonly #shareEnd: (end: WorkerEnd) => void;
  readonly #shareStart: (start: WorkerStart) => void;
  readonly #limits: ProbationLimits;

  constructor(options: ProbationsOptions) {
    this.#options = options;
    this.#limits = new ProbationLimits(options.clock, (name) => this.#reviewSoon(name));
    this.#shareEnd = this.#sharer(options.nodes, "workers/ends", (end) => this.#note(end));
    this.#shareStart = this.#sharer(
      options.nodes,
      "workers/starts",
      (start) => this.#noteStart(start),
    );
    options.registry.onChange((changed) => this.#workerChanged(changed));
  }

  changed(events: readonly JobEvent[]): void {
    for (const event of events) {
      const start = this.#probations.size > 0 ? workerStartOf(event) : undefined;
      if (start !== undefined && this.#noteStart(start)) this.#shareStart(start);
      const end = workerEndOf(event);
      if (end === undefined) continue;
      const { workerId, name, lane, failed } = end;
      if (!failed && !this.#streaks.has(name) && !this.#limits.has(name)) continue;
      if (this.#note(end)) this.#shareEnd(end);
      const probation = this.#probations.get(name)?.get(workerId);
      if (!failed && probation?.covers(lane) && !hasPassed(end, probation.blame.waits)) {
        probation.probeShowedNothing();
      }
    }
  }

  /** The handlers with which the worker is on probation for failures in these namespaces. */
  handlersOf(workerId: string, namespaces: readonly string[] | null): string[] {
    const isVisible = (lane: string) => covers(namespaces, queueOfLane(lane) ?? "");
    return [...this.#probations]
      .filter(([, byWorker]) => [...byWorker.get(workerId)?.blame.lanes ?? []].some(isVisible))
      .map(([name]) => name);
  }

  /** Makes a probe of the room that was reserved for this job at a worker on probation (worker.PB1). */
  admit(room: Reservation, probation: Probation, job: DueEntry): Reservation {
    const { clock } = this.#options;
    const search = this.#searches.getOrInsertComputed(
      probation,
      () => new ProbeSearch(probation, clock),
    );
    return search.probe(room, { dueForMs: clock.wallMs() - job.wakeAtMs });
  }

  /** A match has ended, and has left jobs in these pools that wait only for a worker. */
  matched(pools: Iterable<WorkerPool>): void {
    if (this.#probations.size === 0) return;
    this.#limits.setWithholding([...pools].flatMap((pool) => [...pool.probations?.values() ?? []]));
  }

  /** Returns whether it keeps a probation going. */
  #noteStart(start: WorkerStart): boolean {
    return this.#limits.taken(start, this.#probations.get(start.name));
  }

  /** True: it may change a judgement. */
  #note(end: WorkerEnd): boolean {
    const { registry, isEnabled } = this.#options;
    const { workerId, name, failed } = end;
    if (!isEnabled) return false;
    const probations = this.#probations.get(name);
    if (failed) probations?.get(workerId)?.retries.failed?.(end);
    else this.#limits.succeeded(end, probations);
    if (registry.get(workerId)?.state !== "working") return !failed && probations !== undefined;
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

  /** Makes a function that passes its argument to `hear` at the other nodes. */
  #sharer<Item>(nodes: Nodes, name: string, hear: (item: Item) => void): (item: Item) => void {
    const { clock } = this.#options;
    const channel = nodes.channel(name, (items: readonly Item[]) => items.forEach(hear));
    const unshared: Item[] = [];
    return (item) => {
      if (nodes.isOnlyNode || unshared.length === SHARE.itemsMax) return;
      if (unshared.push(item) > 1) return;
      clock.after(SHARE.gatherMs * nodes.others().length, () => {
        const items = unshared.splice(0);
        for (const { boot } of nodes.others()) channel.tell(boot, items);
      });
    };
  }

  #workerChanged({ worker, state }: ConnectedWorker): void {
    this.#haveWorkersChanged ||= this.#probations.size > 0;
    if (state === "working") this.#waitFor(worker);
    else this.#limits.forget(worker.id);
    for (const [name, streaks] of this.#streaks) {
      if (streaks.hasStreaks) this.#reviewSoon(name);
      if (state === "working") continue;
      const isMissed = this.#probations.get(name)?.has(worker.id) === false &&
        streaks.keepAbsent(worker.id);
      if (!isMissed) this.#forget(worker.id, name);
      else if (state === "stopped") {
        this.#options.clock.after(ABSENCE_MS, () => this.#forget(worker.id, name));
      }
    }
  }

  /** Gives a worker that has connected the time to succeed with the jobs that probations withhold. */
  #waitFor(worker: WorkerInfo): void {
    for (const [name, probations] of this.#probations) {
      if (probations.has(worker.id)) continue;
      const isTaken = (lane: string) => takes(worker, { name, queue: queueOfLane(lane) ?? "" });
      for (const probation of probations.values()) {
        if ([...probation.blame.lanes].some(isTaken)) this.#limits.otherConnected(probation);
      }
    }
  }

  #forget(workerId: string, name: string): void {
    const streaks = this.#streaks.get(name);
    if (streaks === undefined) return;
    if (streaks.hasStreaks) this.#reviewSoon(name);
    this.#histories -= streaks.workerCount;
    streaks.forget(workerId);
    this.#keep(name, streaks);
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
    let hasChanged = this.#haveWorkersChanged; // Pools know the slots that are on probation.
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
    const { clock, log, registry, retriesEarly } = this.#options;
    const probations = this.#probations.get(name) ?? new Map<string, Probation>();
    const before = coverageOf(probations);
    for (const [worker, probation] of probations) {
      if (blames.has(worker)) continue;
      probations.delete(worker);
      this.#limits.ended(probation);
      const fields = { event: "worker.probation-ended", worker, handler: name };
      log("info", "a worker's probation has ended", fields);
    }
    for (const [worker, blame] of blames) {
      const known = probations.get(worker);
      if (known !== undefined) {
        known.blame = blame;
        continue;
      }
      const nowMs = () => clock.monotonicMs();
      const retries = retriesEarly ? new EarlyRetries(nowMs) : new LateRetries(nowMs);
      probations.set(worker, new Probation({ workerId: worker, name }, blame, retries, nowMs));
      const host = registry.get(worker)?.worker.host ?? null;
      log(
        "warn",
        "a worker keeps failing a handler's jobs, and gets few of them until one succeeds; see orrery workers",
        { event: "worker.probation", worker, host, handler: name },
      );
    }
    for (const probation of probations.values()) this.#applyLimit(probation);
    if (probations.size > 0) this.#probations.set(name, probations);
    else this.#probations.delete(name);
    return coverageOf(probations) !== before;
  }

  #applyLimit(probation: Probation): void {
    const wasSuspended = probation.isSuspended;
    const { retriesEarly } = this.#options;
    const withheld = this.#limits.withheldBy(probation);
    probation.withhold(retriesEarly || withheld === "all" ? withheld : "risky");
    if (wasSuspended || !probation.isSuspended) return;
    this.#options.log(
      "warn",
      "a worker on probation gets jobs again, because the other workers leave them waiting; pause it if it is broken" +
        (retriesEarly
          ? ""
          : ". Retries and jobs with one attempt still wait, unless you set workers.retryOnProbation"),
      { event: "worker.probation-suspended", worker: probation.workerId, handler: probation.name },
    );
  }
}

function coverageOf(probations: ReadonlyMap<string, Probation>): string {
  const inForce = [...probations].filter(([, { withheld }]) => withheld !== "none");
  return JSON.stringify(
    inForce.map(([id, { blame, withheld }]) => [id, withheld, blame.hasAllKeys, ...blame.lanes]),
  );
}
