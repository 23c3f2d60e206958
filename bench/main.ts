/**
 * `deno task bench [--only NAME,…] [--store NAME,…] [--side NAME,…] [--pairs N] [--jobs N] [--seconds N]`
 * `[--minutes N] [--rate N] [--against COMMIT] [--shape NAME=N,…] [--profile FILE] [--chart FILE]`
 * `[--rows REGEXP]`
 *
 * Packs this checkout, installs it into an application beside its peers, and prints Markdown tables. BENCHMARKS.md
 * describes the method. `--only` takes the cases of that page and the names below. `--side` takes `folder`, `worker`
 * and the names of peers. Each run is also printed to standard error, with the processor time of a job in each part.
 *
 * `--against` adds the package of that commit as a further side to the cases, the fleets, `throttled`, `workflows`, `lag` and
 * `recovery`. The fleets and `throttled` run on the first store, and `--shape` changes their fields, which are those of
 * `FLEET` in application/program/fleet.ts. `--profile` records a fleet's first node with `perf` in each timed round, which
 * slows it down; the file keeps the last. `--chart` draws the cases on the first store as SVG. `--rows` chooses among the
 * rows of `width`, which also takes `--against` and `--profile`.
 * @module
 */
import { cpus } from "node:os";
import { measureBursts } from "./application/bursts.ts";
import { measureCollect } from "./application/collect.ts";
import { CASE_JOBS, compare } from "./application/comparison.ts";
import {
  measureBullMqClasses,
  measureFleet,
  measureGrowth,
  measureScaling,
  STEADY,
} from "./application/fleet.ts";
import { measureJobOptions } from "./application/job_options.ts";
import { measureLag } from "./application/lag.ts";
import { measureMemory } from "./application/memory.ts";
import type { CaseName } from "./application/program/cases.ts";
import { buildsOf, CHECKOUT, installProject, useInScenarios } from "./application/project.ts";
import { measureScale } from "./application/scale.ts";
import { measureRestart, measureSize } from "./application/size.ts";
import { measureSqlLag } from "./application/sql_lag.ts";
import { measureStreams } from "./application/streams.ts";
import { measureTenants } from "./application/tenants.ts";
import { measureThrottled } from "./application/throttled.ts";
import {
  measureBesideRestate,
  measureFanOut,
  measureSleepers,
  measureWorkflows,
} from "./application/workflows.ts";
import { run } from "./harness/command.ts";
import { type BenchOptions, parseOptions } from "./options.ts";
import { measurePayloads } from "./payloads.ts";
import { measurePostgresIdle } from "./postgres_idle.ts";
import { measureSoak } from "./postgres_soak.ts";
import { measureBrokerLag, measureBrokerStart, measureKafkaSource } from "./standalone/brokers.ts";
import { measureDashboard } from "./standalone/dashboard.ts";
import { measureHistory } from "./standalone/history.ts";
import { measureInbox } from "./standalone/inbox.ts";
import { measureBackup, measureUpgrade } from "./standalone/operations.ts";
import { measurePurge } from "./standalone/purge.ts";
import { measureRecovery, measureSettings, measureStalls } from "./standalone/recovery.ts";
import { measureSchedules } from "./standalone/schedules.ts";
import { measureTeams } from "./standalone/teams.ts";
import { measureThread } from "./standalone/thread.ts";
import { measureTraces } from "./standalone/traces.ts";
import { measureWidth } from "./width/width.ts";
import { measureCelery, measureGo, measurePython } from "./workers/applications.ts";
import { measureWorkers } from "./workers/drains.ts";
import { measureIdleWorkers } from "./workers/idle.ts";

/** Each returns the lines to print. */
const BENCHMARKS: Readonly<Record<string, (options: BenchOptions) => Promise<string[]>>> = {
  /** Bursts of plain jobs with pauses, on the first store, beside BullMQ and the commit of `--against`. */
  "bursts": measureBursts,
  /** A node's memory in bursts, with large values and five minutes later, beside the commit of `--against`. */
  "memory": measureMemory,
  /** A fleet of small workers beside a peer: with all jobs submitted at once, and with jobs that arrive one by one. */
  "backlog": measureFleet,
  "steady": (options) => measureFleet(options, STEADY),
  /** The same backlog through `orrery/bullmq`, beside the client and the worker. */
  "backlog-bullmq": measureBullMqClasses,
  /** What a fleet's job costs with many handlers, queues, tenants, nodes or processes of workers, and with one. */
  "fleet-handlers": (options) => measureGrowth(options, { what: "handlers", fleets: [{}] }),
  "fleet-queues": (options) =>
    measureGrowth(options, {
      what: "queues",
      fleets: [1, 100].map((handlers) => ({ handlers, queues: 200 })),
    }),
  "fleet-tenants": (options) =>
    measureGrowth(options, {
      what: "tenants",
      fleets: [1, 100].map((handlers) => ({ handlers, tenants: 10_000, jobs: 20_000 })),
    }),
  "fleet-nodes": (options) =>
    measureGrowth(options, { what: "nodes", fleets: [{ nodes: 3 }, { ...STEADY, nodes: 3 }] }),
  "fleet-processes": (options) =>
    measureGrowth(options, { what: "processes", fleets: [{ processes: 50 }] }),
  /** Three primaries of a Redis Cluster, beside one Redis. */
  "fleet-primaries": (options) =>
    measureGrowth(options, { what: "primaries", fleets: [{ nodes: 3, primaries: 3 }] }),
  /** Six nodes beside one, and behind HAProxy beside three. Here `workers`, `jobs` and `rate` are for each node. */
  "fleet-scaling": (options) => measureScaling(options, { from: 1 }),
  "fleet-balancer": (options) => measureScaling(options, { from: 3, balancer: 1 }),
  /** What each option of a job costs, on the first store, beside BullMQ and the commit of `--against`. */
  "options": measureJobOptions,
  /** Every feature through each interface, at a usual size and at ten times that. */
  "width": measureWidth,
  /** Events in collected lists, beside BullMQ with a job for each. */
  "collect": measureCollect,
  /** From `ctx.emit` to a reader; many answers, many readers of one, and a stream at its limit. */
  "streams": measureStreams,
  /** 12,000 tenants that have reached their rate limit, on three nodes. */
  "throttled": measureThrottled,
  /** Limits over all queues: beside a backlog, with 100,000 tenants, and without any beside the commit of `--against`. */
  "tenants": measureTenants,
  /** How late the first jobs of a new node start. */
  "lag": (options) => measureLag(options, 3_000),
  /** The same after ten idle minutes, for each program and pair. */
  "lag-idle": (options) => measureLag(options, 600_000),
  /** From a commit with `orrery.submit` to the start of its job. */
  "sql-lag": measureSqlLag,
  /** A large backlog, many queues, three nodes. */
  "scale": measureScale,
  /** Backlogs of very many keys: plain, limited and ordered. `--shape` takes `nodes`, and for the last two `tenants`. */
  "size": measureSize,
  "size-limited": (options) => measureSize(options, { concurrency: 2 }),
  "size-ordered": (options) => measureSize(options, { ordered: true }),
  /** What a restart reads of a backlog. */
  "size-restart": measureRestart,
  /** Three steps beside DBOS; the cost of a fan-out's child; memory and signals among sleeping jobs. */
  "workflows": measureWorkflows,
  "fan-out": measureFanOut,
  "sleepers": measureSleepers,
  /** Three steps and three children beside Restate, for one caller and for 50. */
  "restate": measureBesideRestate,
  /** A Python application beside Celery and Dramatiq, and a Go application beside River. */
  "python": measurePython,
  "go": measureGo,
  /** Celery on Orrery and on Redis: without events, with events that nobody receives, and with a receiver. */
  "celery": measureCelery,
  /** The workers for Python and Go, beside Celery and asynq. */
  "workers": measureWorkers,
  /** What 500 waiting workers cost. */
  "idle-workers": measureIdleWorkers,
  /** How late scheduled messages arrive, how fast a source takes a backlog, and what a connection costs. */
  "broker-lag": measureBrokerLag,
  "kafka-source": measureKafkaSource,
  "broker-start": measureBrokerStart,
  /** Space and processor time by the size of a payload. */
  "payloads": measurePayloads,
  /** Whether tables and start lag stay level on PostgreSQL, also with an old snapshot open. */
  "soak": measureSoak,
  /** The queries and bytes that an idle node costs PostgreSQL. */
  "postgres-idle": measurePostgresIdle,
  /** How soon a cluster goes on after a fault. */
  "recovery": measureRecovery,
  /** The same for a node that is paused or cut off: the long form of those tests. */
  "stalls": measureStalls,
  /** How soon a changed setting is in effect on every node. */
  "settings": measureSettings,
  /** How late jobs start during a rolling upgrade, and during a backup. */
  "upgrade": measureUpgrade,
  "backup": measureBackup,
  /** Lists, searches and a small team's requests among a million jobs. */
  "dashboard": measureDashboard,
  "inbox": measureInbox,
  "teams": measureTeams,
  /** Deleting one customer's jobs among many. */
  "purge": measurePurge,
  /** How long each request with a list, a file or a stream keeps a node from answering. */
  "thread": measureThread,
  /** What tracing, 100,000 schedules and a week of history cost a node. */
  "traces": measureTraces,
  "schedules": measureSchedules,
  "history": measureHistory,
};

const caseNames = Object.keys(CASE_JOBS) as CaseName[];
const names = [...caseNames, ...Object.keys(BENCHMARKS)];
const options = parseOptions(Deno.args, names, [...caseNames, "lag", "scale"]);
if (typeof options === "string") {
  console.error(options);
  Deno.exit(2);
}
console.log(
  `Node.js ${(await run(["node", "--version"])).slice(1)}, Deno ${Deno.version.deno}, ` +
    `${navigator.hardwareConcurrency} cores of ${cpus()[0]?.model}; ` +
    `medians of ${options.pairs} (lowest–highest)\n`,
);
const cases = caseNames.filter((name) => options.only.includes(name));
if (options.chart !== undefined && cases.length === 0) {
  console.error(`--chart needs one of these in --only: ${caseNames.join(", ")}`);
  Deno.exit(2);
}
for (const build of buildsOf(options)) await installProject(build);
await useInScenarios(CHECKOUT);
if (cases.length > 0) console.log((await compare(cases, options)).join("\n"));
for (const [name, measure] of Object.entries(BENCHMARKS)) {
  if (options.only.includes(name)) console.log((await measure(options)).join("\n"));
}
