/**
 * Actors of a node: installs every feature on its host, and connects jobs and limiters with those who run jobs. Nodes,
 * test nodes and the simulator all do it this way.
 * @module
 */
import { isControlHandler } from "../actors/queue/own_traffic.ts";
import { ARM_AHEAD_MS, LIMITER_KEYS_FAST_MAX, LIMITER_PARTS_MAX } from "../runtime/limits.ts";
import { limitWarning } from "../runtime/telemetry/limit_warnings.ts";
import type { FeatureNode } from "../actors/feature.ts";
import { type FeatureParts, installFeatures } from "../actors/features.ts";
import type { ActorHost } from "../actors/host_driver.ts";
import { jobBehaviour } from "../actors/job/behaviour.ts";
import { listKeyHash } from "../actors/job/collect/receipts_driver.ts";
import { JOB_KIND, laneOf } from "../actors/job/codec.ts";
import { TieBreaker } from "../actors/job/tie_breaker.ts";
import type { JobTerms } from "../actors/job/terms.ts";
import type { IsForWorkers } from "../actors/job/worker_lanes.ts";
import { limiterBehaviour } from "../actors/limiter/behaviour.ts";
import { lagOf } from "../actors/limiter/lag.ts";
import { PermitsDriver } from "../actors/limiter/local/permits_driver.ts";
import { Attempts, type AttemptsOptions } from "../dispatch/attempts_driver.ts";
import { Dispatcher, type DispatcherOptions } from "../dispatch/dispatcher_driver.ts";
import { ReplayWarnings } from "../services/jobs/replay_warnings.ts";
import { TenantLimits } from "../dispatch/tenant_limits_driver.ts";
import { patternOfTenantsQueue } from "../actors/tenant/lanes.ts";
import { RemoteWorkers } from "../dispatch/workers/remote_workers_driver.ts";
import { WaitCauses } from "../dispatch/wait_causes_driver.ts";
import type { Claimant } from "../runtime/store/port.ts";
import { Passages } from "../services/pauses/passages_driver.ts";

export interface ActorsOptions extends
  Omit<FeatureNode, "partsOf" | "isForWorkers">,
  Pick<
    AttemptsOptions,
    "coolDown" | "valueBytesMax" | "historyCache"
  >,
  Pick<
    JobTerms,
    | "failsOnMismatch"
    | "keyRules"
    | "runsAtMostOnce"
    | "maxPostponementsOf"
    | "declaresHold"
    | "collects"
    | "cancelAfterOf"
    | "requiresKey"
    | "mayMarkHandled"
    | "mayPageSignals"
    | "mayKeepKeys"
    | "failureJobOf"
  >,
  Pick<DispatcherOptions, "chance" | "slots" | "histories" | "traceDispatch" | "pauses"> {
  readonly claimant: Claimant;
  /** For the simulator: returns the way on which attempts' messages go in place of `signal`. */
  readonly interceptSignals?: (signal: AttemptsOptions["signal"]) => AttemptsOptions["signal"];
  /** Absent: `PERMIT_GATES_MAX`. */
  readonly permitGatesMax?: number | undefined;
}

/** What a node's actors are connected with. */
export interface NodeActors {
  readonly features: FeatureParts;
  readonly dispatcher: Dispatcher;
  readonly isForWorkers: IsForWorkers;
  readonly waitCauses: WaitCauses;
  readonly attempts: Attempts;
  readonly replayWarnings: ReplayWarnings;
  readonly workers: RemoteWorkers;
  /** This node's permits of cluster-wide limits. */
  readonly permits: PermitsDriver;
  readonly tenantLimits: TenantLimits;
}

/** A limiter's request that a node claims from it. */
interface ClaimCall {
  readonly queue: string;
  readonly gates: readonly string[];
}

/** Before the runtime's start. */
export function hostActors(options: ActorsOptions): NodeActors {
  const { host, slots, claimant, pauses } = options;
  const { clock, log, nodes, system, events } = host;
  const isForWorkers: IsForWorkers = (job) =>
    dispatcher.isForWorkers(job) || pauses.over(job)?.kind === "handler" ||
    // In a lane of its own, which a pause of many queues leaves open.
    job.name === "noop" && isControlHandler(job);
  const features = installFeatures({ ...options, isForWorkers });
  const toJob: AttemptsOptions["signal"] = (id, message, settle) =>
    system.signal({ kind: JOB_KIND, id }, message, settle as never);
  const signal = options.interceptSignals?.(toJob) ?? toJob;
  const shared = { ...options, clock, log, nodes, system, events, signal };
  const permits = new PermitsDriver({
    clock,
    system,
    capacityFreed: (name) => slots.freed(name),
    instance: claimant.boot,
    taken: (name) => slots.takenIn(name),
    trusted: () => system.hasValidLease,
    hasLostStore: () => system.participation.exclusion?.reason === "store",
    gatesMax: options.permitGatesMax,
    isOnlyNode: () => nodes.isOnlyNode,
    crowded: limitWarning(
      { clock, log },
      "limited-keys",
      crowdedWarning,
    ),
  });
  const tenantLimits = new TenantLimits({
    clock,
    system,
    isAlone: nodes.isAlone,
    onRead(name, isChanged) {
      permits.keyLimitsRead(name, isChanged);
      slots.freed(name);
    },
  });
  slots.join(permits);
  slots.onFreed((lane) => system.capacityFreed(lane));
  const replayWarnings = new ReplayWarnings({ clock, nodes, log });
  const attempts = new Attempts({
    ...shared,
    replayWarnings,
    isInCluster: !nodes.isAlone,
  });
  const workers = new RemoteWorkers({
    ...shared,
    attempts,
    self: claimant,
    slots: slots.forWorkers(),
    recount: async (lane) => {
      if (tenantLimits.hasAny) await tenantLimits.know(slots.tenantsOf(lane));
      const names = slots.sharedOf(lane);
      for (const name of names) permits.recount(name);
      await Promise.all(names.map((name) => permits.confirmed(name)));
    },
  });
  const dispatcher = new Dispatcher({
    ...shared,
    attempts,
    boot: claimant.boot,
    remoteWorkers: workers,
  });
  const passages = new Passages({ clock, nodes });
  events.subscribe(passages);
  const terms: JobTerms = {
    settings: options.settings,
    armAheadMs: ARM_AHEAD_MS,
    startOf: (id) => dispatcher.startOf(id),
    claimSandbox: (job) => dispatcher.here.sandboxes.claim(job),
    hasHandler: (name, executor, isList) => dispatcher.hasHandler(name, executor, isList),
    isPaused: (spec) => pauses.holds(spec),
    lastPassed: (spec, scope) => passages.lastPassed(spec, scope),
    isForWorkers,
    events,
    isOrdered: options.isOrdered,
    keyRules: options.keyRules,
    listKeyOf: listKeyHash,
    tieBreaker: new TieBreaker(),
    beginTrace: options.beginTrace,
    failsOnMismatch: options.failsOnMismatch,
    runsAtMostOnce: options.runsAtMostOnce,
    declaresHold: options.declaresHold,
    maxPostponementsOf: options.maxPostponementsOf,
    collects: options.collects,
    cancelAfterOf: options.cancelAfterOf,
    requiresKey: options.requiresKey,
    mayMarkHandled: options.mayMarkHandled,
    mayPageSignals: options.mayPageSignals,
    mayKeepKeys: options.mayKeepKeys,
    mayAwaitSchedule: options.mayAwaitSchedule,
    failureJobOf: options.failureJobOf,
  };
  host.register({
    behaviour: jobBehaviour(terms),
    perform: (effect, snapshot) => dispatcher.perform(effect, snapshot),
    afterEffects: () => dispatcher.publish(),
    admission: dispatcher,
  });
  hostLimiters(host, { permits, workers, tenantLimits });
  const waitCauses = new WaitCauses({
    nodes,
    owns: (id) => system.ownsShardOf(id),
    hasHandler: (name) => dispatcher.hasHandler(name),
    mayWork: () => system.mayWork && !workers.orphans.holdsBack,
    causeOf: (lane) => dispatcher.causeOf(lane),
    unansweredOf: (lane) =>
      slots.sharedOf(lane).map((name) => permits.unansweredOf(name)).find(Boolean) ?? null,
  });
  return {
    features,
    dispatcher,
    isForWorkers,
    waitCauses,
    attempts,
    replayWarnings,
    workers,
    permits,
    tenantLimits,
  };
}

function crowdedWarning(queue: string): string {
  const count = LIMITER_PARTS_MAX * LIMITER_KEYS_FAST_MAX;
  return patternOfTenantsQueue(queue) === undefined
    ? `the limits of queue ${queue} count over ${count} keys at once, ` +
      "which slows its starts; give perKey.rate a shorter period, or spread the keys over several queues"
    : `the limits of over ${count} tenants count at once, which slows their starts; give their rates a shorter period`;
}

function hostLimiters(
  host: ActorHost,
  { permits, workers, tenantLimits }: Pick<NodeActors, "permits" | "workers" | "tenantLimits">,
): void {
  // Such a call may be lost: nodes claim periodically anyway.
  const { tell } = host.nodes.channel(
    "limiter/claim",
    ({ queue, gates }: ClaimCall) => {
      permits.called(laneOf(queue), gates);
      if (patternOfTenantsQueue(queue) === undefined) return;
      // A call for a tenant whose limits aren't known can be answered only when it is repeated.
      for (const key of gates) tenantLimits.need(laneOf(queue, key));
    },
  );
  const receive: typeof limiterBehaviour.receive = (state, claim, context) =>
    limiterBehaviour.receive(state, { ...claim, lagMs: lagOf(host.commitMs) }, context);
  host.register({
    behaviour: workers.limiter({ ...limiterBehaviour, receive }, tell),
    perform: ({ queue, calls }) => {
      for (const { boot, gates } of calls) tell(boot, { queue, gates });
    },
  });
}
