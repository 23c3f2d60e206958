/**
 * EarlierJobs: what a job has submitted outside of steps, without a key or an id, in all its runs so far.
 *
 * Versions before 0.7.0 have stored only their ids. Such jobs are read, if they still exist.
 * @module
 */
import { ownJob } from "../../../actors/job/ownership.ts";
import { submitterOf } from "../../../actors/job/start.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { submittedName } from "../../../actors/job/submitting/names_driver.ts";
import { traitsOf } from "../../../actors/job/submitting/pairing.ts";
import { type KnownJob, SUBMITTED_ACTORS_MAX } from "../../../actors/job/submitting/submission.ts";
import { actorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { readEach } from "../read_each.ts";

/** The ids of all jobs that it has submitted. Until it completes, `submitted` may be from before it continued as new. */
export function submittedIdsOf({ state, submitted = [], waits }: JobState): string[] {
  return [
    ...new Set([...waits?.fromStep?.submitted ?? [], ...state === "completed" ? submitted : []]),
  ];
}

/** Rejects with `Fault`. */
export async function readEarlierJobs(
  system: Pick<ActorSystem, "readAll">,
  { id, job }: { readonly id: string; readonly job: JobState },
): Promise<readonly KnownJob[]> {
  const { waits, submittedTraits } = job;
  if (waits?.fromStep?.earlier) return waits.fromStep.earlier.jobs;
  const ids = submittedIdsOf(job);
  if (ids.length === 0) return [];
  if (submittedTraits && !waits?.fromStep) {
    return submittedTraits.flatMap((traits, at) => traits ? { id: ids[at]!, traits } : []);
  }
  const scope = submitterOf(job);
  const names = Array.from(
    { length: SUBMITTED_ACTORS_MAX },
    (_, at) => submittedName(id, scope, at + 1),
  );
  const numbered = ids.filter((one) => names.some((name) => one.endsWith(name)));
  const known = new Map(numbered.map((id): [string, KnownJob] => [id, { id }]));
  for await (const stored of readEach(system, numbered.map(actorId))) {
    const [{ id }, spec] = [stored, ownJob(stored, {})?.spec];
    if (spec !== undefined) known.set(id, { id, traits: traitsOf({ ...spec, id }) });
  }
  return [...known.values()];
}
