/**
 * BegunSteps: times the tries of an attempt's steps, and reports those that have begun and aren't stored.
 *
 * Invariant: handler.BS1. Short steps that succeed one after another cause no report.
 * @module
 */
import type { AttemptNews } from "../../actors/job/attempt/attempt.ts";
import {
  BEGUN_STEPS_MAX,
  type BegunReport,
  cutError,
  type StepTimes,
} from "../../actors/job/attempt/step_starts.ts";
import { reportOf } from "../attempt/error_report.ts";
import { Map } from "../attempt/primordials.ts";
import type { StepScope } from "./scope.ts";

/** A try that runs so long is reported by itself, ms. */
const LONG_MS = 100;
const { max, round } = Math;

export interface BegunParts {
  readonly nowMs: () => number;
  readonly after: (ms: number, run: () => void) => () => void;
  readonly news: (news: AttemptNews) => void;
}

export class BegunSteps {
  readonly #parts: BegunParts;
  readonly #errors = new Map<StepScope, BegunReport["error"]>();
  /** Those that have begun or failed since the last report. */
  readonly #changed = new Set<StepScope>();
  #cancelTimer: (() => void) | undefined;
  #isClosed = false;

  constructor(parts: BegunParts) {
    this.#parts = parts;
  }

  began(scope: StepScope): void {
    scope.startedAtMs = this.#parts.nowMs();
    this.#note(scope, undefined);
  }

  returned(scope: StepScope): void {
    scope.endedAtMs ??= this.#parts.nowMs();
    if (!scope.hasFailed) this.#changed.delete(scope);
  }

  failed(scope: StepScope, error: unknown): void {
    scope.endedAtMs ??= this.#parts.nowMs();
    this.#note(scope, cutError(reportOf(error)));
  }

  /** The try is about to be stored, with these times. The others go with it. Undefined: it is a marker. */
  storing(scope: StepScope): StepTimes | undefined {
    if (scope.startedAtMs === undefined) return undefined;
    this.#errors.delete(scope);
    this.#changed.delete(scope);
    this.report();
    const { runMs, agoMs } = timesOf(scope, this.#parts.nowMs());
    return agoMs ? { runMs, agoMs } : { runMs };
  }

  /** Reports all of them, if one has changed. */
  report(): void {
    if (this.#changed.size === 0) return;
    this.#changed.clear();
    const nowMs = this.#parts.nowMs();
    const all = Array.from(this.#errors, ([scope, error]): BegunReport => {
      const { name, turn, tries } = scope;
      const { runMs, agoMs } = timesOf(scope, nowMs);
      const end = error && { agoMs, error };
      return { name, turn, ...(tries > 1 && { try: tries }), runMs, ...end, ...scope.order };
    });
    if (all.length > BEGUN_STEPS_MAX) all.sort((one, other) => +!!one.error - +!!other.error);
    this.#parts.news({ begun: all.slice(0, BEGUN_STEPS_MAX) });
  }

  /** The attempt is about to end. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.report();
  }

  #note(scope: StepScope, error: BegunReport["error"]): void {
    if (this.#isClosed) return;
    this.#errors.set(scope, error);
    this.#changed.add(scope);
    this.#lookLater();
  }

  #lookLater(): void {
    this.#cancelTimer ??= this.#parts.after(LONG_MS, () => {
      this.#cancelTimer = undefined;
      const [oldest] = this.#changed;
      if (oldest === undefined) return;
      if (this.#parts.nowMs() - oldest.startedAtMs! >= LONG_MS) this.report();
      else this.#lookLater(); // (handler.BS1)
    });
  }
}

function timesOf({ startedAtMs, endedAtMs }: StepScope, nowMs: number): StepTimes {
  const untilMs = endedAtMs ?? nowMs;
  return { runMs: max(0, round(untilMs - startedAtMs!)), agoMs: max(0, round(nowMs - untilMs)) };
}
