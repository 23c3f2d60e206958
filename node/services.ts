/**
 * Services of a node: all services behind its API, except that of the node itself.
 * @module
 */
import { servicesOfFeatures } from "../actors/features.ts";
import type { Executor } from "../dispatch/executor.ts";
import type { GatewayServices } from "../gateway/options.ts";
import { WorkerService } from "../services/workers/worker_service.ts";
import { Keys } from "../services/keys/key_service.ts";
import { createFlowService } from "../services/flows/flow_service.ts";
import { BacklogService } from "../services/backlogs/backlog_service.ts";
import { Deadlocks } from "../services/deadlocks/deadlocks_driver.ts";
import { HistoryService } from "../services/history/history_service.ts";
import { createJobService, type JobServiceDeps } from "../services/jobs/job_service.ts";
import { missingHandlerExplainer } from "../services/jobs/missing_handler.ts";
import { warnOfHeldSlots } from "../services/jobs/held_slots_driver.ts";
import { endPausesOfGoneWorkers } from "../services/pauses/gone_workers_driver.ts";
import { createScheduleService } from "../services/schedules/schedule_service.ts";
import { withProblems } from "../services/schedules/shown_problems.ts";
import { RequestReceipts } from "../services/requests/request_receipts.ts";
import { createRecordService } from "../services/records/record_service.ts";
import { ReplayService } from "../services/replays/replay_service.ts";
import { IdRuns } from "../runtime/store/id_runs.ts";
import { storeKindOf } from "../runtime/store/kinds.ts";
import { IdMaker } from "../runtime/ids.ts";
import type { Repairs } from "../actors/feature.ts";
import type { Assembly } from "./assembly.ts";
import { wrapServices } from "./service_wrappers.ts";

export interface ServicesOptions extends Assembly, Pick<JobServiceDeps, "onStreamRefresh"> {
  readonly executor: Pick<Executor, "handlers" | "status">;
}

type NodeServices = Omit<GatewayServices, "node"> & { readonly workers: WorkerService };

/** Before the node's wrappers. */
type BasicServices = NodeServices & { readonly jobs: ReturnType<typeof createJobService> };

interface ServicesOfNode {
  readonly services: NodeServices;
  /** Submits the rows of the store's inbox, whose reader records its own spans. */
  readonly inboxJobs: NodeServices["jobs"];
  readonly repairs: Repairs;
}

export function servicesOf(options: ServicesOptions): ServicesOfNode {
  const basic = basicServices(options);
  const schedules = withProblems(basic.schedules, { ...options, jobs: basic.jobs });
  const plain = { ...basic, schedules };
  const watched = { ...options, registry: options.workers.registry, jobs: plain.jobs };
  endPausesOfGoneWorkers(watched);
  warnOfHeldSlots(watched);
  return {
    services: { ...plain, ...wrapServices(plain, options) },
    inboxJobs: plain.jobs,
    repairs: basic.jobs.repairs,
  };
}

function basicServices(options: ServicesOptions): BasicServices {
  const { system, clock, feed, queues, features, executor, alerts, metrics, quotas } = options;
  const ids = new IdMaker((count) => crypto.getRandomValues(new Uint8Array(count)));
  const { store, shards } = options.config;
  const jobIds = storeKindOf(store.url)?.prefersIdRuns ? new IdRuns(ids, shards) : ids;
  const handlers = () => executor.handlers();
  const isMissing = (name: string, queue?: string) => options.dispatcher.isMissing(name, queue);
  const missing = () =>
    missingHandlerExplainer(options.config.node.id, () => executor.status(), isMissing);
  const services: Omit<BasicServices, "backlogs" | "deadlocks"> = {
    ...servicesOfFeatures(features),
    timedPauses: options.timedPauses,
    tenants: options.tenants,
    replayWarnings: (namespaces) => options.replayWarnings.list(namespaces),
    records: createRecordService(system, async (id) => {
      await options.host.readSettings();
      await options.tenants.recordDeleted(id);
    }),
    jobs: createJobService({
      system,
      clock,
      ids: jobIds,
      feed,
      queues,
      quotas,
      awaitQueueObeyed: options.awaitQueueObeyed,
      receipts: options.receipts,
      handlers,
      missing,
      declaredRetry: options.declarations.declaredRetry,
      versions: options.versions,
      waitCauses: options.waitCauses,
      submitting: metrics && (() => metrics.jobs.submitting()),
      isForWorkers: options.isForWorkers,
      newIncarnation: options.newIncarnation,
      onStreamRefresh: options.onStreamRefresh,
    }),
    workers: new WorkerService({
      system,
      clock,
      workers: options.workers,
      versions: options.versions,
      isMissing,
    }),
    requests: new RequestReceipts(system, clock),
    replays: new ReplayService(system, options.submissions.check),
    schedules: options.declarations.schedules(createScheduleService({
      system,
      clock,
      ids,
      recurrences: features.schedules.recurrences,
      calendars: features.calendars.cache,
      quotas,
      alertRules: alerts.rules,
    })),
    flows: createFlowService({
      system,
      clock,
      ids,
      quotas,
      hasHold: (queue) => queues.pauses.timed.hasHold(queue),
      isOrdered: (queue) => queues.isOrdered(queue),
      newIncarnation: options.newIncarnation,
    }),
    history: new HistoryService({
      system,
      clock,
      unstored: () => features.history.driver.recorder.unstored(),
    }),
    alerts: alerts.service(ids),
    webhooks: options.webhooks.service(),
    keys: new Keys({
      system,
      clock,
      cache: options.keys,
      gateways: options.gateways,
      randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
    }),
  };
  const backlogs = new BacklogService({
    clock,
    queues,
    store: options.host.store,
    history: services.history,
    jobs: services.jobs,
    workersFor: (job) => options.isForWorkers(job) ? options.workers.registry.countFor(job) : 0,
  });
  const deadlocks = new Deadlocks({
    clock,
    system,
    nodes: options.host.nodes,
    ownerOf: (id) => options.cluster?.cluster.ownerOf(system.shardOf(id)),
    jobs: services.jobs,
    slots: options.slots,
    tenantLimits: options.tenantLimits,
    dispatcher: options.dispatcher,
    registry: options.workers.registry,
    dedicatedSandboxes: options.config.executors.dedicatedWorkers,
  });
  return { ...services, backlogs, deadlocks };
}
