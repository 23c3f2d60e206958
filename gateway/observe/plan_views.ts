/**
 * What observers get of flows, schedules and calendars. A schedule's note and the texts of its problems stay hidden,
 * because they may quote a job's error.
 * @module
 */
import { ERROR, JOB_TERMS } from "./job_views.ts";
import { MESSAGE } from "./stand_ins.ts";
import { type Fields, MARKED, plain, type RouteViews } from "./view.ts";

const FLOW_SUMMARY: Fields = {
  [MARKED]: true,
  ...plain("id state createdAt endedAt run onFailure upfront callbackJobId version"),
  ...plain("scheduleId scheduledFor succeedBy late"),
  counts: plain("total waiting active completed failed cancelled skipped"),
};

const FLOW: Fields = {
  ...FLOW_SUMMARY,
  jobs: { ...plain("key name state jobId"), error: ERROR, dependsOn: plain("key onFailure early") },
};

const PLANNED_JOB: Fields = { ...JOB_TERMS, ...plain("runAt delay") };

const SCHEDULE: Fields = {
  [MARKED]: true,
  ...plain("id reading cron dialect every rrule timezone startAt endAt count jitter overlap"),
  ...plain("succeedBy pauseAfterFailures alertAfterFailures"),
  ...plain("state createdAt nextAt fired waiting declaredBy orphaned failures version"),
  misfire: plain("policy window max"),
  dst: plain("gap overlap"),
  daily: plain("from to"),
  exclude: plain("dates calendars weekends move"),
  job: JOB_TERMS,
  flow: {
    jobs: { key: true, dependsOn: plain("key onFailure"), job: PLANNED_JOB },
    onFailure: true,
    callback: PLANNED_JOB,
  },
  last: plain("nominalAt jobId flowId state"),
  problems: { ...plain("kind since jobId flowId"), message: MESSAGE },
};

const CALENDAR = plain("name source dates");

export const PLAN_VIEWS: RouteViews = {
  getFlow: { answer: FLOW },
  listFlows: { query: "state limit cursor", answer: { flows: FLOW_SUMMARY, cursor: true } },
  getSchedule: { answer: SCHEDULE },
  listSchedules: {
    query: "state name queue calendar problems limit cursor",
    answer: { schedules: SCHEDULE, cursor: true },
  },
  getScheduleNext: { query: "count after", answer: { next: plain("at local fires note") } },
  getScheduleOccurrences: {
    query: "after limit order",
    answer: { occurrences: plain("n nominalAt dueAt decision jobId flowId node at"), cursor: true },
  },
  getCalendar: { answer: CALENDAR },
  listCalendars: { answer: { calendars: CALENDAR } },
};
