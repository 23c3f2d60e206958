/**
 * DeliveryQueue: hands the results of steps and waits to a handler in one order, which every replay repeats.
 *
 * Each result has a position: stored ones that of the job's history, new ones the next. They are delivered one at a
 * time, each in a turn of the event loop of its own, so that the handler has reacted to one before it gets the next.
 * Results that the handler doesn't ask for are passed over, so code may remove steps.
 *
 * Invariants: handler.DQ1. Of the results that are asked for, the one with the lowest position is delivered first.
 * handler.DQ2. No step takes a position while a report of waits is under way, and no report is made while a step's
 * result is: the node and the handler agree on what came first.
 * @module
 */
import { setImmediate as nodeSetImmediate } from "node:timers";
import { Promise } from "../attempt/primordials.ts";
import type { TakenSignals } from "./taken_signals.ts";
import { type Listeners, never, type Watcher } from "./watched.ts";

/** Tests of handlers may replace the timers later. */
const setImmediate = nodeSetImmediate;

/** Bluebird runs its callbacks in the next turn of the event loop, and needs another after each native promise. */
const LIBRARY_TURNS = 8;

interface Delivery {
  readonly position: number;
  /** Of its step or wait. Undefined: the history won't have it, or the handler doesn't get it. */
  readonly id: string | undefined;
  /** Null while its result is being stored. */
  deliver: (() => void) | null;
}

/** What the waits of an attempt hear of its deliveries. */
export interface DeliveryListener {
  /** Before each delivery. */
  onTurn(): void;
  /** Before the first result that is new since the job's suspension. */
  onResume(): void;
  /** There is nothing to deliver. */
  onQuiet(): void;
}

/** The queue's callbacks. They are its attempt's methods, so that a plain job pays for no closures. */
export interface DeliveryHost {
  /** Undefined until the attempt's first wait. */
  readonly waitsListener: DeliveryListener | undefined;
  /** Tells whether the running code is a step's. */
  readonly isInStep: boolean;
  /** The handler gets the result at this position. */
  onGiven(position: number): void;
}

export class DeliveryQueue implements Watcher {
  /** The next new position. */
  length: number;
  /** The tries of steps that have taken one. */
  appended = 0;
  /** Steps whose functions run, and items that are being sent. */
  working = 0;
  /** The attempt has ended while its handler was waiting: none of its code goes on. */
  isHalted = false;
  /** The attempt is about to end: running steps go on, but no other step or wait begins. */
  isClosed = false;
  isOver = false;
  /** The results that the handler has got, and the steps and waits that it has called outside of steps. */
  given = 0;
  uses = 0;
  /** `given` at the last of these calls. */
  givenAtLastUse = 0;
  /** For `CallOrder.after`. */
  after = "";
  /** Its position. A new error lies half a position before the next result. */
  #afterAt = -0.5;
  /** Set by the attempt's first `waitFor`. */
  signals: TakenSignals | undefined;
  /** Set while a report of waits is under way (handler.DQ2). */
  reporting: Promise<void> | undefined;
  readonly #host: DeliveryHost;
  /** Positions below this one are stored, and wait for requests to the node, as they did the first time. */
  readonly #replayedBelow: number;
  /** The delivery from which on the handler's code is new; undefined: it is. */
  #resumeAt: number | undefined;
  /** By position. */
  readonly #queue: Delivery[] = [];
  readonly #whenEmpty: (() => void)[] = [];
  readonly #whenReplayed: (() => void)[] = [];
  readonly nextTurn: (run: () => void) => void;
  /** The highest position that was delivered. */
  #reached = -1;
  /** Likewise, of those that earlier attempts have stored. */
  #reachedStored = -1;
  readonly #storedLength: number;
  #requests = 0;
  #isScheduled = false;
  #turnsToSkip = 0;

  /** `length`: of the stored history. `resumeAt`: as in `StoredWaits`. `nextTurn`: the simulator has its own. */
  constructor(
    length: number,
    { host, resumeAt, nextTurn = setImmediate }: {
      readonly host: DeliveryHost;
      readonly resumeAt: number | undefined;
      readonly nextTurn: ((run: () => void) => void) | undefined;
    },
  ) {
    this.#host = host;
    this.nextTurn = nextTurn;
    this.length = this.#storedLength = length;
    this.#resumeAt = resumeAt;
    this.#replayedBelow = resumeAt === undefined ? 0 : length;
  }

  /** True while the handler repeats code that it ran before it was suspended. */
  get isReplaying(): boolean {
    return this.#resumeAt !== undefined;
  }

  /** The attempt has begun a wait. */
  get hasWaits(): boolean {
    return this.#host.waitsListener !== undefined;
  }

  /** True when nothing that `ctx` knows of will make the handler go on, except for waits. */
  get isIdle(): boolean {
    return this.working + this.#requests + this.#queue.length === 0;
  }

  /** Someone waits for {@link replayed}. */
  get isReplayAwaited(): boolean {
    return this.#whenReplayed.length > 0;
  }

  /** Tells whether the handler has got only results before `position` so far. */
  isBefore(position: number): boolean {
    return this.#reached < position;
  }

  /** Likewise, but new results don't count: a step that runs again may come before that position. */
  isReplayBefore(position: number): boolean {
    return this.#reachedStored < position;
  }

  /** The handler calls a step or wait. */
  used(): void {
    this.uses++;
    this.givenAtLastUse = this.given;
    this.signals?.used();
  }

  /** Resolves when it is the turn of `position` (handler.DQ1). */
  turnOf(position: number, id?: string): Promise<void> {
    return new Promise((deliver) => {
      this.#enqueue({ position, id, deliver });
      this.schedule();
    });
  }

  /** Resolves when the handler has got all results and answers that it has asked for, and has reacted to them. */
  replayed(): Promise<void> {
    this.schedule();
    return new Promise((resolve) => this.#whenReplayed.push(resolve));
  }

  /** Resolves in a later turn, when all results so far are delivered. */
  delivered(): Promise<void> {
    this.schedule();
    return new Promise((resolve) => this.#whenEmpty.push(resolve));
  }

  /** Gives a step's result the next position. Resolves when `store` has, and it is that position's turn. */
  async append(store: (position: number) => Promise<void>, id?: string): Promise<void> {
    while (this.reporting !== undefined) await this.reporting;
    const delivery: Delivery = { position: this.length++, id, deliver: null };
    this.appended++;
    this.#enqueue(delivery);
    try {
      await store(delivery.position);
    } catch (error) {
      this.#queue.splice(this.#queue.indexOf(delivery), 1);
      this.schedule();
      throw error;
    }
    if (!this.#isAlone(1)) {
      this.schedule();
      return await new Promise((deliver) => delivery.deliver = deliver);
    }
    this.#queue.pop();
    this.#reached = delivery.position;
    this.#resumeAt = undefined;
    this.given++;
    this.noteReceived(delivery);
    this.#host.onGiven(delivery.position);
  }

  /** Resolves when it is the turn of a step's error, after all results so far, with the position that it would have. */
  async afterAll(id?: string): Promise<number> {
    while (this.reporting !== undefined) await this.reporting;
    const { length } = this;
    if (this.#isAlone(0)) this.noteReceived({ position: length - 0.5, id });
    else await this.turnOf(length - 0.5, id);
    return length;
  }

  /** Sends the node another request of the handler, such as a checkpoint. The job isn't suspended meanwhile. */
  request<Answer>(send: () => Promise<Answer>): Promise<Answer> {
    if (this.isHalted) return never();
    const answer = send();
    const done = () => {
      this.#requests--;
      if (this.#queue.length + this.#whenReplayed.length > 0 || this.hasWaits) this.schedule();
    };
    this.#requests++;
    answer.then(done, done);
    return answer;
  }

  /** Runs `work` when every result so far is delivered, and lets no step take a position meanwhile (handler.DQ2). */
  async exclusively(work: () => Promise<void>): Promise<void> {
    while (this.reporting !== undefined || this.#queue.length > 0) {
      await (this.reporting ?? new Promise<void>((resolve) => this.#whenEmpty.push(resolve)));
    }
    const working = work();
    const done = () => {
      this.reporting = undefined;
      this.schedule();
    };
    this.reporting = working.then(done, done);
    await working;
  }

  listened(listeners: Listeners): void {
    if (!this.hasWaits) return;
    listeners.isInStep ||= this.#host.isInStep;
    this.schedule();
  }

  handedToLibrary(): void {
    this.#turnsToSkip = LIBRARY_TURNS;
  }

  /** Looks again in the next turn of the event loop. */
  schedule(): void {
    if (this.#isScheduled || this.isHalted) return;
    this.#isScheduled = true;
    this.nextTurn(() => {
      this.#isScheduled = false;
      if (this.#turnsToSkip === 0) return this.#deliverNext();
      this.#turnsToSkip--;
      this.schedule();
    });
  }

  /** A step that nothing can race with needs no turn of its own. */
  #isAlone(queued: number): boolean {
    return this.working === 1 && this.#queue.length === queued && !this.hasWaits &&
      !this.#isScheduled && this.#whenEmpty.length === 0;
  }

  /** What the handler calls from now on may be built on this. */
  noteReceived({ position, id }: Omit<Delivery, "deliver">): void {
    if (id === undefined || position < this.#afterAt) return;
    this.after = id;
    this.#afterAt = position;
  }

  #enqueue(delivery: Delivery): void {
    const before = this.#queue.findLastIndex(({ position }) => position <= delivery.position);
    this.#queue.splice(before + 1, 0, delivery);
  }

  #deliverNext(): void {
    if (this.isHalted) return;
    const waits = this.#host.waitsListener;
    waits?.onTurn();
    const next = this.#queue[0];
    if (next === undefined) {
      if (this.#requests === 0) this.#whenReplayed.splice(0).forEach((resolve) => resolve());
      if (this.#whenEmpty.length === 0) return waits?.onQuiet();
      return this.#whenEmpty.splice(0).forEach((resolve) => resolve());
    }
    const { position, deliver } = next;
    if (deliver === null || this.#requests > 0 && position < this.#replayedBelow) return;
    this.#queue.shift();
    this.#reached = Math.max(this.#reached, Math.ceil(position));
    if (position <= this.#storedLength - 1) {
      this.#reachedStored = Math.max(this.#reachedStored, position);
    }
    if (position >= (this.#resumeAt ?? Infinity) - 0.5) {
      this.#resumeAt = undefined;
      waits?.onResume();
    }
    this.given++;
    this.noteReceived(next);
    this.#host.onGiven(position);
    deliver();
    this.schedule();
  }
}
