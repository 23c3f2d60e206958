/**
 * ActorHost: a node's runtime, and the one way in which kinds of actors, outboxes, settings and subscribers are added to
 * it. All of that happens before the runtime's start.
 * @module
 */
import type { Behaviour } from "../runtime/actor/behaviour.ts";
import type { SettingsCache } from "../runtime/actor/settings_cache_driver.ts";
import type { Clock } from "../runtime/clock.ts";
import type { Nodes } from "../runtime/cluster/nodes_driver.ts";
import type { ActorId } from "../runtime/ids.ts";
import { CommitTimer } from "../runtime/store/commit_timer_driver.ts";
import type { Store } from "../runtime/store/port.ts";
import type { Perform } from "../runtime/system/directory.ts";
import { NodeSystem, type SystemOptions } from "../runtime/system/node_system.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import {
  AdmissionByKind,
  BoundedAdmission,
  type KindAdmission,
  WorkAdmission,
} from "../runtime/wakeups/admission_by_kind.ts";
import type { SpareCache } from "../runtime/memory/spare_cache_driver.ts";
import { readsOfWholeLists } from "./job/collect/whole_lists_driver.ts";
import { withWholeMailboxes } from "./job/waits/whole_mailboxes_driver.ts";
import { JobEvents } from "./job/events.ts";
import { outboxBehaviour, type OutboxRoute } from "./outbox/outbox.ts";
import { OutboxDriver } from "./outbox/outbox_driver.ts";

/** A kind of actor as a node runs it. */
export interface HostedKind<State, Message, Reply, Effect> {
  readonly behaviour: Behaviour<State, Message, Reply, Effect>;
  /** Performs its effects; absent: it has none. */
  readonly perform?: Perform<Effect>;
  /** Called when the effects of a batch are performed. */
  readonly afterEffects?: () => void;
  /** How many may be woken at once, or what decides that; absent: any number. */
  readonly admission?: number | KindAdmission;
}

export interface ActorHostOptions extends Omit<SystemOptions, "admission" | "roundTripMs"> {
  readonly log: Log;
  readonly nodes: Nodes;
  /** For the pages of long mailboxes. */
  readonly cache: SpareCache;
  /** For the simulator: returns what is registered in place of a kind. */
  readonly intercept?: <State, Message, Reply, Effect>(
    kind: HostedKind<State, Message, Reply, Effect>,
  ) => HostedKind<State, Message, Reply, Effect>;
  /** For the simulator: an upper bound on the entries of each outbox that are told at once. */
  readonly entriesAwakeMax?: number;
}

/** One per node. */
export class ActorHost {
  readonly clock: Clock;
  readonly log: Log;
  readonly store: Store;
  readonly nodes: Nodes;
  readonly system: NodeSystem;
  /** Changes of jobs. */
  readonly events = new JobEvents();
  readonly #options: ActorHostOptions;
  readonly #commits: CommitTimer;
  readonly #admission = new AdmissionByKind();
  readonly #caches: Pick<SettingsCache<unknown>, "load" | "keepRead">[] = [];

  constructor(options: ActorHostOptions) {
    this.#options = options;
    this.clock = options.clock;
    this.log = options.log;
    this.store = options.store;
    this.nodes = options.nodes;
    this.#commits = new CommitTimer(options.store, options.clock);
    const store = withWholeMailboxes(this.#commits.store, options.cache);
    this.system = new NodeSystem({
      ...options,
      store: { ...store, ...readsOfWholeLists(store) },
      admission: this.#admission,
      roundTripMs: () => this.#commits.roundTripMs,
    });
  }

  /** How long the store takes for a commit at present, ms. */
  get commitMs(): number {
    return this.#commits.commitMs;
  }

  register<State, Message, Reply, Effect>(kind: HostedKind<State, Message, Reply, Effect>): void {
    const { behaviour, perform = () => {}, afterEffects, admission } =
      this.#options.intercept?.(kind) ?? kind;
    this.system.register(behaviour, perform, afterEffects);
    if (admission === undefined) return;
    const gate = typeof admission === "number" ? new BoundedAdmission(admission) : admission;
    this.#admission.set(behaviour.kind, gate);
  }

  /** Registers the entries of an outbox, of which `awakeMax` are told at once. */
  outbox<Content, Item>(
    route: OutboxRoute<Content, Item>,
    awakeMax: number,
  ): OutboxDriver<Content, Item> {
    const { clock, system } = this;
    const admission = this.outboxAdmission(awakeMax);
    const driver = new OutboxDriver(route, { clock, admission, system });
    this.register({
      behaviour: outboxBehaviour<Content>(route.outbox),
      perform: (effect, entry) => driver.perform(effect, entry),
      admission,
    });
    return driver;
  }

  /** For the entries of an outbox, of which `awakeMax` are told at once. */
  outboxAdmission(awakeMax: number): WorkAdmission {
    return this.workAdmission(Math.min(awakeMax, this.#options.entriesAwakeMax ?? awakeMax));
  }

  /** For actors whose wake-up begins work outside of them. `laneOf`: each waits in a lane of its own. */
  workAdmission(max: number, laneOf?: (id: ActorId) => string): WorkAdmission {
    return new WorkAdmission(max, (id) => this.system.capacityFreed(laneOf?.(id)));
  }

  /** Keeps `cache` current: the node fills it before it answers requests, and exchanges changes with the others. */
  keep<Setting>(cache: SettingsCache<Setting>): void {
    cache.connect(this);
    this.#caches.push(cache);
  }

  /** The first read of each cache, which rejects with a `Fault`; further reads follow by themselves. */
  firstReads(): (() => Promise<void>)[] {
    return this.#caches.map((cache) => () => cache.keepRead(this.system));
  }

  /** Reads all caches now. Rejects with a `Fault`. */
  async readSettings(): Promise<void> {
    await Promise.all(this.#caches.map((cache) => cache.load(this.system)));
  }
}
