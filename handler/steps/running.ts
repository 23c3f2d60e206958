/**
 * RunningSteps: the tries outside of other steps that are not stored yet, and what becomes of them when their attempt is
 * told to stop. They may never return, so that is settled at once.
 * @module
 */
import { read } from "../attempt/error_report.ts";
import { JSON, Promise } from "../attempt/primordials.ts";
import { marksOf } from "../attempt/retry_classes.ts";
import type { StepRetry } from "./options.ts";
import type { StepScope } from "./scope.ts";

interface Terms {
  readonly hasUndo: boolean;
  /** Undefined: the job's timeout uses up none of the step's tries. */
  readonly storeTimeout: ((error: Error, stored: () => void) => Promise<unknown>) | undefined;
}

interface Running extends Terms {
  readonly scope: StepScope;
  readonly ended: Promise<unknown>;
}

export class RunningSteps {
  readonly #log: (line: string) => void;
  #running: Running[] = [];
  /** The tries that the job's timeout has failed, while they are being stored. */
  readonly #storing = new Set<Promise<unknown>>();

  constructor(signal: AbortSignal, log: (line: string) => void) {
    this.#log = log;
    signal.addEventListener("abort", () => this.#aborted(signal.reason));
  }

  /** Returns the function to call when the try is stored, or won't be. */
  add(scope: StepScope, terms: Terms): () => void {
    if (scope.outer !== undefined) return () => {};
    let resolve = (_?: unknown) => {};
    const running = { ...terms, scope, ended: new Promise((given) => resolve = given) };
    this.#running.push(running);
    return () => {
      this.#running = this.#running.filter((one) => one !== running);
      resolve();
    };
  }

  /** See `Steps.settled`. */
  settled(which: "all" | "undoable"): Promise<unknown> | undefined {
    const running = this.#running.filter(({ hasUndo }) => hasUndo || which === "all");
    if (running.length + this.#storing.size === 0) return undefined;
    return Promise.all([...running.map(({ ended }) => ended), ...this.#storing]);
  }

  toldToStop(scope: StepScope): void {
    if (!this.#running.some((one) => one.scope === scope && one.hasUndo)) return;
    this.#log(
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
      ).then(() => this.#storing.delete(storing));
      this.#storing.add(storing);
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
