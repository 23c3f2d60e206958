/**
 * RunningSteps: the tries outside of other steps that are not stored yet, and how long their attempt's end waits
 * for them. When it is told to stop they may never return, so what becomes of them is settled at once.
 * @module
 */
import { read } from "../attempt/error_report.ts";
import { JSON, Promise } from "../attempt/primordials.ts";
import { marksOf } from "../attempt/retry_classes.ts";
import type { Neighbours } from "../replay/patience.ts";
import type { Listeners } from "../waits/watched.ts";
import type { StepRetry } from "./options.ts";
import type { StepScope } from "./scope.ts";

/** How long a job without a timeout waits for steps after a failure, ms: one may be waiting for the failed one. */
const AFTER_FAILURE_MS = 600_000;
/** The part of the time until its timeout for which a job waits: a timeout would replace the handler's error. */
const PART_OF_TIME_LEFT = 0.9;
/** After this wait for a step the job's log names it, ms. */
const NOTICE_MS = 3_000;

interface Terms {
  readonly hasUndo: boolean;
  /** Those of the step's promise. */
  readonly listeners: Listeners;
  /** Undefined: the job's timeout uses up none of the step's tries. */
  readonly storeTimeout: ((error: Error, stored: () => void) => Promise<unknown>) | undefined;
}

interface Running extends Terms {
  readonly scope: StepScope;
  readonly ended: Promise<unknown>;
  /** The steps and children that had failed when it began. */
  readonly failuresBefore: number;
}

export interface RunningParts {
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
  readonly after: (ms: number, run: () => void) => () => void;
  readonly graceMs: number;
  /** When the attempt times out, unless it makes progress before; infinite: never. */
  readonly timeoutAtMs: () => number;
  readonly nowMs: () => number;
  readonly neighbours: Neighbours | undefined;
}

export class RunningSteps {
  readonly #parts: RunningParts;
  #running: Running[] = [];
  /** The tries that the job's timeout has failed, while they are being stored, and those that may yet need their undo. */
  readonly #late = new Set<Promise<unknown>>();
  /** All running tries, also inner ones, that the job's log hasn't named as left behind. */
  readonly #unnamed = new Set<StepScope>();
  readonly #timers = new Set<() => void>();
  #neighbours: Neighbours | undefined;
  #failures = 0;
  #hasHandlerEnded = false;

  constructor(parts: RunningParts) {
    const { signal } = this.#parts = parts;
    this.#neighbours = parts.neighbours;
    signal.addEventListener("abort", () => this.#aborted(signal.reason));
  }

  get isEmpty(): boolean {
    return this.#running.length === 0;
  }

  /** Returns the function to call when the try is stored, or won't be. */
  add(scope: StepScope, terms: Terms): () => void {
    this.#unnamed.add(scope);
    if (scope.outer !== undefined) return () => this.#unnamed.delete(scope);
    let resolve: ((_?: unknown) => void) | undefined;
    const ended = new Promise((given) => resolve = given);
    const running = { scope, ended, failuresBefore: this.#failures, ...terms };
    this.#running.push(running);
    if (this.#neighbours) this.#neighbours.steps++;
    return () => {
      if (resolve === undefined) return;
      this.#unnamed.delete(scope);
      this.#running = this.#running.filter((one) => one !== running);
      if (this.#neighbours) this.#neighbours.steps--;
      resolve();
      resolve = undefined;
    };
  }

  /** A step or a child has failed. */
  noteFailure(): void {
    this.#failures++;
  }

  /** Resolves when the steps are stored or have failed: all, or those that can be undone. Undefined: there are none. */
  settled(which: "all" | "undoable"): Promise<unknown> | undefined {
    const running = this.#running.filter(({ hasUndo }) => hasUndo || which === "all");
    if (running.length + this.#late.size === 0) return undefined;
    const ended = Promise.all([...running.map(({ ended }) => ended), ...this.#late]);
    return ended.then(() => this.#late.size > 0 ? this.settled(which) : undefined);
  }

  /** The result of this try is durable. */
  noteStored({ name, outer }: StepScope): void {
    if (!this.#hasHandlerEnded || outer !== undefined) return;
    this.#parts.log(
      `the step ${JSON.stringify(name)} was stored after its handler had ended. If the handler's ` +
        "clean-up has disturbed it, its result may be wrong: let all steps end before you clean up",
    );
  }

  /** Like `settled`, for a handler that has ended and leaves the steps without an undo behind. */
  finishUndoable(): Promise<unknown> | undefined {
    this.#noteWait([]);
    return this.settled("undoable");
  }

  /** The handler has ended, and its attempt waits for `wanted` and for the steps with an undo. */
  #noteWait(wanted: readonly Running[]): void {
    this.#hasHandlerEnded = true;
    const awaited = () => this.#running.filter((one) => one.hasUndo || wanted.includes(one));
    if (awaited().length === 0) return;
    this.#timers.add(this.#parts.after(NOTICE_MS, () => {
      for (const { scope } of awaited()) {
        this.#parts.log(
          `the handler has ended, but its attempt still waits for the step ${
            JSON.stringify(scope.name)
          }. If that step can wait for ever, give it a timeout`,
        );
      }
    }));
  }

  /**
   * Like `settled`, for a handler that has thrown: a step that lost a race doesn't count. Without a failure beside it,
   * a timer of the handler's own may have given up on it, so it gets only the grace period.
   */
  finish({ isRethrown }: { readonly isRethrown: boolean }): Promise<unknown> | undefined {
    const wanted = this.#running.filter((one) => !one.hasUndo && !one.listeners.hasLostRace);
    this.#noteWait(wanted);
    if (wanted.length === 0) return this.settled("undoable");
    const isPatient = isRethrown || wanted.some((one) => one.failuresBefore < this.#failures);
    const ended = Promise.all(wanted.map(({ ended }) => ended));
    const limited = isPatient
      ? this.#untilNearTimeout(ended)
      : this.#atMost(Math.min(this.#parts.graceMs, this.#roomMs), ended);
    return limited.then(() => this.settled("undoable")).then(() =>
      this.logLeftBehind(wanted.map(({ scope }) => scope))
    );
  }

  /** Names those of these tries in the job's log that are still running. */
  logLeftBehind(scopes: Iterable<StepScope> = this.#unnamed): void {
    for (const scope of scopes) {
      if (!this.#unnamed.delete(scope)) continue;
      this.#parts.log(
        `the step ${JSON.stringify(scope.name)} was still running when the attempt ended, so a ` +
          "retry runs it again",
      );
    }
  }

  /** A step with an undo has exceeded its own timeout. Resolves when `work` has ended, or the grace period. */
  awaitLate(work: Promise<unknown>): Promise<unknown> {
    const late: Promise<unknown> = this.#atMost(this.#parts.graceMs, work)
      .then(() => this.#late.delete(late));
    this.#late.add(late);
    return late;
  }

  /** The attempt has ended. */
  close(): void {
    if (this.#neighbours) this.#neighbours.steps -= this.#running.length;
    this.#neighbours = undefined;
    if (this.#timers.size > 0) this.#timers.forEach((cancel) => cancel());
  }

  get #roomMs(): number {
    const { timeoutAtMs, nowMs } = this.#parts;
    return Math.max(0, PART_OF_TIME_LEFT * (timeoutAtMs() - nowMs()));
  }

  /** Waits for `work` until shortly before the attempt's timeout, which progress may put off meanwhile. */
  async #untilNearTimeout(work: Promise<unknown>): Promise<void> {
    const { timeoutAtMs, signal } = this.#parts;
    let hasEnded = false;
    const ended = work.then(() => hasEnded = true);
    let atMs: number;
    do {
      atMs = timeoutAtMs();
      await this.#atMost(atMs === Infinity ? AFTER_FAILURE_MS : this.#roomMs, ended);
    } while (!hasEnded && !signal.aborted && timeoutAtMs() > atMs);
  }

  #atMost(ms: number, work: Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      const end = () => {
        cancel();
        this.#timers.delete(cancel);
        resolve();
      };
      const cancel = this.#parts.after(ms, end);
      this.#timers.add(cancel);
      work.then(end, end);
    });
  }

  toldToStop(scope: StepScope): void {
    if (!this.#running.some((one) => one.scope === scope && one.hasUndo)) return;
    this.#parts.log(
      `the step ${JSON.stringify(scope.name)} was told to stop while it was running. If it still ` +
        "takes effect, it is not undone unless this log says so",
    );
  }

  #aborted(reason: unknown): void {
    for (const { scope, storeTimeout } of this.#running.filter(({ scope }) => scope.isOpen)) {
      if (scope.hasFailed) continue;
      this.toldToStop(scope);
      if (storeTimeout === undefined || read(reason, "reason") !== "timeout") continue;
      const message = `the job's timeout ran out during the step ${JSON.stringify(scope.name)}`;
      const storing: Promise<unknown> = new Promise<void>((stored) =>
        storeTimeout(new AttemptTimeoutError(message), stored).catch(() => stored())
      ).then(() => this.#late.delete(storing));
      this.#late.add(storing);
      // A result that still comes takes the place of that failure.
      scope.tries++;
    }
  }
}

/** False if `on` leaves the job's timeout out, and `notOn` doesn't name it: then the job's rules decide. */
export function countsTimeout({ policy: { on, notOn }, rules }: StepRetry): boolean {
  if (on.length === 0) return true;
  const error = new AttemptTimeoutError();
  return [error.name, AttemptTimeoutError.name, ...marksOf(error, rules)]
    .some((name) => on.includes(name) || notOn.includes(name));
}

/** A step's retry rules know it by both names, like a job's. */
class AttemptTimeoutError extends Error {
  static override readonly name = "AttemptTimeoutError";
  override readonly name = "TimeoutError";
}
