/**
 * Dispatcher: gives due jobs to whoever runs them, and performs the effects of jobs.
 *
 * Intuition: it is the admission control of jobs' wake-ups. It asks its runners in turn to take the next jobs of a
 * lane: this node; for a handler that this node lacks, the remote workers; and then the other nodes. The runner that
 * has reserved room for a job gets its attempt once the start is committed.
 *
 * Invariant: dispatch.D1. A job is woken only with a reservation, which ends once: in an attempt, or with the wake-up.
 * @module
 */
import { unreachable } from "../runtime/fault.ts";
import type { ActorId, InstanceId } from "../runtime/ids.ts";
import { ChurnMap } from "../runtime/memory/churn_map.ts";
import type { DueEntry, Snapshot } from "../runtime/snapshot.ts";
import type {
  NoRoom,
  Run,
  WakeAdmission,
  WakeDecision,
} from "../runtime/wakeups/wake_admission.ts";
import { handlerOfLane } from "../actors/job/codec.ts";
import type { JobEvent, JobEvents } from "../actors/job/events.ts";
import type { ExecutorPlace, JobEffect, RunEffect, StartMessage } from "../actors/job/messages.ts";
import type { RemoteWorkers } from "./workers/remote_workers_driver.ts";
import { NodeRunner, type NodeRunnerOptions } from "./node_runner_driver.ts";
import { PeerRunner, type PeerRunnerOptions } from "./peer_runner_driver.ts";
import type { Reservation, Runner } from "./runner.ts";

export interface DispatcherOptions
  extends Omit<NodeRunnerOptions, "open">, Omit<PeerRunnerOptions, "here" | "attempts"> {
  /** This instance. */
  readonly boot: InstanceId;
  /** Who hears of jobs' changes. */
  readonly events: Pick<JobEvents, "publish">;
  /** Absent: there are none. */
  readonly remoteWorkers?:
    | Runner & Pick<RemoteWorkers, "takeOver" | "registry" | "orphans">
    | undefined;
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
    const here = new NodeRunner({ ...options, open: (lane) => system.capacityFreed(lane) });
    this.here = here;
    this.#peers = nodes.isAlone ? undefined : new PeerRunner({ ...options, here });
  }

  /** This node has these handlers now. */
  loaded(names: readonly string[]): void {
    const { slots, system } = this.#options;
    if (slots.total === 0) return;
    this.#peers?.handlers.announce(names);
    if (system.mayWork) system.rescan();
  }

  /** Tells whether `executor`, by default this node, has the handler. A node that hasn't said is tried. */
  hasHandler(name: string, executor?: ExecutorPlace): boolean {
    if (executor === undefined) return this.here.knows(name);
    return this.#peers?.handlers.has(executor.boot, name) ?? true;
  }

  /** Tells whether no live node or remote worker runs jobs of this name: in `queue`, or without one, in any. */
  isMissing(name: string, queue?: string): boolean {
    if (this.#options.remoteWorkers?.registry.serves(name, queue)) return false;
    if (this.#options.slots.total > 0 && this.hasHandler(name)) return false;
    return (this.#peers?.handlers.nodesWith(name) ?? []).length === 0;
  }

  reserve(run: Run): number | NoRoom {
    if (this.#options.remoteWorkers?.orphans.holdsBack) return "no-queue"; // (worker.O2)
    const guest = this.#peers?.firstGuestIn(run) ?? -1;
    const room = guest === 0
      ? this.#peers!.reserveForGuest(run[0])
      : this.#reserveOwn(guest < 0 ? run : [run[0], ...run.slice(1, guest)]);
    if (typeof room === "string") return room;
    for (let at = 0; at < room.count; at++) this.#reserved.set(run[at]!.id, room);
    return room.count;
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
        const { before, after } = effect;
        return void this.#changes.push({ id, version, atMs: this.#changedAtMs, before, after });
      }
      case "run":
        return this.#run(id, effect);
      case "abort":
        return this.#runnerOf(effect)?.abort(effect);
      case "confirm":
        return this.#runnerOf(effect)?.confirm(effect);
      case "take-over":
        return this.#options.remoteWorkers?.takeOver(effect, snapshot.index.lane);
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

  #reserveOwn(run: Run): Reservation | NoRoom {
    const { remoteWorkers } = this.#options;
    const handler = handlerOfLane(run[0].lane);
    const here = this.here.reserve(run, handler);
    if (here === undefined) {
      return remoteWorkers?.reserve(run, handler) ?? this.#peers?.reserve(run, handler) ??
        "no-lane";
    }
    if (here !== "no-slot") return here;
    if (this.#peers === undefined) return here;
    const away = this.#peers.reserve(run, handler);
    if (typeof away === "object") return away;
    // Nodes that lack this handler may still have slots for other jobs.
    return handler === undefined ? here : "no-queue";
  }

  #run(id: ActorId, effect: RunEffect): void {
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
