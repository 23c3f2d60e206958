/**
 * Actors of a node: the runtime with every kind of actor, and the functions that perform their effects.
 * @module
 */
import { DEADLINE_ROUTE, deadlineBehaviour, DEADLINES } from "../actors/deadline/behaviour.ts";
import { declarationBehaviour } from "../actors/declaration/behaviour.ts";
import { Attempts, type AttemptsOptions } from "../dispatch/attempts_driver.ts";
import { Dispatcher, type DispatcherOptions } from "../dispatch/dispatcher_driver.ts";
import { HistoryGate } from "../dispatch/history_gate_driver.ts";
import type { Slots } from "../dispatch/slots.ts";
import { flowBehaviourWith } from "../actors/flow/behaviour.ts";
import { FLOW_KIND } from "../actors/flow/codec.ts";
import { FlowDriver } from "../actors/flow/flow_driver.ts";
import type { FlowEffect } from "../actors/flow/messages.ts";
import { jobBehaviour } from "../actors/job/behaviour.ts";
import { JobEvents, type JobSubscriber, observersBy } from "../actors/job/events.ts";
import { JOB_KIND, laneOf } from "../actors/job/codec.ts";
import { limiterBehaviour } from "../actors/limiter/behaviour.ts";
import { PermitsDriver } from "../actors/limiter/local/permits_driver.ts";
import { calendarBehaviour } from "../actors/calendar/behaviour.ts";
import { apiKeyBehaviour } from "../actors/api_key/behaviour.ts";
import { sessionBehaviour } from "../actors/session/behaviour.ts";
import { turnEndsOn } from "../actors/order/order_driver.ts";
import { withOrderedJobs, withTurns } from "../actors/order/turns.ts";
import type { OutboxEffect } from "../actors/outbox/outbox.ts";
import { OutboxDriver, type OutboxDriverOptions } from "../actors/outbox/outbox_driver.ts";
import { queueBehaviour } from "../actors/queue/behaviour.ts";
import {
  type ScheduleBehaviour,
  scheduleBehaviour,
  type ScheduleHooks,
} from "../actors/schedule/behaviour.ts";
import { SCHEDULE_KIND } from "../actors/schedule/codec.ts";
import { kindOfObserver, scheduleActorId } from "../actors/schedule/ids.ts";
import type { ScheduleEffect } from "../actors/schedule/messages.ts";
import type { Recurrences } from "../actors/schedule/recurrence/recurrences.ts";
import { ScheduleDriver } from "../actors/schedule/schedule_driver.ts";
import { Timetable } from "../actors/schedule/timetable.ts";
import {
  UNIQUE_KEY_KIND,
  uniqueKeyBehaviour,
  type UniqueKeyEffect,
} from "../actors/unique/behaviour.ts";
import { performUniqueKeys } from "../actors/unique/unique_key_driver.ts";
import { RemoteWorkers } from "../dispatch/workers/remote_workers_driver.ts";
import { STORED_KINDS } from "../actors/stored_kinds.ts";
import type { Quotas } from "../actors/job/quota/quotas_driver.ts";
import type { QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import type { HistoryDriver } from "../actors/history/history_driver.ts";
import { historyBehaviour } from "../actors/history/behaviour.ts";
import type { Clock } from "../runtime/clock.ts";
import type { InstanceId } from "../runtime/ids.ts";
import type { MemoryBudget } from "../runtime/memory/budget.ts";
import type { Claimant, Store } from "../runtime/store/port.ts";
import type { Perform } from "../runtime/system/directory.ts";
import { hasKey } from "../runtime/snapshot.ts";
import { NodeSystem } from "../runtime/system/node_system.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import {
  AdmissionByKind,
  BoundedAdmission,
  WorkAdmission,
} from "../runtime/wakeups/admission_by_kind.ts";
import type { NodeAlerts } from "./alerts.ts";
import type { ClaimCall, NodeCluster } from "./cluster.ts";
import { childNewsOn } from "./child_news.ts";
import { orderedKeysOn } from "./ordered_keys.ts";
import type { NodeTraces } from "./traces/node_traces.ts";
import type { NodeWebhooks } from "./webhooks.ts";

/** Schedules that decide at once; the others wait for a moment. */
const SCHEDULES_AWAKE_MAX = 512;
/** Deadlines that notify their jobs at once. */
const DEADLINES_AWAKE_MAX = 512;
/** Unique keys that check at once whether they are still needed: this is not urgent. */
const GATEKEEPERS_AWAKE_MAX = 64;
/** Flows that check their jobs at once; the others wait for a moment. */
const FLOWS_AWAKE_MAX = 128;

export interface ActorsOptions {
  readonly clock: Clock;
  readonly store: Store;
  readonly claimant: Claimant;
  readonly shards: number;
  readonly log: Log;
  readonly slots: Slots;
  readonly memory: MemoryBudget;
  /** The other nodes; undefined: this node is alone. */
  readonly cluster: NodeCluster | undefined;
  readonly recurrences: Recurrences;
  readonly quotas: Quotas;
  readonly queues: Pick<QueueSettingsCache, "isOrdered">;
  /** Who hears of jobs' changes, beside those whom other parts of this bring. */
  readonly subscribers: readonly JobSubscriber[];
  readonly alerts: NodeAlerts;
  readonly webhooks: NodeWebhooks;
  readonly history: HistoryDriver;
  /** Absent: tracing is off. */
  readonly traces?: NodeTraces | undefined;
}

/** The runtime, not started yet, the dispatcher of its jobs, and this node's permits of cluster-wide limits. */
export function hostActors(options: ActorsOptions): {
  readonly system: NodeSystem;
  readonly dispatcher: Dispatcher;
  readonly attempts: Attempts;
  readonly permits: PermitsDriver;
  readonly workers: RemoteWorkers;
  readonly events: JobEvents;
} {
  const { clock, store, claimant, shards, log, cluster, recurrences, alerts } = options;
  const { webhooks, traces, quotas } = options;
  const events = new JobEvents([
    ...options.subscribers,
    ...[alerts.jobs, webhooks.jobs, options.history.recorder, traces?.jobs ?? {}],
    observersOn(() => system),
    turnEndsOn(() => system),
  ]);
  const orderedKeys = orderedKeysOn(() => system, clock);
  const childNews = childNewsOn(() => system, { clock, quotas });
  const isOrdered = (queue: string) =>
    options.queues.isOrdered(queue) && cluster?.versions.allows("ordered-keys") !== false;
  const { dispatcher, attempts, workers } = dispatchOf({
    clock,
    log,
    quotas,
    events,
    chance: Math.random,
    self: claimant,
    slots: options.slots,
    histories: new HistoryGate(options.memory, (lane) => system.capacityFreed(lane)),
    link: cluster?.link,
    traceDispatch: traces?.dispatch.bind(traces),
    mayEndWithLog: () => cluster?.versions.allows("end-with-log") ?? true,
    whyNoWaits: () => cluster?.versions.refusal("waits")?.message ?? null,
    hasRevision: () => cluster?.versions.allows("workflows-2") ?? true,
    signal: (id, message, settle) =>
      system.signal({ kind: JOB_KIND, id }, message, settle as never),
    system: () => system,
    permits: () => permits,
  });
  const deadlines = new WorkAdmission(DEADLINES_AWAKE_MAX, () => system.capacityFreed());
  const system: NodeSystem = new NodeSystem({
    clock,
    store,
    claimant,
    shards,
    log,
    chance: Math.random,
    admission: new AdmissionByKind({
      [JOB_KIND]: dispatcher,
      [DEADLINES.kind]: deadlines,
      [SCHEDULE_KIND]: new BoundedAdmission(SCHEDULES_AWAKE_MAX),
      [UNIQUE_KEY_KIND]: new BoundedAdmission(GATEKEEPERS_AWAKE_MAX),
      [FLOW_KIND]: new BoundedAdmission(FLOWS_AWAKE_MAX),
      ...orderedKeys.admissions,
      ...childNews.admissions,
      ...alerts.admissions,
      ...webhooks.admissions,
    }),
    kinds: STORED_KINDS,
    remoteNodes: cluster?.cluster,
    actorQuarantined: (id, error) => alerts.actorQuarantined(id, error),
    storeHealth: (fault) => alerts.storeHealth(fault),
  });
  const jobs = jobBehaviour({
    startOf: (id) => dispatcher.startOf(id),
    claimWorker: (job) => dispatcher.here.workers.claim(job),
    hasHandler: (name, executor) => dispatcher.hasHandler(name, executor),
    events,
    beginTrace: traces?.beginTrace,
  });
  system.register(
    withTurns(jobs, isOrdered),
    (effect, snapshot) => dispatcher.perform(effect, snapshot),
    () => dispatcher.publish(),
  );
  system.register(queueBehaviour, () => {});
  system.register(calendarBehaviour, () => {});
  system.register(declarationBehaviour, () => {});
  system.register(apiKeyBehaviour, () => {});
  system.register(sessionBehaviour, () => {});
  system.register(historyBehaviour, () => {});
  system.register(withOrderedJobs(uniqueKeyBehaviour, isOrdered), performKeys(system));
  orderedKeys.register();
  childNews.register();
  const { report } = alerts;
  const beginTrace = traces?.beginTrace;
  const schedules = scheduleParts(system, {
    clock,
    recurrences,
    report,
    beginTrace,
    quotas,
    count: () => quotas.count(),
  });
  system.register(withOrderedJobs(schedules.behaviour, isOrdered), schedules.perform);
  system.register(
    withOrderedJobs(flowBehaviourWith(report), isOrdered),
    performFlows(system, clock),
  );
  system.register(deadlineBehaviour, performDeadlines(system, { clock, admission: deadlines }));
  alerts.register(system, beginTrace);
  webhooks.register(system);
  const permits: PermitsDriver = permitsOf(system, {
    clock,
    boot: claimant.boot,
    slots: options.slots,
    call: (to, call) => cluster?.callForClaims(to, call),
    workers,
  });
  return { system, dispatcher, attempts, permits, workers, events };
}

/** The parts of a node that run jobs; `slots` are the node's own. */
export function dispatchOf(
  options:
    & Omit<AttemptsOptions, "system" | "capacityFreed" | "isInCluster">
    & Pick<
      DispatcherOptions,
      "chance" | "slots" | "histories" | "events" | "link" | "traceDispatch"
    >
    & {
      readonly self: Claimant;
      readonly system: () => NodeSystem;
      readonly permits: () => PermitsDriver;
    },
): {
  readonly dispatcher: Dispatcher;
  readonly attempts: Attempts;
  readonly workers: RemoteWorkers;
} {
  const { self, slots, system, permits } = options;
  const capacityFreed = (lane: string) => capacityFreedFor(system(), lane);
  const attempts = new Attempts({
    ...options,
    capacityFreed,
    isInCluster: options.link !== undefined,
    system: {
      append: (entry) => system().append(entry),
      journal: (query) => system().journal(query),
    },
  });
  const parts = { ...options, attempts, capacityFreed };
  const workers = new RemoteWorkers({
    ...parts,
    slots: slots.forWorkers(),
    recount: async (lane) => {
      await Promise.all(slots.sharedOf(lane).map((name) => permits().recount(name)));
    },
  });
  const dispatcher = new Dispatcher({ ...parts, boot: self.boot, remoteWorkers: workers });
  return { dispatcher, attempts, workers };
}

/** This node's permits of cluster-wide limits, and the limiters that it hosts; `call`: asks another node to claim again. */
export function permitsOf(
  system: NodeSystem,
  { clock, boot, slots, call, workers, behaviour = limiterBehaviour }: {
    readonly clock: Clock;
    readonly boot: InstanceId;
    readonly slots: Slots;
    readonly call: (to: InstanceId, call: ClaimCall) => void;
    /** Absent: no attempt outlives its node. */
    readonly workers?: RemoteWorkers | undefined;
    readonly behaviour?: typeof limiterBehaviour;
  },
): PermitsDriver {
  const permits = new PermitsDriver({
    clock,
    instance: boot,
    system,
    taken: (name) => slots.takenIn(name),
    trusted: () => system.hasValidLease,
    capacityFreed: (name) => capacityFreedFor(system, name),
  });
  slots.join(permits);
  const callAny = (to: InstanceId, { queue, gates }: ClaimCall) =>
    to === boot ? permits.called(laneOf(queue), gates) : call(to, { queue, gates });
  system.register(workers?.limiter(behaviour, callAny) ?? behaviour, ({ queue, calls }) => {
    for (const { boot: to, gates } of calls) callAny(to, { queue, gates });
  });
  return permits;
}

/**
 * There may be capacity in a lane. Other lanes of its queue were refused because of their own keys, for which nothing
 * has changed.
 */
function capacityFreedFor(system: NodeSystem, name: string): void {
  system.capacityFreed(hasKey(name) ? name : undefined);
}

/** The behaviour of schedules on `system`, and the function that performs their effects. */
export function scheduleParts(
  system: NodeSystem,
  { clock, recurrences, count, ...hooks }: ScheduleHooks & {
    readonly clock: Clock;
    readonly recurrences: Recurrences;
    /** Updates the counts that quotas are compared with. */
    readonly count?: () => Promise<void>;
  },
): { readonly behaviour: ScheduleBehaviour; readonly perform: Perform<ScheduleEffect> } {
  const driver = new ScheduleDriver({
    clock,
    refreshQuotas: count,
    read: (ids) => system.readAll(ids),
    send: (id, message) => system.signal({ kind: SCHEDULE_KIND, id }, message),
    sendToJob: (id, message) => system.signal({ kind: JOB_KIND, id }, message),
    sendToFlow: (id, message) => system.signal({ kind: FLOW_KIND, id }, message),
  });
  const behaviour = scheduleBehaviour(
    (spec, { id, anchorMs }) =>
      new Timetable(recurrences.ifReadable(spec, anchorMs), {
        id,
        jitterMs: spec.jitterMs,
        // As before for schedules stored without a `reading`.
        endAtMs: spec.reading === undefined ? null : spec.endAtMs,
      }),
    hooks,
  );
  return { behaviour, perform: (effect, snapshot) => driver.perform(effect, snapshot) };
}

/** Tells the actors that wait for jobs, on `system`. */
export function observersOn(system: () => NodeSystem): JobSubscriber {
  return observersBy((id, message) => system().signal({ kind: kindOfObserver(id), id }, message));
}

/** Performs the effects of flows on `system`. */
export function performFlows(system: NodeSystem, clock: Clock): Perform<FlowEffect> {
  const driver = new FlowDriver({
    clock,
    read: (ids) => system.readAll(ids),
    send: (id, message) => system.signal({ kind: FLOW_KIND, id }, message),
    notifySchedule: (scheduleId, jobId) =>
      system.signal({ kind: SCHEDULE_KIND, id: scheduleActorId(scheduleId) }, {
        kind: "job-over",
        jobId,
      }),
    sendToJob: (id, message, settle) =>
      system.signal({ kind: JOB_KIND, id }, message, (settled) => settle(settled as never)),
  });
  return (effect, snapshot) => driver.perform(effect, snapshot);
}

/** Performs the effects of unique keys on `system`. */
export function performKeys(system: NodeSystem): Perform<UniqueKeyEffect> {
  return performUniqueKeys({
    read: (id) => system.read(id),
    send: (id, message) => system.signal({ kind: UNIQUE_KEY_KIND, id }, message),
    // As a user's message, because a job that no longer exists is no dead letter.
    sendToJob: (id, message, settle) =>
      system.router.send(
        { kind: JOB_KIND, id },
        { lane: "user", message },
        (settled) => settle(settled as never),
      ),
  });
}

/** Who performs what deadlines ask for, on `system`; they wake through `admission`. */
export function performDeadlines(
  system: NodeSystem,
  options: Omit<OutboxDriverOptions, "system">,
): Perform<OutboxEffect<null>> {
  const driver = new OutboxDriver(DEADLINE_ROUTE, { ...options, system: () => system });
  return (effect, snapshot) => driver.perform(effect, snapshot);
}
