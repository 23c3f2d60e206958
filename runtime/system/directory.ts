/**
 * Directory: the actors in memory on this node, by id; activates them on demand and hosts them.
 *
 * Intuition: a message to an actor that is not in memory creates a cell and loads it; an idle cell ends. The directory
 * gives a cell what it needs (time, names, commits, repair).
 *
 * Invariants: system.Y1. At most one cell per id. system.Y2. No cell outlives this node's ownership of its shard.
 * system.Y3. At most `ACTORS_ACTIVE_MAX` cells: beyond it users' messages are answered `busy`; system messages are
 * accepted, because they are bounded by the work on this node. system.Y4. An actor that supervision stopped is not
 * activated again for `QUARANTINE_MS`: messages cannot make it crash again and again (supervision.V2). system.Y5. No
 * actor of a shard that retires is activated or gets a message, until the shard is lost: then it may come back.
 * @module
 */
import { fallBackTo, reportIfBug } from "../caught_bug.ts";
import { retry } from "../async.ts";
import { ChurnMap } from "../memory/churn_map.ts";
import type { Behaviour, ReducerContext } from "../actor/behaviour.ts";
import type { Envelope } from "../actor/envelope.ts";
import type { Clock } from "../clock.ts";
import type { ActorId, InstanceId, ShardId } from "../ids.ts";
import {
  ACTORS_ACTIVE_MAX,
  QUARANTINE_MS,
  QUARANTINED_MAX,
  STORE_RETRY_MIN_MS,
  WINDOW_RESCAN_MS,
} from "../limits.ts";
import type { ShardOwnership } from "../shards/shard_ownership_driver.ts";
import type { Snapshot } from "../snapshot.ts";
import type { GroupCommit } from "../store/group_commit.ts";
import type { Claimant, Store } from "../store/port.ts";
import type { DeadLetters } from "../supervision/dead_letters.ts";
import type { Directive } from "../supervision/policy.ts";
import { Cell } from "./cell.ts";
import type { CellHost, DueTransition, FirstWrite, HostedCell } from "./cell_host.ts";
import { type Move, Rounds, type RoundsOptions } from "./rounds.ts";
import type { UnreadableRecords } from "./unreadable_records.ts";
import { ReadKeeper } from "./activation/kept_reads.ts";
import { Residents } from "./activation/residents.ts";
import { type NextInLane, SnapshotLoader } from "./activation/snapshot_loader.ts";

/** What the directory needs of its node. */
export interface DirectoryOptions {
  readonly clock: Clock;
  readonly store: Store;
  readonly commits: GroupCommit;
  readonly claimant: Claimant;
  readonly ownership: ShardOwnership;
  readonly deadLetters: DeadLetters;
  readonly unreadable: Pick<UnreadableRecords, "setAside" | "assertReadable">;
  readonly nextInLane: NextInLane;
  /** An actor has left for lack of room, so this snapshot is garbage. */
  readonly gaveWay: (snapshot: Snapshot) => void;
  /** Uniform in [0, 1). */
  readonly chance: () => number;
  /** See `ReducerContext.isAlive`. */
  readonly isAlive: (boot: InstanceId) => boolean;
  /** See `DueTransitions.propose` and `commit`. */
  readonly propose: (due: DueTransition) => (isApplied: boolean) => void;
  readonly decided: RoundsOptions["decided"];
  /** These transitions were committed, and the due index changed with them. */
  readonly moved: (moves: readonly Move[]) => void;
  /** Supervision decided on a crash: for logs. */
  readonly crashed: (id: ActorId, crash: { directive: Directive; error: unknown }) => void;
}

/** Performs the effects of one kind of actor. */
export type Perform<Effect> = (effect: Effect, snapshot: Snapshot) => void;

/** A registered kind, with its types erased. */
interface Kind {
  readonly create: (id: ActorId, shard: ShardId) => AnyCell;
}

type AnyCell = HostedCell & {
  readonly kind: string;
  offer(envelope: Envelope<unknown, unknown>): boolean;
  assumeBlank(when: "unread"): boolean;
  unstored(snapshot: Snapshot, onWrite: (write: FirstWrite) => void): void;
};

/** One per node. */
export class Directory {
  readonly #options: DirectoryOptions;
  readonly #cells = new ChurnMap<ActorId, AnyCell>();
  readonly #residents = new Residents();
  readonly #kinds = new Map<string, Kind>();
  readonly #reacquiring = new Map<ShardId, Promise<boolean>>();
  /** Until when (monotonic, ms) stopped actors are not activated, oldest first (system.Y4). */
  readonly #quarantined = new Map<ActorId, number>();
  readonly #retiring = new Set<ShardId>();
  readonly #awaited = new Set<{ readonly cells: Set<HostedCell>; readonly resolve: () => void }>();
  readonly loader: SnapshotLoader;
  readonly rounds: Rounds;
  /** Of the kinds that gather their effects. */
  readonly #afterEffects: (() => void)[] = [];
  #messages = 0;

  constructor(options: DirectoryOptions) {
    this.#options = options;
    const { clock, commits, decided, moved } = options;
    const kept = new ReadKeeper({ wallMs: () => clock.wallMs(), hasCell: (id) => this.has(id) });
    this.loader = new SnapshotLoader(options.store, options.nextInLane, kept);
    const performed = (first: ActorId) => this.#performed(first);
    this.rounds = new Rounds({ clock, commits, decided, moved, performed });
  }

  /** Registers a kind of actor. `afterEffects` is called when those of a batch are performed. */
  register<State, Message, Reply, Effect>(
    behaviour: Behaviour<State, Message, Reply, Effect>,
    perform: Perform<Effect>,
    afterEffects?: () => void,
  ): void {
    if (afterEffects !== undefined) this.#afterEffects.push(afterEffects);
    const host = this.#host(perform);
    this.#kinds.set(behaviour.kind, {
      create: (id, shard) =>
        new Cell<State, Message, Reply, Effect>(id, shard, behaviour, host) as AnyCell,
    });
  }

  /** Actors in memory. */
  get size(): number {
    return this.#cells.size;
  }

  /** True while a message waits for the next round. */
  get isPending(): boolean {
    return this.rounds.isPending;
  }

  /** True while `id` is in memory. */
  has(id: ActorId): boolean {
    return this.#cells.has(id);
  }

  /** Delivers an envelope, activating the actor if need be (system.Y1, system.Y3); a refused one gets `busy`. */
  deliver(
    to: { readonly kind: string; readonly id: ActorId; readonly shard: ShardId },
    envelope: Envelope<unknown, unknown>,
  ): void {
    if (this.#retiring.has(to.shard)) return envelope.settle({ kind: "busy" });
    const active = this.#cells.get(to.id);
    if (active) {
      // An actor of another kind has this id, or this message is the first to find out that it is missing.
      if (active.kind !== to.kind || !active.offer(envelope)) envelope.settle({ kind: "busy" });
      return;
    }
    if (this.#isQuarantined(to.id)) return envelope.settle({ kind: "crashed" });
    const kind = this.#kinds.get(to.kind);
    const full = envelope.lane === "user" && this.#cells.size >= ACTORS_ACTIVE_MAX;
    if (!kind || full || this.#options.ownership.epochOf(to.shard) === undefined) {
      return envelope.settle({ kind: "busy" });
    }
    const cell = kind.create(to.id, to.shard);
    this.#cells.set(to.id, cell);
    cell.offer(envelope);
    if (cell.assumeBlank("unread")) this.loader.forget(to.id);
    else this.loader.load(cell);
  }

  /** Activates an actor that is about to be inserted; false: not now. Its wake-up and a round must follow at once. */
  activateUnstored(snapshot: Snapshot, onWrite: (write: FirstWrite) => void): boolean {
    const { id, shard, kind } = snapshot;
    if (this.#retiring.has(shard) || this.#cells.has(id) || this.#isQuarantined(id)) return false;
    const cell = this.#kinds.get(kind)!.create(id, shard);
    this.#cells.set(id, cell);
    cell.unstored(snapshot, onWrite);
    return true;
  }

  /**
   * Lets the actors of these shards finish what they are doing, and begin nothing (system.Y5). Resolves when none is
   * left.
   */
  retire(shards: readonly ShardId[]): Promise<void> {
    for (const shard of shards) this.#retiring.add(shard);
    const going = this.#cells.values().filter(({ shard }) => this.#retiring.has(shard));
    for (const cell of going) cell.retire();
    const cells = new Set<HostedCell>(going.filter((cell) => this.#cells.get(cell.id) === cell));
    if (cells.size === 0) return Promise.resolve();
    return new Promise((resolve) => this.#awaited.add({ cells, resolve }));
  }

  /** Drops every actor of these shards, without writing (system.Y2). */
  drop(shards: readonly ShardId[]): void {
    const gone = new Set(shards);
    for (const shard of shards) this.#retiring.delete(shard);
    this.loader.forgetAll();
    for (const cell of this.#cells.values()) if (gone.has(cell.shard)) cell.drop();
  }

  #host<Effect>(perform: Perform<Effect>): CellHost<Effect> {
    const { clock, ownership, unreadable } = this.#options;
    return {
      clock,
      rounds: this.rounds,
      server: this.#options.store.server,
      epochOf: (shard) => ownership.epochOf(shard),
      hasValidLease: () => ownership.hasValidLease,
      context: (id, nextVersion, nowMs) => this.#context(id, nextVersion, nowMs),
      load: (cell) => this.loader.load(cell),
      insert: (draft, { needsRoom }) =>
        this.#options.commits.submit(
          { kind: "insert", draft, ...(!needsRoom && { needsRoom: false }) },
          () => {},
        ),
      readBehindFence: (id, shard, done) => void this.#readBehindFence({ id, shard }, done),
      fenced: (shard, epoch) => ownership.fenced(shard, epoch),
      perform,
      deadLetter: (id, letter) => this.#deadLetter(id, letter),
      crashed: (id, crash) => this.#crashed(id, crash),
      unreadable: (snapshot, error, done) => void unreadable.setAside(snapshot, error).then(done),
      assertReadable: (before, stored, body) => unreadable.assertReadable(before, stored, body),
      mayStay: (cell, snapshot) => {
        const stays = this.#residents.admits(cell, snapshot, this.#cells.size);
        if (!stays) this.#options.gaveWay(snapshot);
        return stays;
      },
      keep: (snapshot) => this.loader.keep(snapshot),
      prepareWakeUps: (due) => this.#prepareWakeUps(due),
      left: (cell, idle) => {
        if (idle) this.loader.idle.keep(idle);
        this.#left(cell);
      },
      retryLater: (act) => void clock.after(STORE_RETRY_MIN_MS, act),
    };
  }

  /** The snapshots of new actors are kept, to save their first load. */
  #prepareWakeUps(transition: DueTransition): (isApplied: boolean) => void {
    const soonMs = this.#options.clock.wallMs() + WINDOW_RESCAN_MS;
    const due = transition.inserts.filter((draft) =>
      (draft.index.wakeAtMs ?? Infinity) < soonMs && transition.isNew(draft)
    );
    for (const { id } of due) this.loader.expect(id);
    const settle = this.#options.propose(transition);
    return (isApplied) => {
      for (const { id, shard, kind, createdAtMs, index, head, body } of due) {
        if (!isApplied) this.loader.unexpect(id);
        else this.loader.remember({ id, shard, kind, version: 1, createdAtMs, index, head, body });
      }
      settle(isApplied);
    };
  }

  /** Like an effect, this can fail without harm to what is committed. */
  #performed(first: ActorId): void {
    for (const act of this.#afterEffects) {
      try {
        act();
      } catch (error) {
        this.#crashed(first, { directive: { kind: "resume", setAside: false }, error });
      }
    }
  }

  #left(cell: HostedCell): void {
    this.#residents.left(cell);
    this.loader.kept.take(cell.id);
    if (this.#cells.get(cell.id) === cell) this.#cells.delete(cell.id);
    if (this.#awaited.size === 0) return;
    for (const awaited of this.#awaited) {
      if (!awaited.cells.delete(cell) || awaited.cells.size > 0) continue;
      this.#awaited.delete(awaited);
      awaited.resolve();
    }
  }

  #context(id: ActorId, nextVersion: number, nowMs: number): ReducerContext {
    const { chance, claimant, isAlive } = this.#options;
    this.#messages++;
    return {
      id,
      nowMs,
      chance: chance(),
      // Joined, so that it is one piece of text, which is cheaper to look up.
      unique: [claimant.boot, this.#messages].join("."),
      node: claimant.node,
      boot: claimant.boot,
      isAlive,
      nextVersion,
    };
  }

  async #readBehindFence(
    actor: { id: ActorId; shard: ShardId },
    done: (found: Snapshot | undefined | "unread") => void,
  ): Promise<void> {
    let snapshot: Snapshot | undefined;
    try {
      if (!await this.#reacquire(actor.shard)) return done("unread");
      [snapshot] = await this.#options.store.load([actor.id]);
    } catch (error) {
      reportIfBug(error);
      this.#options.clock.after(
        STORE_RETRY_MIN_MS,
        () => void this.#readBehindFence(actor, done),
      );
      return;
    }
    done(snapshot);
  }

  /** Resolves when no earlier write to `shard` can take effect any more; waits for the store (store.S1). */
  async fence(shard: ShardId): Promise<void> {
    await retry(() => this.#reacquire(shard), {
      clock: this.#options.clock,
      minTimeout: STORE_RETRY_MIN_MS,
      maxTimeout: STORE_RETRY_MIN_MS,
      isRetriable: fallBackTo(true),
    });
  }

  /** One re-acquisition per shard at a time, however many of its actors need it. */
  #reacquire(shard: ShardId): Promise<boolean> {
    let under = this.#reacquiring.get(shard);
    if (!under) {
      under = this.#options.ownership.reacquire(shard)
        .finally(() => this.#reacquiring.delete(shard));
      this.#reacquiring.set(shard, under);
    }
    return under;
  }

  #crashed(id: ActorId, crash: { directive: Directive; error: unknown }): void {
    const { kind } = crash.directive;
    if (kind === "stop" || kind === "escalate") {
      this.#quarantined.delete(id);
      this.#quarantined.set(id, this.#options.clock.monotonicMs() + QUARANTINE_MS);
      const [oldest] = this.#quarantined.keys();
      if (oldest && this.#quarantined.size > QUARANTINED_MAX) this.#quarantined.delete(oldest);
    }
    this.#options.crashed(id, crash);
  }

  #isQuarantined(id: ActorId): boolean {
    const untilMs = this.#quarantined.get(id);
    if (untilMs === undefined) return false;
    if (this.#options.clock.monotonicMs() < untilMs) return true;
    this.#quarantined.delete(id);
    return false;
  }

  #deadLetter(
    id: ActorId,
    letter: {
      message: unknown;
      reason: "poison" | "stopped" | "mailbox-full" | "no-such-actor";
      error: unknown;
    },
  ): void {
    const { deadLetters, clock } = this.#options;
    deadLetters.add({
      actor: id,
      message: kindOf(letter.message),
      reason: letter.reason,
      error: letter.error === null ? null : String(letter.error),
      atMs: clock.wallMs(),
    });
  }
}

function kindOf(message: unknown): string {
  if (typeof message === "object" && message !== null && "kind" in message) {
    return String(message.kind);
  }
  return typeof message;
}
