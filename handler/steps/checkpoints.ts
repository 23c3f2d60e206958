/**
 * Checkpoints: `ctx.checkpoint` and `ctx.lastCheckpoint`, beside steps, waits and submitted jobs.
 * @module
 */
import type { CheckpointMarks } from "../../actors/job/attempt/attempt.ts";
import { isBatch } from "../../actors/job/attempt/waits.ts";
import { type BigIntChoice, parseValue } from "../../runtime/json/values.ts";
import type { AttemptFacts, ReportSink } from "../attempt/parts.ts";
import { JSON } from "../attempt/primordials.ts";
import { skippedChunks, skippedSubmission } from "../replay/mismatches.ts";
import { never } from "../waits/watched.ts";
import type { StepHost } from "./parts.ts";
import type { Steps } from "./steps.ts";
import { type Note, StoredBatches } from "./stored_batches.ts";

/** What checkpoints need of the rest of their attempt. */
export interface CheckpointHost extends Pick<StepHost, "guard" | "hold"> {
  readonly steps: Steps;
  readonly isHeld: boolean;
}

export interface CheckpointParts {
  readonly host: CheckpointHost;
  readonly sink: Pick<ReportSink, "checkpoint">;
  readonly bigint: BigIntChoice;
}

export class Checkpoints {
  /** Undefined: the job has none. */
  readonly batches: StoredBatches | undefined;
  /** The handler has read a checkpoint of an earlier attempt, inside a step or outside. */
  hasResumed = false;
  readonly #parts: CheckpointParts;
  /** The checkpoint with which the attempt began, and the one that the handler reads now; JSON text. */
  readonly #start: string;
  #text: string;
  #parsed: { readonly value: unknown } | undefined;
  readonly #note: Note | undefined;
  /** A version up to 0.10.0 has made the job keep its stored checkpoint for good. */
  readonly #isFinal: boolean;
  #isUsed = false;

  constructor(facts: AttemptFacts, parts: CheckpointParts) {
    const { checkpoint, checkpointNote, checkpointFinal = false } = facts;
    const { tries } = parts.host.steps;
    this.#parts = parts;
    this.#start = this.#text = checkpoint;
    this.#isFinal = checkpointFinal;
    this.#note = checkpointNote && !checkpointFinal ? JSON.parse(checkpointNote) : undefined;
    if (tries.length > 0 && tries.some(({ name }) => isBatch(name))) {
      const position = checkpoint === "null" ? 0 : Infinity;
      this.batches = new StoredBatches(tries, this.#note ?? { position });
    }
  }

  /** Tells whether the job's checkpoint was written by code that this attempt has yet to come to. */
  get isAhead(): boolean {
    return this.#start !== "null" && !this.#isUsed &&
      this.#parts.host.steps.deliveries.isReplayBefore(this.#note?.position ?? 0);
  }

  read(): unknown {
    const { host: { guard, steps: { scope } }, bigint } = this.#parts;
    this.#isUsed = true;
    this.hasResumed = this.#start !== "null";
    if (scope === undefined) {
      guard.needsKeys = true;
      guard.hasResumed = this.hasResumed;
    } else scope.resumes = scope.hasReadCheckpoint = true;
    return (this.#parsed ??= { value: parseValue(this.#text, bigint) }).value;
  }

  async write(text: string, { keepLate }: { readonly keepLate: boolean }): Promise<void> {
    const { host, sink } = this.#parts;
    const { scope, deliveries } = host.steps;
    this.#isUsed = true;
    if (scope !== undefined) {
      const resuming = scope.withOuter.filter((one) => one === scope || one.hasReadCheckpoint);
      const emitter = resuming.find(({ emitted }) => emitted !== undefined);
      if (resuming.some(({ submitted }) => submitted.length > 0)) {
        host.hold(skippedSubmission("checkpoint"));
      } else if (emitter !== undefined) host.hold(skippedChunks(emitter.name, "checkpoint"));
      if (scope.failure !== undefined) throw scope.failure;
    } else if (host.isHeld) {
      // The handler may have caught the error of the step that it would pass.
      return await never();
    }
    if (!keepLate) host.steps.late.judgeSaving(scope, "saves a checkpoint");
    if (!this.#isFinal) await deliveries.request(() => sink.checkpoint(text, this.#marks()));
    this.#text = text;
    this.#parsed = undefined;
  }

  #marks(): CheckpointMarks | undefined {
    const { length: position } = this.#parts.host.steps.deliveries;
    const note: Note = { position, submitted: this.batches?.keys };
    return position > 0 ? { note: JSON.stringify(note) } : undefined;
  }
}
