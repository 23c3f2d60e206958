/**
 * Cell: one actor in memory: its state, its mailbox, and the one message it is handling.
 *
 * Intuition: a cell is a small state machine around a pure reducer. It sends every change to the store, waits, and only
 * then performs effects and replies; after any failure it returns to the committed state. It takes each of these steps
 * when its round asks for it, together with the other cells that have a message (rounds.ts).
 *
 * States: loading → ready → deciding → committing → performing → ready; committing → recovering (outcome unknown) → performing or
 * loading; committing → loading (conflict); any → resting (restart) → loading; any → gone (idle, stopped, shard lost).
 * Invariants: actor.B1–actor.B3 (behaviour.ts), supervision.V1–supervision.V3 (supervision), and
 *   system.C1. Every envelope gets exactly one outcome, whatever happens to the cell.
 *   system.C2. A definite fault changes nothing: a user's message is answered `busy`, a system message is tried again
 *     until the store takes it, whatever the fault; only a write that is itself a bug counts as a crash. A step that
 *     needs room in a full store is given up, so that the actor can still be paused or deleted.
 *   system.C3. After an unknown outcome nothing is handled before the shard was re-acquired and the store read. If the
 *     outcome is still unknown, a user's message is answered `unknown`.
 *   system.C4. A cell that retires begins nothing more, but finishes the message under way, with its effects.
 *   system.C5. No fence protects an answer without a write, and another node may have changed the actor. So a message
 *     that changes nothing is handled again on the stored state if it doesn't fit the state, or if the lease has run out.
 *   system.C6. A cell whose actor is not stored yet handles only its wake-up, and leaves the write to the inserter. That
 *     wake-up is never repeated: a stored actor of the same id may be another one.
 *   system.C7. A cell may assume, once, that its actor is blank (`Behaviour.blank`). It then sends the insert and its first
 *     change together. If the actor has a later version, the store refuses both. Only a write proves the assumption, so
 *     nothing is answered from it without one.
 *   system.C8. A cell whose write makes its actor due may decide its wake-up ahead, and one write stores both changes or
 *     neither. Each has its own version, effects and reply, in their order. A write that is repeated lacks the wake-up.
 * Not here: loading, batching, the meaning of timers (the host).
 * @module
 */
import { beyondLostVersions } from "./lost_versions.ts";
import type { Behaviour, ReducerContext, Step, Stored } from "../actor/behaviour.ts";
import { Bundle } from "../actor/bundle.ts";
import type { Envelope, MessageOutcome } from "../actor/envelope.ts";
import { Mailbox } from "../actor/mailbox.ts";
import { Fault, InvariantError, unreachable } from "../fault.ts";
import type { ActorId, ShardId } from "../ids.ts";
import { STORE_RETRY_MAX_MS } from "../limits.ts";
import type { Draft, DueEntry, Snapshot } from "../snapshot.ts";
import { riskOf } from "../data_loss.ts";
import type { Transition } from "../store/port.ts";
import { type Directive, type RestartHistory, supervise } from "../supervision/policy.ts";
import { UNKNOWN_KIND, UnreadableRecord } from "../unreadable.ts";
import type { CellHost, FirstWrite, HostedCell, IdleActor } from "./cell_host.ts";
import type { Move, Refusal } from "./rounds.ts";
import { afterDrop, transitionOf, withNextChange } from "../actor/steps.ts";

type Status =
  | "loading"
  | "ready"
  | "deciding"
  | "committing"
  | "recovering"
  | "performing"
  | "resting"
  | "gone";

const AT_WORK: ReadonlySet<Status> = new Set(
  ["deciding", "committing", "recovering", "performing"] as const,
);
const NO_RESTARTS: RestartHistory = [];

/** A wake-up that has come before the write that makes its actor due (system.C8). */
interface WakeUpAhead<State, Message, Reply, Effect> {
  readonly envelope: Envelope<Message, Reply>;
  /** Undefined: that write can't store it, so it is handled afterwards. */
  readonly decided:
    | { readonly step: Step<State, Reply, Effect>; readonly write: Transition }
    | undefined;
}

/** One active actor. The types of its kind are known to the code that registered it. */
export class Cell<State, Message, Reply, Effect> implements HostedCell {
  readonly #mailbox = new Mailbox<Envelope<Message, Reply>>();
  #status: Status = "loading";
  #snapshot: Snapshot | undefined;
  #state: State | undefined;
  #restarts = NO_RESTARTS;
  #reread = false;
  /** The message for which the actor was read again last (system.C5). */
  #readFor: Envelope<Message, Reply> | undefined;
  #retiring = false;
  /** It waits for its next round. */
  #isListed = false;
  /** The message under way, the reducer's answer to it, and the write of that. */
  #envelope: Envelope<Message, Reply> | undefined;
  #step: Step<State, Reply, Effect> | undefined;
  /** The version that the message under way makes. */
  #nextVersion = 0;
  #transition: Transition | undefined;
  /** Set while the actor is not known to be stored: takes its first write (system.C6). */
  #unstored: ((write: FirstWrite) => void) | undefined;
  #onAnswer: ((isApplied: boolean) => void) | undefined;
  #ahead: WakeUpAhead<State, Message, Reply, Effect> | undefined;
  #awaitsWakeUp = false;
  /** (system.C7) */
  #blank: "untried" | "assumed" | "tried" = "untried";

  constructor(
    readonly id: ActorId,
    readonly shard: ShardId,
    private readonly behaviour: Behaviour<State, Message, Reply, Effect>,
    private readonly host: CellHost<Effect>,
  ) {}

  get kind(): string {
    return this.behaviour.kind;
  }

  /** Accepts a message; false when there is no room at its priority. */
  offer(envelope: Envelope<Message, Reply>): boolean {
    if (this.#awaitsWakeUp) {
      this.#ahead = { envelope, decided: this.#decideAhead(envelope.message) };
      return true;
    }
    if (!this.#mailbox.offer(envelope.lane, envelope)) return false;
    this.#goOn();
    return true;
  }

  /** The host's answer to `load`: the committed snapshot, or undefined when there is none. */
  loaded(snapshot: Snapshot | undefined, state?: unknown): void {
    if (this.#status !== "loading") return;
    if (this.#blank === "assumed") this.#blank = "tried";
    if (snapshot === undefined && this.assumeBlank("if-missing")) return;
    if (snapshot?.kind === UNKNOWN_KIND) {
      return this.#unreadable(snapshot, new UnreadableRecord(this.id, `a valid ${this.kind}`));
    }
    // An actor of another kind counts as missing, and must not crash because of this message.
    if (snapshot?.kind !== this.behaviour.kind) return this.#absent();
    this.#snapshot = snapshot;
    this.#state = state as State | undefined;
    this.#status = "ready";
    this.#list();
  }

  /** In place of `loaded`, if the next message creates the actor in this case (system.C7); false: it doesn't. */
  assumeBlank(when: "if-missing" | "unread"): boolean {
    const { blank } = this.behaviour;
    if (blank === undefined || this.#blank !== "untried") return false;
    const next = this.#mailbox.peek();
    if (next === undefined || blank.createdBy(next.message) !== when) return false;
    const draft = blank.draft(this.id, this.host.clock.wallMs());
    this.loaded({ ...draft, shard: this.shard, version: 1 });
    this.#blank = "assumed";
    return true;
  }

  /** In place of `loaded`, for an actor that is about to be inserted (system.C6). */
  unstored(snapshot: Snapshot, onWrite: (write: FirstWrite) => void): void {
    this.#unstored = onWrite;
    this.loaded(snapshot);
  }

  /** See {@link FirstWrite}. */
  #notApplied(why: Parameters<FirstWrite["notApplied"]>[0]): void {
    if (this.#status !== "committing") return this.#envelope!.settle({ kind: "unknown" });
    if (why === "unknown") return this.#recover(this.#envelope!);
    if (why === "refused") return this.#abandon(this.#envelope!);
    this.#unstored = undefined;
    this.#commitAgain(this.#transition!.epoch);
  }

  /** Ends the wake-up of an unstored actor without a change (system.C6). */
  #abandon(wakeUp: Envelope<Message, Reply>): void {
    this.#forgetUnstored();
    wakeUp.settle({ kind: "missing" });
  }

  /** Further messages are for the actor that the store has, if any. */
  #forgetUnstored(): void {
    this.#unstored = undefined;
    if (this.#mailbox.size > 0) this.#reload();
    else this.#leave();
  }

  /** Reading it again would not help. It is not quarantined, so that a replacement is used at once. */
  #unreadable(snapshot: Snapshot, error: Fault): void {
    this.#status = "resting";
    this.host.unreadable(snapshot, error, (deleted) => {
      if (this.#status !== "resting") return;
      if (deleted) this.#reload();
      else this.#dismiss({ kind: "crashed", unreadable: this.id }, null);
    });
  }

  /** There is no such actor; but messages that came during the read may follow an insert that it was too early to see. */
  #absent(): void {
    if (this.#mailbox.size < 2 || this.#reread) {
      return this.#dismiss({ kind: "missing" }, "no-such-actor");
    }
    this.#reread = true;
    this.host.load(this);
  }

  /** The store could not be read: users' messages are answered, system messages wait for the next try (system.C2). */
  loadFailed(): void {
    if (this.#status !== "loading") return;
    const waiting = this.#mailbox.drain();
    const own = waiting.filter(({ lane }) => lane === "system");
    if (own.length === 0) this.#leave();
    else {
      this.#mailbox.putBack(...own);
      this.host.retryLater(() => this.#status === "loading" && this.host.load(this));
    }
    for (const { lane, settle } of waiting) if (lane === "user") settle({ kind: "busy" });
  }

  /** This node lost the shard: ends without writing; waiting messages are answered `busy` (shards.O2, system.C1). */
  drop(): void {
    this.#dismiss({ kind: "busy" }, null);
  }

  /** The shard is about to move: ends after the message under way, at once if there is none (system.C4). */
  retire(): void {
    this.#retiring = true;
    if (!AT_WORK.has(this.#status)) this.drop();
  }

  decode(): void {
    this.#isListed = false;
    if (this.#status !== "ready" || this.#state !== undefined) return;
    const snapshot = this.#snapshot as Snapshot;
    try {
      this.#state = this.behaviour.decode(snapshot);
    } catch (error) {
      const isCorrupt = error instanceof Fault && error.code === "corrupt";
      if (isCorrupt && !this.#unstored) this.#unreadable(snapshot, error);
      else this.#crashed(undefined, error);
    }
  }

  decide(nowMs: number): boolean {
    if (this.#status !== "ready" || this.#state === undefined) return false;
    const envelope = this.#take();
    if (envelope === undefined || this.host.epochOf(this.shard) === undefined) {
      envelope?.settle({ kind: "busy" });
      this.#goOn();
      return false;
    }
    this.#status = "deciding";
    this.#envelope = envelope;
    try {
      this.#nextVersion = this.#versionAfter(envelope.message);
      const skippedVersions = this.#nextVersion - (this.#snapshot as Snapshot).version - 1;
      const usual = this.host.context(this.id, this.#nextVersion, nowMs);
      const context = skippedVersions === 0 ? usual : { ...usual, skippedVersions };
      this.#step = envelope instanceof Bundle
        ? this.#receiveAll(envelope, context)
        : this.behaviour.receive(this.#state, envelope.message, context);
      return true;
    } catch (error) {
      this.#crashed(envelope, error);
      return false;
    }
  }

  /** The next message, or all of them. A bundle that was put back is tried again as it is. */
  #take(): Envelope<Message, Reply> | undefined {
    const first = this.#mailbox.take();
    if (!this.behaviour.sharesCommits || first === undefined || first instanceof Bundle) {
      return first;
    }
    return this.#mailbox.size === 0 ? first : new Bundle(first, this.#mailbox.drain());
  }

  #receiveAll(bundle: Bundle<Message, Reply>, context: ReducerContext): Step<State, Reply, Effect> {
    return bundle.reduce(
      this.#state as State,
      (state, message) => this.behaviour.receive(state, message, context),
    );
  }

  encode(): Transition | "unchanged" | undefined {
    const envelope = this.#envelope!;
    const step = this.#step!;
    const epoch = this.host.epochOf(this.shard);
    if (this.#status !== "deciding" || epoch === undefined) return void this.#refuse();
    if (step.state === this.#state) {
      if (this.#mustReadAgain(envelope)) return void this.#handleAgain(envelope);
      this.#status = "performing";
      return "unchanged";
    }
    const before = this.#snapshot as Snapshot;
    let stored: Stored;
    try {
      stored = this.behaviour.encode(step.state);
      const body = step.carries?.body;
      // Decoding a cached kind is expensive, and its body is the large part.
      if (body !== undefined || !this.behaviour.cached) {
        this.host.assertReadable(before, stored, body);
      }
    } catch (error) {
      return void this.#crashed(envelope, error);
    }
    this.#status = "committing";
    const transition = this.#transition = transitionOf(before, {
      epoch,
      nextVersion: this.#nextVersion,
      stored,
      step,
      needsRoom: envelope.needsRoom || step.needsRoom,
    });
    if (this.#blank === "assumed") this.host.insert(before, transition);
    if (this.#unstored === undefined) {
      this.#onAnswer = this.#prepareWakeUps(transition, envelope.message);
      return transition;
    }
    return void this.#unstored({
      transition,
      member: this,
      notApplied: (why) => this.#notApplied(why),
    });
  }

  #prepareWakeUps(write: Transition, message: Message): ((isApplied: boolean) => void) | undefined {
    const entry = this.#entryIfNewlyDue(write);
    const inserts = write.carries?.inserts;
    if (entry === undefined && inserts === undefined) return undefined;
    const isNew = (draft: Draft) => this.behaviour.insertsNewId?.(message, draft) === true;
    const wakeAhead = (wake: () => void) => {
      if (this.#status !== "committing" || this.#retiring || this.#mailbox.size > 0) return;
      this.#awaitsWakeUp = true;
      wake();
      this.#awaitsWakeUp = false;
      return this.#ahead?.decided?.write;
    };
    return this.host.prepareWakeUps({
      member: this,
      entry,
      inserts: inserts ?? [],
      isNew,
      wakeAhead,
    });
  }

  /** Not after work of its own, such as an attempt: the effects of its end decide who may have the actor next. */
  #entryIfNewlyDue({ id, index: { wakeAtMs, lane, rank } }: Transition): DueEntry | undefined {
    if (wakeAtMs === null || !this.behaviour.wakesEarly) return undefined;
    const nowMs = this.host.clock.wallMs();
    const wasDue = (this.#snapshot!.index.wakeAtMs ?? Infinity) <= nowMs;
    if (wakeAtMs > nowMs || wasDue || this.behaviour.resident?.(this.#state!)) return undefined;
    return { id, wakeAtMs, lane, rank };
  }

  /** (system.C8) */
  #decideAhead(wakeUp: Message): WakeUpAhead<State, Message, Reply, Effect>["decided"] {
    const [{ state }, first] = [this.#step!, this.#transition!];
    const version = this.#nextVersion + 1;
    if (this.#versionAfter(wakeUp) > version) return undefined;
    try {
      const context = this.host.context(this.id, version, this.host.clock.wallMs());
      const step = this.behaviour.receive(state, wakeUp, context);
      if (step.state === state || step.carries || step.needsRoom) return undefined;
      const stored = this.behaviour.encode(step.state);
      this.host.assertReadable(this.#snapshot!, stored, first.carries?.body);
      return { step, write: withNextChange(first, stored) };
    } catch {
      return undefined; // It will crash again afterwards, and then be supervised.
    }
  }

  /** Ends a wake-up whose cause was not stored, or not for this cell. */
  #dropAhead(): void {
    const ahead = this.#ahead;
    this.#ahead = undefined;
    ahead?.envelope.settle({ kind: "missing" });
  }

  applied(): Move | undefined {
    this.#onAnswer?.(this.#status === "committing");
    if (this.#status !== "committing") {
      this.#dropAhead();
      return void this.#envelope!.settle({ kind: "unknown" });
    }
    const before = this.#snapshot as Snapshot;
    const { head, index, carries } = this.#transition!;
    const { id, shard, kind, createdAtMs } = before;
    const version = this.#nextVersion;
    const body = carries?.body ?? this.#step!.carries?.bodyInMemory ?? before.body;
    const after: Snapshot = { id, shard, kind, version, createdAtMs, index, head, body };
    this.#snapshot = after;
    this.#blank = "tried";
    this.#unstored = undefined;
    this.#state = this.#step!.state;
    this.#status = "performing";
    return { before, after, inserted: carries?.inserts };
  }

  refused(outcome: Refusal | Fault): void {
    this.#onAnswer?.(false);
    const envelope = this.#envelope!;
    const mayBeStored = outcome instanceof Fault && outcome.ambiguous;
    if (!mayBeStored || this.#status !== "committing") this.#dropAhead();
    if (this.#status !== "committing") return envelope.settle(afterDrop(outcome));
    if (outcome instanceof Fault) return this.#faulted(envelope, outcome);
    if (outcome.kind === "fenced") return this.#fenced(envelope);
    this.#handleAgain(envelope); // Another writer moved or deleted it.
  }

  /** In order, now that the state is committed (actor.B2). What speaks to this actor meanwhile waits (actor.B1). */
  perform(): void {
    for (const effect of this.#step!.effects) {
      try {
        this.host.perform(effect, this.#snapshot as Snapshot);
      } catch (error) {
        // What is committed stays; the other effects are none the worse for it.
        this.host.crashed(this.id, { directive: { kind: "resume", setAside: false }, error });
      }
    }
  }

  reply(): "applied" | void {
    const { settle } = this.#envelope!;
    const { reply, repliedBody: body } = this.#step!;
    const snapshot = this.#snapshot as Snapshot;
    this.#envelope =
      this.#readFor =
      this.#step =
      this.#transition =
      this.#onAnswer =
        undefined;
    settle({
      kind: "handled",
      reply,
      snapshot: body === undefined ? snapshot : { ...snapshot, body },
    });
    if (this.#ahead !== undefined && this.#takeAhead(this.#ahead)) return "applied";
    if (this.#status === "performing") this.#status = "ready";
    this.#goOn();
  }

  /** True: the wake-up is the message under way now, and its change is stored (system.C8). */
  #takeAhead({ envelope, decided }: WakeUpAhead<State, Message, Reply, Effect>): boolean {
    this.#ahead = undefined;
    if (this.#status !== "performing") envelope.settle({ kind: "busy" });
    else if (decided === undefined) this.#mailbox.putBack(envelope);
    else {
      const { carries: _, ...write } = decided.write;
      this.#envelope = envelope;
      this.#step = decided.step;
      this.#transition = write;
      this.#nextVersion++;
      this.#status = "committing";
    }
    return this.#status === "committing";
  }

  #versionAfter(message: Message): number {
    const { version, createdAtMs } = this.#snapshot as Snapshot;
    const { server } = this.host;
    if (server === undefined || !this.behaviour.needsUnusedVersion?.(message)) return version + 1;
    return Math.max(version + 1, beyondLostVersions(createdAtMs, server.intactSinceMs));
  }

  /** Nothing has happened to the message under way, and nothing will. */
  #refuse(outcome: MessageOutcome<Reply> = { kind: "busy" }): void {
    if (this.#status !== "gone") this.#status = "ready";
    this.#envelope!.settle(outcome);
    this.#goOn();
  }

  /** True once for a message that must not be answered from a state that may be out of date (system.C5). */
  #mustReadAgain(envelope: Envelope<Message, Reply>): boolean {
    if (this.#blank === "assumed") return true; // (system.C7)
    if (this.#readFor === envelope || this.#unstored) return false;
    const isDoubted = this.behaviour.mayBeOutdated?.(this.#state as State, envelope.message);
    if (!isDoubted && this.host.hasValidLease()) return false;
    this.#readFor = envelope;
    return true;
  }

  /** Handles the message again, on the committed state. */
  #handleAgain(envelope: Envelope<Message, Reply>): void {
    this.#mailbox.putBack(envelope);
    this.#reload();
  }

  /** Waits for the next round if there is a message, and otherwise leaves unless it must stay. */
  #goOn(): void {
    if (this.#status !== "ready") return;
    if (this.#retiring) return this.drop();
    if (this.#unstored && !this.#isListed) return this.#forgetUnstored();
    if (this.#mailbox.size > 0) return this.#list();
    const state = this.#state as State;
    if (this.behaviour.resident?.(state) && !this.#mustGiveWay(state)) return;
    if (this.behaviour.wakesSoon?.(state)) this.host.keep(this.#snapshot!);
    const isCached = this.behaviour.cached ?? this.behaviour.isCached?.(state);
    this.#leave(isCached ? { snapshot: this.#snapshot!, state } : undefined);
  }

  #mustGiveWay(state: State): boolean {
    if (!this.behaviour.givesWay?.(state)) return false;
    return !this.host.mayStay(this, this.#snapshot!);
  }

  #list(): void {
    if (this.#isListed) return;
    this.#isListed = true;
    this.host.rounds.add(this);
  }

  #commitAgain(epoch: number): void {
    this.host.rounds.commit([this], [this.#transition = { ...this.#transition!, epoch }]);
  }

  #fenced(envelope: Envelope<Message, Reply>): void {
    const epoch = this.host.epochOf(this.shard);
    const refused = this.#transition!.epoch;
    // This node has re-acquired the shard meanwhile: it still owns it, under a newer epoch.
    if (epoch !== undefined && epoch !== refused) return this.#commitAgain(epoch);
    envelope.settle({ kind: "busy" });
    this.host.fenced(this.shard, refused);
  }

  #faulted(envelope: Envelope<Message, Reply>, fault: Fault): void {
    if (fault.ambiguous) return this.#recover(envelope);
    if (fault.cause instanceof InvariantError) return this.#crashed(envelope, fault);
    if (fault.code === "full" && this.#transition!.needsRoom) {
      const risk = riskOf(fault);
      return this.#refuse({ kind: "busy", isFull: true, ...risk && { risk } }); // (system.C2)
    }
    if (envelope.lane === "user") return this.#refuse();
    const again = () => {
      const epoch = this.host.epochOf(this.shard);
      if (this.#status === "committing" && epoch !== undefined) this.#commitAgain(epoch);
      else envelope.settle({ kind: "busy" });
    };
    if (fault.retryable) this.host.retryLater(again);
    // An operator has to act.
    else this.host.clock.after(STORE_RETRY_MAX_MS, again);
  }

  /** Finds out whether a write of unknown outcome was applied, then continues from there (system.C3). */
  #recover(envelope: Envelope<Message, Reply>): void {
    const write = this.#ahead?.decided?.write ?? this.#transition!;
    const { expectedVersion, skippedVersions = 0, head, carries } = write;
    const body = carries?.body ?? this.#step!.carries?.bodyInMemory;
    this.#status = "recovering";
    this.host.readBehindFence(this.id, this.shard, (snapshot) => {
      if (snapshot === "unread" || this.#status !== "recovering") {
        this.drop();
        this.#dropAhead();
        return envelope.settle({ kind: "unknown" });
      }
      // A later owner may have made the same head with another body, such as by adding another item to a list.
      const isSame = snapshot?.head === head && snapshot.body === (body ?? snapshot.body);
      if (isSame && snapshot.version === expectedVersion + 1 + skippedVersions) {
        this.#status = "committing";
        return this.host.rounds.applied([this]);
      }
      this.#dropAhead();
      if (this.#unstored) return this.#abandon(envelope);
      // Another write came since, perhaps over this one: a user's request must not be carried out twice.
      const unsure = (snapshot?.version ?? 0) > expectedVersion + 1;
      if (unsure && envelope.lane === "user") envelope.settle({ kind: "unknown" });
      // This write may be why the actor is gone. In the mailbox it could get `busy`, which says that nothing was done.
      else if (!snapshot && envelope.lane === "user") envelope.settle({ kind: "missing" });
      else this.#mailbox.putBack(envelope);
      if (this.#retiring) return this.drop();
      this.#status = "loading";
      this.loaded(snapshot);
    });
  }

  #crashed(envelope: Envelope<Message, Reply> | undefined, error: unknown): void {
    // It will crash again once it is stored, and then be supervised.
    if (this.#unstored) return this.#abandon(envelope ?? this.#mailbox.take()!);
    if (envelope) envelope.crashes++;
    const { directive, history } = supervise(this.#restarts, {
      nowMs: this.host.clock.monotonicMs(),
      during: envelope ? "message" : "load",
      messageCrashes: envelope?.crashes ?? 0,
    });
    this.#restarts = history;
    this.host.crashed(this.id, { directive, error });
    this.#applyDirective(directive, envelope, error);
  }

  #applyDirective(
    directive: Directive,
    envelope: Envelope<Message, Reply> | undefined,
    error: unknown,
  ): void {
    switch (directive.kind) {
      case "resume":
        if (envelope) this.#toDeadLetters(envelope, "poison", error);
        if (!AT_WORK.has(this.#status)) return;
        this.#status = "ready";
        return this.#goOn();
      case "restart":
        if (envelope) this.#mailbox.putBack(envelope);
        this.#status = "resting";
        this.host.clock.after(
          directive.delayMs,
          () => this.#status === "resting" && this.#reload(),
        );
        return;
      case "stop":
      case "escalate":
        if (envelope) this.#toDeadLetters(envelope, "stopped", error);
        return this.#dismiss({ kind: "crashed" }, "stopped");
      default:
        return unreachable(directive);
    }
  }

  #reload(): void {
    if (this.#retiring) return this.drop();
    this.#status = "loading";
    this.host.load(this);
  }

  #toDeadLetters(
    envelope: Envelope<Message, Reply>,
    reason: "poison" | "stopped" | "no-such-actor",
    error: unknown,
  ): void {
    this.host.deadLetter(this.id, { message: envelope.message, reason, error });
    envelope.settle({ kind: "crashed" });
  }

  /** Ends the cell; every waiting envelope gets its outcome (system.C1). */
  #dismiss(settled: MessageOutcome<Reply>, letter: "stopped" | "no-such-actor" | null): void {
    if (this.#status === "gone") return;
    const waiting = this.#mailbox.drain();
    this.#leave();
    for (const envelope of waiting) {
      const isDone = letter === "no-such-actor" &&
        this.behaviour.isDoneIfMissing?.(envelope.message);
      if (letter && envelope.lane === "system" && !isDone) {
        this.host.deadLetter(this.id, { message: envelope.message, reason: letter, error: null });
      }
      envelope.settle(settled);
    }
  }

  #leave(idle?: IdleActor): void {
    this.#status = "gone";
    this.host.left(this, idle);
  }
}
