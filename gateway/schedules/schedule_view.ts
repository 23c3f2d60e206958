/**
 * ScheduleView: a schedule as users see it, the times at which it fires, and its ledger.
 *
 * Intuition: what a schedule was asked for is shown in the words of the request, so that it can be
 * changed and sent again; what became of it stands beside. The job's payload is JSON text in the store
 * and is spliced in as it is (as in job_view.ts).
 *
 * Invariants: gateway.V4. The part that can be asked for (`cron` to `job`) is a valid request, and makes the same
 * spec again: what has no value is left out. Everything else is always present. Retry rules that were asked for and
 * are the default's in every field count as none when they are sent again.
 * @module
 */
import type { JobTemplate } from "../../actors/job/spec.ts";
import type { ScheduleProblem } from "../../actors/schedule/problems.ts";
import { dayCaution, weekdayStepCaution } from "../../actors/schedule/recurrence/cron.ts";
import type { Occurrence } from "../../actors/schedule/recurrence/occurrence.ts";
import { hourCaution } from "../../actors/schedule/recurrence/rrule.ts";
import {
  instantBeforeChange,
  timeZone,
  zoneCaution,
} from "../../actors/schedule/recurrence/zone.ts";
import {
  type FlowJobPlan,
  type FlowPlan,
  jobsOfPlan,
  keptForFlow,
} from "../../actors/flow/spec.ts";
import { namedRun } from "../../actors/schedule/run/run.ts";
import {
  countsFailures,
  DST_AUTO,
  type ScheduleRule,
  type ScheduleSpec,
} from "../../actors/schedule/spec.ts";
import type { ScheduleState } from "../../actors/schedule/state.ts";
import type { LedgerLine, ScheduleRecord } from "../../services/schedules/service.ts";
import { slaTermsView, termsView } from "../jobs/job_view.ts";
import { iso, isoOrNull } from "../schemas/moment.ts";

/** The JSON text of `record`. */
export function scheduleText(
  { id, version, schedule, nextAtMs, lastState, problems, orphaned = false }: ScheduleRecord,
): string {
  const { declared } = schedule.spec;
  const responder = JSON.stringify({ id }).slice(0, -1);
  const remainder = JSON.stringify({
    ...stateView(schedule, lastState),
    ...(declared && { declaredBy: declared.handler, orphaned }),
    problems: problems?.map(problemView),
    nextAt: isoOrNull(nextAtMs),
    version,
  });
  return `${responder},${askedText(schedule.spec).slice(1, -1)},${remainder.slice(1)}`;
}

/**
 * The part that was asked for (gateway.V4): two specs that have the same text are the same. `optionsOf` gives what is
 * shown of each job beside its name and payload.
 */
export function askedText(spec: ScheduleSpec, optionsOf = optionsView): string {
  const made = spec.flow === undefined
    ? `"job":${templateText(spec.job, optionsOf)}`
    : `"flow":${flowText(spec.flow, optionsOf)}`;
  return `${JSON.stringify(timingView(spec)).slice(0, -1)},${made}}`;
}

/** A flow's JSON text, in the words of the request (gateway.V4). */
function flowText({ nodes, onFailure, callback }: FlowPlan, optionsOf: typeof optionsView): string {
  const jobText = ({ job, runAtMs, delayMs }: FlowJobPlan) => {
    const time = {
      runAt: isoOrNull(runAtMs),
      delay: delayMs === 0 ? null : delayMs,
      expires: job.expiry && "atMs" in job.expiry ? iso(job.expiry.atMs) : null,
    };
    const more = JSON.stringify(given(time)).slice(1, -1);
    const text = templateText(keptForFlow(job), optionsOf);
    return more === "" ? text : `${text.slice(0, -1)},${more}}`;
  };
  const jobs = nodes.map((node) => {
    const dependsOn = node.edges.map(({ parent, policy }) => ({
      key: nodes[parent]?.key,
      onFailure: policy,
    }));
    const responder = JSON.stringify({ key: node.key, dependsOn }).slice(0, -1);
    return `${responder},"job":${jobText(node)}}`;
  });
  const last = callback === null ? "" : `,"callback":${jobText(callback)}`;
  return `{"jobs":[${jobs.join(",")}],"onFailure":${JSON.stringify(onFailure)}${last}}`;
}

/** When it fires, in the words of the request; durations are ms (gateway.V4). */
function timingView(spec: ScheduleSpec) {
  const { policy, windowMs, max } = spec.misfire;
  return {
    reading: spec.reading ?? 1,
    ...ruleView(spec.rule),
    timezone: spec.timezone,
    ...given({
      startAt: boundText(spec.startAtMs, spec.startLocalMs, spec.timezone),
      endAt: boundText(spec.endAtMs, spec.endLocalMs, spec.timezone),
    }),
    ...given({ count: spec.count }),
    jitter: spec.jitterMs,
    ...(spec.succeedByMinute !== undefined && { succeedBy: timeOfDay(spec.succeedByMinute) }),
    ...(spec.daily && {
      daily: { from: timeOfDay(spec.daily.fromMinute), to: timeOfDay(spec.daily.toMinute) },
    }),
    ...given({ pauseAfterFailures: spec.pauseAfterFailures ?? null }),
    ...given({ alertAfterFailures: spec.alertAfterFailures ?? null }),
    overlap: spec.overlap,
    misfire: { policy, ...given({ window: windowMs }), max },
    // A stored interval can have a policy that does nothing, which a request can't have.
    dst: spec.reading !== undefined && spec.rule.kind === "every" && spec.daily === undefined
      ? DST_AUTO
      : spec.dst,
    exclude: spec.exclude,
  };
}

/** A local time that the clock skips keeps its time of day, with the offset from before the change (gateway.V4). */
function boundText(
  atMs: number | null,
  skippedMs: number | undefined,
  zone: string,
): string | null {
  if (skippedMs === undefined) return isoOrNull(atMs);
  const minutes = (skippedMs - instantBeforeChange(skippedMs, timeZone(zone))) / 60_000;
  return iso(skippedMs).replace("Z", `${minutes < 0 ? "-" : "+"}${timeOfDay(Math.abs(minutes))}`);
}

function localText(localMs: number): string {
  return new Date(localMs).toISOString().replace(/(\.000)?Z$/, "");
}

function timeOfDay(minutes: number): string {
  return new Date(minutes * 60_000).toISOString().slice("yyyy-mm-ddT".length, -":00.000Z".length);
}

function ruleView(rule: ScheduleRule) {
  if (rule.kind === "every") return { every: rule.everyMs };
  if (rule.kind === "rrule") return { rrule: rule.text };
  return { cron: rule.text, ...(rule.dialect !== undefined && { dialect: rule.dialect }) };
}

/** The job's JSON text, in the words of the request (gateway.V4). */
function templateText(job: JobTemplate, optionsOf: typeof optionsView): string {
  const options = JSON.stringify(optionsOf(job)).slice(1, -1);
  return `{"name":${JSON.stringify(job.name)},"payload":${job.payload}${options && ","}${options}}`;
}

/** All options of a schedule's job, in the words of the request. */
export function optionsView(job: JobTemplate): Record<string, unknown> {
  return {
    queue: job.queue,
    priority: job.priority,
    tags: job.tags,
    ...given(termsView(job)),
    sla: slaTermsView(job),
  };
}

/** The fields that have a value. */
function given(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}

/** What became of it. */
function stateView(schedule: ScheduleState, lastState: ScheduleRecord["lastState"]) {
  const { spec, state, pauseNote, createdAtMs, fired, last, waiting, streak } = schedule;
  return {
    state,
    pauseNote,
    createdAt: iso(createdAtMs),
    fired,
    last: last && { nominalAt: iso(last.nominalAtMs), ...namedRun(last.jobId), state: lastState },
    waiting: waiting.length,
    ...(countsFailures(spec) && { failures: streak?.failures ?? 0 }),
  };
}

function problemView({ kind, sinceMs, message, advice, runId }: ScheduleProblem) {
  const run = runId === undefined ? { jobId: null } : namedRun(runId);
  return { kind, since: iso(sinceMs), message, advice, ...run };
}

/** One coming time. `local` is the wall clock's, seconds and where there are any milliseconds. */
export function occurrenceView({ atMs, localMs, note, fires }: Occurrence) {
  const local = localText(localMs);
  return { at: iso(atMs), local, fires, ...(note !== null && { note }) };
}

/** One line of the ledger. */
export function entryView({ n, entry }: LedgerLine) {
  return {
    n,
    nominalAt: iso(entry.nominalAtMs),
    dueAt: iso(entry.dueAtMs),
    decision: entry.decision,
    ...(entry.jobId === null ? { jobId: null } : namedRun(entry.jobId)),
    node: entry.node,
    at: iso(entry.atMs),
  };
}

/** What may surprise whoever asked for it, as far as the request alone shows. */
export function warningsOf(spec: Omit<ScheduleSpec, "job">): readonly string[] {
  const { reading, rule, timezone, startAtMs, startLocalMs } = spec;
  const cautions = reading === undefined ? [] : ruleCautions(rule, startAtMs === null);
  const zone = zoneCaution(timezone);
  return [
    ...cautions.map((caution) => `${rule.kind}: ${caution}`),
    ...(zone === null ? [] : [`timezone: ${zone}`]),
    ...(startLocalMs === undefined ? [] : [
      `startAt: daylight saving in ${timezone} skips ${localText(startLocalMs)}, so check ` +
      "the first run times",
    ]),
    ...(spec.flow === undefined ? [] : fixedTimeCautions(spec.flow)),
  ];
}

/** A flow's jobs may have absolute times, which suit one run only. */
function fixedTimeCautions(flow: FlowPlan): readonly string[] {
  const isFixed = ({ job: { expiry }, runAtMs }: FlowJobPlan) =>
    runAtMs !== null || expiry !== undefined && "atMs" in expiry;
  if (!jobsOfPlan(flow).some(isFixed)) return [];
  return [
    "flow: a job has a fixed time in runAt or expires, which is the same for every run; " +
    "use delay, and a duration for expires",
  ];
}

function ruleCautions(rule: ScheduleRule, isWithoutStart: boolean): readonly string[] {
  if (rule.kind === "rrule" && isWithoutStart) {
    return rule.text.split("\n").flatMap((text) => hourCaution(text) ?? []);
  }
  if (rule.kind !== "cron") return [];
  const { text, dialect = "crontab" } = rule;
  return text.split(/[;\n]/).flatMap((one) => [
    // Other dialects have one of the two days at most.
    dialect === "crontab" ? dayCaution(one) : null,
    weekdayStepCaution(one, dialect),
  ]).filter((caution) => caution !== null);
}
