/**
 * KeptSubmissions: stores the calls of `ctx.submit` that a checkpoint may skip, and guesses which of them come again.
 *
 * They are stored as a step of their own, which the checkpoint's note names. A later call that looks the same takes the
 * number of the kept one, so the node makes one job of both. Any other call takes a number that no kept one has.
 * @module
 */
import { behavesAs } from "../../runtime/compat_driver.ts";
import { keyOf, withKey } from "../../actors/job/attempt/keys.ts";
import { isBatch, SUBMITTED } from "../../actors/job/attempt/waits.ts";
import type { JobRequestCall } from "../../actors/job/submitting/submit_call.ts";
import { JSON } from "../attempt/primordials.ts";
import type { StoredTry } from "../steps/step_history.ts";
import type { SentCall } from "../steps/scope.ts";
import { SUBMISSION_NOT_KEPT, submissionAfterResuming, type Warn } from "./warnings.ts";

export interface KeptSubmissionParts {
  readonly tries: readonly StoredTry[];
  /** The keys of the steps that belong to the attempt's checkpoint; undefined: all. */
  readonly batches: readonly number[] | undefined;
  readonly store: (step: string, calls: readonly SentCall[]) => Promise<void>;
  readonly warn: Warn;
}

interface Kept extends ReturnType<typeof lookOf> {
  readonly call: JobRequestCall;
  readonly batch: number;
  hasComeAgain?: true;
}

export class KeptSubmissions {
  /** For the note of the next checkpoint. */
  readonly batches: number[] = [];
  readonly #parts: KeptSubmissionParts;
  readonly #kept: Kept[] = [];
  /** The calls that no step has stored: those since the latest checkpoint, and those before. */
  #recent: SentCall[] = [];
  readonly #passed: SentCall[] = [];
  /** The names of the jobs before the attempt's first checkpoint: their loop submits first, as it should. */
  #leading: readonly (string | undefined)[] | undefined;
  #lastBatch = 0;
  #storing: Promise<void> | undefined;

  constructor(parts: KeptSubmissionParts) {
    this.#parts = parts;
    for (const { name, step } of parts.tries.filter(({ name }) => isBatch(name))) {
      const batch = this.#lastBatch = Number(keyOf(name));
      const counts = parts.batches?.includes(batch) ?? true;
      if (counts) this.batches.push(batch);
      // A step that has completed since won't make its calls again.
      const calls = step.submitted.filter((call) => counts || call.step !== undefined);
      this.#kept.push(...calls.map((call) => ({ ...lookOf(call), call, batch })));
    }
  }

  /** What earlier attempts have submitted. */
  get calls(): JobRequestCall[] {
    return this.#kept.map(({ call }) => call);
  }

  /** Tells whether a call that no step has stored seems to belong to the checkpoint before it. */
  get hasLateCall(): boolean {
    return this.#recent.some((one) => !this.#leading?.includes(jobOf(one)));
  }

  /** The call to send for `next()`, which gives the handler's call the next number each time. */
  numbered(next: () => JobRequestCall): JobRequestCall {
    let call = next();
    while (this.#kept.some((kept) => placeOf(kept.call) === placeOf(call))) call = next();
    return call;
  }

  /** The kept call that `call` repeats, if any. */
  repeatedBy(call: JobRequestCall): JobRequestCall | undefined {
    if (this.#kept.length === 0) return undefined;
    const { job, hasKey, look } = lookOf(call);
    if (!hasKey && this.#kept.some((kept) => kept.job === job)) {
      this.#parts.warn(submissionAfterResuming(job));
    }
    const alike = this.#kept.filter((kept) => kept.look === look);
    const isOfEachRound = alike.some(({ batch }) => batch !== alike[0]!.batch);
    const same = isOfEachRound ? undefined : alike.find(({ hasComeAgain }) => !hasComeAgain);
    if (same !== undefined) same.hasComeAgain = true;
    return same?.call;
  }

  /** The handler has made a call that a checkpoint may skip. */
  sent(call: SentCall): void {
    this.#recent.push(call);
  }

  /** It has written a checkpoint. */
  passed(): void {
    const calls = this.#recent.splice(0);
    this.#leading ??= calls.map(jobOf);
    if (calls.length > 0 && behavesAs("0.4")) this.#parts.warn(SUBMISSION_NOT_KEPT);
    else this.#passed.push(...calls);
  }

  /** These were stored with their step. */
  stored(calls: readonly SentCall[]): void {
    this.#recent = this.#recent.filter((one) => !calls.includes(one));
  }

  /** Resolves when the calls before the checkpoint are stored. Undefined: there never were any. */
  store(): Promise<void> | undefined {
    const calls = this.#passed.splice(0);
    if (calls.length === 0) return this.#storing;
    this.batches.push(++this.#lastBatch);
    return this.#storing = this.#parts.store(withKey(SUBMITTED, this.#lastBatch), calls);
  }
}

function lookOf({ request, payload }: JobRequestCall) {
  const { name, id, key = id } = JSON.parse(request) as Record<string, string | undefined>;
  return {
    job: String(name),
    hasKey: key !== undefined,
    look: JSON.stringify(key ?? [request, payload]),
  };
}

function jobOf({ call }: SentCall): string | undefined {
  return call.kind === "submit" ? lookOf(call).job : undefined;
}

function placeOf({ step, number }: JobRequestCall): string {
  return JSON.stringify(step ?? number);
}
