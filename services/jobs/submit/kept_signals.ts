/**
 * KeptSignals: refuses a unique key to a job that couldn't get the signals which the key's last job keeps (unique.Q9).
 * @module
 */
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import { KEEPS_SIGNALS, keepsSignals } from "../../../actors/job/waits/key_signal_state.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { SubmitOutcome } from "../service.ts";

interface NextJob {
  readonly spec: JobSpec;
  readonly hasOwnId?: boolean;
  readonly hasWindow?: boolean;
}

/** Undefined: the job `last` keeps no signals, or the next one can get them. */
export function refusalForKeptSignals(
  last: Snapshot | null,
  { spec, hasOwnId, hasWindow }: NextJob,
): SubmitOutcome | undefined {
  const job = ownJob(last ?? undefined, {});
  if (job === undefined || !keepsSignals(job)) return undefined;
  const what = job.spec.name !== spec.name
    ? `another handler than ${job.spec.name}`
    : hasOwnId
    ? "an id of its own"
    : hasWindow && "unique.window";
  if (!what) return undefined;
  const why = `a job with ${what} can't get this key's signals, and the job ${
    last!.id
  } ${KEEPS_SIGNALS}`;
  return { kind: "key-held", id: last!.id, why, unshared: "unique" };
}
