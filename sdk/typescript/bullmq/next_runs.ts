/**
 * NextRuns: shows the next run of each scheduler as a delayed job, which the node creates only when it is due.
 *
 * Intuition: as in BullMQ, a scheduler has a next run once the one before has started. To promote it, the run is added as
 * a job of its own, with the id that it was shown with, and the schedule is made to start after that time. In that order,
 * a crash may repeat the run, but can't lose it.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import {
  type Job as StoredJob,
  RefusedError,
  type Schedule,
  type ScheduleRequest,
} from "../client.ts";
import { originOf } from "./job_fields.ts";
import { isUnanswered, type Link } from "./link.ts";
import { mapSome } from "./map_some.ts";
import { fireIdOf, runOf, shownIdOf, storedIdOf } from "./names.ts";
import { settingsOf } from "./schedule_settings.ts";
import { nextMsOf, read, schedulerJsonOf, unstartedRun } from "./schedulers.ts";
import { submit } from "./submission.ts";
import { unless } from "./unless.ts";

/** A run whose promotion breaks off starts this long after its time. */
const PROMOTION_MS_MAX = 60_000;
/** How often a wait for a next run looks whether it is due, promoted or gone. */
const [LOOK_MS_MIN, LOOK_MS_MAX] = [100, 1_000];

/** With `isRough`, a waiting run isn't read, but taken for one that has never started. */
export async function nextRuns(link: Link, isRough: boolean = false): Promise<StoredJob[]> {
  const schedules = (await unless(403, link.schedules()) ?? [])
    .filter(({ last }) => !(isRough && last?.state === "pending"));
  return (await mapSome(schedules, (one) => nextRunOf(link, one))).flatMap((run) => run ?? []);
}

/** The next run that programs see as `id`. */
export async function nextRun(link: Link, id: string | undefined): Promise<StoredJob | undefined> {
  const schedule = await scheduleBefore(link, id);
  return schedule && await nextRunOf(link, schedule);
}

/** Resolves when `id` is no scheduler's next time any more: its job is stored, or will never be. */
export async function untilStored(
  link: Link,
  id: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const run = runOf(link.queue, id);
  // Before its time, nothing is lost while no node answers.
  const goOnInOutage = (error: unknown) =>
    isUnanswered(error) && Date.now() < run!.atMs || Promise.reject(error);
  while (run !== undefined && await scheduleBefore(link, id).catch(goOnInOutage)) {
    const pauseMs = Math.min(Math.max(run.atMs - Date.now(), LOOK_MS_MIN), LOOK_MS_MAX);
    await sleep(pauseMs, undefined, { signal });
  }
}

/** Tells whether `id` was a next run. */
export async function promote(link: Link, id: string | undefined): Promise<boolean> {
  if (runOf(link.queue, String(id)) === undefined) return false;
  // Read before the schedule, so that a run which another process promotes right now isn't taken for an old one.
  const earlier = await link.read(storedIdOf(link.queue, id!));
  const schedule = await scheduleBefore(link, id);
  if (schedule === undefined) return false;
  // A scheduler that was added again has times that were promoted before.
  if (earlier?.finishedAt ? !await link.remove(earlier) : earlier?.startedAt) return false;
  const { name, metadata, payload: data } = schedule.job!;
  const origin = originOf(name, metadata);
  const repeatJobKey = schedulerJsonOf(link.queue, schedule).key;
  const delay = Math.max(0, Date.parse(schedule.nextAt!) - Date.now()) + PROMOTION_MS_MAX;
  const opts = { ...origin?.opts, repeatJobKey, jobId: id, delay };
  await submit(link, { name: origin?.name ?? name, data, opts });
  const added = link.patientClient.job(storedIdOf(link.queue, id!));
  const takeBack = async () => await link.remove(await added.get());
  const { fired } = await skipNext(link, schedule).catch(async (error) => {
    if (error instanceof RefusedError && error.status < 500) await takeBack();
    throw error;
  });
  // It may have become due meanwhile.
  await (fired > schedule.fired ? takeBack() : unless([404, 409], added.update({ delay: 0 })));
  return true;
}

export async function promoteAll(link: Link): Promise<void> {
  await mapSome(await nextRuns(link), ({ id }) => promote(link, shownIdOf(link.queue, id)));
}

async function scheduleBefore(link: Link, id: string | undefined): Promise<Schedule | undefined> {
  const run = runOf(link.queue, String(id));
  const schedule = run && await read(link, run.scheduleId);
  return schedule?.nextAt && Date.parse(schedule.nextAt) === run!.atMs ? schedule : undefined;
}

async function skipNext(link: Link, schedule: Schedule): Promise<Schedule> {
  const { id, nextAt, every = 1, endAt, count, fired } = schedule;
  const request: ScheduleRequest = {
    ...settingsOf(schedule),
    startAt: new Date(Date.parse(nextAt!) + every),
  };
  const isLast = count === fired + 1 ||
    endAt && await nextMsOf({ client: link.patientClient }, request) > Date.parse(endAt);
  const { schedules } = link.patientClient;
  // A try whose answer was lost may have deleted it.
  if (isLast) return await unless(404, schedules.delete(id)) ?? schedule;
  return await schedules.put(id, { ...request, endAt, count: count && count - 1 });
}

async function nextRunOf(link: Link, schedule: Schedule): Promise<StoredJob | undefined> {
  const { id, job, nextAt, last, createdAt } = schedule;
  // The node creates a job a moment before its time.
  const isAhead = last?.state === "scheduled" && Date.parse(last.nominalAt) > Date.now();
  if (nextAt === null || isAhead) return undefined;
  if (await unstartedRun(link, schedule) || await awaitsPromoted(link, schedule)) return undefined;
  const run = {
    // An observer may count the run, and `jobOf` refuses it by this mark.
    ...job!.valuesHidden ? { name: job!.name, valuesHidden: true } : job,
    id: fireIdOf(id, Date.parse(nextAt)),
    tags: job!.tags ?? [],
    state: "scheduled",
    createdAt: last?.nominalAt ?? createdAt,
    runAt: nextAt,
    attempt: 0,
    ...{ startedAt: null, finishedAt: null, checkpoint: null, result: null, error: null },
  };
  // It has what `jobOf` and `stateOf` need.
  return run as unknown as StoredJob;
}

/** The run before its start was promoted, and hasn't started. */
async function awaitsPromoted(link: Link, schedule: Schedule): Promise<boolean> {
  const { id, startAt, every = 1 } = schedule;
  const atMs = Date.parse(startAt ?? "") - every;
  if (!(atMs > Date.now())) return false;
  const { startDate = 0 } = schedulerJsonOf(link.queue, schedule);
  // The start is still where the upsert has put it.
  if (Math.abs(Date.parse(startAt!) - startDate) <= 1) return false;
  const job = await link.read(storedIdOf(link.queue, shownIdOf(link.queue, fireIdOf(id, atMs))));
  return job?.state === "pending" && job.startedAt === null;
}
