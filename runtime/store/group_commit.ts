/**
 * GroupCommit: gathers writes into batches, one durable commit each.
 *
 * Intuition: a commit costs a disk's sync whether it carries one write or five hundred. While the
 * store is busy, writes gather; when it has room, all that gathered goes at once. An idle store is
 * given a write without delay, so batching costs no latency when there is nothing to gain; a busy one
 * gets the next batch ahead only if it is worth a commit of its own. A commit that is on its way doesn't
 * keep the store busy, so commits are pipelined: the longer the round trip, the more of them. Under load, the first
 * request of a turn of the event loop doesn't get a commit of its own: it waits for the others that have already arrived.
 *
 * Invariants:
 *   store.G1. Writes reach the store in the order of their submission.
 *   store.G2. Every submitted write is answered exactly once, with its outcome or with the fault of its batch.
 *   store.G3. A batch has at most as many writes as the store likes and, unless it is a single one, `BATCH_BYTES_MAX`
 *       bytes. As many batches as the pipeline is deep may be unanswered, and one more if it has at least
 *       `BATCH_BEHIND_WRITES_MIN` writes. None follows `BATCHES_IN_FLIGHT_MAX` or more that have `BATCH_BYTES_MAX` together.
 *   store.G4. At most `WRITES_PENDING_MAX` writes are unanswered; the next one gets `overloaded` at once.
 *   store.G5. `quiet` waits for what was submitted before it and for nothing else.
 *   store.G6. Deferrable writes get a commit of their own only after `DEFERRED_WRITE_MS` without a commit, or for
 *       `idle` and `quiet`.
 *   store.G7. A write with `staysWithNext` is in one batch with the next write of its list. For the bytes of store.G3,
 *       the two are a single one.
 * Not here: what an outcome means; that a `timeout` leaves it unknown is its receiver's business.
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import { Fault, InvariantError } from "../fault.ts";
import {
  BATCH_BEHIND_WRITES_MIN,
  BATCH_BYTES_MAX,
  BATCH_WRITES_MAX,
  BATCHES_IN_FLIGHT_MAX,
  DEFERRED_WRITE_MS,
  PIPELINE_DEPTH_MAX,
  PIPELINE_STEP_MS,
  WRITES_PENDING_MAX,
} from "../limits.ts";
import { pushed } from "../memory/short_lists.ts";
import { bytesOf, needsRoom, writesOf } from "./batch.ts";
import type { Store, Write, WriteOutcome } from "./port.ts";

/** Takes the outcome of one write. It is called once, must not throw, and may submit more. */
export type WriteDone = (outcome: WriteOutcome | Fault) => void;

/** The same for those writes of a list that were answered together: the items that they belong to, and their outcomes. */
export type WritesDone<Item> = (
  items: readonly Item[],
  outcomes: readonly (WriteOutcome | Fault)[],
) => void;

export function isApplied(outcome: WriteOutcome | Fault): outcome is { readonly kind: "applied" } {
  return !(outcome instanceof Fault) && outcome.kind === "applied";
}

/** Counters since the start. */
export interface GroupCommitCounters {
  /** Batches handed to the store. */
  readonly batches: number;
  /** Writes in them. */
  readonly writes: number;
}

/**
 * A class, because after a bulk insert V8 would allocate such a literal in the old generation, where each would keep its
 * actor alive.
 */
class Waiting {
  readonly bytes: number;
  /** How many writes it counts as. */
  readonly weight: number;

  constructor(
    readonly number: number,
    readonly write: Write,
    readonly item: unknown,
    readonly done: WritesDone<never>,
  ) {
    this.bytes = bytesOf(write);
    this.weight = writesOf(write);
  }
}

function staysWithNext({ write }: Waiting): boolean {
  return write.kind === "insert" && write.staysWithNext === true;
}

/** The part of a store that is used. */
type Committing = Pick<Store, "apply" | "commitWritesMax" | "pipelineDepth">;

export interface CommitTiming {
  /** How long the way to the store and back takes. */
  readonly roundTripMs: () => number;
  /** Calls `act` once the input that has already arrived is handled; absent: no write waits for that. */
  readonly afterInput?: (act: () => void) => void;
}

export interface CommitOptions extends CommitTiming {
  readonly clock: Pick<Clock, "after">;
  /** Called for every batch that has changed something; it must not throw. */
  readonly committed: () => void;
  /** Called in place of `faulted` if a full store has refused only transitions that need room; it must not throw. */
  readonly heldBack?: (fault: Fault) => void;
}

/** The one way in which a node's writes reach its store. */
export class GroupCommit {
  readonly #store: Committing;
  readonly #writesMax: number;
  readonly #faulted: (fault: Fault) => void;
  #queue: Waiting[] = [];
  #inFlight = 0;
  #bytesInFlight = 0;
  /** Batches that are being sent again in halves. */
  #searches = 0;
  #pending = 0;
  #scheduled = false;
  #awaitsInput = false;
  /** The latest batch had several writes. */
  #isLoaded = false;
  #batches = 0;
  #writes = 0;
  #onIdle: (() => void)[] = [];
  /** Writes ever submitted: each one's number. */
  #submitted = 0;
  /** The writes after this one are deferred, until the timer ends that (store.G6). */
  #urgentUpTo = 0;
  #deferral: Timer | undefined;
  /** Not a `Set`, whose discarded tables would keep batches in memory (churn_map.ts). */
  #underWay: (readonly Waiting[])[] = [];
  #onQuiet: { readonly upTo: number; readonly resolve: () => void }[] = [];

  /** `faulted` is called for every batch that the store refused; it must not throw. */
  constructor(
    store: Committing,
    faulted: (fault: Fault) => void,
    private readonly options: CommitOptions,
  ) {
    this.#store = store;
    this.#writesMax = Math.min(store.commitWritesMax ?? BATCH_WRITES_MAX, BATCH_WRITES_MAX);
    this.#faulted = faulted;
  }

  /** Writes submitted and not answered. */
  get pending(): number {
    return this.#pending;
  }

  get counters(): GroupCommitCounters {
    return { batches: this.#batches, writes: this.#writes };
  }

  /** Queues `write`; `done` gets its outcome. Overflow is answered before this returns (store.G4). */
  submit(write: Write, done: WriteDone): void {
    this.submitAll([done], [write], answerEach);
  }

  /** The same for a list, with a write for each item. */
  submitAll<Item>(items: readonly Item[], writes: readonly Write[], done: WritesDone<Item>): void {
    const taken = Math.min(writes.length, WRITES_PENDING_MAX - this.#pending);
    for (let at = 0; at < taken; at++) {
      this.#pending++;
      const waiting = new Waiting(++this.#submitted, writes[at]!, items[at], done);
      this.#queue = pushed(this.#queue, waiting);
      if (!isDeferrable(waiting.write)) this.#endDeferral();
      else if (this.#deferral === undefined) this.#defer();
      // The store can begin with a full batch while this turn makes the rest.
      const isFull = this.#queue.length === this.#writesMax;
      if (isFull && !staysWithNext(waiting)) this.#send();
    }
    if (taken > 0) this.#schedule();
    if (taken === writes.length) return;
    const message = `${WRITES_PENDING_MAX} writes are waiting for the store`;
    const fault = new Fault("store.apply", "overloaded", { message });
    const refused = items.slice(taken);
    done(refused, refused.map(() => fault));
  }

  /** Resolves when nothing is pending; at once if nothing is now. */
  idle(): Promise<void> {
    if (this.#pending === 0) return Promise.resolve();
    this.#sendDeferred();
    return new Promise((resolve) => this.#onIdle.push(resolve));
  }

  /** Resolves when every write that was submitted before is answered, whatever comes after. */
  quiet(): Promise<void> {
    if (this.#pending === 0) return Promise.resolve();
    this.#sendDeferred();
    return new Promise((resolve) => this.#onQuiet.push({ upTo: this.#submitted, resolve }));
  }

  /** The time counts from the end of the last commit, whose answer may lead to the next write. */
  #defer(): void {
    this.#deferral?.cancel();
    this.#deferral = this.options.clock.after(DEFERRED_WRITE_MS, () => {
      if (this.#inFlight === 0) this.#sendDeferred();
    });
  }

  #endDeferral(): void {
    this.#urgentUpTo = this.#submitted;
    this.#deferral?.cancel();
    this.#deferral = undefined;
  }

  #sendDeferred(): void {
    this.#endDeferral();
    this.#schedule();
  }

  /** Sending waits until the running code has ended, so that its writes go together. */
  #schedule(): void {
    if (this.#scheduled || !this.#worthSending()) return;
    this.#scheduled = true;
    Promise.resolve().then(() => {
      this.#scheduled = false;
      this.#sendOrGather();
    });
  }

  #sendOrGather(): void {
    const { afterInput } = this.options;
    const isSmall = this.#queue.length < BATCH_BEHIND_WRITES_MIN;
    if (afterInput === undefined || !this.#isLoaded || !isSmall) return this.#send();
    if (this.#awaitsInput) return;
    this.#awaitsInput = true;
    afterInput(() => {
      this.#awaitsInput = false;
      this.#send();
    });
  }

  #send(): void {
    while (this.#worthSending()) {
      const batch = this.#take();
      this.#inFlight++;
      this.#batches++;
      this.#isLoaded = batch.length > 1;
      this.#writes += batch.length;
      void this.#apply(batch);
    }
  }

  #apply(batch: Waiting[]): Promise<void> {
    this.#underWay = pushed(this.#underWay, batch);
    return this.#store.apply(batch.map(({ write }) => write)).then(
      (outcomes) => {
        if (outcomes.some(isApplied)) this.options.committed();
        this.#settle(batch, (at) => outcomes[at] as WriteOutcome);
      },
      (error: unknown) => this.#failed(batch, error),
    );
  }

  /** The pipeline takes whatever there is; behind a full one goes only what fills a commit of its own (store.G3). */
  #worthSending(): boolean {
    if (this.#searches > 0) return false; // (store.G1)
    const waiting = this.#queue.length;
    if (waiting === 0 || this.#queue[0]!.number > this.#urgentUpTo) return false; // (store.G6)
    if (this.#inFlight === 0) return true;
    if (this.#inFlight >= BATCHES_IN_FLIGHT_MAX && this.#bytesInFlight >= BATCH_BYTES_MAX) {
      return false;
    }
    return this.#inFlight < this.#pipelineDepth() + (waiting >= BATCH_BEHIND_WRITES_MIN ? 1 : 0);
  }

  #pipelineDepth(): number {
    const steps = Math.max(1, Math.floor(this.options.roundTripMs() / PIPELINE_STEP_MS));
    return Math.min(steps, this.#store.pipelineDepth?.() ?? 1, PIPELINE_DEPTH_MAX);
  }

  /** The next batch (store.G1, store.G3). */
  #take(): Waiting[] {
    let end = 0;
    let bytes = 0;
    let writes = 0;
    for (; end < this.#queue.length; end++) {
      const next = this.#queue[end] as Waiting;
      bytes += next.bytes;
      writes += next.weight;
      const full = writes > this.#writesMax || bytes > BATCH_BYTES_MAX;
      if (full && end > 0) {
        if (!staysWithNext(this.#queue[end - 1]!)) break;
        if (end > 1) { // (store.G7)
          this.#bytesInFlight -= this.#queue[--end]!.bytes;
          break;
        }
      }
      this.#bytesInFlight += next.bytes;
    }
    const batch = this.#queue.slice(0, end);
    this.#queue = this.#queue.slice(end);
    return batch;
  }

  /**
   * A fault applies to the whole batch (store.G2), except that a full store refuses only what needs room: the other writes
   * are sent again (store.S9). A bug, or data that the store can't read, is the fault of one write: see {@link
   * #search}.
   */
  #failed(batch: Waiting[], error: unknown): Promise<void> | void {
    const isFault = error instanceof Fault;
    if ((!isFault || error.code === "corrupt") && batch.length > 1) return this.#search(batch);
    const fault = asFault(error);
    const isFull = fault.code === "full";
    const others = isFull ? batch.filter(({ write }) => !needsRoom(write)) : [];
    const refused = isFull ? batch.filter(({ write }) => needsRoom(write)) : [];
    // Clients may try for as long as the store is full, and must not keep workers and purges from the node.
    const isHeldBack = refused.length > 0 && refused.every(({ write }) => write.kind !== "insert");
    if (isHeldBack) this.options.heldBack?.(fault);
    else this.#faulted(fault);
    if (others.length === 0 || others.length === batch.length) {
      return this.#settle(batch, () => fault);
    }
    this.#inFlight++;
    this.#underWay = this.#underWay.filter((other) => other !== batch);
    const again = this.#apply(others);
    this.#settle(refused, () => fault);
    return again;
  }

  /**
   * Sends a batch again in halves, one after the other, until the write that caused the fault is alone; later writes
   * wait for it.
   */
  #search(batch: Waiting[]): Promise<void> {
    const middle = Math.ceil(batch.length / 2);
    const rest = batch.slice(middle);
    this.#inFlight++;
    this.#underWay = this.#underWay.filter((other) => other !== batch);
    this.#underWay.push(rest);
    this.#searches++;
    return this.#apply(batch.slice(0, middle)).then(() => this.#apply(rest)).finally(() => {
      this.#searches--;
      this.#send();
    });
  }

  /** Answers a batch (store.G2). The next one is sent first, so that the store works meanwhile. */
  #settle(batch: Waiting[], outcomeAt: (at: number) => WriteOutcome | Fault): void {
    this.#inFlight--;
    this.#underWay = this.#underWay.filter((other) => other !== batch);
    this.#pending -= batch.length;
    for (const { bytes } of batch) this.#bytesInFlight -= bytes;
    if (this.#deferral !== undefined) this.#defer();
    this.#send();
    answer(batch, outcomeAt);
    batch.length = 0; // The store's client may hold on to its call, and so to every actor in it.
    if (this.#onQuiet.length > 0) this.#tellQuiet();
    if (this.#pending > 0 || this.#onIdle.length === 0) return;
    const waiting = this.#onIdle;
    this.#onIdle = [];
    for (const resolve of waiting) resolve();
  }

  #tellQuiet(): void {
    let oldest = this.#queue[0]?.number ?? Infinity;
    for (const [first] of this.#underWay) oldest = Math.min(oldest, first?.number ?? Infinity);
    const due = this.#onQuiet.filter(({ upTo }) => upTo < oldest);
    this.#onQuiet = this.#onQuiet.filter(({ upTo }) => upTo >= oldest);
    for (const { resolve } of due) resolve();
  }
}

function isDeferrable(write: Write): boolean {
  return write.kind === "transition" && write.isDeferrable === true;
}

const answerEach: WritesDone<WriteDone> = (callbacks, outcomes) =>
  callbacks.forEach((done, at) => done(outcomes[at]!));

/** In their order; neighbours with the same receiver are answered together. */
function answer(batch: readonly Waiting[], outcomeAt: (at: number) => WriteOutcome | Fault): void {
  for (let at = 0; at < batch.length;) {
    const { done } = batch[at]!;
    let items: never[] = [];
    let outcomes: (WriteOutcome | Fault)[] = [];
    for (; at < batch.length && batch[at]!.done === done; at++) {
      items = pushed(items, batch[at]!.item as never);
      outcomes = pushed(outcomes, outcomeAt(at));
    }
    done(items, outcomes);
  }
}

/** A store rejects only with faults; anything else is a bug in the write. */
function asFault(error: unknown): Fault {
  if (error instanceof Fault) return error;
  const message = error instanceof Error ? error.message : String(error);
  const cause = error instanceof InvariantError ? error : new InvariantError(message);
  return new Fault("store.apply", "corrupt", { message, cause });
}
