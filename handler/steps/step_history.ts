/**
 * StepHistory: finds what earlier attempts have stored for a step, by its name and the number of the name's use.
 *
 * Intuition: uses of one name that come one after another come in the same order in every attempt, so the nth use is
 * the nth piece of work, and a loop may use one name throughout. A later use never gets the result of the first:
 * otherwise a loop would skip its work. A use that failed inside another step, or before version 0.4.0, isn't stored.
 * If the name was then used again, for the same work or for the next, the results can't be assigned.
 * @module
 */
import { isMarker, type StepTry, type StoredWaits } from "../../actors/job/attempt/waits.ts";
import type { KeptStep, StepEffects } from "../../actors/job/attempt/attempt.ts";
import { Map, Object } from "../attempt/primordials.ts";

/** The last try of a use. */
export interface StoredStep extends Omit<StepEffects, "position" | "try"> {
  /** JSON text. */
  readonly result: string;
  readonly position: number;
  readonly tries: number;
  /** The tries in a row, up to this one, that a backoff has followed. */
  readonly failures: number;
}

export interface StoredTry {
  readonly name: string;
  readonly turn: number;
  readonly step: StoredStep;
}

/** The uses of one name. */
export class StepUses {
  /** By the number of the use. */
  readonly kept = new Map<number, StoredStep>();
  /** Uses inside completed steps: they don't come again. */
  readonly skipped = new Map<number, true>();
  /** The tries of all uses that a backoff has followed. */
  backoffs = 0;
  busy = false;
  /** The number of the latest use in this attempt. */
  #turns = 0;

  constructor(readonly name: string) {}

  /** Tells whether an earlier attempt has used the name more often than this one so far. */
  get hasUnusedResults(): boolean {
    return hasLater(this.kept, this.#turns);
  }

  nextTurn(): number {
    do this.#turns++; while (this.skipped.has(this.#turns));
    return this.#turns;
  }

  /** Tells whether a later use is stored, but not this one: it has failed. */
  hasGapAt(turn: number): boolean {
    return !this.kept.has(turn) && hasLater(this.kept, turn);
  }
}

export class StepHistory {
  /** The stored tries of steps. */
  length = 0;
  /** Those of earlier attempts, in order. */
  readonly tries: StoredTry[] = [];
  /** What the steps that won't run again have submitted. */
  readonly submitted: StepEffects["submitted"][number][] = [];
  /** Created with the first step: most attempts have none. */
  #names: Map<string, StepUses> | undefined;

  constructor(kept: Iterable<KeptStep>, outcomes: StoredWaits["ended"] = []) {
    const { tries } = this;
    let passed = 0;
    for (const [name, result, turn = 1, effects = NO_EFFECTS] of kept) {
      // Steps have the positions that the outcomes of waits leave free.
      while (outcomes[passed]?.position === this.length + passed) passed++;
      const position = this.length++ + passed;
      const uses = this.usesOf(name);
      const before = uses.kept.get(turn);
      const hasBackoff = effects.backoffMs !== undefined;
      const failures = hasBackoff ? (before?.failures ?? 0) + 1 : 0;
      const step = Object.assign({}, effects, {
        result,
        position,
        tries: effects.try ?? 1,
        failures,
      });
      if (hasBackoff) uses.backoffs++;
      if (step.tries >= (before?.tries ?? 0)) uses.kept.set(turn, step);
      tries.push({ name, turn, step });
    }
    // An attempt without steps uses no method of arrays, which a handler may have replaced.
    if (tries.length === 0) return;
    const final = tries.filter(({ name, turn, step }) =>
      this.usesOf(name).kept.get(turn) === step && isOver(step)
    );
    for (const { name, step: { submitted, inner } } of final) {
      if (isMarker(name)) continue;
      this.submitted.push(...submitted);
      for (const [name, turn] of inner) {
        this.usesOf(name).skipped.set(turn, true);
        this.usesOf(name).kept.delete(turn);
      }
    }
  }

  get isUnused(): boolean {
    return this.#names === undefined;
  }

  usesOf(name: string): StepUses {
    const names = this.#names ??= new Map<string, StepUses>();
    let uses = names.get(name);
    if (uses === undefined) names.set(name, uses = new StepUses(name));
    return uses;
  }

  /** The stored tries that have to run again, and whose next try is not stored. */
  toRerun(): StepTry[] {
    const found: StepTry[] = [];
    this.#names?.forEach(({ name, kept }) =>
      kept.forEach(({ again, tries }, turn) => again && found.push([name, turn, tries]))
    );
    return found;
  }
}

/** Tells whether no further try follows this one. */
export function isOver({ again, backoffMs }: StoredStep): boolean {
  return !again && backoffMs === undefined;
}

const NO_EFFECTS: StepEffects = { submitted: [], inner: [] };

/** An earlier attempt went on after this use, which had failed. */
function hasLater(kept: ReadonlyMap<number, unknown>, turn: number): boolean {
  for (const one of kept.keys()) if (one > turn) return true;
  return false;
}
