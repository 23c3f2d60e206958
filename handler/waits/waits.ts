/**
 * Waits: the waits of one attempt: finds their stored outcomes, reports new ones, and suspends the job.
 *
 * When the handler awaits a wait and nothing else of it is under way, the attempt ends, and its promises never settle.
 * While steps run beside open waits, it asks the node for their outcomes instead.
 *
 * Invariants: handler.WT1. A wait gets only an outcome that was stored for the same kind, name, turn and check, unless
 * an operator has accepted the change.
 * handler.WT2. The errors of steps are stored before any wait that follows them, so that a replay takes the same way.
 * handler.WT3. An attempt that is bound to fail, or was told to stop, begins no wait.
 * Not here: the functions of `ctx` (wait_functions.ts), the order of results (delivery_queue.ts).
 * @module
 */
import { refusedWaits, suspension } from "../../actors/job/attempt/suspension.ts";
import {
  BACKOFF,
  NEW_WAITS_MAX,
  type NewWait,
  REVISION,
  type StoredWaits,
  WAIT_PAYLOAD_CHARS_MAX,
  type WaitAnswer,
  waitId,
  type WaitKey,
  type WaitOutcome,
  type WaitReport,
  type WaitRequest,
  type WaitTerms,
} from "../../actors/job/attempt/waits.ts";
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { failureOf } from "../attempt/failure.ts";
import { Map, Promise } from "../attempt/primordials.ts";
import type { ReplayGuard, Work } from "../replay/guard.ts";
import type { Warn } from "../replay/warnings.ts";
import { otherTerms, type ReplayMismatchError, unseenRace } from "../replay/mismatches.ts";
import type { Backoff } from "../steps/parts.ts";
import type { End } from "../steps/step_errors.ts";
import type { Steps } from "../steps/steps.ts";
import { type SignalWait, TakenSignals } from "./taken_signals.ts";
import { CallTurns } from "./call_turns.ts";
import { LostRaces, type Racer } from "./lost_races.ts";
import { keylessMarkOf, unheardMarkOf, withoutKey } from "../../actors/job/attempt/keys.ts";
import type { DeliveryListener, DeliveryQueue } from "./delivery_queue.ts";
import { Listeners, never, Watched } from "./watched.ts";

export interface WaitParts {
  readonly deliveries: DeliveryQueue;
  readonly steps: Steps;
  readonly guard: ReplayGuard;
  /** Ends the attempt, so that its job is held. */
  readonly hold: (error: ReplayMismatchError) => void;
  /** See `StepHost`. */
  readonly noteLateCall: (name: string) => void;
  readonly warn: Warn;
  readonly log: (...parts: readonly unknown[]) => void;
  readonly signal: () => AbortSignal;
  /** Rejects when the attempt is over. */
  readonly ask: (request: WaitRequest) => Promise<WaitAnswer>;
  /** Ends the attempt now. */
  readonly end: (outcome: AttemptOutcome) => void;
  /** Makes the attempt end like this, however its code ends. */
  readonly fail: (outcome: AttemptOutcome) => void;
  /** The outcome that the attempt is bound to have, if any. */
  readonly fate: () => AttemptOutcome | undefined;
  /** Starts a timer, and returns the function that cancels it. */
  readonly after: (ms: number, run: () => void) => () => void;
}

/** One use of a function of `ctx` that waits. */
export interface WaitCall<Value> extends Omit<WaitKey, "turn"> {
  /** What a stored wait must have to be this one. */
  readonly check?: string;
  /** For a call without a key: the check of its payload. */
  readonly payloadCheck?: (() => string) | undefined;
  /** Another check that fits. Called only if the stored one differs. */
  readonly formerCheck?: () => string | undefined;
  /** For a signal: the option `keylessSignals`. */
  readonly takesKeyless?: boolean;
  /** Set for a step's backoff, which goes on whether or not anyone listens to the step. */
  readonly backoff?: Pick<Backoff, "turn" | "listeners" | "isInPlace">;
  /** Called only if the wait is new. Null: it ends at once, without a result, and is not stored. */
  readonly terms: (key: WaitKey) => WaitTerms | Promise<WaitTerms | null>;
  /** What the handler gets; may throw. */
  readonly valueOf: (outcome: WaitOutcome) => Value;
}

/** A wait that the handler has begun, and whose outcome hasn't come. */
interface PendingWait {
  readonly listeners: Listeners;
  readonly work: Work;
  readonly isBackoff: boolean;
  /** The job isn't suspended meanwhile. */
  readonly isInPlace: boolean;
  readonly takesKeyless: boolean;
  readonly settle: (outcome: PlacedOutcome) => void;
  /** `DeliveryQueue.appended` when the handler began it. */
  readonly appended: number;
  /** Set until the node has it. */
  unsent: NewWait | undefined;
  /** Its items are being sent. */
  isPreparing: boolean;
}

type PlacedOutcome = StoredWaits["ended"][number];

export class Waits implements DeliveryListener {
  readonly #parts: WaitParts;
  readonly #ended = new Map<string, PlacedOutcome>();
  /** The checks of the waits that earlier attempts have left open. */
  readonly #open = new Map<string, string | undefined>();
  readonly #pending = new Map<string, PendingWait>();
  readonly #turns = new Map<string, number>();
  readonly #stored: StoredWaits | undefined;
  #callTurns: CallTurns | undefined;
  #races: LostRaces | undefined;
  #known: number;
  #signals: number;
  /** The last report that the node had no news for. */
  #answered = "";
  #cancelTimer: (() => void) | undefined;
  #mayAsk = true;
  /** The guard has yet to decide whether the waits may be reported. */
  #isGuarded = false;
  /** Set when the handler has returned. */
  #finished: (() => void) | undefined;

  constructor(stored: StoredWaits | undefined, parts: WaitParts) {
    this.#parts = parts;
    this.#stored = stored;
    for (const outcome of stored?.ended ?? []) this.#ended.set(outcome.id, outcome);
    for (const { id, check } of stored?.open ?? []) this.#open.set(id, check);
    this.#known = stored?.ended.length ?? 0;
    this.#signals = stored?.signals ?? 0;
  }

  use<Value>(call: WaitCall<Value>): Promise<Value> {
    const { deliveries, steps } = this.#parts;
    const listeners = call.backoff?.listeners ?? new Listeners(deliveries);
    const value = this.#begin(call, listeners);
    if (call.backoff !== undefined) return value;
    return Watched.of(steps.unwinding.unlessOver(call.name, value), listeners);
  }

  #begin<Value>(call: WaitCall<Value>, listeners: Listeners): Promise<Value> {
    const { deliveries, guard, hold } = this.#parts;
    this.#parts.noteLateCall(withoutKey(call.name));
    if (deliveries.isHalted || deliveries.isClosed) return never();
    const { kind, name, check, backoff, takesKeyless = false } = call;
    const key = backoff === undefined
      ? { kind, name, turn: this.#nextTurn(call) }
      : { kind, name: name + BACKOFF, turn: backoff.turn };
    const id = waitId(key);
    const stored = this.#ended.get(id);
    const isNew = stored === undefined && !this.#open.has(id);
    const storedCheck = stored === undefined ? this.#open.get(id) : stored.check;
    const fits = isNew || storedCheck === check || guard.isAccepted(key) ||
      storedCheck !== undefined && storedCheck === call.formerCheck?.();
    const ended = backoff === undefined ? this.#announce(key, listeners) : undefined;
    if (kind === "signal") this.#lookForUnseenRace(key, check!);
    const racer = kind === "signal" || kind === "sleep" && this.#stored?.lost !== undefined
      ? this.#beginRacer({ key, signal: check, takesKeyless, hasEnded: !!stored, listeners })
      : undefined;
    if (deliveries.isClosed) return never();
    if (!fits) { // (handler.WT1)
      hold(otherTerms(key));
      return never();
    }
    const signalWait = kind === "signal"
      ? (deliveries.signals ??= new TakenSignals()).begin({ signal: check!, listeners })
      : undefined;
    let settle: PendingWait["settle"] = () => {};
    const value = new Promise<WaitOutcome>((resolve) => {
      settle = (outcome) =>
        this.#deliver(outcome, signalWait, () => {
          ended?.(outcome.error === undefined ? "completed" : "failed");
          if (racer) this.#races!.deliver(racer, outcome);
          resolve(outcome);
        });
    }).then(call.valueOf);
    if (stored !== undefined) settle(stored);
    else {
      const isBackoff = backoff !== undefined;
      const wait = {
        listeners,
        work: isNew ? { kind, name } : { kind: "waiting" } as const,
        isBackoff,
        isInPlace: backoff?.isInPlace === true,
        takesKeyless,
        settle,
        appended: deliveries.appended,
        unsent: undefined,
        isPreparing: false,
      };
      this.#pending.set(id, wait);
      if (isNew) {
        this.#prepare(wait, { ...key, check, ...this.#parts.steps.orderOfCall() }, call.terms(key));
      }
    }
    deliveries.schedule();
    return value;
  }

  /** Tells whether an earlier attempt has begun the next use of this name. */
  hasBegun(kind: WaitKey["kind"], name: string): boolean {
    if (kind === "call") return this.#calls.hasStored(name);
    const id = waitId({ kind, name, turn: (this.#turns.get(`${kind}:${name}`) ?? 0) + 1 });
    return this.#ended.has(id) || this.#open.has(id);
  }

  get #calls(): CallTurns {
    const { ended = [], open = [] } = this.#stored ?? {};
    return this.#callTurns ??= new CallTurns([...ended, ...open], this.#parts.warn);
  }

  #nextTurn({ kind, name, check, payloadCheck }: WaitCall<unknown>): number {
    if (kind === "call") return this.#calls.take(name, check!, payloadCheck);
    const use = `${kind}:${name}`;
    const turn = (this.#turns.get(use) ?? 0) + 1;
    this.#turns.set(use, turn);
    return turn;
  }

  /**
   * Tells the other parts of the attempt that the handler begins a wait. That may close the attempt.
   * Returns the function to call at the wait's end.
   */
  #announce(key: WaitKey, listeners: Listeners): ((how: End) => void) | undefined {
    const { deliveries, steps, guard, hold } = this.#parts;
    const broken = guard.reach(key);
    if (broken !== undefined) return void hold(broken);
    deliveries.used();
    return steps.errors.waitBegins(key, listeners);
  }

  #beginRacer(racer: Racer): Racer {
    const { deliveries, log, guard, hold } = this.#parts;
    const doubt = (mismatch: ReplayMismatchError) => guard.accepts(mismatch) || hold(mismatch);
    (this.#races ??= new LostRaces(this.#stored, { deliveries, log, doubt })).begin(racer);
    return racer;
  }

  #lookForUnseenRace(key: WaitKey, signal: string): void {
    const { deliveries, hold } = this.#parts;
    if (deliveries.signals?.mayHaveLostUnseen(signal)) hold(unseenRace({ ...key, name: signal }));
  }

  #deliver(
    outcome: PlacedOutcome,
    wait: SignalWait | undefined,
    resolve: () => void,
  ): void {
    const { deliveries } = this.#parts;
    const { result: body, position, signalKey, byKey } = outcome;
    if (wait !== undefined && body !== undefined) {
      wait.taken = {
        body,
        position,
        ...(signalKey !== undefined && { signalKey }),
        ...(byKey && { byKey }),
      };
    }
    void deliveries.turnOf(position, outcome.id).then(() => {
      if (this.#finished !== undefined && wait !== undefined) return;
      if (wait?.taken !== undefined) deliveries.signals?.deliver(wait);
      resolve();
    });
  }

  /** Sends the node a request. If it is refused, the attempt fails, and this resolves with undefined. */
  async ask(request: WaitRequest): Promise<WaitAnswer | undefined> {
    if (this.#fate() !== undefined) return undefined; // (handler.WT3)
    try {
      const answer = await this.#parts.ask(request);
      if (answer.refusal === undefined) return answer;
      this.#parts.fail(refusedWaits(answer.refusal));
    } catch (error) {
      this.#parts.fail(failureOf(error));
    }
  }

  /** See {@link LostRaces.returned}. */
  returned(end: { readonly continues: boolean }): void {
    this.#races?.returned(end);
  }

  /** The handler has returned. Resolves when the detached children that it didn't await are created. */
  async finish(): Promise<void> {
    const { deliveries } = this.#parts;
    this.#finished = () => {};
    deliveries.signals?.used();
    // The answer may bring a signal, which is then unread.
    while (deliveries.reporting !== undefined) await deliveries.reporting;
    for (const [id, { unsent }] of this.#pending) {
      if (!isDetached(unsent)) this.#pending.delete(id);
    }
    this.#cancelTimer?.();
    if (this.#pending.size === 0) return;
    deliveries.schedule();
    await new Promise<void>((resolve) => this.#finished = resolve);
  }

  #prepare(
    wait: PendingWait,
    key: WaitKey & Pick<NewWait, "check" | "after">,
    terms: ReturnType<WaitCall<unknown>["terms"]>,
  ): void {
    if (!("then" in terms)) return void (wait.unsent = { ...key, ...terms });
    const { deliveries, fail } = this.#parts;
    wait.isPreparing = true;
    deliveries.working++;
    terms.then((ready) => {
      if (ready !== null) return void (wait.unsent = { ...key, ...ready });
      this.#pending.delete(waitId(key));
      wait.settle({ id: waitId(key), position: -1 });
    }, (error) => fail(failureOf(error))).then(() => {
      wait.isPreparing = false;
      deliveries.working--;
      deliveries.schedule();
    });
  }

  #fate(): AttemptOutcome | undefined {
    const { aborted, reason } = this.#parts.signal();
    return this.#parts.fate() ?? (aborted ? failureOf(reason) : undefined);
  }

  onTurn(): void {
    if (this.#finished === undefined) this.#races?.reacted();
  }

  onResume(): void {
    this.#races?.resumes();
  }

  /** Everything that has come is delivered: suspends the job, reports to the node, or lets the handler work. */
  onQuiet(): void {
    const { deliveries, steps } = this.#parts;
    if (deliveries.reporting !== undefined || this.#isGuarded && !deliveries.isClosed) return;
    if (deliveries.isReplaying) this.#races?.resumes();
    const waits = [...this.#pending.values()];
    const unsent = waits.flatMap(({ unsent }) => unsent ?? []);
    const fate = this.#fate();
    if (this.#finished !== undefined && (fate !== undefined || unsent.length === 0)) {
      return this.#finished();
    }
    const isWaiting = deliveries.isIdle && !deliveries.isClosed && this.#finished === undefined &&
      waits.some(({ listeners }) => listeners.interest === "awaited");
    if (fate !== undefined) { // (handler.WT3)
      const isStuck = isWaiting || waits.some(({ listeners }) => listeners.holdsUpStep);
      return isStuck ? this.#end(fate) : undefined;
    }
    const isOver = deliveries.isClosed && this.#finished === undefined;
    if (isOver && !waits.some(({ listeners }) => listeners.holdsUpStep)) return;
    if (waits.some(({ work }) => this.#waitsForGuard(work))) return;
    const isIdle = isWaiting && !waits.some(({ isInPlace }) => isInPlace);
    if (steps.writer.hasErrorsToStore && (isIdle || unsent.length > 0)) { // (handler.WT2)
      return this.#exclusively(() => steps.writer.storeErrors());
    }
    const report = this.#reportOf(unsent);
    // A signal in the mailbox, or a fan-out without items, is worth a request, because that saves a replay.
    const mayHaveSignal = this.#signals > 0 && this.#answered !== textOf(report) &&
      report.awaited.some((id) => id.startsWith("signal:"));
    const hasEmptyFanOut = unsent.some((wait) => wait.kind === "each" && wait.total === 0);
    if (isIdle && report.begin.length === unsent.length && !mayHaveSignal && !hasEmptyFanOut) {
      if (this.#parts.guard.maySuspend(report.awaited)) this.#end(suspension(report));
      return;
    }
    if (isIdle || unsent.length > 0 || this.#mayAsk && report.awaited.length > 0) {
      this.#exclusively(() => this.#report(report));
    }
  }

  #waitsForGuard(work: Work): boolean {
    const fits = this.#parts.guard.before(work);
    void fits?.then(() => this.#isGuarded = false);
    return this.#isGuarded = fits !== undefined;
  }

  #reportOf(unsent: readonly NewWait[]): WaitReport {
    let chars = 0;
    const begin = unsent.slice(0, NEW_WAITS_MAX).filter((wait) => {
      const fits = chars < WAIT_PAYLOAD_CHARS_MAX;
      if ("payload" in wait) chars += wait.payload.length + wait.request.length;
      return fits;
    });
    const awaited = [...this.#pending].flatMap(
      ([id, { listeners, isBackoff, unsent, isPreparing }]) => {
        const isLost = listeners.interest === "lost" && !isBackoff;
        return isLost || isPreparing || unsent && !begin.includes(unsent) ? [] : id;
      },
    );
    return {
      known: this.#known,
      begin: begin.map((wait) => this.#withStepsSince(wait)),
      awaited: awaited.flatMap((id) => [id, ...marksOf(id, this.#pending.get(id)!)]),
      revision: REVISION,
    };
  }

  /** A rerun from one of those steps keeps the wait. */
  #withStepsSince(wait: NewWait): NewWait {
    const { deliveries } = this.#parts;
    const stepsSince = deliveries.appended - this.#pending.get(waitId(wait))!.appended;
    return stepsSince > 0 ? { ...wait, stepsSince } : wait;
  }

  async #report(report: WaitReport): Promise<void> {
    const { deliveries, after } = this.#parts;
    this.#cancelTimer?.();
    const answer = await this.ask({ kind: "wait", ...report });
    if (answer === undefined) return;
    const { begun, ended = [], signals = 0, askInMs = 0 } = answer;
    for (const wait of begun ? report.begin : []) {
      const pending = this.#pending.get(waitId(wait));
      if (pending !== undefined) pending.unsent = undefined;
    }
    for (const outcome of ended) {
      const placed = { ...outcome, position: deliveries.length++ };
      this.#ended.set(outcome.id, placed);
      this.#pending.get(outcome.id)?.settle(placed);
      this.#pending.delete(outcome.id);
    }
    this.#known += ended.length;
    this.#signals = signals;
    this.#answered = textOf(report);
    this.#mayAsk = ended.length > 0;
    if (this.#mayAsk || this.#finished !== undefined) return;
    this.#cancelTimer = after(askInMs, () => {
      this.#mayAsk = true;
      deliveries.schedule();
    });
  }

  #exclusively(work: () => Promise<void>): void {
    const { deliveries, fail } = this.#parts;
    void deliveries.exclusively(() => work().catch((error) => fail(failureOf(error))));
  }

  #end(outcome: AttemptOutcome): void {
    this.#cancelTimer?.();
    this.#parts.deliveries.isHalted = true;
    this.#parts.end(outcome);
  }
}

function marksOf(id: string, { takesKeyless, isBackoff, listeners }: PendingWait): string[] {
  const isUnheard = listeners.interest === "none" && !isBackoff && /^(?:sleep|signal):/.test(id);
  return [...takesKeyless ? [keylessMarkOf(id)] : [], ...isUnheard ? [unheardMarkOf(id)] : []];
}

function isDetached(wait: NewWait | undefined): boolean {
  return wait?.kind === "call" && wait.detached === true;
}

function textOf({ known, awaited }: WaitReport): string {
  return `${known} ${awaited}`;
}
