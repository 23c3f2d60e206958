/**
 * SideEffects: what a cancellation or purge tells about the jobs that it affects without having selected them.
 * @module
 */
import type { CancelPreview } from "../bulk/consequences.ts";

/** Ids of one list in an answer. */
export const LISTED_IDS_MAX = 1_000;

/** They name nothing, so a key that may not read gets them too. */
export const REMOVAL_WARNINGS = {
  undoing:
    "jobs with steps to undo, or with children that a key waits for, are cancelled, but not " +
    "deleted: purge them when those have ended",
  flowGoesOn:
    "ordinary flows go on with the compensations of these jobs, or with jobs that ignore " +
    "their failure. To prevent that, cancel the flows instead",
  keptByFlow: "jobs of flows that haven't ended are cancelled, but not deleted: purge them when " +
    "their flows have ended. Their other branches and their compensations go on",
  keepsResults: "upfront flows keep their copies of these jobs' results and errors; only a purge " +
    "with descendants (--descendants) erases them",
} as const;

export type RemovalWarning = keyof typeof REMOVAL_WARNINGS;

/** Each field is absent if it would be empty. */
export interface SideEffects {
  /** Other jobs that get the keys of deleted ones. */
  readonly starts?: string[];
  /** The dependents that it cancels. */
  readonly cancels?: string[];
  /** Of a purge. */
  readonly undos?: CancelPreview["undos"];
  readonly warnings?: string[];
}

export class SideEffectLog {
  readonly starts = new Set<string>();
  readonly cancels = new Set<string>();
  readonly warnings = new Set<RemovalWarning>();

  /** `otherWarnings` come first among its own. */
  summary(otherWarnings: Iterable<string>): SideEffects {
    const warnings = [...otherWarnings, ...[...this.warnings].map((one) => REMOVAL_WARNINGS[one])];
    const lists: Partial<Record<"starts" | "cancels", string[]>> = {};
    for (const verb of ["starts", "cancels"] as const) {
      const ids = [...this[verb]];
      if (ids.length > 0) lists[verb] = ids.slice(0, LISTED_IDS_MAX);
      if (ids.length <= LISTED_IDS_MAX) continue;
      warnings.push(
        `one batch ${verb} ${ids.length} other jobs, of which only ${LISTED_IDS_MAX} are listed`,
      );
    }
    return { ...lists, ...(warnings.length > 0 && { warnings }) };
  }
}
