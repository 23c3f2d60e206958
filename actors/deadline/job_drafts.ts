/**
 * Drafts: all that is inserted for a job, by whoever makes one in a commit of its own: flows, schedules.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { draftOfState, newJob } from "../job/codec.ts";
import { hasSla } from "../job/deadlines/sla.ts";
import { returnsToPlace } from "../job/kept_place.ts";
import type { JobSpec } from "../job/spec.ts";
import type { Place } from "../job/state.ts";
import { draftOfDeadline } from "./behaviour.ts";
import { type FirstSignals, withFirstSignals } from "../job/waits/key_signal_state.ts";
import { draftOfRetried } from "../job/waits/outbox.ts";
import type { KeptKeys } from "../job/waits/state.ts";
import { waitsWithKeys } from "../job/waits/step_keys.ts";

/** How many actors {@link draftsOfJob} makes of such a job. */
export function draftCountOf(job: Pick<JobSpec, "sla" | "expiry">): 1 | 2 {
  return hasSla(job) || job.expiry !== undefined ? 2 : 1;
}

/** The deadline first, if the job has any (deadline.DL2), then the job, then its entry if it awaits its schedule. */
export function draftsOfJob(
  spec: JobSpec,
  { id, nowMs, waiting = null, place, signals, keys, awaitsSchedule }: {
    readonly id: ActorId;
    readonly nowMs: number;
    /** Another job has its key. */
    readonly waiting?: "key" | null;
    /** It belongs to a schedule's run that was retried (job.SO1). */
    readonly awaitsSchedule?: boolean;
    readonly place?: Place | undefined;
    readonly signals?: FirstSignals | undefined;
    /** Those of the child that it replaces. */
    readonly keys?: KeptKeys | undefined;
  },
): readonly Omit<Draft, "shard">[] {
  const made = newJob(spec, nowMs);
  const fresh = withFirstSignals(keys ? { ...made, waits: waitsWithKeys(keys) } : made, signals);
  const state = place === undefined ? fresh : { ...fresh, place };
  const times = place && returnsToPlace(state) ? { ...spec, keepsPlace: true } as const : spec;
  const deadline = draftOfDeadline(times, { id, nowMs });
  const held = awaitsSchedule ? { ...state, awaitsSchedule: id } : state;
  const job = draftOfState(waiting === null ? held : { ...held, waiting }, id);
  const drafts = deadline === undefined ? [job] : [deadline, job];
  if (awaitsSchedule) drafts.push(draftOfRetried({ jobId: id, runAtMs: state.runAtMs }, { nowMs }));
  return drafts;
}
