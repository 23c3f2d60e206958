/**
 * Workflows: three steps beside DBOS and Restate, the cost of a fan-out's child, and what sleeping jobs cost a node.
 *
 * SQLite, PostgreSQL and Restate sync each commit to disk. Redis syncs once a second, so it is left out of the comparisons.
 * @module
 */
import { ChildProcess } from "../harness/process.ts";
import { processorMs } from "../harness/processor_time.ts";
import type { BenchOptions } from "../options.ts";
import { residentMiB, startNodeProcess } from "../orrery/node_process.ts";
import { describe, short, table } from "../report.ts";
import { quantile, ratios, summarize } from "../stats.ts";
import type { Calling, WorkflowRequests } from "./program/workflow_main.ts";
import { type Build, buildsOf, CHECKOUT, RESTATE_VERSION } from "./project.ts";
import { startRestate } from "./restate_server.ts";
import { type StoreName, STORES } from "./stores.ts";

const WORKFLOWS = 5_000;
const FAN_OUT_MAX = 100_000;
const SIGNALS = 1_000;
/** Jobs before a measurement, so that the code is compiled. */
const WARM_UP = 2_000;

/** The cases beside Restate, by their titles. */
const CALLINGS: Readonly<Record<string, Calling>> = {
  "three steps, one caller": { name: "three-steps", callers: 1 },
  "three children, one caller": { name: "three-children", callers: 1 },
  "three steps, 50 callers": { name: "three-steps", callers: 50 },
  "three children, 50 callers": { name: "three-children", callers: 50 },
};

type Program = "folder" | "worker" | "dbos" | "restate";
/** Restate's server is its own store. */
type Side = readonly [program: Program, store: StoreName | "restate", build?: Build];

/** Jobs a second, and the processor time of one in all processes. */
interface Run {
  readonly rate: number;
  readonly us: number;
}

/** Starts a program on a new store. */
async function start(...[program, storeName, build = CHECKOUT]: Side) {
  const store = await (storeName === "restate" ? startRestate() : STORES[storeName]());
  const folder = program === "folder" ? "workflow-handlers" : "no-handlers";
  await Deno.mkdir(`${build.project}/${folder}`, { recursive: true });
  const node = program === "dbos" || program === "restate"
    ? undefined
    : await startNodeProcess(store.url, { more: ["--handlers", folder], build });
  const args = node === undefined ? [program, store.url] : ["orrery", node.url.origin];
  const application = new ChildProcess([`${build.project}/workflows.js`, ...args], {}, "node");
  const ask = <Name extends keyof WorkflowRequests>(name: Name, ...args: [number?, Calling?]) =>
    application.ask([name, ...args]) as ReturnType<WorkflowRequests[Name]>;
  const pids = [application.pid, ...store.pids, ...node === undefined ? [] : [node.pid]];
  const usedMs = () => pids.reduce((ms, pid) => ms + processorMs(pid), 0);
  if (program === "worker") await ask("work");
  if ("register" in store) await store.register(await ask("serveRestate"));
  return {
    ask,
    nodeMiB: () => residentMiB(node!.pid),
    async measure(
      name: "workflows" | "workflowsFor" | "fanOut",
      ...args: [number, Calling?]
    ): Promise<Run> {
      const [beforeMs, startMs] = [usedMs(), performance.now()];
      const count = await ask(name, ...args);
      const rate = count / (performance.now() - startMs) * 1_000;
      const us = (usedMs() - beforeMs) / count * 1_000;
      console.error(
        `${name} ${count}, ${program}${build.suffix} on ${storeName}: ${short(rate)}/s, ${
          short(us)
        } µs`,
      );
      return { rate, us };
    },
    async [Symbol.asyncDispose]() {
      await application.stop();
      await node?.stop("SIGTERM");
      await store[Symbol.asyncDispose]();
    },
  };
}

async function runOnce(
  side: Side,
  { name, count }: { readonly name: "workflows" | "fanOut"; readonly count: number },
): Promise<Run> {
  await using running = await start(...side);
  await running.ask(name, Math.min(count, WARM_UP));
  return await running.measure(name, count);
}

function sidesOf({ stores, runs }: BenchOptions): (readonly [Program, StoreName])[] {
  const programs = (["folder", "worker"] as const).filter(runs);
  return stores.flatMap((store) => programs.map((program) => [program, store] as const));
}

function figure(runs: readonly Run[], name: keyof Run): string {
  return describe(summarize(runs.map((run) => run[name])));
}

function ratio(ours: readonly Run[], theirs: readonly Run[], name: keyof Run): string {
  return describe(ratios(ours.map((run, at) => ({ ours: run[name], theirs: theirs[at]![name] }))));
}

/** Orrery's sides on the stores that sync each commit. Each is followed by the same at `--against`. */
function syncedSidesOf(options: BenchOptions): Side[] {
  return sidesOf(options).filter(([, store]) => store !== "redis")
    .flatMap((side) => buildsOf(options).map((build): Side => [...side, build]));
}

/** Workflows of three steps, each from its start to its result. In every round, DBOS runs first. */
export async function measureWorkflows(options: BenchOptions): Promise<string[]> {
  const sides: Side[] = [["dbos", "postgres"], ...syncedSidesOf(options)];
  const runs = sides.map((): Run[] => []);
  const what = { name: "workflows", count: Math.min(WORKFLOWS, options.jobs) } as const;
  for (let pair = 0; pair < options.pairs; pair++) {
    for (const [at, side] of sides.entries()) runs[at]!.push(await runOnce(side, what));
  }
  const against = options.against === undefined ? [] : [`÷ ${options.against}`];
  return table(
    ["three steps", "store", "workflows a second", "÷ DBOS", "µs a workflow", ...against],
    sides.map(([program, store, build], at) => [
      program + (build?.suffix ?? ""),
      store,
      figure(runs[at]!, "rate"),
      ratio(runs[at]!, runs[0]!, "rate"),
      figure(runs[at]!, "us"),
      ...against.map(() => build === CHECKOUT ? ratio(runs[at]!, runs[at + 1]!, "rate") : ""),
    ]),
  );
}

/** Each of {@link CALLINGS} for `seconds`, after half as long to warm up. In every round, Restate runs first. */
export async function measureBesideRestate(options: BenchOptions): Promise<string[]> {
  const sides: Side[] = [["restate", "restate"], ...syncedSidesOf(options)];
  const cases = Object.entries(CALLINGS)
    .map(([title, calling]) => ({ title, calling, runs: sides.map((): Run[] => []) }));
  for (let pair = 0; pair < options.pairs; pair++) {
    for (const [at, side] of sides.entries()) {
      await using running = await start(...side);
      await running.ask("workflows", Math.min(options.jobs, WARM_UP));
      for (const { calling, runs } of cases) {
        await running.ask("workflowsFor", options.seconds / 2, calling);
        runs[at]!.push(await running.measure("workflowsFor", options.seconds, calling));
      }
    }
  }
  return cases.flatMap(({ title, runs }) =>
    table(
      [title, "workflows a second", "÷ Restate", "µs a workflow"],
      sides.map(([program, store, build], at) => [
        build === undefined
          ? `Restate ${RESTATE_VERSION}`
          : `${program}${build.suffix} on ${store}`,
        figure(runs[at]!, "rate"),
        ratio(runs[at]!, runs[0]!, "rate"),
        figure(runs[at]!, "us"),
      ]),
    )
  );
}

/** One `ctx.callEach` whose outcomes the parent reads, beside one of a tenth of its size. */
export async function measureFanOut(options: BenchOptions): Promise<string[]> {
  const count = Math.min(FAN_OUT_MAX, options.jobs);
  const tenth = Math.ceil(count / 10);
  const rows: string[][] = [];
  for (const side of sidesOf(options)) {
    const [small, large]: [Run[], Run[]] = [[], []];
    for (let pair = 0; pair < options.pairs; pair++) {
      small.push(await runOnce(side, { name: "fanOut", count: tenth }));
      large.push(await runOnce(side, { name: "fanOut", count }));
    }
    const figures = [small, large].flatMap((runs) => [figure(runs, "rate"), figure(runs, "us")]);
    rows.push([...side, ...figures, ratio(large, small, "us")]);
  }
  const heads = [tenth, count].flatMap((
    size,
  ) => [`${short(size)}: children a second`, "µs a child"]);
  return table(["fan-out", "store", ...heads, "µs, large ÷ small"], rows);
}

/** The node's memory without and with sleeping jobs, each after a rest of `seconds`; then signals among them. */
export async function measureSleepers(options: BenchOptions): Promise<string[]> {
  const { jobs, seconds } = options;
  const rest = () => new Promise((resume) => setTimeout(resume, seconds * 1_000));
  const rows: string[][] = [];
  for (const side of sidesOf(options)) {
    await using running = await start(...side);
    await running.ask("workflows", Math.min(jobs, WARM_UP));
    await rest();
    const beforeMiB = running.nodeMiB();
    await running.ask("sleepers", jobs);
    await rest();
    const afterMiB = running.nodeMiB();
    const lags = await running.ask("signals", Math.min(jobs, SIGNALS));
    const figures = [jobs, beforeMiB, afterMiB, quantile(lags, 0.5), quantile(lags, 0.99)];
    rows.push([...side, ...figures.map(short)]);
  }
  return table(
    ["sleepers", "store", "jobs", "node before, MiB", "after", "signal to resume, p50 ms", "p99"],
    rows,
  );
}
