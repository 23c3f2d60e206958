/**
 * Features: what the release in development adds that nodes of the previous release would refuse or misread.
 *
 * Code that writes or sends such a thing asks the version gate first, and `orrery doctor --rollback` finds it in a
 * store. Each release empties the table, because no node from before the previous release can join.
 * @module
 */
import type { Snapshot } from "../../runtime/snapshot.ts";

/** One row of the table. */
export interface Feature {
  /** What users call it. */
  readonly title: string;
  /** Absent: the previous release handles all that it stores. */
  readonly stored?: {
    /** The kind of actor that has it. */
    readonly kind: string;
    readonly preventsRollback: (snapshot: Snapshot) => boolean;
    /** What to do about such records, such as "let these jobs end". */
    readonly advice: string;
  };
}

export const FEATURES = {
  submitOrder: { title: "the order of submissions in the step reports of workers" },
} as const satisfies Record<string, Feature>;

export type FeatureName = keyof typeof FEATURES;
