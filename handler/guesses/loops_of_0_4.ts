/**
 * LoopsOf04: what `ORRERY_COMPAT=0.4` guesses in place of checkpoint_loops.ts.
 *
 * As soon as the code around a checkpoint looks like a loop, the job keeps the checkpoint before it for good. So later
 * attempts replay every round, and repeat the work outside of steps.
 * @module
 */
import { Map } from "../attempt/primordials.ts";
import type { Finding, Visit } from "./checkpoint_loops.ts";

/** Created when the handler first reads its checkpoint. */
export class LoopsOf04 {
  /** The checkpoint follows a wait, so it isn't stored: that wait may be part of the loop. */
  isHeldBack = false;
  /** The checkpoint at the first use, JSON text. */
  base: string | undefined;
  /** By `kind:name`: how often the checkpoint had changed at the first use. */
  readonly #changesAt = new Map<string, number>();
  #changes = 0;
  /** Work is anything but a sleep. */
  #hasWork = false;
  #hasStoredWork = false;
  #hadWorkAtChange = false;
  #hasWaitSinceChange = false;

  /** `start`: the checkpoint with which the attempt began. */
  constructor(private readonly start: string) {}

  /** The handler writes another checkpoint. */
  changed({ isInStep }: { readonly isInStep: boolean }): void {
    this.#changes++;
    this.#hadWorkAtChange = this.#hasWork;
    this.isHeldBack = this.#hasWaitSinceChange && !isInStep;
    this.#hasWaitSinceChange = false;
  }

  /** The handler comes to `use`, while its checkpoint is `text`. */
  visited(use: Visit, text: string): Finding | undefined {
    if (use.isInStep) return undefined;
    const { kind, name, position } = use;
    const [id, isWait, hasResumed] = [`${kind}:${name}`, kind !== "step", this.start !== "null"];
    const isStored = position !== undefined && (isWait || position < Infinity);
    const firstAt = this.#changesAt.get(id) ?? this.#changes;
    this.#changesAt.set(id, firstAt);
    this.base ??= text;
    this.#hasWork ||= kind !== "sleep";
    this.#hasStoredWork ||= isStored && kind !== "sleep";
    this.#hasWaitSinceChange ||= isWait;
    const isInLoop = firstAt < this.#changes && (this.#hasWork || this.isHeldBack);
    // Only a second round would show whether the steps of the first come again.
    const endsFirstRound = isWait && !hasResumed && this.#changes === 1 && this.#hadWorkAtChange;
    const isPastItsHistory = isWait && isStored && hasResumed && text !== this.start;
    if (!isInLoop && !endsFirstRound && !isPastItsHistory) return undefined;
    if (!this.#hasWork) return { action: "refuse", use };
    const mayHaveSkipped = isPastItsHistory || hasResumed && this.#hasStoredWork;
    return { action: mayHaveSkipped ? "go back" : "keep", use };
  }
}
