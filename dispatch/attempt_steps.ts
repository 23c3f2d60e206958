/**
 * AttemptSteps: which steps an attempt ends in, which steps of its job's earlier setbacks have succeeded
 * (actors/job/setbacks.ts), and to which calls the handler has reacted with a step (actors/job/waits/failed_calls.ts).
 *
 * Intuition: libraries don't say which step an attempt's error came from, but they list the tries that have begun and
 * aren't stored. That list may be outdated by a stored try. Where it is missing, the setback names no step.
 * @module
 */
import {
  type AttemptOutcome,
  hasResult,
  type KeptStep,
  type Setback,
} from "../actors/job/attempt/attempt.ts";
import { POSTPONED_NAME } from "../actors/job/attempt/postponement.ts";
import type { BegunStep, CallOrder } from "../actors/job/attempt/step_starts.ts";
import { waitId } from "../actors/job/attempt/waits.ts";
import { recoveredTimes } from "../actors/job/setbacks.ts";
import { childIdIn } from "../actors/job/waits/failed_calls.ts";

export class AttemptSteps {
  readonly #setbacks: readonly Setback[];
  /** The ids of their steps. */
  readonly #named: readonly string[];
  /** By id, what this attempt has last stored of a step. `result`: also of an earlier attempt, or of a step around it. */
  readonly #stored = new Map<string, "result" | "backoff" | "error">();
  /** The ids of the calls right after whose outcome a stored step was called. */
  #reactedTo: Set<string> | undefined;

  constructor(setbacks: readonly Setback[] = []) {
    this.#setbacks = setbacks;
    this.#named = [...new Set(setbacks.flatMap(({ steps }) => steps))];
  }

  /** The ids of the setbacks' steps that have succeeded. */
  get succeeded(): readonly string[] {
    return this.#named.filter((id) => this.#stored.get(id) === "result");
  }

  /** Takes the steps that earlier attempts have stored. Returns how many failures no longer count because of them. */
  resume(steps: readonly KeptStep[]): number {
    for (const step of steps) this.#noteReaction(step[3]);
    if (this.#setbacks.length === 0) return 0;
    for (const step of steps) if (hasResult(step[3]) && !step[3]?.again) this.#note(step);
    return this.#recoveredFailures;
  }

  /** Likewise for a step that this attempt has stored. */
  stored(step: KeptStep): number {
    const before = this.#recoveredFailures;
    this.#note(step);
    this.#noteReaction(step[3]);
    return this.#recoveredFailures - before;
  }

  /** The ids of the calls to whose outcome the handler has reacted with a step, if a child's error has ended it. */
  reactedTo(outcome: AttemptOutcome, begun: readonly BegunStep[] = []): readonly string[] {
    if (outcome.kind !== "error" || childIdIn(outcome.error) === undefined) return [];
    for (const step of begun) this.#noteReaction(step);
    return [...this.#reactedTo ?? []];
  }

  /** The ids of the innermost steps that have thrown or, if there are none, that were under way. */
  unfinished(outcome: AttemptOutcome, begun: readonly BegunStep[] = []): readonly string[] {
    const isPostponed = outcome.kind === "interrupted" && outcome.postponedToMs !== undefined;
    if (!isPostponed && !["error", "timeout", "lost"].includes(outcome.kind)) return [];
    const open = begun.filter(({ name, turn }) =>
      (this.#stored.get(idOf(name, turn)) ?? "backoff") === "backoff"
    );
    const outer = new Set(open.flatMap(({ outer }) => outer ? [idOf(...outer)] : []));
    const idsOf = (steps: readonly BegunStep[]) =>
      steps.map(({ name, turn }) => idOf(name, turn)).filter((id) => !outer.has(id));
    const rerun = outcome.kind === "error" ? outcome.rerun ?? [] : [];
    const thrown = [
      ...idsOf(
        open.filter(({ error }) => error && isPostponed === (error.name === POSTPONED_NAME)),
      ),
      ...rerun.flatMap((one) => typeof one === "string" ? [] : [idOf(one[0], one[1])]),
    ];
    const underWay = () => [
      ...idsOf(open.filter(({ error }) => error === undefined)),
      // The timeout has used up a try of these.
      ...outcome.kind === "timeout" ? this.#inBackoff : [],
    ];
    const ids = new Set(thrown.length > 0 ? thrown : underWay());
    return [...ids].filter((id) => this.#stored.get(id) !== "result");
  }

  get #inBackoff(): readonly string[] {
    return [...this.#stored].filter(([, state]) => state === "backoff").map(([id]) => id);
  }

  get #recoveredFailures(): number {
    return this.#setbacks.length && recoveredTimes(this.#setbacks, "failure", this.succeeded);
  }

  #noteReaction(step: CallOrder | undefined): void {
    if (step?.after?.startsWith("call:")) (this.#reactedTo ??= new Set()).add(step.after);
  }

  #note([name, , turn = 1, effects]: KeptStep): void {
    if (!hasResult(effects)) {
      this.#stored.set(idOf(name, turn), effects?.backoffMs === undefined ? "error" : "backoff");
      return;
    }
    for (const use of [[name, turn] as const, ...effects?.inner ?? []]) {
      this.#stored.set(idOf(...use), "result");
    }
  }
}

function idOf(name: string, turn: number): string {
  return waitId({ kind: "step", name, turn });
}
