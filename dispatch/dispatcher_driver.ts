/**
 * Dispatcher: gives due jobs to whoever runs them, and performs the effects of jobs.
 *
 * Intuition: it is the admission control of jobs' wake-ups. Each lane belongs to a pool of the first runner that
 * has its handler: this node, the remote workers, or the other nodes. The matcher pairs their free slots with the next
 * jobs of their pools (runtime/wakeups/matcher.ts). The runner that has reserved room for a job gets its attempt once the
 * start is committed.
 *
 * Invariants: dispatch.D1. A job is woken only with a reservation, which ends once: in an attempt, or with the wake-up.
 * dispatch.D2. The lanes of paused handlers and tenants are left to the store (wakeups.L9). A paused handler's job in a
 * lane for any handler moves to that of its own when it is woken.
 * @module
 */
import { isTenantLane, tenantOfLane } from "../actors/tenant/lanes.ts";
import { unreachable } from "../runtime/fault.ts";
import type { ActorId, InstanceId } from "../runtime/ids.ts";
import { ChurnMap } from "../runtime/memory/churn_map.ts";
import { pushed } from "../runtime/memory/short_lists.ts";
import { baseLane, type DueEntry, laneWithoutKey, type Snapshot } from "../runtime/snapshot.ts";
import type {
  DueActors,
  LimitScope,
  WakeAdmission,
  WakeDecision,
} from "../runtime/wakeups/wake_admission.ts";
import { handlerOfLane, isAtMostOnceLane, keyOfLane, queueOfLane } from "../actors/job/codec.ts";
import type { JobEvent, JobEvents } from "../actors/job/events.ts";
import type { ExecutorPlace, JobEffect, RunEffect, StartMessage } from "../actors/job/messages.ts";
import type { NamedPauses } from "../actors/queue/named_pauses.ts";
import type { RemoteWorkers } from "./workers/remote_workers_driver.ts";
import { NodeRunner, type NodeRunnerOptions } from "./node_runner_driver.ts";
import { isPeerPool, PeerRunner, type PeerRunnerOptions } from "./peer_runner_driver.ts";
import type { Matching, Reservation, Runner } from "./runner.ts";
import type { WaitCause } from "./wait_causes_driver.ts";

/** Of the jobs whose handler nobody has. */
const NOBODY = "job/nobody";

export interface DispatcherOptions
  extends
    Omit<NodeRunnerOptions, "vacancy">,
    Omit<PeerRunnerOptions, "here" | "attempts" | "slots"> {
  /** This instance. */
  readonly boot: InstanceId;
  /** Who hears of jobs' changes. */
  readonly events: Pick<JobEvents, "publish">;
  /** After a change, the system must be told that limits have changed. */
  readonly pauses: Pick<NamedPauses, "holdsJobs" | "holds" | "over">;
  readonly remoteWorkers:
    & Runner
    & Pick<RemoteWorkers, "takeOver" | "registry" | "orphans" | "dispatcher">;
}

/** One per node. */
export class Dispatcher implements WakeAdmission {
  readonly here: NodeRunner;
  readonly #options: DispatcherOptions;
  readonly #peers: PeerRunner | undefined;
  /** Of the jobs that are being woken (dispatch.D1). */
  readonly #reserved = new ChurnMap<ActorId, Reservation>();
  /** The changes of the present batch. */
  #changes: JobEvent[] = [];
  #changedAtMs = 0;

  constructor(options: DispatcherOptions) {
    const { nodes, system } = options;
    this.#options = options;
    const here = new NodeRunner({ ...options, vacancy: () => system.capacityFreed() });
    this.here = here;
    this.#peers = nodes.isAlone ? undefined : new PeerRunner({ ...options, here });
  }

  /** This node has these handlers now, of which those in `collecting` declare `collect`. */
  loaded(names: readonly string[], collecting: readonly string[] = []): void {
    const { slots, system } = this.#options;
    if (slots.total > 0) this.#peers?.loaded(names, collecting);
    system.regroup();
  }

  /**
   * Tells whether `executor`, by default this node, has the handler. A node that hasn't said is tried. For a list, a handler
   * without `collect` counts only if no node's declares it.
   */
  hasHandler(name: string, executor?: Pick<ExecutorPlace, "boot">, isList = false): boolean {
    const handlers = this.#peers?.handlers;
    if (executor !== undefined) {
      return handlers?.has(executor.boot, handlers.neededFor(name, isList)) ?? true;
    }
    return this.here.knows(name) && !(isList && handlers?.collectsOnlyElsewhere(name));
  }

  /** Tells whether no live node or remote worker runs jobs of this name: in `queue`, or without one, in any. */
  isMissing(name: string, queue?: string): boolean {
    if (this.#options.remoteWorkers.registry.serves(name, queue)) return false;
    if (this.#options.slots.total > 0 && this.hasHandler(name)) return false;
    return (this.#peers?.handlers.nodesWith(name) ?? []).length === 0;
  }

  /** Tells whether only a remote worker can run such a job, now or when one connects. */
  isForWorkers({ name, queue }: { readonly name: string; readonly queue: string }): boolean {
    if (this.here.knows(name)) return false;
    return this.#options.remoteWorkers.registry.serves(name, queue) ||
      !this.#peers?.handlers.isElsewhere(name);
  }

  /** What keeps this node's due jobs of that lane from starting, by the same tests that refuse them. */
  causeOf(lane: string): WaitCause {
    const { slots, histories, remoteWorkers } = this.#options;
    const name = handlerOfLane(lane);
    const hasPausedWorker = name !== undefined &&
      remoteWorkers.registry.hasPaused({ name, queue: queueOfLane(lane) ?? "" });
    if (hasPausedWorker && this.poolOf(lane) === NOBODY) return { kind: "paused-workers" };
    const reached = slots.reachedTenantOf(baseLane(lane));
    if (reached !== undefined) {
      const { kind, name, limits } = reached;
      return { kind, tenant: { ...tenantOfLane(name), limits } };
    }
    const limit = slots.refusalOf(baseLane(lane));
    if (limit !== null) return { kind: limit };
    if (name === undefined) return { kind: "slot" };
    if (!this.here.knows(name)) {
      const shortage = histories.shortageOf(lane);
      if (shortage) return { kind: "shortage", shortage };
      const cause = remoteWorkers.dispatcher.causeOf(lane, name) ?? { kind: "slot" };
      return hasPausedWorker && cause.kind === "worker"
        ? { ...cause, kind: "other-workers" }
        : cause;
    }
    const shortage = this.here.sandboxes.shortageOf({ name, exclusive: isAtMostOnceLane(lane) }) ??
      histories.shortageOf(lane);
    return shortage ? { kind: "shortage", shortage } : { kind: "slot" };
  }

  poolOf(lane: string): string {
    const handler = handlerOfLane(lane);
    if (this.#peers?.isForOthers(lane) && this.here.knows(handler!)) {
      return this.#peers.poolOf(lane, handler)!;
    }
    return this.here.poolOf(lane, handler) ?? this.#options.remoteWorkers.poolOf(lane, handler) ??
      this.#peers?.poolOf(lane, handler) ?? NOBODY;
  }

  /** (dispatch.D2) */
  isPaused(lane: string): boolean {
    const { pauses } = this.#options;
    if (!pauses.holdsJobs) return false;
    const [queue, name] = [queueOfLane(lane) ?? "", handlerOfLane(lane)];
    return pauses.holds({ queue, name, concurrencyKey: keyOfLane(lane) });
  }

  match(due: DueActors): void {
    const { remoteWorkers } = this.#options;
    if (remoteWorkers.orphans.holdsBack) return; // (worker.O2)
    const workers = remoteWorkers.dispatcher;
    // Most matches follow a poll or an end, and have no job to give.
    if (due.pools().length === 0) return workers.endMatch(workers.beginMatch(due), due);
    this.#pair(this.#matching(due), due);
  }

  #pair(matching: Matching, due: DueActors): void {
    const workers = this.#options.remoteWorkers.dispatcher;
    const peers = this.#peers;
    const own = this.here.demand(matching, peers && ((run) => peers.reserveHere(run)));
    const takes = workers.beginMatch(due);
    const polls = workers.pollsFor(takes, matching);
    due.match({
      waitingFor: (pool) => own.pools.includes(pool) ? [own] : polls.waitingFor(pool),
      limitOf: this.#limitOf,
      rivalsOf: this.#rivalsOf,
      sharesLimits,
    });
    workers.endMatch(takes, due, polls);
    if (due.pools().length > 0) peers?.match(matching);
  }

  /** The message for a job that is being woken. */
  startOf(id: ActorId): StartMessage | undefined {
    return this.#reserved.get(id)?.start;
  }

  beforeWake(entry: DueEntry): Promise<WakeDecision> | undefined {
    return this.#reserved.get(entry.id)?.beforeWake?.(entry);
  }

  afterWake(entry: DueEntry): Promise<WakeDecision> | undefined {
    return this.#reserved.get(entry.id)?.afterWake?.(entry);
  }

  wakeEnded(entry: DueEntry): void {
    const room = this.#reserved.get(entry.id);
    if (room === undefined) return;
    this.#reserved.delete(entry.id);
    room.release(entry);
  }

  /** Performs an effect of a job (actor.B2). Changes are gathered until {@link publish}. */
  perform(effect: JobEffect, snapshot: Snapshot): void {
    const { id, version } = snapshot;
    switch (effect.kind) {
      case "changed": {
        if (this.#changes.length === 0) this.#changedAtMs = this.#options.clock.wallMs();
        const { before, after, runMs, skippedVersions, hasPassed } = effect;
        const atMs = this.#changedAtMs;
        this.#changes = pushed(this.#changes, {
          id,
          version,
          skippedVersions,
          atMs,
          before,
          after,
          runMs,
          hasPassed,
        });
        return;
      }
      case "run":
        return this.#run(id, effect);
      case "abort":
        return this.#runnerOf(effect)?.abort(effect);
      case "confirm":
        return this.#runnerOf(effect)?.confirm(effect);
      case "take-over":
        return this.#options.remoteWorkers.takeOver(effect, snapshot.index.lane);
      default:
        return unreachable(effect);
    }
  }

  /** The effects of a batch have been performed: tells of its changes. */
  publish(): void {
    const changes = this.#changes;
    if (changes.length === 0) return;
    this.#changes = [];
    this.#options.events.publish(changes);
  }

  /** Notes every reservation (dispatch.D1). */
  #matching(due: DueActors): Matching {
    const demand: Matching["demand"] = ({ pools, count }, reserve) => ({
      pools,
      count,
      weightOf: this.#weightOf,
      reserve: (run, pool) => {
        const room = reserve(run, pool);
        if (typeof room === "string") return room;
        for (let at = 0; at < room.count; at++) this.#reserved.set(run[at]!.id, room);
        return room.count;
      },
    });
    const { pools, sizeOf, frontOf, take } = due;
    return { pools, sizeOf, frontOf, take, demand };
  }

  readonly #weightOf = (line: string): number => this.#options.slots.weightOf(line);

  readonly #rivalsOf = (key: string): readonly string[] => this.#options.slots.rivalsOf(key);

  readonly #limitOf = (lane: string): LimitScope | undefined => {
    const { slots } = this.#options;
    const base = baseLane(lane);
    const name = slots.tightestOf(base)?.name;
    if (name === undefined || slots.refusalOf(base) !== null) return undefined;
    if (name === laneWithoutKey(base)) return "queue";
    return name === base || isTenantLane(name)
      ? "key"
      : (queue) => slots.groupsOf(queue).includes(name);
  };

  #run(id: ActorId, effect: RunEffect): void {
    // It was given back, so its job may start again (dispatch.X4). `wakeEnded` frees its room.
    if (this.#options.attempts.knows(effect.order.key.token)) return;
    const room = this.#reserved.get(id);
    if (room === undefined) {
      const lost = { ...effect, kind: "confirm", key: effect.order.key } as const;
      return this.#runnerOf(lost)?.confirm(lost);
    }
    this.#reserved.delete(id);
    room.run(effect);
  }

  /** Of an attempt that has started. */
  #runnerOf({ boot, worker }: Pick<RunEffect, "boot" | "worker">): Runner | undefined {
    if (worker !== undefined) return this.#options.remoteWorkers;
    return boot === this.#options.boot ? this.here : this.#peers;
  }
}

function sharesLimits(pool: string): boolean {
  return !isPeerPool(pool);
}
