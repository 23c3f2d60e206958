/**
 * Assembly: the parts that a node and a test node have in common, connected with each other. Each of the two adds its
 * executor, and serves the API.
 * @module
 */
import { IdMaker } from "../runtime/ids.ts";
import { ActorHost } from "../actors/host_driver.ts";
import { STORED_KINDS } from "../actors/features.ts";
import type { Quotas } from "../actors/job/quota/quotas_driver.ts";
import type { JobTemplate, RetryPolicy } from "../actors/job/spec.ts";
import { requiresAuthentication } from "../config/relations.ts";
import type { Config } from "../config/schema.ts";
import { historyCacheIn } from "../dispatch/history_cache_driver.ts";
import { HistoryGate } from "../dispatch/history_gate_driver.ts";
import type { Slots } from "../dispatch/slots.ts";
import type { GatewayOptions } from "../gateway/options.ts";
import type { Clock } from "../runtime/clock.ts";
import { Nodes } from "../runtime/cluster/nodes_driver.ts";
import { parseDuration } from "../runtime/duration.ts";
import type { ActorId, InstanceId, NodeName } from "../runtime/ids.ts";
import type { MemoryBudget } from "../runtime/memory/budget.ts";
import { SpareCache } from "../runtime/memory/spare_cache_driver.ts";
import type { Store } from "../runtime/store/port.ts";
import type { NodeSystem, SystemOptions } from "../runtime/system/node_system.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import { BufferedFeed, feeding, type WritableJobFeed } from "../services/events/buffered_feed.ts";
import { ClusterFeed } from "../services/events/cluster_feed_driver.ts";
import type { QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import { KeyCache } from "../services/keys/key_cache.ts";
import type { AwaitObeyed } from "../services/limits/limit_changes_driver.ts";
import type { TimedPauses } from "../services/pauses/timed_pauses_driver.ts";
import { cooldownWarnings } from "../services/pauses/cooldown_warnings.ts";
import { OPEN_GATE, type VersionGate } from "../services/versions/version_gate.ts";
import { type ActorsOptions, hostActors, type NodeActors } from "./actors.ts";
import type { NodeAlerts } from "./alerts.ts";
import type { NodeCluster } from "./cluster.ts";
import { NodeDeclarations } from "./declarations.ts";
import { submissionsOf } from "./executor/submissions.ts";
import type { Metrics } from "./metrics/metrics.ts";
import { notificationsOf } from "./notifications.ts";
import {
  applyQueues,
  makeSlots,
  queueCacheOf,
  queueChangesOf,
  quotasOf,
  warnOfOverrides,
} from "./queues.ts";
import { applyTenants } from "./tenants.ts";
import type { TenantService } from "../services/tenants/tenant_service.ts";
import type { NodeTraces } from "./traces/node_traces.ts";
import type { NodeWebhooks } from "./webhooks.ts";
import { workerHooks } from "./workers.ts";
import { Receipts } from "../services/jobs/submit/receipts.ts";
import { failureJobOf } from "./failure_jobs.ts";
import type { Submission } from "../actors/job/submitting/submission.ts";

export interface AssemblyOptions
  extends
    Pick<ActorsOptions, "repairs">,
    Partial<Pick<ActorsOptions, "failsOnMismatch">>,
    Pick<
      SystemOptions,
      | "checkedClock"
      | "processorMs"
      | "staysWhenSlow"
      | "description"
      | "hasOwnStore"
      | "afterInput"
      | "reindexMarks"
    > {
  readonly config: Config;
  readonly clock: Clock;
  readonly log: Log;
  readonly store: Store;
  readonly shards: number;
  readonly boot: InstanceId;
  readonly memory: MemoryBudget;
  /** Absent: this node is alone. */
  readonly cluster?: NodeCluster | undefined;
  /** Absent: metrics are off. */
  readonly metrics?: Metrics | undefined;
  /** Absent: tracing is off. */
  readonly traces?: NodeTraces | undefined;
}

export interface Assembly extends AssemblyOptions, NodeActors {
  readonly newIncarnation: () => string;
  readonly host: ActorHost;
  readonly system: NodeSystem;
  readonly versions: VersionGate;
  /** The nodes that answer the API; undefined: this one is alone. */
  readonly gateways: Nodes | undefined;
  readonly slots: Slots;
  readonly quotas: Quotas;
  readonly queues: QueueSettingsCache;
  readonly awaitQueueObeyed: AwaitObeyed<string>;
  readonly timedPauses: TimedPauses;
  readonly tenants: TenantService;
  readonly keys: KeyCache;
  readonly feed: WritableJobFeed;
  readonly alerts: NodeAlerts;
  readonly webhooks: NodeWebhooks;
  readonly declarations: NodeDeclarations;
  readonly submissions: ReturnType<typeof submissionsOf>;
  readonly receipts: Receipts;
  /** Retry rules of the loaded handlers, by name. */
  readonly retries: Map<string, RetryPolicy>;
}

/** Nothing is read from the store or started yet. */
export function assemble(options: AssemblyOptions): Assembly {
  const { config, clock, store, boot, cluster, metrics, traces } = options;
  const nodes = cluster?.nodes ?? new Nodes(boot);
  const versions = cluster?.versions ?? OPEN_GATE;
  const claimant = { node: config.node.id as NodeName, boot };
  const cache = new SpareCache(clock, options.memory);
  const host: ActorHost = new ActorHost({
    ...options,
    cache,
    nodes,
    claimant,
    chance: Math.random,
    kinds: STORED_KINDS,
    remoteNodes: cluster?.cluster,
    actorQuarantined: (id, error) => alerts.actorQuarantined(id, error),
    storeHealth: (fault) => alerts.storeHealth(fault),
  });
  const { system, events } = host;
  cluster?.cluster.join(system);

  const queues = queueCacheOf(config);
  const keys = new KeyCache({ clock, asked: requiresAuthentication(config.security) });
  warnOfOverrides(queues, host.log);
  host.keep(queues.stored);
  host.keep(keys.stored);

  const ownerOf = (id: string) => cluster?.cluster.ownerOf(system.shardOf(id as ActorId));
  const feed = nodes.isAlone
    ? new BufferedFeed({ boot })
    : new ClusterFeed({ clock, instance: boot, nodes, ownerOf });
  if (metrics) events.subscribe(metrics.jobs);
  events.subscribe(feeding(feed));
  events.subscribe(cooldownWarnings(host.log));
  const beginTrace = traces?.beginTrace;
  const { alerts, webhooks } = notificationsOf(config, { host, cluster, beginTrace, queues });
  if (traces) events.subscribe(traces.jobs);

  const slots = makeSlots(config);
  const quotas = quotasOf(config, { clock, store });
  const actors = hostActors({
    host,
    settings: config,
    claimant,
    slots,
    quotas,
    beginTrace,
    pauses: queues.pauses,
    coolDown: (request) => timedPauses.coolDown(request),
    chance: Math.random,
    report: alerts.report,
    repairs: options.repairs,
    failsOnMismatch: options.failsOnMismatch ?? false,
    histories: new HistoryGate(options.memory, (lane) => system.capacityFreed(lane)),
    historyCache: historyCacheIn(cache),
    traceDispatch: traces?.dispatch.bind(traces),
    isOrdered: (queue) => queues.isOrdered(queue),
    currentJobOf: (job): JobTemplate => declarations.currentJobOf(job),
    runsAtMostOnce: ({ name, queue }): boolean =>
      declarations.optionsOf(name, queue)?.delivery === "at-most-once",
    maxPostponementsOf: ({ name, queue }): number | undefined =>
      declarations.optionsOf(name, queue)?.maxPostponements as number | undefined,
    declaresHold: ({ name, queue }): boolean => declarations.optionsOf(name, queue)?.holds === true,
    collects: ({ name, queue }): boolean =>
      declarations.optionsOf(name, queue)?.collect !== undefined,
    cancelAfterOf({ name, queue }): number | undefined {
      const { cancelAfter } = declarations.optionsOf(name, queue) ?? {};
      return cancelAfter === undefined ? undefined : parseDuration(cancelAfter);
    },
    requiresKey: ({ name, queue }): boolean =>
      declarations.optionsOf(name, queue)?.requireKey === true,
    mayMarkHandled: () => versions.allows("handledChildren"),
    mayPageSignals: () => versions.allows("longMailboxes"),
    mayKeepKeys: () => versions.allows("keptKeys"),
    mayAwaitSchedule: () => versions.allows("retriedRuns"),
    failureJobOf: (failed): Submission | undefined => failureJobOf(failed, submissions.defaults),
    keyRules: {
      inherits: (queue) => queues.inherits(queue),
      isOrdered: (queue) => queues.isOrdered(queue),
    },
    valueBytesMax: config.limits.valueKiB * 1024,
  });
  const { features, workers, permits, isForWorkers } = actors;
  const { registry } = workers;
  const targets = { slots, permits, system, registry, host, alone: nodes.isAlone };
  const timedPauses: TimedPauses = applyQueues(queues, config, targets);
  const tenants = applyTenants({
    ...targets,
    tenantLimits: actors.tenantLimits,
    queues,
    settings: config,
    allows: (feature) => versions.allows(feature),
  });

  const declarations: NodeDeclarations = new NodeDeclarations({
    config,
    host,
    registry,
    calendars: features.calendars.cache,
    watchesForAll: () => alerts.watchesForAll,
  });
  const retries = new Map<string, RetryPolicy>();
  const newIncarnation = () => crypto.randomUUID().slice(-12);
  const parts = { config, clock, system, versions, quotas, queues, feed, retries, newIncarnation };
  const { queueOf, optionsOf } = declarations;
  const submissions = submissionsOf({
    ...parts,
    ids: new IdMaker((count) => crypto.getRandomValues(new Uint8Array(count))),
    isForWorkers,
    queueOf,
    optionsOf,
    keyRules: queues,
    events,
    log: host.log,
  });
  workers.leases.join(workerHooks({ submissions, metrics, traces }));
  return {
    ...options,
    ...actors,
    ...parts,
    host,
    gateways: cluster?.nodes.gateways(),
    slots,
    awaitQueueObeyed: queueChangesOf(host, permits),
    timedPauses,
    tenants,
    keys,
    alerts,
    webhooks,
    declarations,
    submissions,
    receipts: new Receipts({ system, clock }),
  };
}

/** What every gateway needs of its node. */
export function gatewayOptionsOf(
  { config, clock, log, memory, retries, declarations, queues, versions }: Assembly,
): GatewayOptions {
  const { queueOf, optionsOf, declaredRetry } = declarations;
  const retryOf = (name: string) => retries.get(name);
  const { allowHttp, allowPrivate, secretsDir } = config.webhooks;
  const webhooks = { allowHttp, allowPrivate, secretFiles: secretsDir !== null };
  return {
    clock,
    log,
    memory,
    webhooks,
    limits: { valueBytesMax: config.limits.valueKiB * 1024 },
    retention: config.retention,
    retryOf,
    queueOf,
    optionsOf,
    declaredRetry,
    allows: (feature) => versions.allows(feature),
    keyRules: queues,
    settings: config,
    configuredQueue: (name) => queues.configured(name),
  };
}
