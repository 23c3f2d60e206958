/**
 * Services of a node: all services behind its API, except that of the node itself.
 * @module
 */
import type { Dispatcher } from "../dispatch/dispatcher_driver.ts";
import type { HistoryDriver } from "../actors/history/history_driver.ts";
import type { Refusal } from "../actors/limiter/limits.ts";
import type { Quotas } from "../actors/job/quota/quotas_driver.ts";
import type { Recurrences } from "../actors/schedule/recurrence/recurrences.ts";
import type { Executor } from "../dispatch/executor.ts";
import type { GatewayServices } from "../gateway/options.ts";
import { OPEN_GATE } from "../services/versions/version_gate.ts";
import type { RemoteWorkers } from "../dispatch/workers/remote_workers_driver.ts";
import { WorkerService } from "../services/workers/worker_service.ts";
import type { KeyCache } from "../services/keys/key_cache.ts";
import { Keys } from "../services/keys/key_service.ts";
import type { Config } from "../config/schema.ts";
import type { CalendarCache } from "../services/calendars/calendar_cache.ts";
import { createCalendarService } from "../services/calendars/calendar_service.ts";
import type { WritableJobFeed } from "../services/events/buffered_feed.ts";
import { createFlowService } from "../services/flows/flow_service.ts";
import { HistoryService } from "../services/history/history_service.ts";
import { createJobService } from "../services/jobs/job_service.ts";
import { missingHandlerExplainer } from "../services/jobs/missing_handler.ts";
import type { QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import { createScheduleService } from "../services/schedules/schedule_service.ts";
import { createRecordService } from "../services/records/record_service.ts";
import { decorate } from "../services/decorate.ts";
import { requireFeature, withVersionGate } from "../services/versions/gated_services.ts";
import type { Clock } from "../runtime/clock.ts";
import { IdRuns } from "../runtime/store/id_runs.ts";
import { storeKindOf } from "../runtime/store/kinds.ts";
import { IdMaker } from "../runtime/ids.ts";
import type { NodeSystem } from "../runtime/system/node_system.ts";
import type { NodeAlerts } from "./alerts.ts";
import type { NodeCluster } from "./cluster.ts";
import type { NodeDeclarations } from "./declarations.ts";
import type { Metrics } from "./metrics/metrics.ts";
import type { NodeWebhooks } from "./webhooks.ts";

export interface ServicesOptions {
  readonly system: NodeSystem;
  readonly clock: Clock;
  readonly feed: WritableJobFeed;
  readonly queues: QueueSettingsCache;
  readonly recurrences: Recurrences;
  readonly calendars: CalendarCache;
  readonly keys: KeyCache;
  readonly executor: Pick<Executor, "handlers" | "status">;
  readonly dispatcher: Pick<Dispatcher, "isMissing" | "hasHandler" | "here">;
  readonly workers: RemoteWorkers;
  readonly declarations: NodeDeclarations;
  readonly config: Config;
  readonly watch: NodeAlerts;
  readonly webhooks: NodeWebhooks;
  readonly history: HistoryDriver;
  /** The limit that has lately refused jobs of a lane on this node. */
  readonly refusalOf: (lane: string) => Refusal | null;
  /** The other nodes; undefined: this one is alone. */
  readonly others: NodeCluster | undefined;
  readonly quotas: Quotas;
  /** Undefined: metrics are off. */
  readonly metrics: Metrics | undefined;
}

type NodeServices = Omit<GatewayServices, "node"> & { readonly workers: WorkerService };

export function servicesOf(options: ServicesOptions): NodeServices {
  const plain = ungatedServices(options);
  const services = { ...plain, records: createRecordService(options.system, () => refresh(plain)) };
  if (options.others === undefined) return services;
  const gate = { versions: options.others.versions, clock: options.clock };
  const { keys } = services;
  return {
    ...services,
    ...withVersionGate(services, gate),
    keys: decorate(keys, {
      create: async (name, grant, by) => {
        await requireFeature(gate, "api-keys");
        return await keys.create(name, grant, by);
      },
    }),
  };
}

/** Each of these calls fills a cache of the node from the store. */
function refresh({ jobs, calendars, webhooks, keys, alerts }: NodeServices) {
  return Promise.all([
    jobs.queueSettings(),
    calendars.list(),
    webhooks.list(),
    keys.list(),
    alerts.settings.read(),
  ]);
}

function ungatedServices(options: ServicesOptions): NodeServices {
  const { system, clock, feed, queues, recurrences, calendars, executor, watch, others } = options;
  const { refusalOf, metrics, quotas } = options;
  const ids = new IdMaker((count) => crypto.getRandomValues(new Uint8Array(count)));
  const { store, shards } = options.config;
  const jobIds = storeKindOf(store.url)?.prefersIdRuns ? new IdRuns(ids, shards) : ids;
  const handlers = () => executor.handlers();
  const isMissing = (name: string, queue?: string) => options.dispatcher.isMissing(name, queue);
  const missing = () =>
    missingHandlerExplainer(options.config.node.id, () => executor.status(), isMissing);
  return {
    jobs: createJobService({
      system,
      clock,
      ids: jobIds,
      feed,
      queues,
      quotas,
      handlers,
      missing,
      refusalOf,
      workerShortageOf: (need) => options.dispatcher.here.workers.shortageOf(need),
      submitting: metrics && (() => metrics.jobs.submitting()),
      versions: others?.versions,
      isForWorkers: ({ name, queue }) =>
        options.workers.registry.serves(name, queue) && !options.dispatcher.hasHandler(name),
    }),
    workers: new WorkerService({
      system,
      clock,
      workers: options.workers,
      versions: others?.versions ?? OPEN_GATE,
      isMissing,
    }),
    schedules: options.declarations.schedules(createScheduleService({
      system,
      clock,
      ids,
      recurrences,
      calendars,
      quotas,
      alertRules: watch.rules,
    })),
    flows: createFlowService({ system, clock, ids, quotas }),
    calendars: createCalendarService({
      system,
      clock,
      cache: calendars,
      broadcast: (update) => others?.broadcastCalendar(update),
    }),
    history: new HistoryService({
      system,
      clock,
      unstored: () => options.history.recorder.unstored(),
    }),
    alerts: watch.service(ids),
    webhooks: options.webhooks.service(),
    keys: new Keys({
      system,
      clock,
      cache: options.keys,
      peers: others?.gateways,
      randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
      broadcast: (update) => others?.broadcastKey(update),
    }),
  };
}
