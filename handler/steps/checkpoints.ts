/**
 * Checkpoints: `ctx.checkpoint` and `ctx.lastCheckpoint`, beside steps, waits and submitted jobs.
 *
 * Invariant: handler.CP1. No step or wait goes on before what it adds to the checkpoint's note is stored.
 * Not here: what a checkpoint has skipped in a handler that isn't strict (guesses/).
 * @module
 */
import type { CheckpointMarks } from "../../actors/job/attempt/attempt.ts";
import { keyOf } from "../../actors/job/attempt/keys.ts";
import { type BigIntChoice, parseOwnJson } from "../attempt/bigint_json.ts";
import type { AttemptFacts, ReportSink } from "../attempt/parts.ts";
import { JSON } from "../attempt/primordials.ts";
import {
  CheckpointLoops,
  type Finding,
  type LoopNote,
  type Visit,
} from "../guesses/checkpoint_loops.ts";
import { KeptSubmissions } from "../guesses/kept_submissions.ts";
import { LoopsOf04 } from "../guesses/loops_of_0_4.ts";
import { checkpointGivenUp } from "../guesses/warnings.ts";
import { ReplayMismatchError, skippedSubmission } from "../replay/mismatches.ts";
import { WaitRefusedError } from "../waits/errors.ts";
import { never } from "../waits/watched.ts";
import type { StepHost } from "./parts.ts";
import type { Steps } from "./steps.ts";

/** What checkpoints need of the rest of their attempt. */
export interface CheckpointHost
  extends
    Pick<StepHost, "guard" | "hold" | "warn" | "hasRevision" | "hasHoldRevision" | "behavesAs"> {
  readonly steps: Steps;
  readonly isHeld: boolean;
  /** An earlier attempt has run the code that is running. */
  readonly isRepeated: boolean;
  /** Ends the attempt when `stored` has resolved, and runs the job again. */
  restartAfter(stored: Promise<void>): void;
  /** Ends the attempt with this error. */
  refuse(error: Error): void;
}

export interface CheckpointParts {
  readonly host: CheckpointHost;
  readonly sink: Pick<ReportSink, "checkpoint">;
  readonly bigint: BigIntChoice;
}

interface Note extends LoopNote {
  /** See {@link KeptSubmissions.batches}. */
  readonly submitted?: readonly number[];
}

export class Checkpoints {
  readonly #parts: CheckpointParts;
  /** The checkpoint with which the attempt began, and the one that the handler reads now; JSON text. */
  readonly #start: string;
  #text: string;
  /** The latest one that the handler has written, which may not be stored yet. */
  #written: string;
  #parsed: { readonly value: unknown } | undefined;
  readonly #note: Note | undefined;
  /** The job keeps its stored checkpoint for good. */
  #isFinal: boolean;
  /** The handler isn't strict, and has read its checkpoint. */
  #isGuessing = false;
  /** Then it has one of these; with `ORRERY_COMPAT=0.3`, neither. */
  #loops: CheckpointLoops | undefined;
  #loopsOf04: LoopsOf04 | undefined;
  #submissions: KeptSubmissions | undefined;
  /** The checkpoint was taken for a repetition, and not stored. */
  #isUnstored = false;
  #isUsed = false;
  #wasReadOutside = false;
  #hasWarned = false;

  constructor(facts: AttemptFacts, parts: CheckpointParts) {
    const { checkpoint, checkpointNote, checkpointFinal = false } = facts;
    this.#parts = parts;
    this.#start = this.#text = this.#written = checkpoint;
    this.#isFinal = checkpointFinal;
    this.#note = checkpointNote && !checkpointFinal ? JSON.parse(checkpointNote) : undefined;
  }

  get submissions(): KeptSubmissions {
    const { steps, warn } = this.#parts.host;
    const isNoted = this.#note !== undefined || this.#start === "null";
    return this.#submissions ??= new KeptSubmissions({
      tries: steps.tries,
      batches: isNoted ? this.#note?.submitted ?? [] : undefined,
      store: (name, calls) => steps.mark(name, { submitted: calls }),
      warn,
    });
  }

  /** Tells whether a checkpoint may skip the running code in a handler that isn't strict. What a step reads skips nothing outside. */
  get maySkip(): boolean {
    if (!this.#isGuessing) return false;
    return this.#wasReadOutside ||
      this.#parts.host.steps.scope?.withOuter.some((one) => one.hasReadCheckpoint) === true;
  }

  /** Tells whether the job's checkpoint was written by code that this attempt has yet to come to. */
  get isAhead(): boolean {
    return this.#start !== "null" && !this.#isUsed &&
      this.#parts.host.steps.deliveries.isReplayBefore(this.#note?.position ?? 0);
  }

  /** The length of the history when the job's checkpoint was written; infinite if that is unknown. */
  get position(): number {
    return this.#note?.position ?? Infinity;
  }

  /** Tells whether the next attempt may skip a call of `ctx.submit` that is stored nowhere. */
  get mayLoseSubmission(): boolean {
    const hasMoved = this.#written !== this.#start && !this.#isFinal && !this.#isUnstored;
    return hasMoved && this.#submissions?.hasLateCall === true;
  }

  read(): unknown {
    this.#isUsed = true;
    const { host: { guard, steps: { scope, deliveries } }, bigint } = this.#parts;
    const start = this.#start;
    if (scope === undefined) this.#wasReadOutside = true;
    else scope.hasReadCheckpoint = true;
    guard.hasResumed = this.#wasReadOutside && start !== "null";
    if (!deliveries.isStrict) this.#beginGuessing();
    else if (scope === undefined) guard.needsKeys = true;
    else scope.resumes = true;
    return (this.#parsed ??= { value: parseOwnJson(this.#text, bigint) }).value;
  }

  #beginGuessing(): void {
    if (this.#isGuessing) return;
    this.#isGuessing = true;
    const [{ host }, start] = [this.#parts, this.#start];
    const { warn, steps: { deliveries } } = host;
    if (!host.behavesAs("0.4")) {
      this.#loops = new CheckpointLoops({ start, note: this.#note, deliveries, warn });
    } else if (!host.behavesAs("0.3")) this.#loopsOf04 = new LoopsOf04(start);
  }

  async write(text: string): Promise<void> {
    const { host } = this.#parts;
    const { scope, deliveries: { isStrict }, settledLength: position } = host.steps;
    const isInStep = scope !== undefined;
    this.#isUsed = true;
    const resuming = scope?.withOuter.filter((one) => one === scope || one.hasReadCheckpoint);
    if (isStrict && resuming?.some(({ submitted }) => submitted.length > 0)) {
      host.hold(skippedSubmission("checkpoint"));
    }
    if (scope?.failure !== undefined) throw scope.failure;
    if (isInStep) host.steps.judgeSaving(scope, "saves a checkpoint");
    // The handler may have caught the error of the step that it would pass.
    if (host.isHeld && !isInStep) return await never();
    const finding = !this.#isFinal && text !== this.#written &&
      this.#loops?.changed({ isInStep, position });
    if (finding) return this.#act(finding), await never();
    if (text !== this.#written) this.#loopsOf04?.changed({ isInStep });
    this.#written = text;
    if (this.#isGuessing) this.submissions.passed();
    if (this.#loops !== undefined) this.#loops.hasGoneOn = true;
    this.#isUnstored = host.isRepeated && !isStrict || this.#loopsOf04?.isHeldBack === true;
    if (!this.#isFinal && !this.#isUnstored) await this.#storeWithSubmissions(text);
    this.#text = text;
    this.#parsed = undefined;
  }

  /** If there is a promise, the use goes on only after it (handler.CP1). The attempt may be closed by then. */
  before(use: Visit): Promise<void> | undefined {
    if (!this.maySkip && this.#loopsOf04 === undefined) return undefined;
    const isStored = use.position !== undefined;
    if (keyOf(use.name) !== undefined) {
      if (isStored || !this.#isUnstored || this.#isFinal) return undefined;
      this.#isUnstored = false;
      return this.#written === this.#start ? undefined : this.#storeWithSubmissions(this.#written);
    }
    if (this.#isFinal) return void (isStored && this.#warn(use));
    const finding = (this.#loops ?? this.#loopsOf04)?.visited(use, this.#written);
    return finding && this.#act(finding);
  }

  #act({ action, use }: Finding): Promise<void> | undefined {
    const { host } = this.#parts;
    if (action === "refuse") {
      const Refusal = this.#loopsOf04 ? ReplayMismatchError : WaitRefusedError;
      return void host.refuse(new Refusal(SKIPPED_SLEEP));
    }
    if (action === "note" && host.hasHoldRevision) {
      return this.#isUnstored && host.isRepeated
        ? undefined
        : this.#storeWithSubmissions(this.#written);
    }
    this.#isFinal = true;
    this.#warn(use);
    if (action === "keep") return this.#store(this.#loopsOf04!.base!);
    // An older node has no place for the note, without which the next attempt could skip work.
    if (action === "note") return this.#store(this.#loops!.note.base!);
    host.restartAfter(this.#store(this.#note?.base ?? "null"));
  }

  #warn(use: Finding["use"]): void {
    if (!this.#hasWarned) this.#parts.host.warn(checkpointGivenUp(use));
    this.#hasWarned = true;
  }

  #storeWithSubmissions(text: string): Promise<void> {
    const storing = this.#parts.host.hasHoldRevision ? this.#submissions?.store() : undefined;
    return storing?.then(() => this.#isFinal ? undefined : this.#store(text)) ?? this.#store(text);
  }

  #store(text: string): Promise<void> {
    const { host, sink } = this.#parts;
    return host.steps.deliveries.request(() => sink.checkpoint(text, this.#marks()));
  }

  #marks(): CheckpointMarks | undefined {
    const { hasRevision, hasHoldRevision, steps: { deliveries } } = this.#parts.host;
    if (this.#isFinal) return hasRevision ? { final: true } : undefined;
    if (!hasHoldRevision) return undefined;
    const { isStrict, length: position } = deliveries;
    if (isStrict && position > 0) return { note: JSON.stringify({ position }) };
    if (this.#loops === undefined) return undefined;
    const { batches } = this.submissions;
    const note: Note = { ...this.#loops.note, ...(batches.length > 0 && { submitted: batches }) };
    return { note: JSON.stringify(note) };
  }
}

const SKIPPED_SLEEP = "a checkpoint has skipped a sleep that the replay needs: in a handler that " +
  "waits, do the work of each round in a step, or give the sleep a `key`";
