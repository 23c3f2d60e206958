/**
 * NodeSystem: the actor runtime of one node.
 *
 * Intuition: ownership keeps this node's shards; the directory hosts their actors; the wake-ups find those that are
 * due; the group commit writes. This file only connects them, and passes what one part learns to those that need it.
 * Actors of other nodes are reached through {@link RemoteNodes}; without it this node owns every shard.
 *
 * Invariants: system.N1. Nothing is woken or deleted unless the node takes part, its lease is valid and it does not drain.
 * @module
 */
import { deadline } from "../async.ts";
import {
  FIRST_SHARDS_MS,
  HANDOVER_QUIET_MS,
  LARGE_ACTOR_CHARS,
  WINDOW_PARKED_MAX,
} from "../limits.ts";
import type { ActorRef, Behaviour } from "../actor/behaviour.ts";
import type { MessageOutcome } from "../actor/envelope.ts";
import type { Clock } from "../clock.ts";
import { Fault } from "../fault.ts";
import { type ActorId, type ShardId, shardOf } from "../ids.ts";
import { CheckedClock } from "../roster/checked_clock.ts";
import { Participation, type ParticipationOptions } from "../roster/participation_driver.ts";
import type { Description } from "../roster/session_notes.ts";
import type { NextOwnerOf } from "../shards/owned_shards.ts";
import { ShardOwnership } from "../shards/shard_ownership_driver.ts";
import { type Draft, type DueEntry, insertedEntry, type Snapshot } from "../snapshot.ts";
import { riskOf } from "../data_loss.ts";
import { type CommitTiming, GroupCommit } from "../store/group_commit.ts";
import type { Claimant, FindQuery, LabelsQuery, LoadOptions, Store } from "../store/port.ts";
import { type DeadLetter, DeadLetters } from "../supervision/dead_letters.ts";
import type { Directive } from "../supervision/policy.ts";
import type { WakeAdmission } from "../wakeups/wake_admission.ts";
import { WakeupsDriver } from "../wakeups/wakeups_driver.ts";
import { limitWarning } from "../telemetry/limit_warnings.ts";
import type { WindowBounds } from "../wakeups/window_events.ts";
import { Adopter } from "./adoption.ts";
import type { MemoryBudget } from "../memory/budget.ts";
import { pushed } from "../memory/short_lists.ts";
import { charsOf } from "./activation/snapshot_cache.ts";
import { Directory, type Perform } from "./directory.ts";
import type { InsertNotice, JournalAppend, RemoteNodes } from "./remote_nodes.ts";
import { DueTransitions } from "./activation/due_transitions.ts";
import { EarlyWakeups } from "./activation/early_wakeups.ts";
import { Inserter } from "./activation/inserter.ts";
import { type MarkNames, ReindexMarks } from "./reindex_marks.ts";
import { MessageRouter } from "./message_router.ts";
import type {
  ActorSystem,
  CreateOutcome,
  KeptReads,
  NewActor,
  OnCreated,
  Readiness,
  ShardView,
} from "./actor_system.ts";
import type { Move } from "./rounds.ts";
import { StoreHealth } from "./store_health.ts";
import type { Content, ReadablePage, StoredKinds } from "../unreadable.ts";
import { UnreadableRecords } from "./unreadable_records.ts";
import { Sweeper } from "./sweeper.ts";
import { WakeMessages } from "../wakeups/wake_messages.ts";

export interface SystemOptions
  extends CommitTiming, Pick<ParticipationOptions, "processorMs" | "staysWhenSlow"> {
  /** Hears of large actors that were read. */
  readonly memory: Pick<MemoryBudget, "passed">;
  readonly clock: Clock;
  /** What `clock` takes its time from; absent: that follows every jump of the machine's clock. */
  readonly checkedClock?: CheckedClock | undefined;
  /** For the node's session. */
  readonly description?: Description | undefined;
  readonly store: Store;
  /** No other process can use the store, so there is nobody to admit this node. */
  readonly hasOwnStore?: boolean | undefined;
  readonly claimant: Claimant;
  /** Number of shards of the cluster. */
  readonly shards: number;
  /** Uniform in [0, 1). */
  readonly chance: () => number;
  readonly admission: WakeAdmission;
  /** The other nodes; absent: this node is alone, and should own every shard. */
  readonly remoteNodes?: RemoteNodes | undefined;
  /** Absent: nothing notes that actors of earlier versions have been reindexed. */
  readonly reindexMarks?: MarkNames | undefined;
  /** How many wake-ups are held in memory; by default as in limits.ts. */
  readonly window?: WindowBounds | undefined;
  /** How records are read outside their actors; absent: searches and commits don't check them. */
  readonly kinds?: StoredKinds;
  /** Supervision has stopped an actor for a while, or its record can't be read. */
  readonly actorQuarantined: (id: ActorId, error: unknown) => void;
  /** The store's present fault; null: none any more. */
  readonly storeHealth: (fault: Fault | null) => void;
  readonly log: (
    level: "info" | "warn" | "error",
    message: string,
    fields: Readonly<Record<string, unknown>>,
  ) => void;
}

/** The owner of this shard deletes expired actors even while it is idle. */
const SWEEPERS_SHARD = 0 as ShardId;
const FULL_LOG_EVERY_MS = 60_000;

export class NodeSystem implements ActorSystem {
  readonly deadLetters: DeadLetters;
  readonly router: MessageRouter;
  readonly participation: Participation;
  readonly #options: SystemOptions;
  readonly #commits: GroupCommit;
  readonly #ownership: ShardOwnership;
  readonly #directory: Directory;
  readonly #wakeups: WakeupsDriver;
  readonly #early: EarlyWakeups;
  readonly #inserter: Inserter;
  readonly #dueTransitions: DueTransitions;
  #onInserted: ((drafts: readonly Draft[]) => void) | undefined;
  readonly #sweeper: Sweeper;
  readonly #health: StoreHealth;
  readonly #adopter: Adopter;
  readonly #marks: ReindexMarks | undefined;
  readonly #unreadable: UnreadableRecords;
  #notices = 0;
  #fullLoggedMs = -Infinity;
  readonly #wakeMessages: WakeMessages;
  /** Until when missing shards make a new member unready (monotonic, ms); undefined: it has not joined. */
  #firstShardsByMs: number | undefined;
  #draining = false;
  #closed = false;
  #holdsWakeups = false;

  constructor(options: SystemOptions) {
    const { clock, claimant, log, remoteNodes: elsewhere } = options;
    const { store } = this.participation = this.#makeParticipation(options);
    this.#options = { ...options, store };
    this.deadLetters = new DeadLetters((letter) => this.#logDeadLetter(letter));
    this.#health = new StoreHealth({ clock, tell: (fault) => this.#logHealth(fault) });
    this.#commits = new GroupCommit(store, (fault) => this.#health.writeFailed(fault), {
      ...options,
      committed: () => this.#health.committed(),
      heldBack: (fault) => this.#logFull(fault),
    });
    this.#marks = options.reindexMarks && new ReindexMarks({
      ...options.reindexMarks,
      clock,
      store,
      shards: options.shards,
      epochOf: (shard) => this.#ownership.epochOf(shard),
    });
    this.#ownership = this.#makeOwnership();
    this.#unreadable = new UnreadableRecords({
      clock,
      store,
      kinds: options.kinds ?? {},
      report: (snapshot, error) => this.#reportUnreadable(snapshot, error),
    });
    this.#directory = new Directory({
      clock,
      store,
      claimant,
      commits: this.#commits,
      ownership: this.#ownership,
      deadLetters: this.deadLetters,
      unreadable: this.#unreadable,
      nextInLane: (lane, most) => this.#wakeups.nextInLane(lane, most),
      chance: options.chance,
      // A node that is alone is the only one that can have run anything since its session began.
      isAlive: (boot) => boot === claimant.boot || elsewhere?.isAlive(boot) === true,
      gaveWay: (snapshot) => this.#noted([snapshot]),
      propose: (due) => this.#dueTransitions.propose(due),
      decided: (members, writes) => this.#dueTransitions.commit(members, writes),
      moved: (moves) => this.#moved(moves),
      crashed: (id, { directive, error }) => this.#crashed(id, directive.kind, error),
    });
    this.router = new MessageRouter({
      clock,
      shards: options.shards,
      ownership: this.#ownership,
      commits: this.#commits,
      directory: this.#directory,
      remoteNodes: elsewhere,
    });
    this.#wakeMessages = new WakeMessages({
      // Never to another node: the capacity was reserved here.
      tell: (to, message, settle) => this.router.deliver(to, { lane: "system", message }, settle),
      log,
    });
    this.#adopter = new Adopter({
      marks: this.#marks,
      clock,
      store,
      tell: (to, message, settled = () => {}) =>
        this.router.deliver(to, { lane: "system", message }, settled),
      ended: () => this.#closed,
    });
    this.#wakeups = new WakeupsDriver({
      clock,
      store,
      admission: options.admission,
      mayWake: () => this.mayWork && !this.#holdsWakeups,
      isActive: (id) => this.#directory.has(id),
      writes: () => elsewhere?.isOnlyNode === false ? undefined : this.#commits.counters.writes,
      ...(elsewhere && { owned: () => this.#ownership.owned() }),
      activeCount: () => this.#directory.size,
      wake: (entries, ended) => this.#wakeMessages.wake(entries, ended),
      overdue: (entry) => this.mayWork && this.#wakeMessages.overdue(entry),
      bounds: options.window,
      tooManyBlocked: limitWarning(
        options,
        "blocked-keys",
        (queue) =>
          `more than ${WINDOW_PARKED_MAX} keys wait for their limits on this node, so those of ${queue} ` +
          "may start 10 s late or more; use fewer keys, or submit their jobs with a delay",
      ),
    });
    this.#sweeper = this.#makeSweeper();
    this.#early = new EarlyWakeups({ ownership: this.#ownership, wakeups: this.#wakeups });
    this.#inserter = this.#makeInserter();
    this.#dueTransitions = new DueTransitions(this.#partsOfEarlyWakeups());
  }

  /** Registers a kind of actor, and the function that performs its effects, as in {@link Directory}. Before `start`. */
  register<State, Message, Reply, Effect>(
    behaviour: Behaviour<State, Message, Reply, Effect>,
    perform: Perform<Effect>,
    afterEffects?: () => void,
  ): void {
    this.#directory.register(behaviour, perform, afterEffects);
    this.#adopter.register(behaviour);
    if (behaviour.wakesEarly) this.#early.allow(behaviour.kind);
    if (behaviour.wakes) this.#wakeMessages.register(behaviour.kind, behaviour.wakes);
  }

  /** Opens the session once the node is admitted; everything else follows from it. */
  start(): void {
    this.participation.start();
    this.#wakeups.start();
    this.#sweeper.start();
  }

  /** Wakes no actor until the returned function is called. Messages are handled as usual. */
  holdWakeups(): () => void {
    this.#holdsWakeups = true;
    return () => {
      this.#holdsWakeups = false;
      this.#wakeups.pump();
    };
  }

  /** The next actors that this node will wake by `untilMs`. */
  dueSoon(untilMs: number): readonly DueEntry[] {
    return this.mayWork ? this.#wakeups.dueSoon(untilMs) : [];
  }

  /** Capacity is free again: wakes what waited for it, also under the limits of this lane's key and queue. */
  capacityFreed(lane?: string): void {
    if (lane !== undefined) this.#wakeups.capacityFreed(lane);
    else this.#wakeups.pump();
  }

  /** The admission control puts lanes into other pools now. */
  regroup(): void {
    this.#wakeups.regroup();
  }

  /** The same, and everything that limits have refused is tried again, or only the keys of these lanes. */
  limitsChanged(keys?: readonly string[]): void {
    this.#wakeups.limitsChanged(keys);
  }

  /**
   * Lets an actor of another node wait for capacity here, in turn with this node's own. The admission control must
   * take it over in `beforeWake`.
   */
  enqueue(entry: DueEntry): void {
    this.#wakeups.scheduled([entry]);
  }

  /** Undoes {@link enqueue}. */
  dequeue(id: ActorId): void {
    this.#wakeups.unscheduled([id]);
  }

  /** True while this node may assume that it owns its shards. */
  get hasValidLease(): boolean {
    return this.#ownership.hasValidLease;
  }

  /** True while new work may be started here: the lease is valid, and {@link drain} was not called (system.N1). */
  get mayWork(): boolean {
    if (this.#draining || !this.participation.isMember) return false;
    // The lease is about shards. A slow node often lacks it, but runs only what the jobs' owners give it.
    return this.#ownership.hasValidLease ||
      this.participation.isSlow && this.#ownership.count === 0;
  }

  /** Starts nothing new from now on; running work goes on. */
  drain(): void {
    this.#draining = this.participation.view.isDraining = true;
  }

  /** Waits for the writes under way, then releases the shards. The store stays open. */
  async close(): Promise<void> {
    this.#draining = true;
    this.#wakeups.close();
    this.#sweeper.close();
    // On a store that is slow to fail, actors repeat their writes before the others' have ended, so it is never idle.
    await deadline(this.#idle(), HANDOVER_QUIET_MS, this.#options).catch(() => {});
    this.#closed = true;
    await Promise.all([this.participation.close(), this.#ownership.close()]);
  }

  create(draft: NewActor): Promise<CreateOutcome> {
    return new Promise((resolve, reject) =>
      this.createAll([draft], (_, end) => end instanceof Error ? reject(end) : resolve(end))
    );
  }

  createAll(drafts: readonly NewActor[], done: OnCreated): void {
    const { firstLook, whyNoJobs } = this.participation;
    if (firstLook !== undefined) return void firstLook.then(() => this.createAll(drafts, done));
    if (whyNoJobs === undefined) return this.#inserter.insert(drafts, done);
    const message = `this node accepts nothing, because ${whyNoJobs}: use another node`;
    const fault = new Fault("node.clock", "unavailable", { message });
    drafts.forEach((_, at) => done(at, fault));
  }

  get mayRefuseActors(): boolean {
    return (this.participation.firstLook ?? this.participation.whyNoJobs) !== undefined;
  }

  repair(id: ActorId, content?: Content): Promise<Snapshot | "readable" | "missing"> {
    return this.#unreadable.repair(id, content);
  }

  ref<Message, Reply>(kind: string, id: ActorId): ActorRef<Message, Reply> {
    return this.router.ref({ kind, id });
  }

  /** Sends an actor a system message, which goes before all users' messages. */
  signal(
    to: { kind: string; id: ActorId },
    message: unknown,
    settle: (settled: MessageOutcome<unknown>) => void = () => {},
  ): void {
    this.router.send(to, { lane: "system", message }, settle);
  }

  async read(id: ActorId): Promise<Snapshot | undefined> {
    return this.#noted(await this.#options.store.load([id]))[0];
  }

  async readAll(
    ids: readonly ActorId[],
    options?: LoadOptions,
  ): Promise<readonly (Snapshot | undefined)[]> {
    return this.#noted(await this.#options.store.load(ids, options));
  }

  async find(query: FindQuery): Promise<ReadablePage> {
    const page = await this.#options.store.find(query);
    this.#noted(page.snapshots);
    return query.indexOnly ? page : this.#unreadable.sorted(page);
  }

  keepReads(): KeptReads {
    return this.#directory.loader.kept.open();
  }

  /** What callers make of large actors is garbage that V8 would leave for long. */
  #noted<Read extends readonly (Snapshot | undefined)[]>(snapshots: Read): Read {
    for (const snapshot of snapshots) {
      const chars = snapshot ? charsOf(snapshot) : 0;
      if (chars > LARGE_ACTOR_CHARS) this.#options.memory.passed(chars);
    }
    return snapshots;
  }

  readonly beginReads = () => this.#options.store.beginReads?.();
  readonly labelCounts = (query: LabelsQuery) => this.#options.store.labelCounts(query);
  readonly tallies = (kind: string) => this.#options.store.tallies(kind);

  journal(query: { id: ActorId; stream: string; after: number; limit: number }) {
    return this.#options.store.journal(query);
  }

  append(entry: JournalAppend): Promise<boolean> {
    return this.router.append(entry);
  }

  sweep(query: { readonly nowMs: number; readonly limit: number }): Promise<number> {
    return this.#options.store.sweep(query);
  }

  shardOf(id: ActorId): ShardId {
    return shardOf(id, this.#options.shards);
  }

  readiness(): Readiness {
    const reasons: string[] = [];
    if (this.#draining) reasons.push("draining");
    const { fault } = this.#health;
    if (fault) reasons.push(`store: ${fault.code}`);
    if (fault?.code === "mismatch") {
      reasons.push("the store refuses this node's requests, as for a missing right: see its log");
    }
    const { missing, count, hasValidLease: trusted } = this.#ownership;
    const { whyExcluded } = this.participation;
    if (whyExcluded !== undefined) return { ready: false, reasons: [...reasons, whyExcluded] };
    if (this.#options.remoteNodes?.joined === false) reasons.push("cluster: joining");
    if (missing > 0 && (!trusted || this.#awaitsFirstShards())) {
      reasons.push(`shards: ${count} of ${count + missing} owned`);
    } else if (!trusted) reasons.push("session: not renewed in time");
    return { ready: reasons.length === 0, reasons };
  }

  async shards(): Promise<readonly ShardView[]> {
    return (await this.#options.store.fences())
      .map(({ shard, epoch, owner }) => ({ shard, epoch, owner: owner?.node ?? null }));
  }

  /** What is in memory and under way: for metrics and tests. */
  load(): { actors: number; window: number; writesPending: number } {
    return {
      actors: this.#directory.size,
      window: this.#wakeups.size,
      writesPending: this.#commits.pending,
    };
  }

  /** Grows while the node is busy: its writes, and the actors that others inserted for it. */
  get work(): number {
    return this.#commits.counters.writes + this.#notices;
  }

  /** Actors deleted since the start, and the state of the shards: for metrics. */
  tally() {
    const { missing, moves } = this.#ownership;
    return { swept: this.#sweeper.swept, shardsMissing: missing, moves };
  }

  /** Sets the shards that this node should own; surplus ones are released to the nodes that `nextOwnerOf` names. */
  setWantedShards(shards: readonly ShardId[], nextOwnerOf: NextOwnerOf): void {
    this.#ownership.setWanted(shards, nextOwnerOf);
  }

  /** Checks soon for wanted shards that may have become free. */
  checkShardsSoon(): void {
    this.#ownership.checkSoon();
  }

  /** Shards owned now. */
  owned(): readonly ShardId[] {
    return this.#ownership.owned();
  }

  /** True while this node owns the shard of `id`. */
  ownsShardOf(id: ActorId): boolean {
    return this.#owns(this.shardOf(id));
  }

  /** True while that actor is in memory here. */
  isActive(id: ActorId): boolean {
    return this.#directory.has(id);
  }

  /** Sends `adopted` again to the actors that got it before, because nodes that ran their work have ended. */
  adoptAll(): void {
    this.#adopter.adopt(this.#ownership.owned());
  }

  /** Sets who hears of this node's inserts. Those that a transition has carried may have existed. */
  onInserted(listener: (drafts: readonly Draft[]) => void): void {
    this.#onInserted = listener;
  }

  /** Another node inserted these actors, in shards that it takes for this one's. */
  scheduled(entries: readonly InsertNotice[]): void {
    this.#notices += entries.length;
    const own = entries.filter(({ id }) => this.ownsShardOf(id));
    this.#wakeups.scheduled(own);
    // After the match, which loads those that can start at once.
    queueMicrotask(() => this.#directory.loader.prefetch(this.#wakeups.waitingAmong(own)));
  }

  /** The time since a renewal of the session last succeeded or failed, ms. */
  get storeSilentMs(): number {
    return this.#health.silentMs;
  }

  /** An actor whose write is answered goes on with its next message. */
  async #idle(): Promise<void> {
    do await this.#commits.idle(); while (
      !this.#closed && (this.#directory.isPending || this.#commits.pending > 0)
    );
  }

  /** Only a new member waits for its shards: later, those that another node holds are no reason to turn requests away. */
  #awaitsFirstShards(): boolean {
    const { clock, remoteNodes } = this.#options;
    if (!this.participation.isMember || remoteNodes?.joined === false) return false;
    if (this.#ownership.missing === 0) this.#firstShardsByMs = -Infinity;
    return clock.monotonicMs() < (this.#firstShardsByMs ??= clock.monotonicMs() + FIRST_SHARDS_MS);
  }

  #makeParticipation(options: SystemOptions): Participation {
    const { clock, checkedClock, description, remoteNodes } = options;
    return new Participation({
      ...options,
      checkedClock: checkedClock ?? new CheckedClock(clock),
      description: description ?? { roles: [], process: "" },
      peers: remoteNodes,
      ownership: () => this.#ownership,
      observed: remoteNodes && ((fences, seen) => remoteNodes.observed(fences, seen)),
      health: (fault) => this.#health.renewed(fault),
    });
  }

  #makeOwnership(): ShardOwnership {
    const { clock, store, claimant, remoteNodes: elsewhere, shards } = this.#options;
    return new ShardOwnership({
      clock,
      store,
      claimant,
      ...(!this.#options.hasOwnStore && { session: this.participation }),
      shards: elsewhere === undefined
        ? Array.from({ length: shards }, (_, shard) => shard as ShardId)
        : [],
      gained: (shards) => this.#gained(shards),
      tookOver: this.#marks?.tookOver.bind(this.#marks),
      lost: (shards) => this.#lost(shards),
      storeRolledBack: (shards) => this.#gained(shards),
      releasing: (shards) => this.#directory.retire(shards),
      quiet: () => this.#commits.quiet(),
      isSlow: () => this.participation.view.slowNodes.has(claimant.boot),
      isIdle: () => this.#wakeups.isIdle,
      ...(elsewhere !== undefined && {
        isOnlyNode: () => elsewhere.isOnlyNode,
        released: (shards, nextOwner) => elsewhere.released(shards, nextOwner),
        observed: (fences, seen) => elsewhere.observed(fences, seen),
      }),
      health: (fault) => {
        this.#health.renewed(fault);
        this.#awaitsFirstShards();
      },
    });
  }

  #makeInserter(): Inserter {
    return new Inserter({
      onInserted: (drafts) => this.#onInserted?.(drafts),
      shards: this.#options.shards,
      unreadable: this.#unreadable,
      remoteNodes: this.#options.remoteNodes,
      ...this.#partsOfEarlyWakeups(),
    });
  }

  #partsOfEarlyWakeups() {
    return {
      clock: this.#options.clock,
      early: this.#early,
      commits: this.#commits,
      loader: this.#directory.loader,
      directory: this.#directory,
      ownership: this.#ownership,
      wakeups: this.#wakeups,
    };
  }

  #makeSweeper(): Sweeper {
    const { clock, store } = this.#options;
    return new Sweeper({
      clock,
      store,
      may: () => this.mayWork,
      leads: () => this.#owns(SWEEPERS_SHARD),
      writes: () => this.#commits.counters.writes,
    });
  }

  #owns(shard: ShardId): boolean {
    return this.#ownership.epochOf(shard) !== undefined;
  }

  #moved(moves: readonly Move[]): void {
    let scheduled: DueEntry[] = [];
    let unscheduled: ActorId[] = [];
    // One that existed before keeps its wake-up.
    const inserted: DueEntry[] = [];
    for (const { before, after: { id, index }, inserted: drafts } of moves) {
      const { wakeAtMs, lane, rank } = index;
      if (wakeAtMs !== null) scheduled = pushed(scheduled, { id, wakeAtMs, lane, rank });
      else if (before.index.wakeAtMs !== null) unscheduled = pushed(unscheduled, id);
      if (drafts === undefined) continue;
      this.#onInserted?.(drafts);
      for (const draft of drafts) {
        const { wakeAtMs } = draft.index;
        if (wakeAtMs !== null) inserted.push(insertedEntry(draft, wakeAtMs));
      }
    }
    if (unscheduled.length > 0) this.#wakeups.unscheduled(unscheduled);
    if (scheduled.length > 0) this.#wakeups.scheduled(scheduled);
    if (inserted.length > 0) this.#wakeups.inserted(inserted);
  }

  #gained(shards: readonly ShardId[]): void {
    this.#directory.loader.forgetAll(); // An earlier owner may have had what was just inserted.
    this.#adopter.adopt(shards);
    // Wake-ups that came before the shards were owned found no actor.
    this.#wakeups.gained();
  }

  /** Drops the actors of these shards, without writing. */
  #lost(shards: readonly ShardId[]): void {
    this.#directory.drop(shards);
    const gone = new Set(shards);
    this.#wakeups.lost((id) => gone.has(this.shardOf(id)));
  }

  #crashed(id: ActorId, directive: Directive["kind"], error: unknown): void {
    const { log, actorQuarantined } = this.#options;
    log("error", "actor crashed", { event: "actor.crashed", actor: id, directive, error });
    if (directive === "stop" || directive === "escalate") actorQuarantined(id, error);
  }

  #reportUnreadable({ id, kind }: Snapshot, error: unknown): void {
    const { log, actorQuarantined, kinds } = this.#options;
    const message = kinds?.[kind]?.disposable
      ? "deleted an unreadable stored record; the node will recreate it"
      : "a stored record can't be read; replace it, or delete it with orrery delete-unreadable";
    log("error", message, { event: "record.unreadable", actor: id, kind, error });
    actorQuarantined(id, error);
  }

  #logHealth(fault: Fault | null): void {
    const { log } = this.#options;
    if (fault) log("warn", "store fault", { event: "store.fault", error: fault });
    else log("info", "the store is reachable again", { event: "store.back" });
    this.#options.storeHealth(fault);
  }

  #logFull(error: Fault): void {
    const { clock, log } = this.#options;
    if (clock.monotonicMs() < this.#fullLoggedMs + FULL_LOG_EVERY_MS) return;
    this.#fullLoggedMs = clock.monotonicMs();
    const message = riskOf(error) ??
      "the store has no space left, so requests that store more are refused. " +
        "Run orrery doctor to see what fills it";
    log("warn", message, { event: "store.full", error });
  }

  #logDeadLetter(letter: DeadLetter): void {
    this.#options.log("warn", "dead letter", { event: "actor.dead-letter", ...letter });
  }
}
