/**
 * The program `orrery node`, here `deno task node`: reads the configuration, starts a node, handles signals.
 * SIGTERM and SIGINT drain and exit with 0; another one, a second later, exits at once with 1; SIGHUP reloads the keys,
 * the handlers and the calendars' files (node/signals/). Exit code 2: the configuration is invalid, and all its
 * problems were printed.
 * @module
 */
import {
  type ConfigSources,
  describeProblems,
  loadConfig,
  loadKeys,
  type LoadOutcome,
} from "./config/load.ts";
import { comesFromEnd } from "./handler/steps/ended.ts";
import { withIdentity } from "./node/joining/identity.ts";
import { platformProblem } from "./node/platform.ts";
import { StartGivenUp, untilReachable } from "./node/store_retry.ts";
import { configOfProcess, type Layout, LAYOUT_VARIABLE } from "./node/processes/layout.ts";
import type { joinSupervisor } from "./node/processes/supervisor_driver.ts";
import { machineProcesses } from "./node/signals/processes.ts";
import { type SignalActions, Signals } from "./node/signals/signals.ts";
import { WrapperWatch } from "./node/signals/wrappers.ts";
import { type NodeTraces, tracesOf } from "./node/traces/node_traces.ts";
import { type RunningNode, startNode } from "./node.ts";
import { builtinModule } from "./runtime/builtin_module_driver.ts";
import { systemClock } from "./runtime/system/system_clock.ts";
import { isCaughtBug } from "./runtime/caught_bug.ts";
import { compatRefusal } from "./runtime/environment_driver.ts";
import { readTextFileIfAny } from "./runtime/files/text_file_driver.ts";
import { configureLog, log, type LogOptions, takeConsole } from "./runtime/telemetry/log.ts";
import { VERSION } from "./runtime/version.ts";

const EXIT_FAILED = 1;
const EXIT_MISCONFIGURED = 2;

/** A valid configuration. */
type Configured = Extract<LoadOutcome, { readonly kind: "config" }>;

/** The configuration; if it is invalid, or no node can run on this system, prints the problems and ends the process. */
export function configure(sources: ConfigSources): Configured {
  const outcome = loadConfig(sources);
  const unsupported = compatRefusal((name) => sources.env[name]) ?? platformProblem(Deno.build.os);
  if (unsupported !== null && outcome.kind !== "help") {
    console.error(`orrery: ${unsupported}`);
    return Deno.exit(EXIT_MISCONFIGURED);
  }
  switch (outcome.kind) {
    case "config":
      return outcome;
    case "help":
      console.log(outcome.text);
      return Deno.exit(0);
    case "problems":
      console.error(describeProblems(outcome.problems));
      return Deno.exit(EXIT_MISCONFIGURED);
  }
}

/** The same with the node's id and address; ends the process if it can't have them. */
export async function identify(configured: Configured): Promise<Configured> {
  const { config, isNamed } = configured;
  const chosen = await untilReachable({ log }, () => withIdentity(config, isNamed)).catch(fail);
  return { ...configured, config: chosen };
}

/** What signals do to the node, or to its start. */
function signalActions(
  started: () => Promise<RunningNode>,
  giveUp: AbortController,
): SignalActions {
  return {
    drain: () => {
      giveUp.abort();
      started().then((node) => node.stop()).then(() => Deno.exit(0), fail);
    },
    endNow: () => Deno.exit(EXIT_FAILED),
    // A failed start ends the process by itself.
    reopenAudit: () => void started().then((node) => node.reopenAudit(), () => {}),
    readKeys: () => void started().then((node) => node.readKeys(), () => {}),
    reload: () => started().then((node) => node.reload(), () => {}),
  };
}

function fail(error: unknown): never {
  if (error instanceof StartGivenUp) Deno.exit(0);
  const message = error instanceof Error ? error.message : String(error);
  log("error", message, { event: "node.failed", error });
  Deno.exit(EXIT_FAILED);
}

/** The operation that a bug has hit may be repeated many times a second. */
const BUG_LOGGED_EVERY_MS = 10_000;
let bugLoggedMs = -Infinity;

function logBug({ message, cause }: Error): void {
  const nowMs = systemClock.monotonicMs();
  if (nowMs - bugLoggedMs < BUG_LOGGED_EVERY_MS) return;
  bugLoggedMs = nowMs;
  log("error", message, { event: "node.bug", error: cause });
}

/** Logs uncaught errors like any others, and ends the process. */
function catchTheRest(): void {
  globalThis.addEventListener("error", (event) => {
    event.preventDefault();
    fail(event.error);
  });
  globalThis.addEventListener("unhandledrejection", (event) => {
    event.preventDefault();
    if (isCaughtBug(event.reason)) return logBug(event.reason);
    // That is an inline handler's branch, which was stopped at its attempt's end.
    if (!comesFromEnd(event.reason)) fail(event.reason);
  });
}

/** Deno's parser opens a file at its first use, and ends the process if a late import finds no file descriptor for that. */
function prepareParser(): void {
  builtinModule("node:module").stripTypeScriptTypes("if (a) { (b); } else if (c) {}");
}

/** Passes on the signals of the process, and the end of its wrappers. */
function listenTo(signals: Signals): void {
  for (const signal of ["SIGTERM", "SIGINT"] as const) {
    Deno.addSignalListener(signal, () => signals.stop(signal));
  }
  const wrappers = new WrapperWatch({
    clock: systemClock,
    processes: machineProcesses,
    pid: Deno.pid,
    ended: (wrapper, how) => signals.orphaned(wrapper, how),
  });
  Deno.addSignalListener("SIGHUP", () => {
    wrappers.hangUp();
    signals.hangUp();
  });
  // Both kinds of wrappers pass on the folder in which they were called.
  if (Deno.env.has("INIT_CWD")) void wrappers.watch();
}

/** Runs a node until it is stopped, which ends the process. `write` receives its log, instead of standard output. */
export function runNode(
  { config, warnings, notes }: Configured,
  { sources, write, supervised, forgetsKeys = false }: {
    readonly sources: ConfigSources;
    readonly write?: LogOptions["write"];
    /** See `NodeOptions`. */
    readonly forgetsKeys?: boolean;
    /** For one of several processes: the ids of all, and the link to their supervisor. */
    readonly supervised?: { readonly ids: readonly string[]; readonly join: typeof joinSupervisor };
  },
): Promise<RunningNode> {
  catchTheRest();
  prepareParser();
  const service = { version: VERSION, node: config.node.id };
  let traces: NodeTraces | undefined;
  const span = () => traces?.tracer.active();
  configureLog({ level: config.log.level, service, span, ...(write !== undefined && { write }) });
  takeConsole();
  for (const warning of [...warnings, ...notes]) log("warn", warning, { event: "config.warning" });
  const giveUp = new AbortController();
  const signals = new Signals({
    clock: systemClock,
    log,
    drainTimeoutMs: config.timings.drainTimeoutMs,
    inTerminal: Deno.stdout.isTerminal(),
    actions: signalActions(() => started, giveUp),
  });
  const report = supervised?.join(() => signals.drain());
  const start = async () =>
    startNode({
      config,
      log,
      traces: traces = await tracesOf(service, log),
      forgetsKeys,
      siblings: supervised?.ids,
      // One process that drains alone would refuse its share of the requests to the port.
      onDrain: () => report ? report("drain") : signals.drain(),
      onRefused: () => Deno.exit(EXIT_FAILED),
      giveUp: giveUp.signal,
      loadKeys: () => loadKeys(sources),
    });
  const started = start();
  started.then(() => report?.("started"), fail);
  listenTo(signals);
  return started;
}

/** Runs the supervisor of several processes, or one of them. */
async function runProcesses(
  { config, ...rest }: Configured,
  sources: ConfigSources,
): Promise<void> {
  const driver = await import("./node/processes/supervisor_driver.ts");
  const layout: Layout | null = JSON.parse(sources.env[LAYOUT_VARIABLE] ?? "null");
  if (layout !== null) {
    Deno.env.delete(LAYOUT_VARIABLE);
    const supervised = { ids: layout.nodes.map(({ id }) => id), join: driver.joinSupervisor };
    return void runNode({ ...rest, config: configOfProcess(config, layout) }, {
      sources,
      supervised,
    });
  }
  catchTheRest();
  configureLog({ level: config.log.level, service: { version: VERSION, node: config.node.id } });
  const supervisor = driver.superviseProcesses(config, { log, onDrain: () => signals.drain() });
  const signals: Signals = new Signals({
    clock: systemClock,
    log,
    drainTimeoutMs: config.timings.drainTimeoutMs,
    inTerminal: Deno.stdout.isTerminal(),
    actions: {
      drain: () => supervisor.drain(),
      endNow: () => {
        supervisor.signal("SIGKILL");
        Deno.exit(EXIT_FAILED);
      },
      // Each process does all three on its own SIGHUP.
      readKeys: () => supervisor.signal("SIGHUP"),
      reopenAudit: () => {},
      reload: () => Promise.resolve(),
    },
  });
  listenTo(signals);
}

export async function main(args: readonly string[]): Promise<void> {
  const sources = { args, env: Deno.env.toObject(), readFile: readTextFileIfAny };
  const isSupervised = LAYOUT_VARIABLE in sources.env;
  const configured = isSupervised ? configure(sources) : await identify(configure(sources));
  if (configured.config.node.processes === 1 && !isSupervised) {
    void runNode(configured, { sources });
  } else runProcesses(configured, sources).catch(fail);
}

if (import.meta.main) await main(Deno.args);
