/**
 * Process: one instance of one node, composed of the real runtime, features and dispatcher.
 *
 * Intuition: this is the composition root of the simulator. Only the environment is replaced: time, the store's
 * machine, the executor. Between the parts there are observers, and, in a deliberately broken build, the mutation.
 *
 * Invariant: checkers observe events outside of the parts that a mutation may replace.
 * @module
 */
import { FLOW_KIND } from "../../actors/flow/codec.ts";
import { ActorHost, type HostedKind } from "../../actors/host_driver.ts";
import type {
  AttemptKey,
  AttemptOutcome,
  AttemptReports,
} from "../../actors/job/attempt/attempt.ts";
import { DEADLINES } from "../../actors/deadline/looks.ts";
import { JOB_KIND } from "../../actors/job/codec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { LIMITER_KIND } from "../../actors/limiter/codec.ts";
import { SCHEDULE_KIND } from "../../actors/schedule/codec.ts";
import type { Attempts } from "../../dispatch/attempts_driver.ts";
import type { Dispatcher } from "../../dispatch/dispatcher_driver.ts";
import type { JobEffect, JobMessage, JobReply } from "../../actors/job/messages.ts";
import { type QueueSlotLimits, Slots } from "../../dispatch/slots.ts";
import type { PermitsDriver } from "../../actors/limiter/local/permits_driver.ts";
import type { RemoteWorkers } from "../../dispatch/workers/remote_workers_driver.ts";
import { hostActors } from "../../node/actors.ts";
import { applyQueueSettings } from "../../node/queues.ts";
import { ORDERED_KEY_KIND } from "../../actors/order/behaviour.ts";
import { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { ORDERED_QUEUE } from "../plans/ordered_keys.ts";
import { UNIQUE_KEY_KIND } from "../../actors/unique/behaviour.ts";
import { RELAY_HANDLER, RELAY_QUEUE } from "../../actors/job/submitting/relay.ts";
import { BufferedFeed } from "../../services/events/buffered_feed.ts";
import { relayHandler } from "../../services/jobs/submit/relay_handler.ts";
import type { Clock } from "../../runtime/clock.ts";
import { type ActorId, actorId, IdMaker } from "../../runtime/ids.ts";
import { CheckedClock } from "../../runtime/roster/checked_clock.ts";
import { baseLane } from "../../runtime/snapshot.ts";
import type { Claimant, Store } from "../../runtime/store/port.ts";
import type { Perform } from "../../runtime/system/directory.ts";
import type { NodeSystem } from "../../runtime/system/node_system.ts";
import type {
  Consumers,
  Demand,
  WakeAdmission,
  WakeLimit,
} from "../../runtime/wakeups/wake_admission.ts";
import type { WindowBounds } from "../../runtime/wakeups/window_events.ts";
import type { Observe } from "../record/events.ts";
import type { Mutation, Signal } from "../mutations/mutation.ts";
import type { PlannedLimits } from "../plans/limits.ts";
import { QUEUES } from "../world/queues.ts";
import type { Random } from "../world/random.ts";
import type { VirtualTime } from "../world/virtual_time.ts";
import type { WallClock } from "../world/wall_clock.ts";
import { ClusterNode, type ClusterNodeOptions } from "./cluster_node.ts";
import { SimExecutor } from "./executor.ts";
import { lifeClock, ProcessLife } from "./process_life.ts";
import { HANDLERS } from "./scripts.ts";
import { wireOf } from "./wire.ts";
import { PLAIN_SUBMISSIONS } from "../../services/testing/wiring.ts";
import { PLAIN_SYSTEM } from "../../runtime/testing/wiring.ts";
import { MemoryBudget } from "../../runtime/memory/budget.ts";
import { SpareCache } from "../../runtime/memory/spare_cache_driver.ts";
import { plainAttemptOptions } from "../../dispatch/testing/wiring.ts";
import { NamedPauses } from "../../actors/queue/named_pauses.ts";
import { PLAIN_SETTINGS } from "../../actors/job/testing/wiring.ts";

/** Entries of an outbox that are told at once: few, so that some wait. */
const ENTRIES_AWAKE_MAX = 4;
/** How often a leaving process checks whether its attempts have ended, ms, and how many times at most. */
const LEAVE_LOOK_MS = 50;
const LEAVE_LOOKS_MAX = 60;

const isOrdered = (queue: string) => queue === ORDERED_QUEUE || queue === RELAY_QUEUE;

type AnyKind = HostedKind<unknown, unknown, unknown, unknown>;
type HostedJobs = HostedKind<JobState, JobMessage, JobReply, JobEffect>;

export interface SimProcessOptions {
  readonly claimant: Claimant;
  readonly time: VirtualTime;
  readonly wall: WallClock;
  /** The store without faults. */
  readonly store: Store;
  readonly shards: number;
  readonly slots: number;
  readonly window: WindowBounds | undefined;
  readonly permitGatesMax?: number | undefined;
  /** The cluster; null: it is alone. */
  readonly cluster: ClusterNodeOptions | null;
  readonly random: Random;
  readonly observe: Observe;
  readonly mutation: Mutation | null;
  readonly limits: ReadonlyMap<string, QueueSlotLimits>;
  /** Cluster-wide limits. */
  readonly sharedLimits: readonly PlannedLimits[];
  readonly knows: (name: string) => boolean;
  readonly hasRemoteWorkers: boolean;
  /** The setting `workers.retryOnProbation`. */
  readonly retriesOnProbation?: boolean | undefined;
  /** False: as with `node.excludeWhenSlow` and `workers.probation` turned off. */
  readonly hasProtections: boolean;
  readonly healed: () => boolean;
  /** The number of the boundary at which it dies. */
  readonly dieAt: number;
  readonly died: () => void;
}

export class SimProcess {
  readonly boot: string;
  readonly life: ProcessLife;
  readonly clock: Clock;
  readonly checkedClock: CheckedClock;
  readonly slots: Slots;
  readonly system: NodeSystem;
  readonly executor: SimExecutor;
  /** Undefined: the run has none. */
  readonly workers: RemoteWorkers | undefined;
  readonly #clusterNode: ClusterNode | null;
  readonly #dispatcher: Dispatcher;
  readonly #attempts: Attempts;
  readonly #permits: PermitsDriver;
  #signal!: Signal;
  readonly #options: SimProcessOptions;
  /** Committed starts whose attempts were not ordered yet: an abort then ends them in the dispatcher. */
  readonly #preparing = new Map<string, AttemptKey>();

  constructor(options: SimProcessOptions) {
    const { claimant, mutation, observe, random } = options;
    const { boot } = claimant;
    this.boot = boot;
    this.#options = options;
    this.life = new ProcessLife(options);
    this.clock = lifeClock(this.life, options);
    this.slots = new Slots(options.slots);
    for (const [lane, limits] of options.limits) this.limit(lane, limits);
    const clock = this.checkedClock = new CheckedClock(mutation?.clock?.(this.clock) ?? this.clock);
    const wire = wireOf(options.store, this.life);
    const log = (level: string, message: string, fields?: object) => {
      if (this.life.dead || level !== "error") return;
      observe({ kind: "logged", boot, text: `${message} ${JSON.stringify(fields, errorAsText)}` });
    };
    this.#clusterNode = options.cluster && new ClusterNode(options.cluster, {
      claimant,
      clock: this.clock,
      life: this.life,
      shards: options.shards,
      slots: this.slots,
    });
    const chance = () => random.next();
    const cluster = this.#clusterNode?.cluster;
    const host = new ActorHost({
      ...PLAIN_SYSTEM,
      clock,
      cache: new SpareCache(clock, new MemoryBudget(clock, Infinity)),
      checkedClock: clock,
      afterInput: (act) => clock.after(0, act),
      store: mutation?.wire?.(wire) ?? wire,
      claimant,
      shards: options.shards,
      chance,
      nodes: new Nodes(boot, cluster),
      remoteNodes: cluster,
      window: options.window,
      staysWhenSlow: !options.hasProtections,
      log,
      intercept: (kind) => this.#intercept(kind as never) as never,
      entriesAwakeMax: ENTRIES_AWAKE_MAX,
    });
    this.system = host.system;
    cluster?.join(this.system);
    const { dispatcher, attempts, workers, permits } = hostActors({
      ...plainAttemptOptions(clock),
      host,
      claimant,
      chance,
      slots: this.slots,
      permitGatesMax: options.permitGatesMax,
      settings: {
        ...PLAIN_SETTINGS,
        jobs: { finishStartedFirst: true },
        workers: {
          probation: options.hasProtections ?? true,
          retryOnProbation: options.retriesOnProbation ?? false,
        },
      },
      beginTrace: undefined,
      currentJobOf: (job) => job,
      // This process has no job service. `--repairs` runs whole nodes.
      repairs: () => ({
        followUp: () => Promise.reject(new Error("this process has no job service")),
        repairForFlow: () => Promise.resolve("left"),
      }),
      failsOnMismatch: false,
      report: () => [],
      pauses: new NamedPauses(),
      runsAtMostOnce: () => false,
      declaresHold: () => false,
      maxPostponementsOf: () => undefined,
      collects: () => false,
      cancelAfterOf: () => undefined,
      requiresKey: () => false,
      mayMarkHandled: () => true,
      mayPageSignals: () => true,
      mayKeepKeys: () => true,
      mayAwaitSchedule: () => true,
      failureJobOf: () => undefined,
      keyRules: {
        inherits: () => false,
        isOrdered,
      },
      isOrdered,
      interceptSignals: (signal) => {
        this.#signal = this.#observed(signal);
        return mutation?.signal?.(this.#signal) ?? this.#signal;
      },
    });
    this.#permits = permits;
    this.#dispatcher = dispatcher;
    this.#attempts = attempts;
    this.workers = options.hasRemoteWorkers ? workers : undefined;
    const executor = this.executor = this.#makeExecutor(attempts);
    const run = executor.run.bind(executor);
    dispatcher.here.join({
      run: mutation?.order?.(run) ?? run,
      abort: (token, reason) => executor.abort(token, reason),
      knows: (name) => executor.knows(name),
    });
    this.#observeGuests();
    this.#applySharedLimits();
  }

  /** Applies the cluster-wide limits, from the start to the end of the run. */
  #applySharedLimits(): void {
    const { sharedLimits, cluster } = this.#options;
    const parts = { slots: this.slots, permits: this.#permits, system: this.system };
    for (const { queue, ...limits } of sharedLimits) {
      applyQueueSettings({ ...parts, alone: cluster === null }, {
        name: queue,
        paused: false,
        ...limits,
      }, 0);
    }
  }

  /** Opens the session, and notifies jobs that waited for a handler. */
  start(): void {
    if (this.workers === undefined || this.#clusterNode !== null) return this.#start();
    this.workers.orphans.recover(() => []).then(
      () => this.#start(),
      () => this.clock.after(100, () => this.start()),
    );
  }

  #start(): void {
    this.system.start();
    this.#clusterNode?.cluster.start();
    this.tellHandlers();
  }

  /** Notifies waiting jobs that the handlers were loaded again. */
  tellHandlers(): void {
    this.#dispatcher.loaded(HANDLERS.filter(this.#options.knows));
  }

  /** How many processes it knows to be alive, itself included. */
  get known(): number {
    return this.#clusterNode?.known ?? 1;
  }

  /** Sets the limits of a lane. */
  limit(lane: string, limits: QueueSlotLimits): void {
    const { mutation } = this.#options;
    this.slots.limit(lane, mutation?.limits?.(limits) ?? limits);
  }

  /** Stops as on SIGTERM: starts nothing new, interrupts running attempts, releases the shards. */
  leave(left: () => void): void {
    this.system.drain();
    this.#clusterNode?.cluster.drain();
    const error = { name: "AttemptInterrupted", message: "the node stops" };
    for (const token of this.#preparing.keys()) {
      this.#endUnordered(token, { kind: "interrupted", error, begun: false });
    }
    let looks = 0;
    const look = () => {
      // Each time again, because a start that was being committed may be running by now.
      this.#attempts.interrupt();
      if (this.slots.taken + this.#attempts.unacknowledged > 0 && ++looks < LEAVE_LOOKS_MAX) {
        return void this.clock.after(LEAVE_LOOK_MS, look);
      }
      this.#permits.close();
      void this.system.close().then(() => this.#clusterNode?.leave()).then(left);
    };
    look();
  }

  /** Sends a job a message from outside, as another node's executor would. */
  report(id: ActorId, message: Parameters<Signal>[1]): void {
    this.#signal(id, message, () => {});
  }

  #observed(signal: Signal): Signal {
    return (id, message, settle) => {
      let times = 0;
      signal(id, message, (settled) => {
        if (this.life.dead) return;
        times++;
        const { boot } = this;
        this.#options.observe({ kind: "settled", boot, id, message: message.kind, times });
        settle(settled);
      });
    };
  }

  /** A kind of actor with its mutation. The process may die before each of its effects. */
  #intercept(kind: AnyKind): AnyKind {
    const { behaviour, perform } = kind;
    if (behaviour.kind === JOB_KIND) return this.#interceptJobs(kind as never) as never;
    const { mutation } = this.#options;
    const mutate = {
      [SCHEDULE_KIND]: mutation?.schedule,
      [FLOW_KIND]: mutation?.flow,
      [DEADLINES.kind]: mutation?.deadline,
      [UNIQUE_KEY_KIND]: mutation?.uniqueKey,
      [ORDERED_KEY_KIND]: mutation?.orderedKey,
      [LIMITER_KIND]: mutation?.limiter,
    }[behaviour.kind];
    return {
      ...kind,
      behaviour: mutate?.(behaviour as never) ?? behaviour,
      perform: (effect, snapshot) => void (this.life.cross() && perform?.(effect, snapshot)),
    };
  }

  #interceptJobs(jobs: HostedJobs): HostedJobs {
    const { mutation } = this.#options;
    const real: Perform<JobEffect> = (effect, snapshot) => {
      if (!this.life.cross()) return;
      if (effect.kind === "run" && effect.boot === this.boot && effect.worker === undefined) {
        this.#starting(effect.order.key, snapshot.index.lane);
      }
      jobs.perform?.(effect, snapshot);
    };
    const perform = mutation?.perform?.(real) ?? real;
    const behaviour = mutation?.behaviour?.(jobs.behaviour, perform) ?? jobs.behaviour;
    return { ...jobs, behaviour, perform, admission: this.#gate() };
  }

  /** Other processes' attempts begin here, and are cancelled, without an effect. */
  #observeGuests(): void {
    const begin = this.#attempts.begin.bind(this.#attempts);
    this.#attempts.begin = (dispatch, execution) => {
      const { lane, order: { key } } = dispatch;
      const isGuest = execution.supervisor === undefined && !this.#preparing.has(key.token);
      if (isGuest) this.#starting(key, lane);
      begin(dispatch, execution);
    };
    const abort = this.#attempts.abort.bind(this.#attempts);
    this.#attempts.abort = (token, reason = "cancelled") => {
      if (reason !== "lost") this.#endUnordered(token, { kind: "cancelled" });
      abort(token, reason);
    };
  }

  #starting(key: AttemptKey, lane: string): void {
    const { jobId, token } = key;
    this.#preparing.set(token, key);
    this.#options.observe({ kind: "starting", boot: this.boot, id: actorId(jobId), token, lane });
  }

  /** The dispatcher as the admission control, with the observer outside of a possible mutation. */
  #gate(): WakeAdmission {
    const { mutation, observe } = this.#options;
    const { boot } = this;
    let asked: WakeLimit["reserve"];
    const real: WakeLimit = {
      reserve: (run) => asked(run),
      wakeEnded: (entry) => this.#dispatcher.wakeEnded(entry),
    };
    const gate = mutation?.admission?.(real) ?? real;
    const observed = (demand: Demand): Demand => ({
      ...demand,
      reserve: (run, pool) => {
        asked = (run) => demand.reserve(run, pool);
        const room = this.life.dead ? "no-queue" : gate.reserve(run);
        for (const entry of typeof room === "string" ? [] : run.slice(0, room)) {
          observe({ kind: "reserved", boot, entry: { ...entry, lane: baseLane(entry.lane) } });
        }
        return room;
      },
    });
    return {
      poolOf: (lane) => this.#dispatcher.poolOf(lane),
      match: (due) =>
        this.#dispatcher.match({
          ...due,
          take: (demand) => due.take(observed(demand)),
          match: (consumers) => due.match(mapDemands(consumers, observed)),
        }),
      beforeWake: (entry) => this.#dispatcher.beforeWake(entry),
      afterWake: (entry) => this.#dispatcher.afterWake(entry),
      wakeEnded: (entry) => {
        if (this.life.dead) return;
        observe({ kind: "wake-over", boot, entry });
        gate.wakeEnded(entry);
      },
    };
  }

  #endUnordered(token: string, outcome: AttemptOutcome): void {
    const key = this.#preparing.get(token);
    if (key) this.#options.observe({ kind: "ended", boot: this.boot, key, outcome });
    this.#preparing.delete(token);
  }

  #makeExecutor(reports: AttemptReports): SimExecutor {
    const { knows, healed, random } = this.#options;
    const { boot, clock, life } = this;
    const observe: Observe = (event) => {
      if (event.kind === "ordered") this.#preparing.delete(event.order.key.token);
      this.#options.observe(event);
    };
    const relay = relayHandler({
      ...PLAIN_SUBMISSIONS,
      system: this.system,
      clock,
      ids: new IdMaker((count) => Uint8Array.from({ length: count }, () => random.int(0, 255))),
      feed: new BufferedFeed({ boot }),
      queues: QUEUES,
    });
    const own = new Map([[RELAY_HANDLER, relay]]);
    return new SimExecutor({
      boot,
      clock,
      life,
      reports,
      observe,
      random,
      knows,
      healed,
      own,
    });
  }
}

/** Without the error's other fields. */
function errorAsText(_name: string, value: unknown): unknown {
  return value instanceof Error ? String(value) : value;
}

/** Each demand is mapped once, because the matcher knows it by its identity. */
function mapDemands(consumers: Consumers, map: (demand: Demand) => Demand): Consumers {
  const mapped = new Map<Demand, Demand>();
  const once = (demand: Demand) =>
    mapped.get(demand) ?? mapped.set(demand, map(demand)).get(demand)!;
  return {
    ...consumers,
    waitingFor: (pool) => Iterator.from(consumers.waitingFor(pool)).map(once),
  };
}
