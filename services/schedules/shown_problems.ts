/**
 * ShownProblems: the schedule service, with the problems of each schedule that is read.
 *
 * A stored problem is compared with the present: it isn't shown once its cause is gone, and it says what the blocking
 * run does now. A schedule that can't store anything can't store its problem either, so that one is seen from its next
 * time. Schedules without problems cost nothing.
 * @module
 */
import { isExhausted } from "../../actors/job/failure/hold.ts";
import { isOverFor, ownJob } from "../../actors/job/ownership.ts";
import { makerOf } from "../../actors/schedule/codec.ts";
import { scheduleActorId } from "../../actors/schedule/ids.ts";
import {
  type Blocker,
  overdueProblem,
  problemsOf,
  unfinishedRun,
} from "../../actors/schedule/problems.ts";
import { isRunOver, type ReadAll } from "../../actors/schedule/run/ends_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import { actorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { decorate } from "../decorate.ts";
import type { JobRecord } from "../jobs/requests.ts";
import type { JobService } from "../jobs/service.ts";
import type { ScheduleRecord, ScheduleService } from "./service.ts";

interface Deps {
  readonly system: Pick<ActorSystem, "readAll">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly jobs: Pick<JobService, "get">;
}

/** The records of `schedules` must have `orphaned`. */
export function withProblems(schedules: ScheduleService, deps: Deps): ScheduleService {
  return decorate(schedules, {
    get: async (id) => {
      const record = await schedules.get(id);
      return record && await shown(record, deps);
    },
    list: async (query) => {
      const page = await schedules.list(query);
      const records = await Promise.all(page.records.map((record) => shown(record, deps)));
      return { ...page, records: records.filter(({ problems }) => problems || !query.problems) };
    },
    create: "passes",
    replace: "passes",
    pause: "passes",
    resume: "passes",
    remove: "passes",
    trigger: "passes",
    backfill: "passes",
    next: "passes",
    preview: "passes",
    occurrences: "passes",
  });
}

async function shown(record: ScheduleRecord, deps: Deps): Promise<ScheduleRecord> {
  const isBehindRun = problemsOf(record.schedule).some(({ runId }) => runId !== undefined);
  const blocker = isBehindRun ? await findBlocker(record, deps) : undefined;
  const problems = problemsOf(record.schedule, blocker).filter(({ kind }) =>
    kind === "undeclared" ? record.orphaned : !isBehindRun || blocker !== undefined
  );
  const overdue = overdueProblem(record, deps.clock.wallMs());
  if (overdue && !problems.some(({ kind }) => kind === "blocked")) problems.unshift(overdue);
  return problems.length === 0 ? record : { ...record, problems };
}

/** Its oldest run that has not ended. */
async function findBlocker(
  { id, schedule: { open, spec } }: ScheduleRecord,
  { system, jobs, clock }: Deps,
): Promise<Blocker | undefined> {
  const whose = makerOf(scheduleActorId(id), spec);
  const readAll: ReadAll = (ids) => system.readAll(ids);
  const runs = await readAll(open.map(actorId));
  const look = { readAll, nowMs: clock.wallMs() };
  const areOver = await Promise.all(runs.map((one) => isRunOver(one, whose, look)));
  const run = runs[areOver.indexOf(false)];
  if (run === undefined) return undefined;
  if (isOverFor(run, whose)) {
    const advice = "check its undos and children, and run them now or cancel them";
    return { runId: run.id, status: "has ended, but its undos or children are at work", advice };
  }
  // A job in another queue may be hidden from those who see the schedule.
  const record = ownJob(run, whose)?.spec.queue === spec.job.queue && await jobs.get(run.id);
  return { ...unfinishedRun(run.id), ...record && explained(record) };
}

function explained({ job, waiting }: JobRecord): Partial<Blocker> {
  const { state } = job;
  if (isExhausted(job)) {
    return { status: "is held", advice: "check its error, then retry, complete or cancel it" };
  }
  if (waiting !== null) {
    const advice = waiting.reason.endsWith("-paused")
      ? "end that pause, or pause the schedule too"
      : "remove that cause, or pause the schedule";
    return { status: `can't start: ${waiting.detail}`, advice };
  }
  if (state === "running") {
    return { status: "is still running", advice: "cancel the job if it hangs, and set a timeout" };
  }
  if (state === "retrying") {
    return { status: "waits for a retry", advice: "check its error, then run it now or cancel it" };
  }
  return {};
}
