/**
 * Patches: `ctx.patched`. A job that has passed a guard's place stays behind there in every replay, so only true is stored.
 *
 * Code from before the guard may go on with a job whose new branch has only failed. It then voids the marker, which
 * would otherwise send the job through both branches.
 * @module
 */
import { keyOf, withKey } from "../../actors/job/attempt/keys.ts";
import type { StepUse } from "../../actors/job/attempt/step_starts.ts";
import { isMarker, PATCH, type StoredWaits, waitId } from "../../actors/job/attempt/waits.ts";
import { JSON, Map, Promise } from "../attempt/primordials.ts";
import { isOver, type StoredTry } from "../steps/step_history.ts";
import type { Steps } from "../steps/steps.ts";
import { changeOf, type Entry, useOf } from "./entries.ts";
import type { ReplayGuard } from "./guard.ts";

/** Lines about replaced steps, for one change. */
const LINES_MAX = 3;
const KEY_HAS_CHANGED = "If another step replaces it, the idempotency key has changed: check " +
  "that the earlier try had no effect";

export interface PatchParts {
  readonly host: {
    readonly steps: Steps;
    readonly guard: ReplayGuard;
    readonly checkpoints: { readonly isAhead: boolean };
  };
  readonly begun: readonly StepUse[];
  readonly cursors: NonNullable<StoredWaits["cursors"]>;
  /** Also during a replay. */
  readonly log: (line: string) => void;
}

/** The last try of a marker. */
interface Marker {
  readonly tries: number;
  readonly position: number;
  /** What earlier attempts have left, and what is stored now. */
  readonly wasTrue: boolean;
  readonly isTrue: boolean;
}

export function isPatchMarker({ name }: Pick<StoredTry, "name">): boolean {
  return name.startsWith(`${PATCH} [key `);
}

export class Patches {
  readonly #parts: PatchParts;
  readonly #markers = new Map<string, Marker>();
  readonly #answers = new Map<string, boolean>();
  #doubtful: string[] | undefined;

  constructor(parts: PatchParts) {
    this.#parts = parts;
    for (const { name, step } of parts.host.steps.tries.filter(isPatchMarker)) {
      const { tries, position } = step;
      const isTrue = step.result !== "false";
      if (tries < (this.#markers.get(name)?.tries ?? 0)) continue;
      this.#markers.set(name, { tries, position, isTrue, wasTrue: isTrue });
    }
  }

  isAnswered(id: string): boolean {
    return this.#answers.has(withKey(PATCH, id));
  }

  answer(id: string): boolean {
    const name = withKey(PATCH, id);
    const known = this.#answers.get(name);
    if (known !== undefined) return known;
    const marker = this.#markers.get(name);
    const voidedAt = marker?.position ?? Infinity;
    const isPatched = marker?.wasTrue || !this.#hasPassed(voidedAt);
    this.#answers.set(name, isPatched);
    if (!isPatched || marker?.isTrue || !this.#parts.host.steps.mayBegin) return isPatched;
    void this.#store(name, true);
    for (const step of marker?.wasTrue ? [] : this.#onlyFailed().slice(0, LINES_MAX)) {
      this.#parts.log(
        `the step ${JSON.stringify(step.name)} had begun before ctx.patched(${
          JSON.stringify(id)
        }) became true for this job. ${KEY_HAS_CHANGED}`,
      );
    }
    return true;
  }

  /** Tells whether new work has to void a marker first, unless the handler still asks for it. */
  get hasDoubts(): boolean {
    return this.#unasked().length > 0;
  }

  async voidUnasked(): Promise<void> {
    if (!this.#parts.host.steps.mayBegin) return;
    await Promise.all(this.#unasked().map((name) => this.#store(name, false)));
  }

  /** The handler has returned, after a new step. Tells of steps that were replaced without a guard. */
  logReplaced(): void {
    if (this.#markers.size > 0) return;
    const { tries } = this.#parts.host.steps;
    const gone = this.#onlyFailed().filter(({ name }) =>
      keyOf(name) === undefined && !tries.some((one) => one.name === name)
    );
    for (const { name } of gone.slice(0, LINES_MAX)) {
      this.#parts.log(
        `the step ${JSON.stringify(name)} had begun in an earlier attempt, but the handler no ` +
          `longer comes to it. ${KEY_HAS_CHANGED}`,
      );
    }
  }

  /** The true markers that no required entry confirms. An open wait may have lost a race before the guard. */
  #unasked(): string[] {
    const { entries } = this.#parts.host.guard;
    this.#doubtful ??= [...this.#markers].flatMap(([name, marker]) =>
      entries.some(({ isOptional, position }) =>
          !isOptional && position > marker.position && position < Infinity
        )
        ? []
        : name
    );
    return this.#doubtful.filter((name) =>
      this.#markers.get(name)!.isTrue && !this.#answers.has(name)
    );
  }

  #store(name: string, isTrue: boolean): Promise<void> {
    const { tries = 0, wasTrue = false } = this.#markers.get(name) ?? {};
    this.#markers.set(name, { tries: tries + 1, position: Infinity, wasTrue, isTrue });
    return this.#parts.host.steps.mark(name, { result: String(isTrue), tries: tries + 1 });
  }

  /** Tells whether the job has progress beyond the running code. Whatever came after `voidedAt` is the old code's. */
  #hasPassed(voidedAt: number): boolean {
    const { host: { guard, checkpoints }, cursors } = this.#parts;
    const unreached = guard.entries.filter((entry) =>
      !guard.hasReached(entry) && !guard.isAccepted(entry) &&
      (!entry.isOptional || entry.position > voidedAt)
    );
    return this.#hasEntryBeyond(unreached) || cursors.some((step) => this.#isToCome(step)) ||
      this.#hasInnerStepBeyond() || checkpoints.isAhead;
  }

  /** An item that comes in another order, or that a checkpoint skips, has entries before this place too. */
  #hasEntryBeyond(unreached: readonly Entry[]): boolean {
    const { guard, steps: { deliveries } } = this.#parts.host;
    const passedOver = new Set(
      unreached.flatMap(({ key, position }) => deliveries.isBefore(position) ? [] : key ?? []),
    );
    if (passedOver.size === 0) return unreached.length > 0;
    const called = new Set(Array.from(guard.reached, (id) => changeOf(useOf(id))));
    return unreached.some((entry) =>
      !passedOver.has(entry.key!) || !guard.hasResumed && !called.has(changeOf(entry))
    );
  }

  #hasInnerStepBeyond(): boolean {
    const { steps } = this.#parts.host;
    return !steps.haveResumed &&
      steps.tries.some((one) =>
        one.step.nested && !one.step.again && steps.deliveries.isReplayBefore(one.step.position) &&
        this.#isToCome(one)
      );
  }

  /** The steps that have begun, will run again, and that the handler hasn't called. */
  #onlyFailed(): StepUse[] {
    const { host: { steps }, begun } = this.#parts;
    const failed = steps.tries.filter(({ name, step }) => step.error && !isMarker(name));
    const uses = new Map([...begun, ...failed].map((use) => [idOf(use), use]));
    return [...uses.values()].filter((use) => {
      const last = steps.lastTryOf(use);
      return this.#isToCome(use) && (last === undefined ? begun.includes(use) : !isOver(last));
    });
  }

  #isToCome(step: StepUse): boolean {
    const { guard, steps } = this.#parts.host;
    return !guard.reached.has(idOf(step)) && !steps.isSkipped(step);
  }
}

function idOf({ name, turn }: StepUse): string {
  return waitId({ kind: "step", name, turn });
}
