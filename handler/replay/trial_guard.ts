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
import { changeOf } from "./entries.ts";
import { type GuardParts, ReplayGuard, type Work } from "./guard.ts";
import { changedKeys, type ReplayMismatchError } from "./mismatches.ts";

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

export class TrialGuard extends ReplayGuard {
  readonly #deliveries: GuardParts["deliveries"];
  readonly #tries: GuardParts["tries"];
  readonly #end: (outcome: AttemptOutcome) => void;

  constructor(parts: GuardParts, end: (outcome: AttemptOutcome) => void) {
    super(parts);
    this.#deliveries = parts.deliveries;
    this.#tries = parts.tries;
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

  /** A loop that begins with a new key, before it has reached any of its entries. Its keys may only have another order. */
  protected override doubtAbout(work: Work): ReplayMismatchError | undefined {
    if (!("name" in work) || this.hasResumed) return undefined;
    const key = keyOf(work.name);
    const keyed = this.entries.filter((entry) => entry.key !== undefined);
    const isNew = ![...keyed, ...this.#tries].some(({ name }) => keyOf(name) === key);
    if (key === undefined || !isNew) return undefined;
    const named = keyed.filter((entry) => changeOf(entry) === changeOf(work));
    const loop = named.length > 0 ? named : keyed;
    if (loop.some((entry) => this.hasReached(entry))) return undefined;
    const first = loop.find(({ isOptional }) => !isOptional);
    return first && changedKeys(work, first);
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
