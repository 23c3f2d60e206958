/**
 * Unwinding: rejects the steps and waits of a handler's branches that can't go on, so that they give back what they hold,
 * such as the permit of a limiter.
 *
 * Invariant: handler.EH1. No such rejection ends the process, even if nobody handles it.
 * @module
 */
import { Error, JSON, Promise } from "../attempt/primordials.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { Unwind } from "../define.ts";
import { never } from "../waits/watched.ts";
import { errorsIn } from "./step_errors.ts";

/** Set by the first of these errors. */
let isOverlooking = false;

class AttemptEndedError extends Error {
  override readonly name = "AttemptEndedError";

  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    overlookUnhandled();
  }
}

/** For a step that has outlived its attempt, and so could not be stored. */
export function endedBefore(step: string, cause: unknown): Error {
  const message = `the step ${JSON.stringify(step)} is not stored, because the attempt is over`;
  return new AttemptEndedError(message, { cause });
}

/** For a step that may be the fallback of one that the next attempt runs again. */
export function afterLostError(step: string): Error {
  return new AttemptEndedError(
    `the step ${
      JSON.stringify(step)
    } can't run after a step's error, because the attempt is ending`,
  );
}

/** The functions that reject promises at an end. */
type Waiting = Set<() => void>;

export class Unwinding {
  /** The handler has returned or thrown. */
  hasEnded = false;
  #isOver = false;
  readonly #when: Unwind | undefined;
  readonly #nextTurn: (run: () => void) => void;
  #forHandler: Waiting | undefined;
  #forAttempt: Waiting | undefined;
  /** A loop may catch them for ever. */
  #rejectionsLeft = JOURNAL_LINES_MAX;

  constructor(when: Unwind | undefined, nextTurn: (run: () => void) => void) {
    this.#when = when;
    this.#nextTurn = nextTurn;
  }

  /** The handler has returned or thrown. */
  end(): void {
    this.hasEnded = true;
    flush(this.#forHandler);
  }

  /** The attempt is over, whatever its handler is doing. */
  close(): void {
    this.#isOver = true;
    if (this.#when !== "always") return;
    flush(this.#forAttempt);
    this.end();
  }

  /** Settles like `goesOn`, unless the handler ends first. */
  unlessEnded<Value>(step: string, goesOn: Promise<Value> = never()): Promise<Value> {
    if (this.#when === "never") return this.hasEnded ? never() : goesOn;
    const message = `the step ${JSON.stringify(step)} can't run, because its handler has ended`;
    return this.#raced(goesOn, this.#forHandler ??= new Set(), { message, isDue: this.hasEnded });
  }

  /** Settles like `goesOn`, unless the attempt of a handler that always unwinds is over first. */
  unlessOver<Value>(name: string, goesOn: Promise<Value>): Promise<Value> {
    if (this.#when !== "always") return goesOn;
    const message = `the attempt is over before ${JSON.stringify(name)} has ended`;
    return this.#raced(goesOn, this.#forAttempt ??= new Set(), { message, isDue: this.#isOver });
  }

  #raced<Value>(
    goesOn: Promise<Value>,
    waiting: Waiting,
    { message, isDue }: { readonly message: string; readonly isDue: boolean },
  ): Promise<Value> {
    return new Promise((resolve, reject) => {
      const refuse = () => {
        if (this.#rejectionsLeft-- <= 0) return;
        this.#nextTurn(() => reject(new AttemptEndedError(message)));
      };
      if (isDue) refuse();
      else waiting.add(refuse);
      goesOn.then(
        (value) => waiting.delete(refuse) && resolve(value),
        (error) => waiting.delete(refuse) && reject(error),
      );
    });
  }
}

function flush(waiting: Waiting | undefined): void {
  waiting?.forEach((refuse) => refuse());
  waiting?.clear();
}

/** Tells whether `reason` is, or comes from, an {@link AttemptEndedError}. */
export function comesFromEnd(reason: unknown): boolean {
  return isOverlooking && [...errorsIn(reason)].some((error) => error instanceof AttemptEndedError);
}

/** An event that only our wrapper of `process.emit` answers. Packages such as signal-exit remove that wrapper. */
const PROBE = "orrery:probe";

interface Realm {
  readonly Deno?: unknown;
  readonly process?: { emit(event: string, ...details: unknown[]): unknown };
}

/**
 * The application's own listener, or a test runner's, may end the process, so it must not hear of them (handler.EH1).
 * In Deno that holds for the listeners of `process`; global ones ask {@link comesFromEnd}. Bun calls
 * its listeners directly, so there they do hear.
 */
function overlookUnhandled(): void {
  const wasOverlooking = isOverlooking;
  isOverlooking = true;
  const { Deno, process } = globalThis as Realm;
  if (Deno !== undefined) {
    if (wasOverlooking) return;
    globalThis.addEventListener("unhandledrejection", (event) => {
      if (comesFromEnd(event.reason)) event.preventDefault();
    });
  } else if (process !== undefined && process.emit(PROBE, AttemptEndedError) !== PROBE) {
    const { emit } = process;
    process.emit = function (event, ...details) {
      if (event === PROBE && details[0] === AttemptEndedError) return PROBE;
      const isOurs = event === "unhandledRejection" && comesFromEnd(details[0]);
      return isOurs || emit.call(this, event, ...details);
    };
  }
}
