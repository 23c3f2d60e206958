/**
 * What observers get of queues, workers, handlers, nodes, statistics and alerts. The texts of alerts, of handlers'
 * problems and of replay warnings stay hidden, and so does what workers declare, which includes schedules' payloads.
 * @module
 */
import { MESSAGE } from "./stand_ins.ts";
import { EACH, type Fields, plain, type RouteViews } from "./view.ts";

const LIMITS: Fields = { concurrency: true, rate: plain("limit per burst") };

const QUEUE: Fields = {
  ...plain("name paused pausedUntil hasHold cooldownUntil pausedBy weight limitsFrom"),
  hasTenantLimits: true,
  ...LIMITS,
  perKey: { ...LIMITS, ...plain("ordered inherit") },
  keys: { [EACH]: LIMITS },
  namespaceSlots: { [EACH]: true },
  inUse: plain("running starts"),
};

const TENANT_DEFAULTS: Fields = {
  namespace: true,
  ...LIMITS,
  limitsFrom: plain("concurrency rate"),
  wider: { namespace: true, ...LIMITS },
};

const TENANT: Fields = { key: true, ...TENANT_DEFAULTS, inUse: plain("running") };

const WORKER: Fields = {
  ...plain("id name host pid sdk state paused key queues fallback concurrency leaseMs"),
  ...plain("connectedAt lastSeenAt running probation"),
  handlers: plain("name queue timeoutMs idleTimeoutMs graceMs"),
  jobs: plain("id name queue attempt startedAt"),
  recent: plain("attempts failed failing lastFailedJobId"),
};

const DURATIONS = plain("count mean p50 p95 p99 max");

const STATISTICS: Fields = {
  ...plain("completed failed cancelled retried"),
  lag: DURATIONS,
  runTime: DURATIONS,
};

const ALERT: Fields = {
  ...plain("id status kind severity rule episode count open subjects openedAt resolvedAt"),
  labels: plain("queue name schedule node webhook connection"),
  first: { ...plain("subject at"), message: MESSAGE },
  last: { ...plain("subject at"), message: MESSAGE },
  silence: plain("until"),
  channels: { [EACH]: plain("told at jobId state") },
};

export const OPERATION_VIEWS: RouteViews = {
  getQueue: { answer: QUEUE },
  listQueues: { answer: { queues: QUEUE, paused: plain("all namespaces") } },
  getTenant: { query: "namespace", answer: TENANT },
  listTenants: {
    query: "namespace limit cursor",
    answer: { ...TENANT_DEFAULTS, tenants: TENANT, ...plain("namespaces cursor") },
  },
  listPauses: {
    answer: {
      pauses: {
        ...plain("kind name namespace since until"),
        cooldown: plain("queue job count"),
        worker: plain("name host"),
      },
      unlisted: true,
    },
  },
  listBacklogs: {
    query: "queue within",
    answer: {
      queues: {
        ...plain("queue trend cooldownUntil due partial oldestAgeMs goneInMs"),
        ...plain("capacityFactor workersNeeded outlook"),
        perMinute: plain("since arrived departed completed"),
      },
    },
  },
  getHistory: {
    query: "range name queue by",
    answer: {
      ...plain("from to step"),
      total: STATISTICS,
      points: { at: true, ...STATISTICS },
      groups: {
        ...plain("key completed failed"),
        total: STATISTICS,
        runTimeChange: { ...plain("since slower"), recent: DURATIONS, before: DURATIONS },
      },
    },
  },
  listWorkers: {
    answer: {
      workers: WORKER,
      unserved: plain("name queue waiting"),
      ...plain("unservedLimit unreachable"),
    },
  },
  listHandlers: {
    answer: {
      ...plain("node loading"),
      handlers: plain("name kind isolation timeout idleTimeout file queue"),
      problems: { ...plain("file handler names"), problem: MESSAGE },
      replayWarnings: { ...plain("handler queue jobId lastSeenAt"), text: MESSAGE },
    },
  },
  cluster: {
    answer: {
      nodes: {
        ...plain("id state roles http peer shards version"),
        excluded: plain("reason message"),
        load: plain("running slots"),
      },
      shards: plain("shard owner epoch"),
    },
  },
  getAlert: { answer: ALERT },
  listAlerts: { query: "status limit cursor", answer: { alerts: ALERT, cursor: true } },
  countAlerts: { answer: { raised: { [EACH]: true } } },
};
