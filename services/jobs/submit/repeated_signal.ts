/**
 * RepeatedSignal: the warning for a signal whose idempotency key has been used before.
 *
 * Intuition: a repetition is never delivered, also if its job has ended without reading it: a retry of that job would then
 * get it too. So its sender is told. A mailbox doesn't know its signals' keys, so they are told apart by name and body.
 * @module
 */
import type { OnBehalfOf } from "../../../actors/job/messages.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { isPassingOn, leftByKey, unreadByKey } from "../../../actors/job/waits/key_signal_state.ts";
import type { KeySignal } from "../../../actors/unique/spec.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";

/** So many successors are searched for what has become of the signal. Each costs a read. */
const SUCCESSORS_MAX = 20;

const REPEATED = "the signal was not sent again, because an earlier request had the same " +
  "idempotency key";
const OWN_KEY = "If this is another signal, give it its own key";
/** The warning if nothing is wrong with the first signal. */
export const ONLY_REPEATED = `${REPEATED}. ${OWN_KEY}`;

/** The job that got the signal first; `job` is undefined if it is deleted, or no longer the sender's. */
interface Recipient {
  readonly id: ActorId;
  readonly job: JobState | undefined;
  readonly whose: OnBehalfOf;
}

export async function repetitionWarning(
  system: Pick<ActorSystem, "read">,
  signal: KeySignal,
  { id, job, whose }: Recipient,
): Promise<string> {
  for (let left = SUCCESSORS_MAX; job?.keySignals?.successor !== undefined; left--) {
    if (isPassingOn(job)) break;
    if (left === 0) {
      return `${REPEATED}. It may still be unread, because many jobs of its key have passed on ` +
        `signals since. To find out, follow signals.successor from the job ${id}. ${OWN_KEY}`;
    }
    id = job.keySignals.successor;
    job = ownJob(await system.read(id), whose);
  }
  if (job === undefined) {
    return `${REPEATED}. The job ${id} no longer exists, so it isn't known whether the signal was ` +
      "read. If it wasn't, or if this is another signal, give it its own key";
  }
  const fate = whyUnhandled(job, signal);
  if (fate === undefined) return ONLY_REPEATED;
  const how = job.state === "completed" ? " with fromStart" : "";
  return `${REPEATED}. But the job ${id} ${fate}, and no other job gets it. Either retry that job${how}, ` +
    "or send the signal with a new key";
}

function whyUnhandled(job: JobState, { name, body }: KeySignal): string | undefined {
  if (job.keySignals?.successor !== undefined) return undefined;
  if (job.finishedAtMs === null && !job.running?.cancelling) return undefined;
  const end = job.finishedAtMs === null
    ? "is being cancelled"
    : job.state === "cancelled"
    ? "was cancelled"
    : `has ${job.state}`;
  if (unreadByKey(job).some((one) => one.name === name && one.body === body)) {
    return `${end} with such a signal unread`;
  }
  return leftByKey(job).interrupted === name
    ? `${end} while it may still have been handling a signal of this name`
    : undefined;
}
