/**
 * The port through which a node's slots get permits of cluster-wide limits.
 * @module
 */
import type { AdmissionResult } from "../../../runtime/wakeups/wake_admission.ts";

/** The permits of cluster-wide limits (dispatch.Q4). */
export interface Admission {
  /** Takes a permit for one more attempt, if there is one. */
  admit(lane: string): AdmissionResult;
  /** A permit did not lead to an attempt. */
  returned(lane: string): void;
  /** The attempt of a permit has ended. */
  freed(lane: string): void;
}
