/**
 * Schedulers: BullMQ's job schedulers and repeatable jobs, as schedules.
 *
 * Intuition: applications upsert their schedulers at every start, so that must not move or repeat a run. A first run
 * that is due at once is a trigger, because a schedule only fires at later times. Without a schedule, it is a job of its own.
 * @module
 */
import { createHash } from "node:crypto";
import { type Job as StoredJob, type Schedule, type ScheduleRequest } from "../client.ts";
import { libraryCron } from "../foreign.ts";
import { withCode } from "./coded_errors.ts";
import { ErrorCode } from "./constants.ts";
import { NotSupportedError, warnOnce } from "./differences.ts";
import { removeDueRun } from "./due_runs.ts";
import { assertValues } from "./hidden_values.ts";
import { checkOptions, type Origin, originOf, templateOf } from "./job_fields.ts";
import { isUnanswered, type Link, TRIES_MAX } from "./link.ts";
import {
  fireIdOf,
  isHash,
  labelOf,
  runOf,
  SCHEDULE_PREFIX,
  scheduleIdOf,
  shownIdOf,
} from "./names.ts";
import type { JobSchedulerJson, RepeatableJob, RepeatOptions } from "./options.ts";
import { payloadOf, submit } from "./submission.ts";
import { unless } from "./unless.ts";

const EVERY_MS_MIN = 1_000;

export interface Scheduler extends Origin {
  readonly key: string;
  readonly data: unknown;
  readonly repeat: RepeatOptions;
  /** A repeatable job's `every` keeps to multiples of itself, and a scheduler's begins at once. */
  readonly isAligned: boolean;
}

/** Resolves with the id and the time of the next run; with undefined if there is none. */
export async function upsert(
  link: Link,
  scheduler: Scheduler,
): Promise<{ id: string; atMs: number } | undefined> {
  const { key, name, data, repeat } = scheduler;
  const { client, queue } = link;
  const nowMs = Date.now();
  checkRepeat(repeat, nowMs);
  checkOptions(scheduler.opts);
  warnOnce("scheduler");
  const { immediately: _, ...lasting } = repeat;
  const opts = { ...scheduler.opts, repeat: lasting, repeatJobKey: key, delay: undefined };
  const template = templateOf(queue, { name, opts });
  await link.prepare([template]);
  const ownId = scheduleIdOf(queue, labelOf(key, name));
  // The label of a hash has the job's name, which may have changed unless the key was made of it.
  const mayDiffer = isHash(key) && (!scheduler.isAligned || repeat.key !== undefined);
  const before = await (mayDiffer ? find(link, key) : read(link, ownId));
  const id = before?.id ?? ownId;
  const { runsNow, ...timing } = timingOf(scheduler, { before, nowMs });
  // An upsert counts anew, and a run that waits is the first.
  const hasFirst = runsNow || repeat.limit! > 1 && await unstartedRun(link, before) !== undefined;
  const left = (repeat.limit ?? Infinity) - Number(hasFirst);
  const payload = payloadOf(scheduler);
  const endMs = msOf(repeat.endDate);
  const isOver = left <= 0 || endMs !== undefined && await nextMsOf(link, timing) > endMs;
  if (isOver && before !== undefined) await unless(404, client.schedules.delete(id));
  const schedule = isOver ? undefined : await client.schedules.put(id, {
    ...timing,
    // BullMQ adds a run when the one before starts, so runs never pile up while no worker takes them.
    overlap: "skip-unstarted",
    endAt: endMs === undefined ? undefined : new Date(endMs),
    count: left === Infinity ? undefined : left + (before?.fired ?? 0),
    job: { ...template, payload },
  });
  const waiting = await unstartedRun(link, before);
  if (runsNow && schedule !== undefined) {
    const firstId = await trigger(link, id, before);
    if (waiting !== undefined && waiting.id !== firstId) await link.remove(waiting);
    return firstId ? { id: shownIdOf(queue, firstId), atMs: nowMs } : undefined;
  }
  if (runsNow && left >= 0) {
    if (repeat.every) warnOnce("only-run");
    const jobId = shownIdOf(queue, fireIdOf(id, nowMs));
    // It replaces the first run of an earlier upsert, if that still waits.
    const unique = { key: id, onConflict: "queue-one" } as const;
    const first = { name, data, opts: { ...opts, jobId } };
    return { id: await submit(link, first, { unique }), atMs: nowMs };
  }
  if (
    waiting !== undefined && await unless([404, 409], client.job(waiting.id).update({ payload }))
  ) {
    return { id: shownIdOf(queue, waiting.id), atMs: Date.parse(waiting.runAt) };
  }
  if (!schedule?.nextAt) return undefined;
  const atMs = Date.parse(schedule.nextAt);
  return { id: shownIdOf(queue, fireIdOf(id, atMs)), atMs };
}

/** The schedule of a scheduler's id, or of a repeatable job's key. */
export async function find(link: Link, key: string): Promise<Schedule | undefined> {
  await link.checkDatabase();
  if (!isHash(key)) return await read(link, scheduleIdOf(link.queue, key));
  return (await link.schedules()).find(({ id, job }) => {
    const { name, opts }: Origin = originOf(job!.name, job!.metadata) ??
      { name: job!.name, opts: {} };
    return opts.repeatJobKey === key || id === scheduleIdOf(link.queue, labelOf(key, name));
  });
}

/** In the order of their next runs. */
export async function listSchedulers(link: Link): Promise<JobSchedulerJson[]> {
  return (await link.schedules())
    .map((schedule) => schedulerJsonOf(link.queue, schedule))
    .sort((one, other) => (one.next ?? 0) - (other.next ?? 0) || (one.key < other.key ? -1 : 1));
}

/** Tells whether there was one. */
export async function remove(link: Link, key: string): Promise<boolean> {
  const schedule = await find(link, key);
  if (schedule === undefined) return false;
  const deleted = await unless(404, link.client.schedules.delete(schedule.id));
  await removeDueRun(link, deleted ?? schedule);
  return deleted !== undefined;
}

/** Throws if `jobId` is a scheduler's next run, which has no `stored` job before it is due. */
export async function checkRemovable(
  link: Link,
  jobId: string,
  stored: StoredJob | undefined,
): Promise<void> {
  const run = runOf(link.queue, jobId);
  if (run === undefined) return;
  const isNext = stored ? (stored.startedAt ?? stored.finishedAt) === null : run.atMs > Date.now();
  if (!isNext || await read(link, run.scheduleId) === undefined) return;
  const message =
    `Job ${jobId} belongs to a job scheduler and cannot be removed directly. Use \`removeJobScheduler\``;
  throw withCode(ErrorCode.JobBelongsToJobScheduler, new Error(message));
}

/** The key that BullMQ gives a repeatable job, which imported ones have too. */
export function repeatKeyOf(name: string, repeat: RepeatOptions): string {
  const { key, jobId, endDate, tz, every, cron, pattern = cron } = repeat as RepeatOptions & {
    cron?: string;
  };
  const parts = [name, jobId, msOf(endDate), tz, pattern || every];
  return key ?? createHash("md5").update(parts.join(":")).digest("hex");
}

export function schedulerJsonOf(queue: string, schedule: Schedule): JobSchedulerJson {
  assertValues(schedule);
  const { id, job, nextAt, fired, cron, every, timezone } = schedule;
  const origin = originOf(job!.name, job!.metadata);
  const { repeat, repeatJobKey, jobId: _, ...opts } = origin?.opts ?? {};
  const rule: RepeatOptions = repeat ?? (cron ? { pattern: cron, tz: timezone } : { every });
  const json = {
    key: repeatJobKey ?? id.slice(`${SCHEDULE_PREFIX}${queue}:`.length),
    name: origin?.name ?? job!.name,
    next: nextAt === null ? undefined : Date.parse(nextAt),
    iterationCount: fired + 1,
    limit: rule.limit,
    startDate: msOf(rule.startDate),
    endDate: msOf(rule.endDate),
    tz: rule.tz,
    pattern: rule.pattern,
    every: rule.every,
    offset: rule.offset ?? (rule.pattern ? 0 : undefined),
    template: unlessEmpty({ data: unlessEmpty(job!.payload), opts: unlessEmpty(opts) }),
  };
  return withId(JSON.parse(JSON.stringify(json)), rule.jobId);
}

export function repeatableOf(
  { key, name, id, endDate, tz, pattern, every, next }: JobSchedulerJson,
): RepeatableJob {
  const rule = { endDate: endDate ?? null, tz: tz ?? null, pattern: pattern ?? null };
  return withId({ key, name, ...rule, every: every ? String(every) : null, next }, id);
}

/** Programs for BullMQ before version 5 read the `jobId` as `id`. Later versions lack it, so it isn't enumerable. */
function withId<Shown>(shown: Shown, id: string | null | undefined): Shown {
  return id == null ? shown : Object.defineProperty(shown, "id", { value: id, writable: true });
}

/** Resolves with the id of the run. Processes that have read the same `before` get one together. */
async function trigger(link: Link, id: string, before: Schedule | undefined) {
  const unlessRunSince = new Date(before?.last ? Date.parse(before.last.nominalAt) + 1 : 0);
  for (let tries = 1;; tries++) {
    try {
      const run = await unless([404, 409], link.client.schedules.trigger(id, { unlessRunSince }));
      return (run ?? (await read(link, id))?.last)?.jobId;
    } catch (error) {
      if (tries === TRIES_MAX || !isUnanswered(error)) throw error;
    }
  }
}

export async function unstartedRun(
  link: Link,
  schedule: Schedule | undefined,
): Promise<StoredJob | undefined> {
  const { state, jobId } = schedule?.last ?? {};
  const job = state === "pending" && jobId ? await link.read(jobId) : undefined;
  return job?.startedAt === null ? job : undefined;
}

export async function nextMsOf(
  { client }: Pick<Link, "client">,
  timing: ScheduleRequest,
): Promise<number> {
  const [next] = (await client.schedules.preview(timing)).next;
  return next === undefined ? Infinity : Date.parse(next.at);
}

export async function read({ client }: Link, id: string): Promise<Schedule | undefined> {
  const schedule = await unless(404, client.schedules.get(id));
  return schedule?.state === "deleted" ? undefined : schedule;
}

function checkRepeat(repeat: RepeatOptions, nowMs: number): void {
  const { pattern, every, immediately, startDate, endDate } = repeat;
  if (msOf(endDate)! < nowMs) throw new Error("End date must be greater than current timestamp");
  if (pattern && every) {
    throw new Error("Both .pattern and .every options are defined for this repeatable job");
  }
  if (!pattern && !every) {
    throw new Error("Either .pattern or .every options must be defined for this repeatable job");
  }
  if (immediately && startDate) {
    throw new Error("Both .immediately and .startDate options are defined for this repeatable job");
  }
  if (every && every < EVERY_MS_MIN) throw new NotSupportedError("repeat", `\`every: ${every}\``);
}

function timingOf(
  { repeat, isAligned }: Scheduler,
  { before, nowMs }: { readonly before: Schedule | undefined; readonly nowMs: number },
): Pick<ScheduleRequest, "cron" | "timezone" | "every" | "startAt"> & { runsNow: boolean } {
  const { pattern, tz, utc, immediately = false, offset = 0 } = repeat;
  const startMs = msOf(repeat.startDate) ?? 0;
  if (pattern) {
    return {
      runsNow: immediately,
      cron: libraryCron(pattern),
      timezone: utc ? "UTC" : tz || new Intl.DateTimeFormat().resolvedOptions().timeZone,
      startAt: keptStart(before, repeat) ?? (startMs > nowMs ? new Date(startMs + 1) : undefined),
    };
  }
  const every = Number(repeat.every);
  const from = (atMs: number, runsNow = false) => ({ runsNow, every, startAt: new Date(atMs) });
  // As in BullMQ, an unchanged interval keeps its times, because programs compute `startDate` anew at every start.
  if (before?.every === every && !(isAligned && before.state === "ended")) {
    return from(Date.parse(before.startAt ?? before.createdAt));
  }
  if (startMs > nowMs) return from(startMs);
  if (immediately || !(isAligned || offset > 0)) return from(nowMs + every, true);
  return from((Math.floor((nowMs - offset) / every) + 1) * every + offset);
}

/** A promotion has moved the start, and an upsert of the same rule must not bring that time back. */
function keptStart(before: Schedule | undefined, { pattern, every, tz, startDate }: RepeatOptions) {
  const old = before?.job && originOf(before.job.name, before.job.metadata)?.opts.repeat;
  const isSame = old && old.pattern === pattern && old.every === every && old.tz === tz &&
    msOf(old.startDate) === msOf(startDate);
  return isSame && msOf(before.startAt)! > Date.now() ? before.startAt : undefined;
}

function unlessEmpty(value: unknown): unknown {
  return JSON.stringify(value) === "{}" ? undefined : value;
}

function msOf(time: RepeatOptions["endDate"]): number | undefined {
  return time ? new Date(time).getTime() : undefined;
}
