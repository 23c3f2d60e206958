/**
 * EarlyRetry: a retry that would keep idempotency keys is refused while the cluster has a node of the previous release.
 *
 * Intuition: that node knows nothing of waits.K2 and waits.K3. If it came to own the job or its child, one step would
 * get two keys. The job asks, because a retry can come from any node, and so does the job service, because the job's
 * owner may be that node.
 * @module
 */
import type { JobReply, RetryWish } from "../messages.ts";
import type { JobState } from "../state.ts";
import type { JobWaits } from "../waits/state.ts";
import { hasKeptKeys } from "../waits/step_keys.ts";
import { afterUndo } from "../waits/undo.ts";
import { refusalOfRetry } from "./retry.ts";

export interface EarlyRetryTerms {
  /** False while the version gate is closed. */
  readonly mayKeepKeys: () => boolean;
}

type Refusal = Extract<JobReply, { kind: "refused" }>;

const WHY =
  "this retry keeps idempotency keys of which a node of 0.10.0 knows nothing, so repeat it " +
  "when every node of the cluster has been upgraded: see orrery nodes";

/** Undefined: it is not too early. */
export function earlyRetry(
  job: JobState,
  wish: RetryWish,
  terms: EarlyRetryTerms,
): Refusal | undefined {
  if (job.waits?.undos === undefined || terms.mayKeepKeys()) return undefined;
  if (wish.fromStart || wish.acceptChange || refusalOfRetry(job, wish)) return undefined;
  return earlyRerun(job, afterUndo(job, 0).waits!, terms);
}

/** The same for a job that would run again with these `waits`. */
export function earlyRerun(
  { state }: JobState,
  waits: JobWaits,
  { mayKeepKeys }: EarlyRetryTerms,
): Refusal | undefined {
  if (mayKeepKeys() || !hasKeptKeys(waits)) return undefined;
  return { kind: "refused", state, why: WHY, isTooEarly: true };
}
