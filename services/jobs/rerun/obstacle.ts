/**
 * Obstacle: why a job can't be rerun from a step.
 * @module
 */
import { refusalOfRetry } from "../../../actors/job/commands/retry.ts";
import type { JobState, JobStateName } from "../../../actors/job/state.ts";
import { FROM_START_RISK } from "../../../actors/job/waits/undo.ts";
import type { Needless, Unmet } from "../requests.ts";

export class Obstacle extends Error {
  override readonly name = "Obstacle";

  /** `general` has no ids, and no names that differ between jobs: refusals are grouped by it. */
  constructor(readonly general: string, why = general, readonly needless?: Needless) {
    super(why);
  }

  refusal(state: JobStateName): Unmet {
    const { message: why, general, needless } = this;
    return { kind: "refused", state, why, general, ...(needless && { needless }) };
  }
}

/** One that passes by itself, so the same request may succeed later. Users are told that all others are permanent. */
export class TemporaryObstacle extends Obstacle {
  override refusal(state: JobStateName): Unmet {
    return { kind: "refused", state, why: this.message, general: this.general, isTemporary: true };
  }
}

/** Advises a retry that the job would accept, in place of the rerun. */
export function otherRetry(job: JobState): string {
  if (refusalOfRetry(job, {}) === undefined) return "retry it without a step";
  const when = refusalOfRetry(job, { fromStart: true }) === undefined ? "" : " when it has ended";
  return `retry it with fromStart: true${when}, which ${FROM_START_RISK}`;
}
