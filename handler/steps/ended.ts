/**
 * EndedHandler: rejects the steps that a handler's branches ask for after its end, so that they give back what they hold,
 * such as the permit of a limiter.
 *
 * Invariant: handler.EH1. No such rejection ends the process, even if nobody handles it.
 * @module
 */
import { Error, JSON, Promise } from "../attempt/primordials.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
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

export class EndedHandler {
  #hasEnded = false;
  readonly #nextTurn: (run: () => void) => void;
  #waiting: Set<() => void> | undefined;
  /** A loop may catch them for ever. */
  #rejectionsLeft = JOURNAL_LINES_MAX;

  constructor(nextTurn: (run: () => void) => void) {
    this.#nextTurn = nextTurn;
  }

  end(): void {
    this.#hasEnded = true;
    this.#waiting?.forEach((reject) => reject());
    this.#waiting = undefined;
  }

  /** Settles like `goesOn`, unless the handler ends first. */
  unlessEnded<Value>(step: string, goesOn: Promise<Value> = never()): Promise<Value> {
    return new Promise((resolve, reject) => {
      const refuse = () => {
        if (this.#rejectionsLeft-- <= 0) return;
        const message = `the step ${JSON.stringify(step)} can't run, because its handler has ended`;
        this.#nextTurn(() => reject(new AttemptEndedError(message)));
      };
      if (this.#hasEnded) refuse();
      else (this.#waiting ??= new Set()).add(refuse);
      goesOn.then(
        (value) => this.#waiting?.delete(refuse) && resolve(value),
        (error) => this.#waiting?.delete(refuse) && reject(error),
      );
    });
  }
}

/** Tells whether `reason` is, or comes from, an {@link AttemptEndedError}. */
export function comesFromEnd(reason: unknown): boolean {
  return isOverlooking && [...errorsIn(reason)].some((error) => error instanceof AttemptEndedError);
}

interface Realm {
  readonly Deno?: unknown;
  readonly process?: { emit(event: string, ...details: unknown[]): unknown };
}

/**
 * The application's own listener, or a test runner's, may end the process, so it must not hear of them (handler.EH1).
 * In Deno that holds for the listeners of `process`; global ones ask {@link comesFromEnd}.
 */
function overlookUnhandled(): void {
  if (isOverlooking) return;
  isOverlooking = true;
  const { Deno, process } = globalThis as Realm;
  if (Deno !== undefined) {
    globalThis.addEventListener("unhandledrejection", (event) => {
      if (comesFromEnd(event.reason)) event.preventDefault();
    });
  } else if (process !== undefined) {
    const { emit } = process;
    process.emit = function (event, ...details) {
      const isOurs = event === "unhandledRejection" && comesFromEnd(details[0]);
      return isOurs || emit.call(this, event, ...details);
    };
  }
}
