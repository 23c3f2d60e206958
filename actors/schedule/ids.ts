/**
 * Ids of schedules and their jobs: `nightly` is the actor `nightly@schedule`, its fires `nightly@2027-01-01T02:00:00Z`.
 *
 * Intuition: the part before the `@` decides the shard, so a schedule is in the shard of its jobs and commits with
 * them.
 * @module
 */
import { type ActorId, actorId } from "../../runtime/ids.ts";

/** The end of every schedule's actor id; jobs' own ids must not end so. */
export const SCHEDULE_ID_SUFFIX = "@schedule";

const PATTERN = /^[A-Za-z0-9._:~+=-]{1,150}$/;

/** Tells whether `text` can be a schedule's id: 1 to `SCHEDULE_ID_CHARS_MAX` of `A-Z a-z 0-9 . _ : ~ + = -`. */
export function isScheduleId(text: string): boolean {
  return PATTERN.test(text);
}

/** The actor of the schedule `id`; throws `InvariantError` when it cannot be one. */
export function scheduleActorId(id: string): ActorId {
  return actorId(`${id}${SCHEDULE_ID_SUFFIX}`);
}

/** The schedule whose actor has this id. */
export function scheduleIdOf(actor: ActorId): string {
  return actor.slice(0, -SCHEDULE_ID_SUFFIX.length);
}

/** The schedule that has made this job, or its flow. */
export function scheduleOfRun(jobId: string): string {
  return jobId.slice(0, jobId.indexOf("@"));
}

/** The kind of the actor that observes a job: the part after its last `@`. */
export function kindOfObserver(observer: ActorId): string {
  return observer.slice(observer.lastIndexOf("@") + 1);
}

/** The id of the job of a nominal time, with seconds, and milliseconds if there are any; `mark` precedes the time. */
export function fireId(scheduleId: string, nominalAtMs: number, mark = ""): ActorId {
  const time = new Date(nominalAtMs).toISOString().replace(".000Z", "Z");
  return actorId(`${scheduleId}@${mark}${time}`);
}
