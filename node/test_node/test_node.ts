/**
 * TestNode: a node inside a test: the API, the actors and the store of a real one, on a clock that the test controls.
 *
 * Intuition: time passes while the test waits: for an answer, for a job's end, or for a time. While a handler works it
 * stands still, because handlers run in real time; one that does nothing for a while counts as hanging, and time goes
 * on until its time-out.
 * @module
 */
import { handlerOfLane, keyOfLane, queueOfLane } from "../../actors/job/codec.ts";
import { compatRefusal } from "../../runtime/environment_driver.ts";
import type { Slots } from "../../dispatch/slots.ts";
import type { AnyJob } from "../../handler/define.ts";
import type { Middleware } from "../../handler/middleware.ts";
import { describeProblems, loadConfig } from "../../config/load.ts";
import { requiresAuthentication } from "../../config/relations.ts";
import type { Config } from "../../config/schema.ts";
import { createGateway, type Gateway } from "../../gateway/gateway.ts";
import type { NodeService } from "../../services/jobs/service.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { MemoryBudget } from "../../runtime/memory/budget.ts";
import { laneWithoutKey } from "../../runtime/snapshot.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { NodeSystem } from "../../runtime/system/node_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { VERSION } from "../../runtime/version.ts";
import type { Repairs } from "../../actors/feature.ts";
import { assemble, gatewayOptionsOf } from "../assembly.ts";
import { joinOlderPlaces, readOlderPlaces } from "../older_jobs.ts";
import { useHandlers } from "../executor/handlers.ts";
import type { JobService } from "../../services/jobs/service.ts";
import { servicesOf } from "../services.ts";
import { watchForRealTimes, watchForTimeouts } from "./clock_advice.ts";
import { TestClock } from "./test_clock.ts";
import { TestExecutor } from "./test_executor.ts";

/** Options besides the handlers. */
export interface TestParts {
  /** A replay's mismatch holds its job, as on a real node; absent: it fails it. */
  readonly holdsJobs?: boolean;
  /** `Date.now()` follows its clock. Otherwise the deadlines that clients give to their requests mean nothing to it. */
  readonly clientsHaveItsClock?: boolean;
  readonly handlers: readonly AnyJob[];
  readonly middleware?: readonly Middleware[];
  /** Fields of `cluster.json`. */
  readonly config: Readonly<Record<string, unknown>>;
  readonly startMs: number;
  /** The test hasn't chosen `startMs`, so it may not know it. */
  readonly isDefaultStart?: boolean;
  /** The test hasn't chosen `patienceMs`, so it may not expect time-outs. */
  readonly isDefaultPatience?: boolean;
  /** The node's store, which has one shard; absent: an empty one. */
  readonly store?: MemoryStore;
  /** For a node that takes over the store from another. Each needs its own. */
  readonly boot?: InstanceId;
  /** Absent: only errors are printed. */
  readonly log?: Log;
}

/** A node with its clock and executor. */
export interface TestWorld {
  readonly clock: TestClock;
  readonly store: MemoryStore;
  readonly system: NodeSystem;
  readonly gateway: Gateway;
  /** The service behind the gateway. */
  readonly jobs: JobService;
  readonly memory: MemoryBudget;
  /** Begins to watch the queues for alerts. */
  readonly startMonitors: () => void;
  /** Handlers that are running. */
  readonly working: () => number;
  /** Those of them that have no time-out. */
  readonly endless: () => number;
  /** How often a running handler has got the outcome of a wait. */
  readonly wakings: () => number;
  /** Tells whether the node has the handler of this lane, and that isn't paused. */
  readonly serves: (lane: string) => boolean;
  /** When a timed pause of this lane ends; undefined: it has none. */
  readonly pauseEndOf: (lane: string) => number | undefined;
  /** Tells whether the due jobs of this lane wait because of a pause or a rate. */
  readonly isBlocked: (lane: string) => boolean;
  /** When a rate lets the first waiting job go on, wall clock ms; Infinity: none waits for a rate. */
  readonly nextStartMs: () => number;
  /** The wall clock has skipped, which no timer notices. */
  readonly skipped: () => void;
  /** True: nothing is under way until time passes. */
  readonly atRest: () => boolean;
}

const BOOT = "test" as InstanceId;
/** Fewer than on a node: here they would only cost time. */
const SHARDS = 1;

/** Mistakes of a test show in its jobs; these lines are unexpected. */
const log: Log = (level, message, fields) => {
  if (level === "error") console.error(`orrery: ${message}`, fields);
};

/** Creates the node; it works while its clock is moved. Throws when the configuration or a handler is invalid. */
export function makeWorld({ handlers, config: given, startMs, ...parts }: TestParts): TestWorld {
  const refusal = compatRefusal();
  if (refusal !== undefined) throw new TypeError(refusal);
  const config = configOf(given);
  if (requiresAuthentication(config.security)) warnOfOpenAccess();
  const clock = new TestClock(startMs);
  // Sessions use the monotonic clock: no jump of the wall clock ends one.
  const store = parts.store ??
    new MemoryStore({ wallMs: () => clock.monotonicMs() }, { shards: SHARDS });
  const memory = new MemoryBudget(clock, config.node.memoryBudgetMiB * 2 ** 20);
  const node = assemble({
    config,
    clock,
    log: parts.log ?? log,
    store,
    memory,
    shards: SHARDS,
    boot: parts.boot ?? BOOT,
    hasOwnStore: true,
    failsOnMismatch: !parts.holdsJobs,
    repairs: (): Repairs => repairs,
  });
  const { system, slots, attempts, alerts, submissions, declarations } = node;
  const executor = new TestExecutor({
    clock,
    handlers,
    middleware: parts.middleware ?? [],
    defaults: config.handlers,
    readSubmission: submissions.read,
    began: submissions.began,
    onTime: parts.isDefaultStart ? watchForRealTimes(startMs) : undefined,
    onTimeout: parts.isDefaultPatience ? watchForTimeouts() : undefined,
    own: new Map([...alerts.handlers, ...submissions.handlers]),
  }, attempts);
  node.dispatcher.here.join(executor);
  useHandlers(executor.handlers(), node);
  // These wait for a timer, and time must not be skipped before the readers have their news.
  let streamReads = 0;
  const onStreamRefresh = (read: Promise<void>) => {
    streamReads++;
    read.catch(() => {}).finally(() => streamReads--);
  };
  const { services, repairs } = servicesOf({ ...node, executor, onStreamRefresh });
  const gateway = createGateway(
    { ...services, node: nodeService(config, { system, slots, executor }) },
    { ...gatewayOptionsOf(node), pages: false },
  );
  const restart = async () => {
    await node.host.readSettings();
    const joined = joinOlderPlaces(node, await readOlderPlaces(node));
    system.start();
    await joined;
  };
  const started = parts.boot === undefined ? void system.start() : restart();
  node.features.history.driver.start();
  const declaring = started?.then(() => declarations.start()) ?? declarations.start();
  const hasSchedules = executor.handlers().some(({ schedule }) => schedule !== undefined);
  // A test's first request finds the declared schedules.
  const fetch: Gateway["fetch"] = (request, ...more) => {
    if (!parts.clientsHaveItsClock) request.headers.delete("arrive-by");
    return hasSchedules || started
      ? declaring.then(() => gateway.fetch(request, ...more))
      : gateway.fetch(request, ...more);
  };
  return {
    clock,
    store,
    system,
    memory,
    gateway: { ...gateway, fetch },
    jobs: services.jobs,
    startMonitors: () => alerts.start(),
    working: () => executor.running,
    endless: () => executor.endless,
    wakings: () => executor.wakings,
    serves: (lane) =>
      node.dispatcher.hasHandler(handlerOfLane(lane) ?? "") && !node.dispatcher.isPaused(lane),
    pauseEndOf: (lane) => {
      const [{ pauses }, queue] = [node.queues, queueOfLane(lane)];
      if (queue === null) return undefined;
      const job = { queue, name: handlerOfLane(lane), concurrencyKey: keyOfLane(lane) };
      return (pauses.timed.overQueue(queue) ?? pauses.over(job)?.timed)?.untilMs;
    },
    isBlocked: (lane) =>
      queueOfLane(lane) !== null &&
      (slots.isPaused(laneWithoutKey(lane)) || node.dispatcher.isPaused(lane) ||
        slots.refusalOf(lane) === "rate"),
    nextStartMs: () => clock.wallMs() + node.permits.nextStartInMs,
    skipped: () => {
      node.timedPauses.review();
      system.capacityFreed();
    },
    atRest: () => {
      const { actors, writesPending } = system.load();
      return system.readiness().ready && actors + writesPending + slots.running === 0 &&
        attempts.unacknowledged === 0 && !declarations.isBusy && streamReads === 0;
    },
  };
}

let hasWarnedOfAccess = false;

/** Once, because all tests of a file may share a project's configuration. */
function warnOfOpenAccess(): void {
  if (hasWarnedOfAccess) return;
  hasWarnedOfAccess = true;
  console.warn(
    "orrery: a test node ignores security.keys, security.jwt and security.oidc, so its client may do and see " +
      "everything. To test scopes or namespaces of keys, start a real node. To end this warning, leave these " +
      "fields out of `config`",
  );
}

function configOf(given: TestParts["config"]): Config {
  const readFile = () => JSON.stringify(given);
  const outcome = loadConfig({ args: [], env: {}, readFile });
  if (outcome.kind === "config") return outcome.config;
  throw new TypeError(outcome.kind === "problems" ? describeProblems(outcome.problems) : "");
}

function nodeService(
  { node: { id, roles } }: Config,
  { system, slots, executor }: {
    readonly system: NodeSystem;
    readonly slots: Slots;
    readonly executor: TestExecutor;
  },
): NodeService {
  const load = () => ({ running: slots.running, slots: slots.total });
  return {
    node: id,
    load,
    readiness: () => system.readiness(),
    shards: () => system.shards(),
    nodes: () =>
      Promise.resolve([
        {
          id,
          state: "alive",
          roles,
          http: null,
          peer: null,
          load: load(),
          shards: SHARDS,
          version: VERSION,
        },
      ]),
    handlers: () => executor.status(),
    reloadHandlers: () => executor.reload(),
    drain: () => Promise.resolve(false),
  };
}
