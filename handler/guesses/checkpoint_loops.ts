/**
 * CheckpointLoops: guesses whether a checkpoint has skipped rounds of a loop whose steps and waits have no keys.
 *
 * Intuition: a handler that resumes at a checkpoint skips code. If that code has used a name which comes again, the next
 * use gets the result of a skipped one. But a step before the loop gets its own result in just the same way. So each
 * checkpoint is stored, with a note of what looked like a loop. Only if the resumed attempt bears that out does the job go
 * back to the checkpoint before the loop, and keep it for good. Later attempts then replay the rounds in order.
 * @module
 */
import { Map } from "../attempt/primordials.ts";
import type { DeliveryQueue } from "../waits/delivery_queue.ts";
import { type Named, resultBeforeCheckpoint, type Warn } from "./warnings.ts";

/** A step or wait that is about to run, or to get its stored result. */
export interface Visit extends Named {
  /** Undefined: it is new. Infinite: it has begun, and not ended. */
  readonly position: number | undefined;
  readonly isInStep?: boolean;
  /** The next use of this step's name is stored too. */
  readonly comesAgain?: boolean;
  /** It was stored for another payload or signal. */
  readonly hasOtherTerms?: boolean;
}

export interface LoopNote {
  /** The length of the history at the checkpoint. Absent: anything may have come before it. */
  readonly position?: number | undefined;
  /** `kind:name` of the work that came both before and after a checkpoint. Work is anything but a sleep. */
  readonly repeated?: readonly string[];
  /** A wait is next to the checkpoint, and may be in one loop with it. */
  readonly besideWait?: boolean;
  /** There has been work since the checkpoint was read. */
  readonly hasWork?: boolean;
  /** The checkpoint to go back to, JSON text. */
  readonly base?: string;
}

/**
 * `note`: the stored note is outdated. `keep`: the checkpoint before the loop becomes final, and the attempt goes on.
 * `refuse`: going back would repeat all of the loop's work.
 */
export type Finding = {
  readonly action: "note" | "keep" | "go back" | "refuse";
  readonly use: Named;
};

export interface LoopParts {
  /** The checkpoint with which the attempt began, and its note. Versions before 0.5.0 stored none. */
  readonly start: string;
  readonly note: LoopNote | undefined;
  readonly deliveries: Pick<DeliveryQueue, "isReplaying">;
  readonly warn: Warn;
}

/** Bounds the note. A round shows by its first names. */
const REPEATED_MAX = 20;

/** Created when the handler first reads its checkpoint. */
export class CheckpointLoops {
  /** The handler has used something new, or written a checkpoint, if only the same one: nothing old comes after that. */
  hasGoneOn = false;
  readonly #parts: LoopParts;
  /** By `kind:name`: how often the checkpoint had changed at the first use, and whether that got an old result. */
  readonly #first = new Map<string, { readonly changes: number; readonly isOld: boolean }>();
  readonly #repeated: string[];
  /** Stands in for `repeated` where there is no note: the steps with old results whose next use is stored. */
  readonly #comingAgain = new Map<string, Named>();
  #position: number | undefined;
  #besideWait: boolean;
  #base: string | undefined;
  #changes = 0;
  #hasWork = false;
  #hadWorkAtChange = false;
  #hasWaitSinceChange = false;
  /** The first use that got an old result: one from before the checkpoint. */
  #old: Named | undefined;

  constructor(parts: LoopParts) {
    const { position, repeated = [], besideWait = false, base } = parts.note ?? {};
    this.#parts = parts;
    this.#position = position;
    this.#repeated = [...repeated];
    this.#besideWait = besideWait;
    this.#base = base;
    this.#hasWork = parts.note?.hasWork === true;
  }

  get note(): LoopNote {
    const [position, repeated, besideWait] = [this.#position, this.#repeated, this.#besideWait];
    if (repeated.length === 0 && !besideWait) return { position };
    return { position, repeated, besideWait, hasWork: this.#hasWork, base: this.#base ?? "null" };
  }

  /** The handler writes another checkpoint. */
  changed(
    { isInStep, position }: { readonly isInStep: boolean; readonly position: number | undefined },
  ): Finding | undefined {
    const isAstray = !isInStep && this.#parts.deliveries.isReplaying;
    const [use] = isInStep ? [] : this.#comingAgain.values();
    if (use !== undefined) return { action: "go back", use };
    const finding = isAstray ? this.#anotherRound() : undefined;
    this.#changes++;
    this.#position = position;
    this.#hadWorkAtChange = this.#hasWork;
    this.#besideWait = this.#hasWaitSinceChange && !isInStep;
    this.#hasWaitSinceChange = false;
    return finding;
  }

  /** The handler comes to `use`, while its checkpoint is `text`. */
  visited(use: Visit, text: string): Finding | undefined {
    const { start, note, warn } = this.#parts;
    const { kind, position } = use;
    const isOld = start !== "null" && position !== undefined &&
      position < (text === start ? note?.position ?? Infinity : Infinity);
    if (use.isInStep) return void (isOld && warn(resultBeforeCheckpoint(use)));
    const id = `${kind}:${use.name}`;
    if (!this.#first.has(id)) this.#first.set(id, { changes: this.#changes, isOld });
    if (isOld && use.comesAgain && note === undefined) this.#comingAgain.set(id, use);
    else this.#comingAgain.delete(id);
    this.#base ??= isOld ? "null" : text;
    this.hasGoneOn ||= position === undefined;
    this.#hasWork ||= kind !== "sleep";
    this.#hasWaitSinceChange ||= kind !== "step" && !isOld;
    if (start !== "null") {
      const finding = this.#hasSkipped(use, { isOld, hasMoved: text !== start });
      if (finding !== undefined) return finding;
    }
    if (isOld && this.#old === undefined) warn(resultBeforeCheckpoint(this.#old = use));
    return this.#notes(use) ? { action: "note", use } : undefined;
  }

  #hasSkipped(
    use: Visit,
    { isOld, hasMoved }: { isOld: boolean; hasMoved: boolean },
  ): Finding | undefined {
    const { note = {}, deliveries } = this.#parts;
    const { kind, position } = use;
    const id = `${kind}:${use.name}`;
    const first = this.#first.get(id)!;
    const isNextRound = first.changes < this.#changes || note.besideWait && position === undefined;
    const isRepeatedWork = kind !== "sleep" &&
      (first.isOld && isNextRound || isOld && this.#repeated.includes(id));
    const isPastItsHistory = position !== undefined && hasMoved && kind !== "step";
    // A checkpoint that a step has written isn't written again when that step is replayed.
    const cannotBeOld = use.hasOtherTerms ||
      (this.hasGoneOn || note.position === undefined) && this.#hasWork;
    if (isRepeatedWork || isPastItsHistory || note.besideWait && isOld && cannotBeOld) {
      return { action: this.#hasWork ? "go back" : "refuse", use };
    }
    return position === undefined && deliveries.isReplaying ? this.#anotherRound() : undefined;
  }

  /** The handler does something new instead of retracing its history. */
  #anotherRound(): Finding | undefined {
    const use = this.#old;
    return use && this.#hasWork && this.#parts.note?.besideWait
      ? { action: "go back", use }
      : undefined;
  }

  /** Tells whether `use` adds something to the note. */
  #notes({ kind, name }: Visit): boolean {
    const id = `${kind}:${name}`;
    const isRepeated = this.#first.get(id)!.changes < this.#changes;
    if (isRepeated && kind !== "sleep") {
      const isNew = !this.#repeated.includes(id) && this.#repeated.length < REPEATED_MAX;
      if (isNew) this.#repeated.push(id);
      return isNew;
    }
    // Only a second round would show whether the steps of the first come again.
    const endsFirstRound = kind !== "step" && this.#parts.start === "null" &&
      this.#changes === 1 && this.#hadWorkAtChange;
    if (!endsFirstRound && !(isRepeated && this.#hasWork)) return false;
    return this.#besideWait = true;
  }
}
