/**
 * Cell: one actor in memory: its state, its mailbox, and the one message it is handling.
 *
 * Intuition: a cell is a small state machine around a pure reducer. It sends every change to the store, waits, and only
 * then performs effects and replies (except for actor.B4); after any failure it returns to the committed state.
 *
 * States: loading → ready → committing → performing → ready; committing → recovering (outcome unknown) → performing or
 * loading; committing → loading (conflict); any → resting (restart) → loading; any → gone (idle, stopped, shard lost).
 * Invariants: actor.B1–actor.B4 (behaviour.ts), supervision.V1–supervision.V3 (supervision), and
 *   system.C1. Every envelope gets exactly one outcome, whatever happens to the cell.
 *   system.C2. A definite fault changes nothing: a user's message is answered `busy`, a system message is tried again
 *     until the store takes it, whatever the fault; only a write that is itself a bug counts as a crash.
 *   system.C3. After an unknown outcome nothing is handled before the shard was re-acquired and the store read. If the
 *     outcome is still unknown, a user's message is answered `unknown`.
 *   system.C4. A cell that retires begins nothing more, but finishes the message under way, with its effects.
 * Not here: loading, batching, the meaning of timers (the host).
 * @module
 */
import type { Behaviour, Step, Stored } from "../actor/behaviour.ts";
import type { Envelope, MessageOutcome } from "../actor/envelope.ts";
import { Mailbox } from "../actor/mailbox.ts";
import { Fault, InvariantError, unreachable } from "../fault.ts";
import type { ActorId, ShardId } from "../ids.ts";
import { STORE_RETRY_MAX_MS } from "../limits.ts";
import type { Snapshot } from "../snapshot.ts";
import type { Transition, WriteOutcome } from "../store/port.ts";
import { type Directive, type RestartHistory, supervise } from "../supervision/policy.ts";
import { UNKNOWN_KIND, UnreadableRecord } from "../unreadable.ts";
import type { CellHost, IdleActor } from "./cell_host.ts";
import { afterDrop, type OwedStep, performAll, transitionOf } from "../actor/steps.ts";

type Status = "loading" | "ready" | "committing" | "recovering" | "performing" | "resting" | "gone";

const AT_WORK: ReadonlySet<Status> = new Set(["committing", "recovering", "performing"] as const);

/** One active actor. The types of its kind are known to the code that registered it. */
export class Cell<State, Message, Reply, Effect> {
  readonly #mailbox = new Mailbox<Envelope<Message, Reply>>();
  #status: Status = "loading";
  #snapshot: Snapshot | undefined;
  #state: State | undefined;
  #restarts: RestartHistory = [];
  #reread = false;
  #retiring = false;
  #isFresh = false;
  #owed: OwedStep<State, Message, Reply, Effect> | null = null;

  constructor(
    readonly id: ActorId,
    readonly shard: ShardId,
    private readonly behaviour: Behaviour<State, Message, Reply, Effect>,
    private readonly host: CellHost<Effect>,
  ) {}

  get kind(): string {
    return this.behaviour.kind;
  }

  /** Accepts a message; false when there is no room at its priority. Handles it at once when nothing else is under way. */
  offer(envelope: Envelope<Message, Reply>): boolean {
    if (!this.#mailbox.offer(envelope.lane, envelope)) return false;
    this.#run();
    return true;
  }

  /** The host's answer to `load`: the committed snapshot, or undefined when there is none. */
  loaded(snapshot: Snapshot | undefined, isFresh = false, state?: unknown): void {
    if (this.#status !== "loading") return;
    this.#isFresh = isFresh;
    if (snapshot?.kind === UNKNOWN_KIND) {
      return this.#unreadable(snapshot, new UnreadableRecord(this.id, `a valid ${this.kind}`));
    }
    // An actor of another kind counts as missing, and must not crash because of this message.
    if (snapshot?.kind !== this.behaviour.kind) return this.#absent();
    try {
      this.#state = state as State ?? this.behaviour.decode(snapshot);
    } catch (error) {
      if (error instanceof Fault && error.code === "corrupt") {
        return this.#unreadable(snapshot, error);
      }
      return this.#crashed(undefined, error);
    }
    this.#snapshot = snapshot;
    this.#status = "ready";
    this.#run();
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
    if (AT_WORK.has(this.#status)) return;
    if (this.#owed === null) this.drop();
    else this.commitOwed();
  }

  commitOwed(): void {
    const owed = this.#owed;
    if (owed === null || this.#status !== "ready") return;
    this.#owed = null;
    this.#write(owed.envelope, owed.step);
  }

  #run(): void {
    while (this.#status === "ready") {
      if (this.#retiring) return this.retire();
      const envelope = this.#mailbox.take();
      if (!envelope) break;
      this.#handle(envelope);
    }
    if (this.#status !== "ready" || this.behaviour.resident?.(this.#state as State)) return;
    if (this.behaviour.wakesSoon?.(this.#state as State)) this.host.keep?.(this.#snapshot!);
    this.#leave(this.behaviour.cached && { snapshot: this.#snapshot!, state: this.#state });
  }

  #handle(envelope: Envelope<Message, Reply>): void {
    const snapshot = this.#snapshot as Snapshot;
    if (this.host.epochOf(this.shard) === undefined) return envelope.settle({ kind: "busy" });
    if (this.#owed !== null && !this.behaviour.concludes?.(envelope.message)) {
      this.#mailbox.putBack(envelope); // What it sees must be committed (actor.B4).
      return this.commitOwed();
    }
    let step: Step<State, Reply, Effect>;
    try {
      const context = this.host.context(this.id, snapshot.version + 1, this.#isFresh);
      step = this.behaviour.receive(this.#state as State, envelope.message, context);
    } catch (error) {
      return this.#crashed(envelope, error);
    }
    if (step.state === this.#state) return this.#perform(envelope, step, snapshot);
    this.#isFresh = false;
    if (step.provisional && step.carries === undefined) return this.#goAhead(envelope, step);
    this.#write(envelope, step);
  }

  /** Lets the first effect of a provisional step out; the commit, and whoever waits for it, follow (actor.B4). */
  #goAhead(envelope: Envelope<Message, Reply>, step: Step<State, Reply, Effect>): void {
    this.#state = step.state;
    this.#owed = { envelope, step: { ...step, effects: step.effects.slice(1) } };
    this.host.commitLater(this);
    this.#letOut(step.effects.slice(0, 1), this.#snapshot as Snapshot);
  }

  /** Has the store take what a step made of the committed state. */
  #write(envelope: Envelope<Message, Reply>, step: Step<State, Reply, Effect>): void {
    const epoch = this.host.epochOf(this.shard) as number;
    let stored: Stored;
    try {
      stored = this.behaviour.encode(step.state);
      const before = this.#snapshot as Snapshot;
      const body = step.carries?.body;
      // Decoding a cached kind is expensive, and its body is the large part.
      if (body !== undefined || !this.behaviour.cached) {
        this.host.assertReadable(before, stored, body);
      }
    } catch (error) {
      return this.#crashed(envelope, error);
    }
    this.#status = "committing";
    this.#commit(envelope, step, transitionOf(this.#snapshot as Snapshot, { epoch, stored, step }));
  }

  #commit(
    envelope: Envelope<Message, Reply>,
    step: Step<State, Reply, Effect>,
    transition: Transition,
  ): void {
    this.host.commit(transition, (outcome) => {
      if (this.#status !== "committing") return envelope.settle(afterDrop(outcome));
      if (outcome instanceof Fault) return this.#faulted(envelope, step, transition, outcome);
      this.#committed(envelope, step, transition, outcome);
    });
  }

  #committed(
    envelope: Envelope<Message, Reply>,
    step: Step<State, Reply, Effect>,
    transition: Transition,
    outcome: WriteOutcome,
  ): void {
    switch (outcome.kind) {
      case "applied":
        this.#applied(envelope, step, transition);
        return this.#run();
      case "fenced":
        return this.#fenced(envelope, step, transition);
      case "conflict":
      case "missing":
      case "exists":
        // Another writer moved or deleted it: handle the message again, on the committed state.
        this.#takeBack(envelope);
        return this.#reload();
      default:
        return unreachable(outcome);
    }
  }

  #fenced(
    envelope: Envelope<Message, Reply>,
    step: Step<State, Reply, Effect>,
    transition: Transition,
  ): void {
    const epoch = this.host.epochOf(this.shard);
    // This node has re-acquired the shard meanwhile: it still owns it, under a newer epoch.
    if (epoch !== undefined && epoch !== transition.epoch) {
      return this.#commit(envelope, step, { ...transition, epoch });
    }
    envelope.settle({ kind: "busy" });
    this.host.fenced(this.shard, transition.epoch);
  }

  #applied(
    envelope: Envelope<Message, Reply>,
    step: Step<State, Reply, Effect>,
    transition: Transition,
  ): void {
    const before = this.#snapshot as Snapshot;
    const after: Snapshot = {
      ...before,
      version: before.version + 1,
      head: transition.head,
      body: transition.carries?.body ?? before.body,
      index: transition.index,
    };
    this.#snapshot = after;
    this.#state = step.state;
    this.host.moved(before, after);
    const { inserts = [] } = transition.carries ?? {};
    if (inserts.length > 0) this.host.inserted(inserts);
    const owed = this.#owed;
    this.#owed = null;
    // Concluded: its own version was never committed.
    if (owed !== null) this.#perform(owed.envelope, owed.step, before);
    this.#perform(envelope, step, after);
  }

  /** Performs the reducer's effects, in order, now that its state is committed (actor.B2). */
  #perform(
    envelope: Envelope<Message, Reply>,
    step: Step<State, Reply, Effect>,
    snapshot: Snapshot,
  ): void {
    const answer = () => envelope.settle({ kind: "handled", reply: step.reply, snapshot });
    this.#letOut(step.effects, snapshot, answer);
  }

  /** What speaks to this actor meanwhile is handled afterwards (actor.B1). */
  #letOut(effects: readonly Effect[], snapshot: Snapshot, answer?: () => void): void {
    this.#status = "performing";
    performAll(effects, { id: this.id, host: this.host, snapshot });
    answer?.();
    if (this.#status === "performing") this.#status = "ready";
  }

  #faulted(
    envelope: Envelope<Message, Reply>,
    step: Step<State, Reply, Effect>,
    transition: Transition,
    fault: Fault,
  ): void {
    if (fault.ambiguous) return this.#recover(envelope, step, transition);
    if (fault.cause instanceof InvariantError) return this.#crashed(envelope, fault);
    if (envelope.lane === "user") {
      this.#status = "ready";
      envelope.settle({ kind: "busy" });
      return this.#run();
    }
    const again = () => {
      const epoch = this.host.epochOf(this.shard);
      if (this.#status !== "committing" || epoch === undefined) {
        return envelope.settle({ kind: "busy" });
      }
      this.#commit(envelope, step, { ...transition, epoch });
    };
    if (fault.retryable) this.host.retryLater(again);
    // An operator has to act.
    else this.host.clock.after(STORE_RETRY_MAX_MS, again);
  }

  /** Finds out whether a write of unknown outcome was applied, then continues from there (system.C3). */
  #recover(
    envelope: Envelope<Message, Reply>,
    step: Step<State, Reply, Effect>,
    transition: Transition,
  ): void {
    this.#status = "recovering";
    this.host.readBehindFence(this.id, this.shard, (snapshot) => {
      if (this.#status !== "recovering") return envelope.settle({ kind: "unknown" });
      const applied = snapshot?.version === transition.expectedVersion + 1 &&
        snapshot.head === transition.head;
      const isAhead = step.provisional === true || this.#owed !== null;
      if (applied) this.#applied(envelope, step, transition);
      // Its effect was performed: only the write is repeated.
      else if (isAhead && snapshot?.version === transition.expectedVersion) {
        return this.#write(envelope, step);
      } else {
        // Another write came since, perhaps over this one: a user's request must not be carried out twice.
        const unsure = (snapshot?.version ?? 0) > transition.expectedVersion + 1;
        if (unsure && envelope.lane === "user") envelope.settle({ kind: "unknown" });
        else this.#takeBack(envelope);
        this.#status = "loading";
        return this.loaded(snapshot);
      }
      this.#run();
    });
  }

  #crashed(envelope: Envelope<Message, Reply> | undefined, error: unknown): void {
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
        if (this.#status !== "committing") return;
        this.#status = "ready";
        return this.#run();
      case "restart":
        if (envelope) this.#takeBack(envelope);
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

  /** It is handled again, on what is committed, and before it what was only provisional. */
  #takeBack(...envelopes: Envelope<Message, Reply>[]): void {
    this.#mailbox.putBack(...(this.#owed === null ? [] : [this.#owed.envelope]), ...envelopes);
    this.#owed = null;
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
    this.#takeBack();
    const waiting = this.#mailbox.drain();
    this.#leave();
    for (const envelope of waiting) {
      if (letter && envelope.lane === "system") {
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
