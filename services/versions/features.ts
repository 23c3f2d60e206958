/**
 * Features: everything that nodes of an earlier version refuse or misread, with the version that introduced it.
 *
 * The version gate refuses these features while older nodes are in the cluster, and `orrery doctor --rollback` finds
 * them in a store. A row with `job`, `schedule`, `flow` or `queue` is checked on every request without further code.
 * Code that writes a feature by itself asks the gate first, and gives its row a `stored` test for the doctor. New
 * kinds of actors get their row from their description (`introduced` in actors/feature.ts).
 * @module
 */
import { keyIdOf } from "../../runtime/secrets/sealed_text.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { isScheduleProblem } from "../../actors/alert/event.ts";
import { isAboutBrokers } from "../../actors/alert/rule.ts";
import { decodeSettings, SETTINGS_KIND } from "../../actors/alert/settings/behaviour.ts";
import { API_KEY_KIND, decodeApiKey } from "../../actors/api_key/behaviour.ts";
import { CALENDAR_KIND, decodeCalendar } from "../../actors/calendar/behaviour.ts";
import { isDate } from "../../actors/calendar/state.ts";
import { DECLARATION_KIND, decodeDeclaration } from "../../actors/declaration/behaviour.ts";
import { INTRODUCED } from "../../actors/features.ts";
import { decodeFlow, FLOW_KIND } from "../../actors/flow/codec.ts";
import { FLOW_OUTBOX } from "../../actors/flow/upfront/news.ts";
import { type FlowPlan, jobsOfPlan } from "../../actors/flow/spec.ts";
import { decodeJob, JOB_KIND, label, levelOfLane } from "../../actors/job/codec.ts";
import { isOpen } from "../../actors/job/collect/list.ts";
import { declaresCancelAfter, declaresRequireKey } from "../../actors/job/default_options.ts";
import { keepsPlace } from "../../actors/job/kept_place.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { relayTaskOf } from "../../actors/job/submitting/relay.ts";
import { decodeBody } from "../../actors/job/stored/body.ts";
import { isPassingOn } from "../../actors/job/waits/key_signal_state.ts";
import type { JobWaits } from "../../actors/job/waits/state.ts";
import { hasAnyBurst } from "../../actors/limiter/limits.ts";
import { isQueuePattern } from "../../actors/queue/pauses.ts";
import type { QueueState } from "../../actors/queue/state.ts";
import { decodeSchedule, SCHEDULE_KIND } from "../../actors/schedule/codec.ts";
import { recurrenceOf, type RecurrenceSpec } from "../../actors/schedule/recurrence/recurrence.ts";
import { jobsOf } from "../../actors/schedule/run/run.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import { keyIdsOfWebhook } from "../../actors/sealed_secrets.ts";
import { decodeTimedPause, TIMED_PAUSE_KIND } from "../../actors/timed_pause/behaviour.ts";
import { decodeUniqueKey, UNIQUE_KEY_KIND } from "../../actors/unique/behaviour.ts";
import { decodeWebhook, WEBHOOK_KIND } from "../../actors/webhook/codec.ts";
import { SMALL_VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { exceedsBytes } from "../../runtime/json/text.ts";

/** One row of the table. Each test tells whether its argument uses the feature. */
export interface Feature {
  /** The first version that reads it. */
  readonly since: string;
  /** What users call it; messages begin with it. */
  readonly title: string;
  /** Also applied to changes of a job, and to the jobs of schedules and flows. */
  readonly job?: (job: Partial<JobSpec>) => boolean;
  readonly schedule?: (spec: ScheduleSpec, nowMs: number) => boolean;
  /** Also applied to the flow of a schedule. For stored flows, the doctor needs a `stored` test. */
  readonly flow?: (plan: FlowPlan) => boolean;
  readonly queue?: (settings: QueueState) => boolean;
  /** By kind of actor, for what the other tests don't see. Only the doctor uses these. */
  readonly stored?: Readonly<Record<string, (snapshot: Snapshot) => boolean>>;
  /** What to do about what `stored` finds, if the usual advice for its kind is wrong. */
  readonly advice?: string;
  /** For a feature whose jobs older versions can't read only for a while. The doctor then uses no other test. */
  readonly passing?: { readonly job: (job: JobState) => boolean; readonly advice: string };
}

const TABLE = {
  "expiry": {
    since: "0.2.0",
    title: "the expiry of jobs",
    job: ({ expiry }) => expiry !== undefined,
  },
  "submit": {
    since: "0.2.0",
    title: "ctx.submit",
    job: ({ submittedBy }) => submittedBy !== undefined,
    stored: { [JOB_KIND]: (snapshot) => "u" in headOf(snapshot) },
  },
  "key-limits": {
    since: "0.2.0",
    title: "a key with limits on handlers or waiting jobs",
    job: ({ limits }) => limits !== undefined,
  },
  "purge": {
    since: "0.2.0",
    title: "purging a job",
    stored: { [JOB_KIND]: (snapshot) => "z" in headOf(snapshot) },
  },
  "from-start": {
    since: "0.2.0",
    title: "retrying a job from the start",
    stored: { [JOB_KIND]: (snapshot) => "g" in headOf(snapshot) },
  },
  "queue-one": {
    since: "0.2.0",
    title: "unique.onConflict queue-one",
    stored: { [JOB_KIND]: (snapshot) => headOf(snapshot).h === 2 },
  },
  "job-details": {
    since: "0.2.0",
    title: "details of errors or changes that are not stored as annotations",
    stored: { [JOB_KIND]: hasDetailFields },
  },
  "daily-window": {
    since: "0.2.0",
    title: "the daily window of a schedule",
    schedule: ({ daily }) => daily !== undefined,
  },
  "scheduled-flow": {
    since: "0.2.0",
    title: "a schedule that starts a flow",
    schedule: ({ flow }) => flow !== undefined,
  },
  "exclusions": {
    since: "0.2.0",
    title: "exclude.move, or an excluded date with a time of day",
    schedule: ({ exclude }) =>
      exclude.move !== undefined || exclude.dates.some((date) => date.includes("T")),
  },
  "succeed-by": {
    since: "0.2.0",
    title: "succeedBy",
    schedule: ({ succeedByMinute }) => succeedByMinute !== undefined,
  },
  "pause-after-failures": {
    since: "0.2.0",
    title: "pauseAfterFailures",
    schedule: ({ pauseAfterFailures }) => pauseAfterFailures !== undefined,
  },
  "reading": {
    since: "0.2.0",
    title: 'a rule whose run times differ from those with "reading": 1',
    schedule: firesDifferentlyIn010,
    // A node of 0.1.0 that replaced the schedule has stored `auto` as it came.
    stored: { [SCHEDULE_KIND]: ({ body }) => Object.values(JSON.parse(body).dst).includes("auto") },
  },
  "limits-of-single-keys": {
    since: "0.2.0",
    title: "a limit for a single concurrency key",
    queue: ({ keys }) => keys !== undefined,
  },
  "alert-rules": {
    since: "0.2.0",
    title: "an alert rule that is set through the API",
    stored: { [SETTINGS_KIND]: (snapshot) => decodeSettings(snapshot).rules.length > 0 },
  },
  "pause-all": {
    since: "0.3.0",
    title: "pausing all queues at once",
    queue: ({ name, paused }) => paused && isQueuePattern(name),
  },
  "failing-alert": {
    since: "0.3.0",
    title: "alertAfterFailures, or an alert rule for schedule.failing",
    schedule: ({ alertAfterFailures }) => alertAfterFailures !== undefined,
    stored: {
      [SETTINGS_KIND]: (snapshot) =>
        decodeSettings(snapshot).rules.some(({ on }) => on.includes("schedule.failing")),
    },
  },
  "flow-succeed-by": {
    since: "0.3.0",
    title: "succeedBy for a flow",
    schedule: ({ flow, succeedByMinute }) => flow !== undefined && succeedByMinute !== undefined,
  },
  "weekends": {
    since: "0.3.0",
    title: "exclude.weekends",
    schedule: ({ exclude }) => exclude.weekends === true,
  },
  "skipped-bound": {
    since: "0.3.0",
    title: "a startAt or endAt in an hour that daylight saving skips",
    schedule: ({ startLocalMs, endLocalMs }) => (startLocalMs ?? endLocalMs) !== undefined,
  },
  "early-years": {
    since: "0.3.0",
    title: "a calendar with a year below 100, which keeps that version from starting",
    stored: { [CALENDAR_KIND]: (snapshot) => !decodeCalendar(snapshot).dates.every(isDate) },
  },
  "workers": {
    since: "0.3.0",
    title: "a job that runs on a remote worker",
    stored: { [JOB_KIND]: ({ head }) => JSON.parse(head).r?.length > 6 },
  },
  "end-with-log": { since: "0.3.0", title: "an end of an attempt that carries log lines" },
  "waits": {
    since: "0.3.0",
    title: "a job that waits (ctx.sleep, ctx.waitFor, ctx.call, ctx.callEach) or gets a signal",
    stored: { [JOB_KIND]: (snapshot) => "y" in headOf(snapshot) },
  },
  "declarations": {
    since: "0.3.0",
    title: "a schedule that a handler declares",
    schedule: ({ declared }) => declared !== undefined,
  },
  "ordered-keys": {
    since: "0.3.0",
    title: "a queue with perKey.ordered",
    queue: ({ perKey }) => perKey.ordered === true,
    stored: { [JOB_KIND]: (snapshot) => "o" in headOf(snapshot) },
  },
  "broker-alerts": {
    since: "0.3.0",
    title: "an alert rule about connections or sources",
    stored: { [SETTINGS_KIND]: (snapshot) => decodeSettings(snapshot).rules.some(isAboutBrokers) },
  },
  "encryption": {
    since: "0.3.0",
    title: "encrypted secrets, which security.encryption.decrypt converts back",
    stored: {
      [SETTINGS_KIND]: (snapshot) =>
        decodeSettings(snapshot).channels.some(({ url }) => keyIdOf(url) !== null),
      [WEBHOOK_KIND]: (snapshot) => {
        const { spec, deletedAtMs } = decodeWebhook(snapshot);
        return deletedAtMs === null && keyIdsOfWebhook(spec).some((id) => id !== null);
      },
    },
  },
  "workflows-2": {
    since: "0.4.0",
    title: "a job that runs a step again, undoes steps or continues as new",
    stored: { [JOB_KIND]: usesSecondRevision },
  },
  "declared-pause": {
    since: "0.4.0",
    title: "a schedule that its handler declares as paused",
    schedule: ({ declared }) => declared?.paused === true,
  },
  "suspects": {
    since: "0.4.0",
    title: "a job that waits to be repeated after its worker died",
    stored: { [JOB_KIND]: ({ index }) => index.wakeAtMs !== null && levelOfLane(index.lane) > 0 },
  },
  "traffic": { since: "0.5.0", title: "counting the jobs that enter and leave queues" },
  "bulk-start": { since: "0.5.0", title: "starting many jobs early, or spreading their retries" },
  "workflows-3": {
    since: "0.5.0",
    title: "a job that is held, has an accepted change or a step's cursor, or undoes a call",
    stored: { [JOB_KIND]: usesThirdRevision },
  },
  "workflows-4": { since: "0.6.0", title: "a job's status, and the starts of its steps" },
  "amend": { since: "0.7.0", title: "amending a job" },
  "upfront-flows": {
    since: "0.7.0",
    title: "an upfront flow",
    flow: ({ jobIds }) => jobIds !== undefined,
    stored: {
      [FLOW_KIND]: (snapshot) => decodeFlow(snapshot).spec.jobIds !== undefined,
      [FLOW_OUTBOX.kind]: () => true,
      [JOB_KIND]: (snapshot) => "F" in headOf(snapshot),
    },
  },
  "workflows-5": { since: "0.7.0", title: "recording the order of steps and waits" },
  "from-step": {
    since: "0.6.0",
    title: "rerunning a job from a step",
    stored: { [JOB_KIND]: goesOnFromStep },
  },
  "from-step-2": {
    since: "0.7.0",
    title: "a rerun that compares submitted jobs, renews a deadline or copies large results",
    stored: { [JOB_KIND]: usesSecondRerun },
  },
  "only-failed": {
    since: "0.8.0",
    title: "the repair of a fan-out's failed items",
    stored: { [JOB_KIND]: repairsFanOut },
  },
  "max-failures": {
    since: "0.10.0",
    title: "a fan-out with maxFailures",
    stored: { [JOB_KIND]: usesMaxFailures },
  },
  "fresh-idempotency-keys": {
    since: "0.8.0",
    title: "jobs.freshIdempotencyKeys",
    // Earlier versions would give such a job other idempotency keys.
    stored: storedJobsWith(({ incarnation }) => incarnation !== undefined),
  },
  "strict-signal-keys": {
    since: "0.8.0",
    title: "jobs.strictSignalKeys",
    stored: { [JOB_KIND]: hasStrictKeylessSignal },
  },
  // Without `job`, so that a handler which declares it keeps getting jobs during an upgrade.
  "max-postponements": {
    since: "0.8.0",
    title: "maxPostponements",
    stored: storedJobsWith(({ maxPostponements }) => maxPostponements !== undefined),
  },
  "signal-keys": {
    since: "0.6.0",
    title: "a signal with a key",
    stored: { [JOB_KIND]: hasKeyedSignal },
  },
  "inherited-keys": {
    since: "0.6.0",
    title: "a queue with perKey.inherit",
    queue: ({ perKey }) => perKey.inherit === true,
  },
  "inherited-retry": {
    since: "0.6.0",
    title: "retry.inherit",
    job: ({ retry }) => retry?.inherited !== undefined,
  },
  "handler-options": { since: "0.6.0", title: "storing the job options that a handler declares" },
  "id-reuse": {
    since: "0.6.0",
    title: "using the id of a job again as soon as its retention ends",
  },
  "id-with-unique": {
    since: "0.6.0",
    title: "a job with both an id and a unique key",
    stored: {
      [UNIQUE_KEY_KIND]: (snapshot) => decodeUniqueKey(snapshot).holder?.stage !== undefined,
    },
  },
  "rerun-in-order": {
    since: "0.9.0",
    title: "a job of a flow that waits while its parents run again",
    stored: { [JOB_KIND]: (snapshot) => decodeJob(snapshot).afterParentsMs !== undefined },
  },
  "resume-flow": { since: "0.7.0", title: "a retry with resumeFlow" },
  "if-delayed": { since: "0.7.0", title: "unique.ifDelayed" },
  "purge-queued": { since: "0.7.0", title: "purging queued jobs" },
  "bulk-passes": { since: "0.8.0", title: "a bulk action that comes back for jobs" },
  "revoke-in-flow": { since: "0.7.0", title: "revoking a job that waits in its flow" },
  "keep-time": { since: "0.6.0", title: "a retry with keepTime" },
  "worker-fallback": { since: "0.6.0", title: "a worker that takes jobs of any name" },
  "large-values": {
    since: "0.6.0",
    title: "a payload of more than 256 KiB",
    job: ({ payload = "" }) => exceedsBytes(payload, SMALL_VALUE_BYTES_MAX),
  },
  "skip-unstarted": {
    since: "0.7.0",
    title: "a schedule with the overlap skip-unstarted",
    schedule: ({ overlap }) => overlap === "skip-unstarted",
  },
  "trigger-once": { since: "0.7.0", title: "a trigger with unlessRunSince" },
  "schedules-ahead": { since: "0.6.0", title: "the recovery of schedules from a wrong clock" },
  "pause-undeclared": { since: "0.6.0", title: "pausing undeclared schedules" },
  "batch-tokens": { since: "0.7.0", title: "repeating the jobs of a batch by its token" },
  "schedule-problems": {
    since: "0.5.0",
    title: "an alert rule for schedule.blocked or schedule.undeclared",
    stored: {
      [SETTINGS_KIND]: (snapshot) =>
        decodeSettings(snapshot).rules.some(({ on }) => on.some(isScheduleProblem)),
    },
  },
  "named-pauses": {
    since: "0.5.0",
    title: "a pause of a handler, a tenant or a worker",
    queue: ({ pauses }) => pauses !== undefined,
  },
  "timed-pauses": {
    since: "0.7.0",
    title: "a pause with an end",
    // Older nodes ignore both, but without a cooldown, jobs are only refused more often.
    stored: { [TIMED_PAUSE_KIND]: (snapshot) => !decodeTimedPause(snapshot).isCooldown },
  },
  "drop-signals": { since: "0.9.0", title: "dropping signals" },
  "queue-reset": { since: "0.9.0", title: "resetting a queue's settings" },
  "collect": {
    since: "0.9.0",
    title: "collect",
    job: (job) => job.collect === false || isOpen(job),
    passing: {
      // A relay holds an item that is on its way into a list.
      job: ({ spec, finishedAtMs }) =>
        finishedAtMs === null && isOpen(relayTaskOf(spec)?.spec ?? spec),
      advice: "stop sending items, and let these jobs start, which closes their lists " +
        "(orrery run ID starts one early)",
    },
  },
  "streams": {
    since: "0.9.0",
    title: "a job's stream (ctx.emit)",
    // Earlier versions would forget it when they next write the job.
    stored: { [JOB_KIND]: (snapshot) => decodeJob(snapshot).stream !== undefined },
  },
  "keep-place": {
    since: "0.9.0",
    title: "keepPlace",
    job: ({ keepsPlace }) => keepsPlace === true,
    // Older nodes would count its delay as the age of its queue's backlog.
    passing: {
      job: (job) => job.state === "pending" && keepsPlace(job),
      advice: "let these jobs start",
    },
  },
  "key-signals": {
    since: "0.10.0",
    title: "a signal for the job of a unique key",
    // Earlier versions would give such a job no successor.
    passing: {
      job: (job) => job.keySignals !== undefined && (job.finishedAtMs === null || isPassingOn(job)),
      advice: "stop sending signals with unique keys, and let these jobs end, or cancel them",
    },
  },
  "purged-receipts": { since: "0.10.0", title: "deleting the receipts of a purged list" },
  "queue-weight": {
    since: "0.10.0",
    title: "a queue with a weight",
    // The copy of a configured weight counts for nothing, so such a queue can be paused during an upgrade.
    queue: ({ weight, followsConfiguration }) => weight !== undefined && !followsConfiguration,
  },
  "worker-collect": { since: "0.9.0", title: "a worker with a handler that declares collect" },
  "require-key": {
    since: "0.10.0",
    title: "a handler that declares collect.requireKey",
    // Earlier versions accept its items without a key.
    stored: {
      [DECLARATION_KIND]: (snapshot) => declaresRequireKey(decodeDeclaration(snapshot).options),
    },
  },
  "cancel-after": {
    since: "0.10.0",
    title: "sla.cancelAfter",
    job: hasCancelAfter,
    stored: {
      [FLOW_KIND]: storedJobsWith(hasCancelAfter)[FLOW_KIND]!,
      // Earlier versions give its jobs no such deadline.
      [DECLARATION_KIND]: (snapshot) => declaresCancelAfter(decodeDeclaration(snapshot).options),
    },
  },
  "cancel-alert": {
    since: "0.10.0",
    title: "an alert rule for sla.cancel",
    stored: {
      [SETTINGS_KIND]: (snapshot) =>
        decodeSettings(snapshot).rules.some(({ on }) => on.includes("sla.cancel")),
    },
  },
  "metadata": {
    since: "0.5.0",
    title: "a job's metadata",
    job: ({ metadata }) => metadata !== undefined,
  },
  "observe": {
    since: "0.10.0",
    title: "the scope observe",
    stored: {
      [API_KEY_KIND]: (snapshot) => {
        const { terms, revokedAtMs } = decodeApiKey(snapshot);
        return revokedAtMs === null && terms.scopes.includes("observe");
      },
    },
    advice: "revoke these keys, which could read no jobs there",
  },
  "revoke": { since: "0.5.0", title: "revoking a job" },
  "unique-retry": { since: "0.5.0", title: "taking a unique key back for a retry" },
  "rate-burst": {
    since: "0.5.0",
    title: "a rate limit with a burst",
    queue: hasAnyBurst,
  },
} as const satisfies Record<string, Feature>;

export type FeatureName = keyof typeof TABLE;

/** The rows that code asks for by name. */
export const FEATURES: Readonly<Record<FeatureName, Feature>> = TABLE;

/** The rows that come from descriptions, each with the name of its service and the methods to refuse. */
export const DESCRIBED_FEATURES = INTRODUCED.map((
  { kinds, methods, preventsRollback, ...row },
) => ({
  ...row,
  gatedMethods: Object.keys(methods).filter((name) => methods[name] === "gated"),
  stored: Object.fromEntries(kinds.map((kind) => [kind, preventsRollback?.[kind] ?? (() => true)])),
}));

/** Every row, for the gate and the doctor. */
export const ALL_FEATURES: readonly Feature[] = [...Object.values(TABLE), ...DESCRIBED_FEATURES];

/** Tells whether a flow or one of its jobs uses `feature`. */
export function flowUses(feature: Feature, plan: FlowPlan): boolean {
  return feature.flow?.(plan) === true || jobsOfPlan(plan).some(({ job }) => feature.job?.(job));
}

/** Tells whether a schedule, its flow or one of its jobs uses `feature`. */
export function scheduleUses(feature: Feature, spec: ScheduleSpec, nowMs: number): boolean {
  return feature.schedule?.(spec, nowMs) === true ||
    spec.flow !== undefined && feature.flow?.(spec.flow) === true ||
    jobsOf(spec).some((job) => feature.job?.(job));
}

/** See `actors/job/stored/head.ts` for the letters. */
function headOf({ head }: Snapshot): { h?: number; e?: unknown[]; a?: unknown[][][] } {
  return JSON.parse(head);
}

function usesSecondRevision({ head, index }: Snapshot): boolean {
  const waits: Partial<JobWaits> = JSON.parse(head).y ?? {};
  // A job that has continued as new would try that again.
  const continues = waits.continuedAtMs !== undefined &&
    !index.labels.includes(label.state("completed"));
  return continues || (waits.rerun ?? waits.undos ?? waits.checkpointFinal) !== undefined;
}

function usesThirdRevision({ head, index }: Snapshot): boolean {
  if (index.labels.includes(label.state("completed"))) return false;
  const { open = [], undos = [], ...waits }: Partial<JobWaits> = JSON.parse(head).y ?? {};
  return (waits.heldSinceMs ?? waits.accepted ?? waits.cursors) !== undefined ||
    open.some(({ undo }) => undo) || undos.some(({ outcome }) => outcome);
}

/** Earlier versions would give such a job another idempotency key, and would not find its undos. */
function goesOnFromStep({ head, index }: Snapshot): boolean {
  const waits: Partial<JobWaits> = JSON.parse(head).y ?? {};
  return waits.fromStep !== undefined && !index.labels.includes(label.state("completed"));
}

/** Version 0.6.0 would repeat jobs, sleep twice, or begin another run with a part of a history. */
function usesSecondRerun(snapshot: Snapshot): boolean {
  const { fromStep, copiedRun, open = [] }: Partial<JobWaits> = JSON.parse(snapshot.head).y ?? {};
  return copiedRun !== undefined || goesOnFromStep(snapshot) &&
      (Boolean(fromStep?.earlier?.jobs.length) || open.some(({ renewal }) => renewal?.dueMs));
}

/** Version 0.7.0 would wait for children that never run. It can read a repair that has ended. */
function repairsFanOut({ head }: Snapshot): boolean {
  const { open = [] }: Partial<JobWaits> = JSON.parse(head).y ?? {};
  return open.some(({ fanOut }) => fanOut?.repair);
}

/** Version 0.9.0 would run all items of an open fan-out, and can't repair one that has skipped items. */
function usesMaxFailures({ head, index }: Snapshot): boolean {
  const { open = [], hasSkippedItems }: Partial<JobWaits> = JSON.parse(head).y ?? {};
  // A completed job can be repaired too.
  if (hasSkippedItems) return true;
  return !index.labels.includes(label.state("completed")) &&
    open.some(({ fanOut }) => fanOut?.maxFailures !== undefined);
}

function hasCancelAfter({ sla }: Partial<JobSpec>): boolean {
  return sla?.cancelAfterMs !== undefined;
}

/** Finds such jobs among those that may still run, and those that flows and schedules will create. */
function storedJobsWith(uses: (job: Partial<JobSpec>) => boolean): NonNullable<Feature["stored"]> {
  return {
    [JOB_KIND]: ({ body, createdAtMs, index }) =>
      !index.labels.includes(label.state("completed")) && uses(decodeBody(body, createdAtMs)),
    [FLOW_KIND]: (snapshot) => {
      const { endedAtMs, spec: { nodes, callback }, createdAtMs } = decodeFlow(snapshot);
      return endedAtMs === null && [...nodes.map(({ job }) => job), callback]
        .some((job) => job !== null && uses(decodeBody(job.text, createdAtMs)));
    },
    [SCHEDULE_KIND]: (snapshot) => jobsOf(decodeSchedule(snapshot).spec).some(uses),
  };
}

/** Earlier versions would give that signal to a wait with a key. */
function hasStrictKeylessSignal({ head, index }: Snapshot): boolean {
  if (index.labels.includes(label.state("completed"))) return false;
  const { mailbox = [] }: Partial<JobWaits> = JSON.parse(head).y ?? {};
  return mailbox.some(({ strict, key }) => strict && key === undefined);
}

function hasKeyedSignal({ head, index }: Snapshot): boolean {
  if (index.labels.includes(label.state("completed"))) return false;
  const { mailbox = [] }: Partial<JobWaits> = JSON.parse(head).y ?? {};
  return mailbox.some(({ key }) => key !== undefined);
}

function hasDetailFields(snapshot: Snapshot): boolean {
  const head = headOf(snapshot);
  const errors = [head.e, ...(head.a ?? []).map((attempt) => attempt[5])];
  return "i" in head || "d" in head || errors.some((parts = []) => parts.length > 3);
}

const FIRES_COMPARED = 20;

function firesDifferentlyIn010(spec: ScheduleSpec, nowMs: number): boolean {
  const fires = (of: RecurrenceSpec): string => {
    const times = recurrenceOf(of, { anchorMs: nowMs, excluded: () => false });
    let atMs = nowMs;
    return Array.from({ length: FIRES_COMPARED }, () => atMs = times.after(atMs)?.atMs ?? atMs)
      .join();
  };
  const { reading: _, ...asBefore } = spec;
  try {
    return fires(spec) !== fires(asBefore);
  } catch {
    return true;
  }
}
