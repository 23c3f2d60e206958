/**
 * Reservations: the places of what relays make for an ordered key: items, and jobs with an id or a unique key.
 *
 * Intuition: the commit that creates a relay also reserves the place of its job, among those of the attempt's plain jobs.
 * The key calls that place when the relay has ended. If the id or unique key was taken, or the item has joined an open
 * list, no job has the place's ticket, and the key goes on. A job that the relay has replaced gets it (heir_driver.ts).
 *
 * Invariants: order.RV1. The jobs and items that a job submits for one ordered key take their places in the order of the
 * calls. order.RV2. A relay begins its work when its commit's places are in their keys. order.RV3. Its job also joins
 * like any other, so it gets a place even if its reservation was passed, as by a node that knows none.
 * Not here: the relay's work (services/jobs/submit/relay_handler.ts).
 * @module
 */
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { decodeJob, draftOfState } from "../job/codec.ts";
import { isItem, type OpenSpec } from "../job/collect/list.ts";
import type { JobChange, JobStep } from "../job/step.ts";
import { type RelayTask, relayTaskOf, withOrder } from "../job/submitting/relay.ts";
import { entryOfNewJobs, ticketOf } from "./ids.ts";
import type { Reservation } from "./page.ts";
import { type IsOrdered, isRelay, keyIdOf, takesPlaceAtOnce } from "./turns.ts";

export interface ReservationTerms {
  readonly isOrdered: IsOrdered;
  /** How the ids of such an item's lists begin. */
  readonly listKeyOf: (item: OpenSpec) => string;
}

/** The place that the relay `id` reserves for the job with `jobId`. */
export function reservationOf(id: ActorId, jobId: ActorId): Reservation {
  return [jobId, ticketOf(id), id];
}

/** (order.RV1) Gives the relays of this commit their places, which `holdNewJobs` then has join. */
export function reservePlaces(
  step: JobStep,
  { context }: JobChange,
  { isOrdered, listKeyOf }: ReservationTerms,
): JobStep {
  const drafts = step.carries?.inserts;
  if (drafts === undefined || !drafts.some(isRelay)) return step;
  const inserts = drafts.map((draft) => {
    const job = isRelay(draft) ? decodeJob(draft as Snapshot) : undefined;
    const task = job && relayTaskOf(job.spec);
    const reserves = task && isOrdered(task.spec.queue) &&
      takesPlaceAtOnce(task.spec, context.nowMs);
    if (!job || !reserves) return draft;
    const place = reservationOf(draft.id, jobIdOf(task, listKeyOf));
    const spec = withOrder(job.spec, { after: entryOfNewJobs(context), place });
    // Lists fill, and a unique key goes to its first call, only if relays run in the order of their places.
    const concurrencyKey = `key-${ticketOf(keyIdOf(task.spec))}`;
    return draftOfState({ ...job, spec: { ...spec, concurrencyKey } }, draft.id);
  });
  return { ...step, carries: { ...step.carries, inserts } };
}

/** For an item, that of the list which it may begin. An item's own id ends with the name of its submission. */
function jobIdOf({ id, spec }: RelayTask, listKeyOf: ReservationTerms["listKeyOf"]): ActorId {
  return isItem(spec) ? actorId(`${listKeyOf(spec)}@${id.slice(id.lastIndexOf("~") + 1)}`) : id;
}
