/**
 * SideEffects: what a cancellation or purge tells about the jobs that it affects without having selected them.
 * @module
 */
import type { CancelPreview } from "../bulk/consequences.ts";

/** Ids of one list in an answer. */
export const LISTED_IDS_MAX = 1_000;

const CANCEL_THEM = "cancelDependents (--cancel-dependents) cancels such jobs instead";

/** They name nothing, so a key that may not read gets them too. */
export const REMOVAL_WARNINGS = {
  starts: `this starts jobs that depend on these in an upfront flow; ${CANCEL_THEM}`,
  startsLater: "jobs that depend on these in an upfront flow no longer wait for them, and start " +
    `once nothing else holds them back; ${CANCEL_THEM}`,
  notKept: "this job has a retention of 0, so the jobs that depend on it in an upfront flow no " +
    "longer wait for it. To cancel them with it, use a bulk cancellation with its id and " +
    "cancelDependents (cancel-all --ids ID --cancel-dependents)",
  startsForeign: "this starts dependent jobs outside of your key's namespaces",
  startsLaterBatch: "this frees slots or keys before it has reached all matching jobs, so some " +
    "of them may start before they are cancelled. To prevent that, pause the queue first",
  wakesParents: "parent jobs get the error of their deleted child. Unless they catch it, they " +
    "fail and run their undos",
  undoing:
    "jobs with steps to undo, or with children that a key waits for, are cancelled, but not " +
    "deleted: purge them when those have ended",
  flowGoesOn:
    "ordinary flows go on with the compensations of these jobs, or with jobs that ignore " +
    "their failure. To prevent that, cancel the flows instead",
  keptByFlow: "jobs of flows that haven't ended are cancelled, but not deleted: purge them when " +
    "their flows have ended. Such a flow may start further jobs, unless you cancel it first",
  keepsResults: "upfront flows keep their copies of these jobs' results and errors; only a purge " +
    "with descendants (--descendants) erases them",
} as const;

export type RemovalWarning = keyof typeof REMOVAL_WARNINGS;

/** Each field is absent if it would be empty. */
export interface SideEffects {
  /** Other jobs that start because of the request. */
  readonly starts?: string[];
  /** The dependents that it cancels instead. */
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
