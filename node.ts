/**
 * Node: the composition of one Orrery node.
 * The parts are listed in the order in which they start; stopping goes through them backwards. This file only connects
 * them, and decides nothing.
 * Start: port → store → executor (handlers loaded) → gateway → runtime (session, shards, wake-ups). Stop: refuse
 * requests → start no attempts → running attempts end or are interrupted, and their jobs have handled it → gateway →
 * executor → runtime (writes flushed, session ended) → store → all remaining timers.
 * @module
 */
import type { Executor } from "./dispatch/executor.ts";
import type { GatewayServices } from "./gateway/options.ts";
import type { Repairs } from "./actors/feature.ts";
import { assemble, type Assembly, gatewayOptionsOf } from "./node/assembly.ts";
import type { NodeOptions } from "./node/options.ts";
import { joinOlderPlaces, readOlderPlaces } from "./node/older_jobs.ts";
import { givenPeer, isShared } from "./config/peer.ts";
import { hasRole } from "./config/roles.ts";
import type { JobSpec } from "./actors/job/spec.ts";
import { plainCopyOf } from "./services/decorate.ts";
import { createGateway, type Gateway } from "./gateway/gateway.ts";
import { WORK_PATH } from "./gateway/http/lifecycle.ts";
import type { JobNaming, JobService, SubmitOutcome } from "./services/jobs/service.ts";
import { submitOne } from "./services/jobs/submit/lists.ts";
import { type ServedGateway, servedHosts, StartupResponder } from "./gateway/serve.ts";
import { nodeFingerprint } from "./node/fingerprint.ts";
import { REINDEX_MARKS, watchStoreFingerprint } from "./node/store_fingerprint.ts";
import { nodeServiceOf } from "./node/processes/node_service.ts";
import type { NodeBrokers, NodeBrokersOptions } from "./node/brokers/node_brokers.ts";
import { readCalendars, reloadCalendars } from "./node/calendars.ts";
import { executorOf } from "./node/executor/node_executor.ts";
import { checkClusterName, claimClusterName } from "./node/joining/cluster_name.ts";
import { refuseLimitsBesideOlder } from "./node/joining/configured_limits.ts";
import { refuseOldMembers } from "./node/joining/old_members.ts";
import { guardKeylessPort, openCluster } from "./node/joining/open_cluster.ts";
import { logWhyNotReady } from "./node/joining/readiness_log.ts";
import { asksForKeys, publicNameProblem, rememberKeys } from "./node/joining/required_keys.ts";
import { memoryBudgetOf, returnMemoryWhenIdle } from "./node/memory.ts";
import { Metrics } from "./node/metrics/metrics.ts";
import { listen } from "./node/processes/listener.ts";
import { openConfiguredStore, untilReachable } from "./node/store_retry.ts";
import { type NodeSecurity, openSecurity, warnIfLockedOut } from "./node/security.ts";
import { watchUpcomingJobs } from "./node/executor/upcoming_jobs.ts";
import { servicesOf } from "./node/services.ts";
import type { Intake } from "./node/sql_jobs/intake.ts";
import { sqlJobsOf } from "./node/sql_jobs/node_sql_jobs.ts";
import { delay } from "./runtime/async.ts";
import { EndingClock } from "./runtime/ending_clock.ts";
import { instanceId } from "./runtime/ids.ts";
import { CheckedClock } from "./runtime/roster/checked_clock.ts";
import { processorMs, systemClock } from "./runtime/system/system_clock.ts";
import { VERSION } from "./runtime/version.ts";
export type { NodeOptions } from "./node/options.ts";

/** A running node and the services behind its API, for programs that embed a node. */
export interface RunningNode extends Omit<GatewayServices, "node"> {
  readonly jobs: JobService & {
    /** Submits one job, and rejects with its error. */
    submit(spec: JobSpec, naming: JobNaming): Promise<SubmitOutcome>;
  };
  /** URL of its API, e.g. `http://127.0.0.1:8080`. */
  readonly url: string;
  /** Resolves when the node is ready to work. */
  readonly ready: Promise<void>;
  /** Reloads keys, the handlers folder and the calendars' files, and continues in a new audit file. */
  reload(): Promise<void>;
  /** Only continues in a new audit file. */
  reopenAudit(): void;
  /** Reads the configuration's keys again, if `loadKeys` was given: removed ones stop working at once. */
  readKeys(): void;
  /** Drains and ends: running attempts get `timings.drainTimeout`. Idempotent. */
  stop(): Promise<void>;
}

/** How often a starting or draining node checks whether it is done, ms. */
const LOOK_EVERY_MS = 5;
/**
 * How long interrupted attempts may clean up, ms: half of the time that Kubernetes gives a node beyond its
 * `drainTimeout`.
 */
const INTERRUPT_GRACE_MS = 2_500;
/** How long jobs may take to handle the ends of attempts that were terminated, ms. */
const TELL_MS_MAX = 600;

/**
 * Starts a node. Rejects with a `Fault` when its store cannot be used without an operator's help, and with {@link
 * StartGivenUp} when the start was cancelled before the store was open.
 */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const { config } = options;
  const calendars = readCalendars(config);
  const front = new StartupResponder(config.node.id, systemClock);
  const served = listen(front, options);
  const undo: (() => unknown)[] = [() => served.stop()];
  /** The result of a step; if it fails, everything that was opened before it is closed. */
  const orUndo = <Result>(step: Promise<Result>): Promise<Result> =>
    step.catch(async (error) => {
      for (const close of undo.reverse()) await close();
      throw error;
    });
  const metrics = Metrics.of(config);
  undo.push(() => metrics?.close());
  const store = await orUndo(untilReachable(options, () => openConfiguredStore(options, metrics)));
  undo.push(() => store.close());
  await orUndo(untilReachable(options, () => checkClusterName({ store, config })));
  await orUndo(untilReachable(options, () => refuseOldMembers({ store, clock: systemClock })));
  const asks = await orUndo(untilReachable(options, () => asksForKeys(options, store)));
  const exposed = asks ? null : publicNameProblem(config);
  if (exposed !== null) await orUndo(Promise.reject(new Error(exposed)));
  const boot = instanceId(randomName(), VERSION);
  let load = () => ({ running: 0, waiting: 0 });
  const { cluster, whyAlone } = await orUndo(openCluster({
    ...options,
    asksForKeys: asks,
    boot,
    url: served.url,
    load: () => load(),
    onDrain: () => options.onDrain?.(),
  }));
  undo.push(() => cluster?.close());
  const brokers = await orUndo(brokersOf({ ...options, clock: systemClock }));
  const process = `${Deno.hostname()}, pid ${Deno.pid}`;
  const description = { roles: config.node.roles, process, whyAlone };
  const parts = await orUndo(
    Promise.try(() => partsOf({ store, boot, cluster, metrics, brokers, description }, options)),
  );
  parts.features.calendars.cache.setFiles(calendars);
  load = () => parts.slots.load;
  for (const read of readsOf(parts)) await orUndo(untilReachable(options, read));
  if (asks) {
    parts.keys.require();
    await orUndo(rememberKeys(parts));
    warnIfLockedOut(parts);
  }
  // Before the gateway opens: accepted jobs need the retry rules of their handlers.
  front.setReason("handlers: being loaded");
  await reload(parts);
  // Also without a handlers folder: the other nodes wait for it.
  parts.declarations.loaded(parts.executor.handlers());
  front.setReason("ordered queues: their older jobs get their places");
  const older = await orUndo(untilReachable(options, () => readOlderPlaces(parts)));
  const gateway = gatewayOf(parts, { url: served.url, options });
  const traced = options.traces?.tracing.serve(gateway.fetch) ?? gateway.fetch;
  // Polls and heartbeats would drown all other traces. Attempts have their own spans.
  const fetch: Gateway["fetch"] = (request, connection) =>
    (request.url.endsWith(WORK_PATH) ? gateway.fetch : traced)(request, connection);
  const open = () => {
    front.handOver({ fetch, stop: () => gateway.stop() });
    parts.intake?.start();
    return becomeReady(parts, { url: served.url, options });
  };
  const joined = older.size > 0 && joinOlderPlaces(parts, older);
  for (
    const part of [parts.system, parts.alerts, parts.features.history.driver, cluster?.cluster]
  ) part?.start();
  const ready = joined ? joined.then(open) : open();
  void parts.keys.firstKey.then(() => Promise.all([rememberKeys(parts), guardKeylessPort(parts)]));
  logWhyNotReady(parts);
  brokers?.start(ready);
  const endCollecting = returnMemoryWhenIdle(parts.clock, () => parts.system.work);
  const upcoming = watchUpcomingJobs(parts);
  let stopped: Promise<void> | undefined;
  const node: RunningNode = {
    url: served.url,
    ...parts.services,
    jobs: {
      ...plainCopyOf(parts.services.jobs),
      submit: (spec, naming) => submitOne(parts.services.jobs, { spec, naming }),
    },
    ready,
    reopenAudit: () => parts.guard.reopen(),
    readKeys: () => parts.guard.readKeys(),
    reload: () => {
      parts.guard.reopen();
      parts.guard.readKeys();
      return reload(parts);
    },
    stop: () => {
      endCollecting();
      upcoming.cancel();
      return stopped ??= stop({ ...parts, gateway, served }, options);
    },
  };
  claimClusterName(parts, ready).catch((error) => stopRefused(node, error, options));
  return node;
}

/** Stops a node whose store got another cluster's name while it was joining. */
async function stopRefused(node: RunningNode, error: Error, options: NodeOptions): Promise<void> {
  options.log("error", error.message, { event: "node.failed", error });
  await node.stop();
  options.onRefused?.();
}

/** The node's connections to brokers; undefined when it has none: then these modules are not loaded. */
async function brokersOf(options: NodeBrokersOptions): Promise<NodeBrokers | undefined> {
  if (Object.keys(options.config.connections).length === 0) return undefined;
  const { NodeBrokers } = await import("./node/brokers/node_brokers.ts");
  return await NodeBrokers.open(options);
}

/** What has to be read from the store before requests are answered. */
function readsOf(
  { host, alerts, workers, cluster, store, config }: Parts,
): readonly (() => Promise<void>)[] {
  return [
    () => alerts.prepare(),
    ...host.firstReads(),
    async () => await cluster?.readVersions(store),
    async () => cluster && await refuseLimitsBesideOlder(config.tenants, host),
    async () => {
      if (givenPeer(config.node) !== null) return;
      // The node before it may have run without a cluster, and so without limiters.
      const boots = cluster === undefined ? [] : (await store.sessions()).map(({ boot }) => boot);
      await workers.orphans.recover(() => boots.filter((boot) => cluster?.cluster.isAlive(boot)));
    },
  ];
}

/** The assembly, and what only a real node has. */
interface Parts extends Assembly {
  /** For all parts without a method to close them: their timers end with the node. */
  readonly clock: EndingClock;
  /** Undefined when there are no connections. */
  readonly brokers: NodeBrokers | undefined;
  readonly executor: Executor;
  /** All services behind the API, except that of the node itself. */
  readonly services: Omit<GatewayServices, "node">;
  readonly guard: NodeSecurity;
  /** Reads jobs from SQL; undefined unless the store has an inbox. */
  readonly intake: Intake | undefined;
}

function partsOf(
  opened: Pick<Parts, "store" | "boot" | "cluster" | "metrics" | "brokers" | "description">,
  { config, log, traces, loadKeys }: NodeOptions,
): Parts {
  const { store, cluster, metrics, brokers } = opened;
  const checkedClock = new CheckedClock(systemClock);
  const clock = new EndingClock(checkedClock);
  const memory = memoryBudgetOf(config, clock);
  const node = assemble({
    ...opened,
    config,
    clock,
    checkedClock,
    processorMs,
    staysWhenSlow: !config.node.excludeWhenSlow,
    hasOwnStore: !isShared(config.store),
    reindexMarks: REINDEX_MARKS,
    afterInput: (act) => checkedClock.after(0, act),
    log,
    traces,
    memory,
    shards: config.shards,
    repairs: (): Repairs => repairs,
  });
  const { system, alerts, submissions } = node;
  const guard = openSecurity({ ...node, loadKeys });
  const sqlJobs = sqlJobsOf({
    system,
    clock,
    log,
    events: node.host.events,
    inbox: store.inbox,
    submit: (submission) => submitOne(inboxJobs, submission),
    defaults: submissions.defaults,
    receipts: node.receipts,
  });
  const executor = executorOf({
    ...node,
    own: new Map([...alerts.handlers, ...sqlJobs.handlers]),
    replaceable: brokers?.handlers,
  });
  const { services, inboxJobs, repairs }: ReturnType<typeof servicesOf> = servicesOf({
    ...node,
    executor,
  });
  metrics?.join({
    ...node,
    connections: brokers?.status,
    listWorkers: () => services.workers.list(),
    cluster: cluster?.cluster,
  });
  if (brokers !== undefined) alerts.monitorConnections(brokers.status);
  const { queueOf, optionsOf } = node.declarations;
  brokers?.join({
    jobs: services.jobs,
    receipts: node.receipts,
    retries: node.retries,
    queueOf,
    optionsOf,
  });
  return { ...node, clock, brokers, executor, services, guard, intake: sqlJobs.intake };
}

function gatewayOf(
  parts: Parts,
  { url, options }: { readonly url: string; readonly options: NodeOptions },
): Gateway {
  const { config, services, guard: { security, audit } } = parts;
  const node = {
    ...nodeServiceOf(parts, { url, options }),
    backup: parts.store.backup,
    fingerprint: nodeFingerprint(config.store, parts.boot),
  };
  const { names, publicUrl } = config.node.hosts;
  const hosts = servedHosts(config.node.http.host, names);
  return createGateway({ ...services, node, connections: parts.brokers?.status }, {
    ...gatewayOptionsOf(parts),
    version: VERSION,
    storeFingerprint: watchStoreFingerprint(parts),
    traceUrl: config.dashboard.traceUrl,
    api: hasRole(config, "gateway"),
    names,
    publicUrl,
    ...(hosts !== undefined && { hosts }),
    ...(security !== undefined && { security }),
    ...(audit !== undefined && { audit }),
    ...options.traces?.requests,
  });
}

/** Reloads the calendars' files and the handlers folder. */
async function reload(parts: Parts): Promise<void> {
  reloadCalendars(parts.features.calendars.cache, parts);
  await parts.executor.reload();
}

/** Prints the ready line as soon as the node is ready to work. */
async function becomeReady(
  { system, clock, declarations }: Parts,
  { url, options }: { url: string; options: NodeOptions },
): Promise<void> {
  const isReady = () => system.readiness().ready;
  // A slow node isn't ready, but it runs the handlers that only it has.
  while (!isReady() && !system.participation.isSlow) await delay(LOOK_EVERY_MS, { clock });
  void declarations.start();
  while (!isReady()) await delay(LOOK_EVERY_MS, { clock });
  options.log("info", "node is ready", {
    event: "node.ready",
    http: url,
    node: options.config.node.id,
    "process.pid": Deno.pid,
  });
}

/** Stops the node, in the order that the header gives. */
async function stop(
  parts: Parts & { served: ServedGateway; gateway: Gateway },
  { config, log, traces }: NodeOptions,
): Promise<void> {
  const { clock, system, slots, permits, attempts, executor, served, store, gateway, cluster } =
    parts;
  log("info", "node is draining", { event: "node.draining", running: slots.running });
  parts.alerts.close();
  parts.declarations.stop();
  gateway.refuseWork();
  await Promise.all([parts.brokers?.stopSources(), parts.intake?.stop()]);
  system.drain();
  cluster?.cluster.drain();
  const rest = async (withinMs: number): Promise<void> => {
    const deadlineMs = clock.monotonicMs() + withinMs;
    // The job's next owner would count an end that was not handled as a loss.
    const busy = () => slots.taken + attempts.unacknowledged > 0 && !system.participation.isOut;
    while (busy() && clock.monotonicMs() < deadlineMs) await delay(LOOK_EVERY_MS, { clock });
  };
  await rest(config.timings.drainTimeoutMs);
  attempts.interrupt();
  // Signals first: a handler that obeys its signal ends by itself.
  await rest(INTERRUPT_GRACE_MS);
  await served.stop();
  await parts.guard.close();
  await executor.close();
  await parts.brokers?.close();
  await rest(TELL_MS_MAX);
  permits.close();
  await Promise.all([parts.features.history.driver.close(), system.close()]);
  await cluster?.cluster.leave();
  await cluster?.close();
  parts.metrics?.close();
  await store.close();
  // What could not be reported any more is found by the next start: the store has it.
  clock.end();
  await traces?.tracing.close();
  log("info", "node stopped", { event: "node.stopped" });
}

/** 16 random hex digits, different for each start. */
function randomName(): string {
  return crypto.randomUUID().replaceAll("-", "").slice(0, 16);
}
