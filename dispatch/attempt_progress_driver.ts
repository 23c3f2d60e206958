/**
 * AttemptProgress: whether an attempt has brought its job further than the earlier ones did (job.PP3).
 * @module
 */
import { hasResult, type StepEffects } from "../actors/job/attempt/attempt.ts";
import { sha256 } from "../runtime/builtin_module_driver.ts";

/** A job that only counts its refusals may store a checkpoint before its call, and another after it. */
const COUNTING_CHECKPOINTS_MAX = 2;

export class AttemptProgress {
  /** Of the checkpoint with which the attempt began. That may be large, and a worker's attempt doesn't keep it. */
  readonly #digest: string;
  #lastDigest: string;
  #checkpointChanges = 0;
  #hasStep = false;

  constructor(checkpoint: string) {
    this.#digest = this.#lastDigest = digestOf(checkpoint);
  }

  get isMade(): boolean {
    // Only the last checkpoint counts: a handler may write the same ones in each attempt.
    return this.#hasStep ||
      this.#lastDigest !== this.#digest && this.#checkpointChanges > COUNTING_CHECKPOINTS_MAX;
  }

  stepStored(effects: StepEffects | undefined): void {
    this.#hasStep ||= hasResult(effects);
  }

  checkpointStored(value: string): void {
    const digest = digestOf(value);
    if (digest !== this.#lastDigest) this.#checkpointChanges++;
    this.#lastDigest = digest;
  }
}

const DIGEST_CHARS = 64;

function digestOf(checkpoint: string): string {
  return checkpoint.length < DIGEST_CHARS ? checkpoint : sha256(checkpoint);
}
