/**
 * AttemptProgress: whether an attempt has brought its job further than the earlier ones did (job.PP2).
 * @module
 */
import { hasResult, type StepEffects } from "../actors/job/attempt/attempt.ts";
import { sha256 } from "../runtime/builtin_module_driver.ts";

export class AttemptProgress {
  /** Of the checkpoint with which the attempt began. That may be large, and a worker's attempt doesn't keep it. */
  readonly #digest: string;
  #hasStep = false;
  #hasCheckpoint = false;

  constructor(checkpoint: string) {
    this.#digest = digestOf(checkpoint);
  }

  get isMade(): boolean {
    return this.#hasStep || this.#hasCheckpoint;
  }

  get isOnlyCheckpoint(): boolean {
    return this.#hasCheckpoint && !this.#hasStep;
  }

  stepStored(effects: StepEffects | undefined): void {
    this.#hasStep ||= hasResult(effects);
  }

  /** Only the last one counts: a handler may write the same checkpoints in each attempt. */
  checkpointStored(value: string): void {
    this.#hasCheckpoint = digestOf(value) !== this.#digest;
  }
}

const DIGEST_CHARS = 64;

function digestOf(checkpoint: string): string {
  return checkpoint.length < DIGEST_CHARS ? checkpoint : sha256(checkpoint);
}
