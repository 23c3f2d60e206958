/**
 * Obstacle: why a job can't be rerun from a step.
 * @module
 */
import type { JobStateName } from "../../../actors/job/state.ts";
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
