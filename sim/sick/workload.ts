/**
 * Workload: the jobs of a run, and what became of them. They are the same in all runs of a seed.
 * @module
 */
import { POSTPONED_NAME } from "../../actors/job/attempt/postponement.ts";
import { type JobSpec, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { SCHEDULE_DEFAULTS } from "../../actors/schedule/spec.ts";
import { actorId } from "../../runtime/ids.ts";
import { WORKER_HANDLERS } from "../fleet/plan.ts";
import type { Machine } from "../node/machine.ts";
import { ORDERED_QUEUE } from "../plans/ordered_keys.ts";
import type { WorkerCluster } from "../workers/worker_cluster.ts";
import { Producers } from "../world/producers.ts";
import { ScheduleClients } from "../world/schedule_clients.ts";
import { RUN_BEGAN_MS } from "../world/wall_clock.ts";
import type { JobFate } from "./checker.ts";
import { type Handler, LibraryWorker } from "./library_worker.ts";
import type { SickPlan } from "./plan.ts";
import type { WorkerConnection } from "./worker_connection.ts";

const [SHORT, MIXED, PINNED] = WORKER_HANDLERS as [string, string, string];
const WORKERS = [[SHORT, 2], [MIXED, 12], [MIXED, 12]] as const;
const OK = { kind: "ok", result: "null" } as const;
const SLEEP_MS = 2_000;
const ORDERED_KEYS = 4;
const SCHEDULES = ["schedule-1", "schedule-2"];

export const LIMITS = [
  { queue: "narrow", concurrency: 2, rate: null, perKey: UNLIMITED },
  { queue: "paced", concurrency: null, rate: { limit: 5, perMs: 1_000 }, perKey: UNLIMITED },
];

interface Stream {
  readonly everyMs: number;
  /** Absent: the nodes' own handlers run its jobs. */
  readonly runMs?: number;
  readonly spec: Partial<JobSpec>;
  /** Only the sick node has its handler, its worker or its client. */
  readonly needsSickNode?: true;
}

/** A job's id begins with the name of its stream. */
const STREAMS: Readonly<Record<string, Stream>> = {
  // They fill a third of their worker's slots, so they fall behind if its requests are slow.
  short: { everyMs: 150, runMs: 100, spec: { name: SHORT } },
  once: {
    everyMs: 1_100,
    runMs: 6_000,
    spec: { name: MIXED, delivery: "at-most-once", timeoutMs: 15_000 },
  },
  workflow: { everyMs: 1_300, runMs: 50, spec: { name: MIXED } },
  ordered: { everyMs: 900, runMs: 800, spec: { name: MIXED, queue: ORDERED_QUEUE } },
  narrow: { everyMs: 1_000, runMs: 500, spec: { name: MIXED, queue: "narrow" } },
  paced: { everyMs: 1_200, spec: { name: "quick", queue: "paced" } },
  folder: { everyMs: 1_150, spec: { name: "work", delivery: "at-most-once" } },
  ownHandler: { everyMs: 2_100, spec: { name: "newcomer" }, needsSickNode: true },
  ownWorker: { everyMs: 2_300, runMs: 300, spec: { name: PINNED }, needsSickNode: true },
  ownClient: {
    everyMs: 3_100,
    runMs: 100,
    spec: { name: MIXED, queue: ORDERED_QUEUE },
    needsSickNode: true,
  },
};

const LASTING = { name: "lasting", timeoutMs: null } as const;
/** Single jobs of 30 s that the sick node begins just before the fault, so they outlast the moment of its exclusion. */
const LONG_JOBS: Readonly<Record<string, Partial<JobSpec>>> = {
  heavy: LASTING,
  longOnce: { ...LASTING, delivery: "at-most-once" },
};

/** Of each node. */
export const SLOTS = 8;

export function isLong({ stream }: JobFate): boolean {
  return stream in LONG_JOBS;
}

/** Tells whether a job needs the sick node to finish, so that a run without that node says nothing about it. */
export function needsSickNode(job: JobFate, { areOthersFull = false }: SickPlan): boolean {
  return isLong(job) || STREAMS[job.stream]?.needsSickNode === true ||
    areOthersFull && job.isOnNodes;
}

export class Workload {
  readonly #cluster: WorkerCluster;
  readonly #dueMs = new Map<string, number>();
  readonly #startsMs = new Map<string, number[]>();

  constructor(cluster: WorkerCluster) {
    this.#cluster = cluster;
  }

  begin(plan: SickPlan, untilMs: number, connect: (only?: Machine) => WorkerConnection): void {
    const cluster = this.#cluster;
    const { time, random, machines } = cluster;
    WORKERS.forEach(([name, concurrency], at) => {
      const parts = { time, handler: this.#handler, connection: connect() };
      new LibraryWorker({ id: `w${at}`, name, concurrency, ...parts });
    });
    const sick = machines[plan.sick]!;
    if (plan.hasOwnWork) {
      const parts = { time, handler: this.#handler, connection: connect(sick) };
      new LibraryWorker({ id: "pinned", name: PINNED, concurrency: 12, ...parts });
      sick.learn();
    }
    time.after(plan.atMs - 500 - time.nowMs, () => {
      for (const [stream, spec] of Object.entries(LONG_JOBS)) {
        this.#submitTo(sick, { stream, spec, count: 1 });
      }
      for (const other of machines.filter((one) => plan.areOthersFull && one !== sick)) {
        this.#submitTo(other, { stream: "filling", spec: LASTING, count: SLOTS });
      }
    });
    const next = () => random.pick(cluster.backends.length > 0 ? cluster.backends : machines);
    const schedules = new ScheduleClients({ next, time, observe() {} });
    for (const id of SCHEDULES) {
      schedules.create({
        ...SCHEDULE_DEFAULTS,
        id,
        atMs: 0,
        everyMs: 2_000,
        overlap: "allow",
        name: "quick",
      });
    }
    for (const [stream, { everyMs, spec, needsSickNode }] of Object.entries(STREAMS)) {
      if (needsSickNode && !plan.hasOwnWork) continue;
      const producers = new Producers({
        next: needsSickNode ? () => sick : next,
        time,
        untilMs: Infinity,
      });
      for (let at = 1; time.nowMs + at * everyMs < untilMs; at++) {
        const id = `${stream}-${at}`;
        this.#dueMs.set(id, time.nowMs + at * everyMs);
        time.after(at * everyMs, () => {
          if (spec.queue !== ORDERED_QUEUE) return void cluster.submit(id, spec);
          const keyed = {
            ...SPEC_DEFAULTS,
            name: MIXED,
            ...spec,
            concurrencyKey: `${stream}${at % ORDERED_KEYS}`,
          };
          producers.produce([[{ id, delayMs: 0, spec: keyed }]]);
        });
      }
    }
  }

  /** A job runs on the node that owns its id. */
  #submitTo(
    { process }: Machine,
    { stream, spec, count }: { stream: string; spec: Partial<JobSpec>; count: number },
  ): void {
    const ids = Array.from({ length: 200 }, (_, at) => actorId(`${stream}-${at}`));
    for (const id of ids.filter((one) => process!.system.ownsShardOf(one)).slice(0, count)) {
      this.#dueMs.set(id, this.#cluster.time.nowMs);
      void this.#cluster.submit(id, spec);
    }
  }

  /** A handler of that job has begun. */
  began(id: string): void {
    this.#startsMs.set(id, [...this.#startsMs.get(id) ?? [], this.#cluster.time.nowMs]);
  }

  /** Of all jobs so far. */
  fates(): JobFate[] {
    const { ledger } = this.#cluster;
    const fired = ledger.jobs.keys().filter((id) => id.startsWith("schedule"));
    return [...this.#dueMs.keys(), ...fired].map((id) => {
      const { job } = ledger.committed(id) ?? {};
      return {
        id,
        stream: streamOf(id),
        isOnNodes: STREAMS[streamOf(id)]?.runMs === undefined,
        isAtMostOnce: job?.spec.delivery === "at-most-once",
        dueMs: this.#dueMs.get(id) ?? job!.spec.runAtMs - RUN_BEGAN_MS,
        startsMs: this.#startsMs.get(id) ?? [],
        completedMs: ledger.jobs.get(id)?.commits.find((one) => one.job.state === "completed")
          ?.atMs,
        state: job?.state ?? "missing",
      };
    });
  }

  /** A workflow stores a step, sleeps without a slot, and needs its step to go on. */
  readonly #handler: Handler = async ({ jobId, token, steps = [] }, report) => {
    const { time } = this.#cluster;
    const stream = streamOf(jobId);
    this.began(jobId);
    await new Promise<void>((resolve) => time.after(STREAMS[stream]!.runMs!, resolve));
    if (stream !== "workflow" || [...steps].length > 0) return OK;
    await report({ kind: "step", token, seq: 1, step: ["first", "null"] });
    const error = { name: POSTPONED_NAME, message: "it sleeps" };
    return { kind: "interrupted", error, postponedToMs: RUN_BEGAN_MS + time.nowMs + SLEEP_MS };
  };
}

export function streamOf(id: string): string {
  return id.slice(0, id.indexOf("-"));
}
