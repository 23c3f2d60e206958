/**
 * TrialGuard: the guard of a trial replay, which ends the attempt where a real one would do new work.
 *
 * Invariant: handler.TG1. No step's function is called, no item of a fan-out is read and no wait is begun.
 * @module
 */
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { keyOf } from "../../actors/job/attempt/keys.ts";
import { POSTPONED_NAME } from "../../actors/job/attempt/postponement.ts";
import { suspension } from "../../actors/job/attempt/suspension.ts";
import { BACKOFF } from "../../actors/job/attempt/waits.ts";
import { never } from "../waits/watched.ts";
import { changeOf, type Entry } from "./entries.ts";
import { type GuardParts, ReplayGuard, type Work } from "./guard.ts";

/** The `code` of an error that says why a trial can't judge its job. */
export const TRIAL_SKIPPED = "TRIAL_SKIPPED";

const FITS = suspension({ known: 0, begin: [], awaited: [] });
/** A postponement, so that middleware sees no failure. */
const UNDECIDED: AttemptOutcome = {
  kind: "interrupted",
  postponedToMs: 0,
  error: {
    name: POSTPONED_NAME,
    code: TRIAL_SKIPPED,
    message: "its keys come in another order, or have changed, so only a part of it was replayed",
  },
};

/** Thrown instead of calling a handler that may resume at new work outside of steps. */
export function unsafeCheckpoint(): Error {
  const why = "it has a checkpoint and its handler isn't strict, so a replay could do new work";
  return Object.assign(new Error(why), { code: TRIAL_SKIPPED });
}

export class TrialGuard extends ReplayGuard {
  protected override readonly mayPassOver = false;
  readonly #deliveries: GuardParts["deliveries"];
  readonly #end: (outcome: AttemptOutcome) => void;

  constructor(parts: GuardParts, end: (outcome: AttemptOutcome) => void) {
    super(parts);
    this.#deliveries = parts.deliveries;
    this.#end = end;
  }

  override before(work: Work): Promise<void> | undefined {
    const fits = super.before(work);
    return "name" in work ? this.#stopAfter(fits) : fits;
  }

  /** Checks what a real attempt would when these waits have ended. Only a waiting item excuses other items. */
  override maySuspend(awaited: readonly string[]): boolean {
    const keyed = awaited.map((id) => id.endsWith(BACKOFF) ? id.slice(0, -BACKOFF.length) : id)
      .filter((id) => keyOf(id) !== undefined);
    const names = keyed.length > 0 ? keyed : [""];
    if (names.every((name) => super.before({ kind: "sleep", name }) === undefined)) this.#stop();
    return false;
  }

  /** A loop that isn't strict may have entries without keys between its items. */
  protected override passedOver(work: Work): Entry | undefined {
    if (this.#deliveries.isStrict || !("name" in work)) return super.passedOver(work);
    const key = keyOf(work.name);
    const isOtherItem = key !== undefined &&
      this.entries.some((one) => one.key !== undefined && changeOf(one) === changeOf(work));
    return isOtherItem ? this.required().find((one) => one.key === key) : super.passedOver(work);
  }

  async #stopAfter(fits: Promise<void> | undefined): Promise<void> {
    this.#deliveries.working++;
    await fits;
    await this.#deliveries.replayed();
    this.#stop();
    await never(); // (handler.TG1)
  }

  #stop(): void {
    if (this.#deliveries.isClosed) return;
    this.#deliveries.isHalted = true;
    this.#end(this.isBehind && !this.hasResumed ? UNDECIDED : FITS);
  }
}
