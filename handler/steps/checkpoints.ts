/**
 * Checkpoints: `ctx.checkpoint` and `ctx.lastCheckpoint`, beside steps and waits.
 *
 * Intuition: a handler that resumes at a checkpoint skips code. If that code has used a name which comes again, the
 * next use gets the result of a skipped one. So when a handler that reads its checkpoint turns out to be such a one, the
 * job goes back to the checkpoint before those uses, and keeps it for good. Later attempts then replay the checkpoints in
 * order, like the steps. Work outside of steps is not repeated as long as the last checkpoint is safe to resume at.
 * None of this applies to strict handlers, or to steps and waits with a key.
 *
 * Invariant: executor.CP1. No use of a step or wait goes on before the checkpoint that it makes final is stored.
 * @module
 */
import { Map } from "../attempt/primordials.ts";
import { keyOf } from "../../actors/job/attempt/keys.ts";
import { ReplayMismatchError } from "../replay/mismatches.ts";

/** A step outside of others, or a wait, that is about to run or to get its stored result. */
export interface Use {
  readonly kind: string;
  readonly name: string;
  readonly isStored: boolean;
}

/** Where the handler writes a checkpoint. */
interface Place {
  /** An earlier attempt has made this call. */
  readonly isRepeated: boolean;
  /** Then it is the progress of that step, which no wait before it holds back. */
  readonly isInStep: boolean;
}

export interface CheckpointParts {
  /** JSON text. */
  readonly start: string;
  readonly isFinal: boolean;
  readonly isStrict: boolean;
  readonly parse: (text: string) => unknown;
  readonly store: (text: string, final?: true) => Promise<void>;
  /** Ends the attempt when `stored` has resolved, and runs the job again. */
  readonly restart: (stored: Promise<void>) => void;
  /** Holds the job. */
  readonly refuse: (error: ReplayMismatchError) => void;
}

/** The uses since the handler first read its checkpoint. */
interface Trail {
  /** The checkpoint at the first one. */
  base: string | undefined;
  /** By kind and name: how often the checkpoint had changed at the first use. */
  readonly changesAt: Map<string, number>;
  changes: number;
  /** Work is any use but a sleep. */
  hasWork: boolean;
  hadWorkAtChange: boolean;
  hasWaitSinceChange: boolean;
  /** The checkpoint follows a wait, so it isn't stored: that wait may be part of the loop. */
  isHeldBack: boolean;
  hasStoredWork: boolean;
}

export class Checkpoints {
  readonly #parts: CheckpointParts;
  #text: string;
  #parsed: { readonly value: unknown } | undefined;
  #isFinal: boolean;
  #trail: Trail | undefined;
  /** The checkpoint was taken for a repetition, and not stored. */
  #isUnstored = false;

  constructor(parts: CheckpointParts) {
    this.#parts = parts;
    this.#text = parts.start;
    this.#isFinal = parts.isFinal;
  }

  read(): unknown {
    this.#trail ??= this.#parts.isStrict ? undefined : {
      base: undefined,
      changesAt: new Map(),
      changes: 0,
      hasWork: false,
      hadWorkAtChange: false,
      hasWaitSinceChange: false,
      isHeldBack: false,
      hasStoredWork: false,
    };
    return (this.#parsed ??= { value: this.#parts.parse(this.#text) }).value;
  }

  async write(text: string, { isRepeated, isInStep }: Place): Promise<void> {
    const trail = this.#trail;
    if (trail !== undefined && text !== this.#text) {
      trail.changes++;
      trail.hadWorkAtChange = trail.hasWork;
      trail.isHeldBack = trail.hasWaitSinceChange && !isInStep;
      trail.hasWaitSinceChange = false;
    }
    const mayStore = !this.#isFinal && !trail?.isHeldBack;
    this.#isUnstored = mayStore && isRepeated && !this.#parts.isStrict;
    if (mayStore && !this.#isUnstored) await this.#parts.store(text);
    this.#text = text;
    this.#parsed = undefined;
  }

  /** If there is a promise, the use goes on only after it (executor.CP1). The attempt may be closed by then. */
  before({ kind, name, isStored }: Use): Promise<void> | undefined {
    const trail = this.#trail;
    if (trail === undefined || this.#isFinal) return undefined;
    const { start, store, refuse } = this.#parts;
    if (keyOf(name) !== undefined) {
      if (isStored || !this.#isUnstored) return undefined;
      this.#isUnstored = false;
      return this.#text === start ? undefined : store(this.#text);
    }
    const key = `${kind}:${name}`;
    const firstAt = trail.changesAt.get(key) ?? trail.changes;
    trail.changesAt.set(key, firstAt);
    trail.base ??= this.#text;
    trail.hasStoredWork ||= isStored && kind !== "sleep";
    trail.hasWork ||= kind !== "sleep";
    trail.hasWaitSinceChange ||= kind !== "step";
    const isInLoop = firstAt < trail.changes && (trail.hasWork || trail.isHeldBack);
    // Only a second round would show whether the steps of the first come again.
    const waitsInLoop = kind !== "step" && start === "null" && trail.changes === 1 &&
      trail.hadWorkAtChange;
    const isPastItsHistory = kind !== "step" && isStored && start !== "null" &&
      this.#text !== start;
    if (!isInLoop && !waitsInLoop && !isPastItsHistory) return undefined;
    if (!trail.hasWork) return void refuse(new ReplayMismatchError(SKIPPED_SLEEP));
    return this.#replayInOrder(trail, isPastItsHistory);
  }

  #replayInOrder(trail: Trail, isPastItsHistory: boolean): Promise<void> | undefined {
    const { start, store, restart } = this.#parts;
    this.#isFinal = true;
    const mayHaveSkipped = isPastItsHistory || start !== "null" && trail.hasStoredWork;
    if (!mayHaveSkipped) return store(trail.base!, true);
    restart(store("null", true));
  }
}

const SKIPPED_SLEEP = "a checkpoint has skipped a sleep that the replay needs: in a handler that " +
  "waits, do the work of each round in a step";
