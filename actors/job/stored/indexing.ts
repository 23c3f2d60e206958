/**
 * Indexing of a job: its wake-up time, its lane, its labels and its tally.
 * @module
 */
import { isBlockedBy, waitsForOthers } from "../blockers.ts";
import { utf8Bytes } from "../../../runtime/json/text.ts";
import { LABELS_MAX } from "../../../runtime/limits.ts";
import {
  baseLane,
  type Indexing,
  laneWithoutKey,
  LARGE_LABEL,
  LARGE_MARK,
  type Snapshot,
  subLane,
  subLaneName,
} from "../../../runtime/snapshot.ts";
import { RECEIPT_KEPT_MIN_MS } from "../collect/receipt_kind.ts";
import { hasList, isOpen } from "../collect/list.ts";
import { isCancelledByDeadline } from "../deadlines/cancel_time.ts";
import {
  failedAtMs,
  failureOf,
  handledGroupOf,
  isHeldGroup,
  isRetryingGroup,
} from "../failure/group.ts";
import { keptPlaceOf, LABEL_KEPT_PLACE } from "../kept_place.ts";
import { controlKindOfQueue, isCommandName, isRemoteControl } from "../../queue/own_traffic.ts";
import type { JobSpec, NamedTexts } from "../spec.ts";
import { JOB_STATES, type JobState, type JobStateName } from "../state.ts";
import { NEVER_MS } from "../waits/state.ts";
import { isWindingDown } from "../waits/winding_down.ts";
import { largeChars, largeInputChars } from "../value_limit.ts";
import { isAwaiting, waitLabelsOf } from "./wait_labels.ts";
import { owesSignals } from "../waits/key_signal_state.ts";

/** The prefix of jobs' lanes. */
const JOB_LANES = "job";
/**
 * The label of every job in its handler's lane. Versions up to 0.2.0 gave it to jobs that they took out of the due index
 * for lack of a handler, and find such jobs by it after a rollback.
 */
export const LABEL_WAITS_FOR_HANDLER = "waiting=handler";

/** The label of a job whose stored body lacks items of its list (collect/additions.ts). */
export const LABEL_TAIL = "list=tail";

/** The label of a job that its `sla.cancelAfter` has cancelled. */
export const LABEL_PAST_DEADLINE = "cancelled-by=deadline";

/** The prefix of {@link label.handlerLane}. */
export const HANDLER_LANE_LABELS = "#handler=";

/** The prefix of {@link label.supervisor}. */
export const SUPERVISOR_LABELS = "#supervisor=";

/** The prefix of {@link label.failure} for held jobs. Those of `#failure=` must add up to the tallies of failed jobs. */
export const HELD_LABELS = "#held=";
/** The same for jobs that wait for a retry. */
export const RETRYING_LABELS = "#retrying=";

/** The unit of the time in {@link label.keptDue}, ms. Jobs that share a label cost the store less. */
export const KEPT_DUE_TICK_MS = 100;

/** The labels of jobs; values may be any text. */
export const label = {
  state: (state: JobStateName): string => `state=${state}`,
  name: (name: string): string => `name=${name}`,
  queue: (queue: string): string => `queue=${queue}`,
  tag: (tag: string): string => `tag=${tag}`,
  schedule: (scheduleId: string): string => `schedule=${scheduleId}`,
  flow: (flowId: string): string => `flow=${flowId}`,
  /** Of an unfinished job of this handler that has a unique key and namespaces. */
  teamKey: (name: string): string => `team-key=${name}`,
  /** Counts the due jobs in a handler's lanes, by queue. Names have no spaces. */
  handlerLane: (name: string, queue: string) => `${HANDLER_LANE_LABELS}${name} ${queue}` as const,
  /** Counts the attempts of remote workers for which a node holds permits. */
  supervisor: (boot: string) => `${SUPERVISOR_LABELS}${boot}` as const,
  /** Followed by the time at which a job in a kept place became due, so that the labels of a queue sort by it. */
  keptDue: (queue: string) => `#kept=${queue} ` as const,
  /** Counts the jobs that have {@link LABEL_PAST_DEADLINE}, unless they are handled. */
  pastDeadline: (queue: string) => `#past-deadline=${queue}` as const,
  failure: (id: string) => `${groupLabelsOf(id)}${id}` as const,
  /** Followed by the second in which the job failed, so that the labels of a group sort by time. */
  failedAt: (id: string) => `#failed=${id}@` as const,
  /** Followed by the worker of the job's last attempt. */
  failedOn: (id: string) => `#failed-on=${id}@` as const,
} as const;

function groupLabelsOf(id: string): `#${string}` {
  if (isHeldGroup(id)) return HELD_LABELS;
  return isRetryingGroup(id) ? RETRYING_LABELS : "#failure=";
}

/** Tells whether a retrying job is stored without its group, as versions up to 0.4.0 do. */
export function lacksGroup({ labels }: Indexing): boolean {
  return !labels.some((one) => one.startsWith(RETRYING_LABELS) || one.startsWith(HELD_LABELS));
}

/**
 * The lane of a queue's due jobs: each concurrency key has its own, jobs without one share one. No two pairs of queue
 * and key have the same lane, because slashes in a queue's name are replaced.
 */
export function laneOf(queue: string, key: string | null = null): string {
  const line = `${JOB_LANES}/${escaped(queue)}`;
  return key === null ? line : `${line}/${key}`;
}

/** Ends the name of a handler's lane for at-most-once jobs, which wait for other workers than the rest. */
const AT_MOST_ONCE = "%2Bonce";

/** Tells whether `lane` is a handler's lane for at-most-once jobs. */
export function isAtMostOnceLane(lane: string): boolean {
  return subLaneName(lane)?.endsWith(AT_MOST_ONCE) === true;
}

/** With their level, it ends the name of a handler's lane for suspects, which not every worker may get (suspicion.ts). */
const SUSPECTS = "%2Blost";

/** The level of suspicion of the jobs in `lane`; 0: they are no suspects. */
export function levelOfLane(lane: string): number {
  const name = subLaneName(lane) ?? "";
  const at = name.indexOf(SUSPECTS);
  return at < 0 ? 0 : Number(name.slice(at + SUSPECTS.length));
}

/** In the name of a handler's lane for lists, which only those get that collect, if there are any. */
const LISTS = "%2Blist";

export function isListLane(lane: string): boolean {
  return subLaneName(lane)?.includes(LISTS) === true;
}

/** In the name of a handler's lane for jobs with `otherStepsKey`, which the libraries of the previous release ignore. */
const KEPT_KEYS = "%2Bkeys";

export function isKeptKeysLane(lane: string): boolean {
  return subLaneName(lane)?.includes(KEPT_KEYS) === true;
}

export function laneOfJob({ spec, waiting, suspicion, waits }: JobState): string {
  const { name, delivery } = spec;
  const base = laneOf(spec.queue, spec.concurrencyKey);
  if (waiting !== "handler") return base;
  const own = escaped(name) + (hasList(spec) ? LISTS : "") +
    (waits?.otherStepsKey ? KEPT_KEYS : "") +
    (largeInputChars(spec) > 0 ? LARGE_MARK : "");
  if (delivery === "at-most-once") return subLane(base, own + AT_MOST_ONCE);
  return subLane(base, own + (suspicion ? SUSPECTS + suspicion.level : ""));
}

/** The handler whose jobs wait in `lane`; undefined: it is a lane for jobs of any name. */
export function handlerOfLane(lane: string): string | undefined {
  const name = subLaneName(lane);
  if (name === undefined) return undefined;
  const mark = name.indexOf("%2B");
  return unescaped(mark < 0 ? name : name.slice(0, mark));
}

/** Tells whether `lane` is that of the commands for one Celery worker. */
export function isCommandLane(lane: string): boolean {
  const name = handlerOfLane(lane);
  return name !== undefined && isCommandName(name) &&
    controlKindOfQueue(queueNameOfLane(lane) ?? "") === "commands";
}

/** The concurrency key of the jobs in `lane`; null: they have none. */
export function keyOfLane(lane: string): string | null {
  return lane.slice(laneWithoutKey(lane).length + 1) || null;
}

function escaped(name: string): string {
  return name.replaceAll("%", "%25").replaceAll("/", "%2F");
}

function unescaped(name: string): string {
  return name.includes("%") ? name.replaceAll("%2F", "/").replaceAll("%25", "%") : name;
}

/** The queue of `lane`, whatever the key and the handler; null: it is not a lane of jobs. */
export function queueNameOfLane(lane: string): string | null {
  if (!lane.startsWith(`${JOB_LANES}/`)) return null;
  return unescaped(laneWithoutKey(baseLane(lane)).slice(JOB_LANES.length + 1));
}

/** The expiry time of purged jobs, ms: before all others, whatever the clock. */
export const PURGED_EXPIRE_AT_MS = 0;
/** As long as a tombstone, but no round number, which the retention of any job could give, ms. */
const ID_KEPT_MS = RECEIPT_KEPT_MIN_MS - 1;
const PURGED: Indexing = {
  wakeAtMs: null,
  lane: JOB_LANES,
  rank: 0,
  expireAtMs: PURGED_EXPIRE_AT_MS,
  labels: [],
  tally: "purged",
};

export function isPurged({ index }: Pick<Snapshot, "index">): boolean {
  return index.tally === PURGED.tally;
}

/** Tells whether the job may be stored only to keep its id (job.TS2). */
export function mayKeepId(
  { createdAtMs, index }: Pick<Snapshot, "createdAtMs" | "index">,
): boolean {
  return index.expireAtMs === createdAtMs + ID_KEPT_MS;
}

/** `atMs`, or the later time until which the job keeps its id. */
export function unlessIdIsKept({ keepsId, createdAtMs }: JobState, atMs: number): number {
  return keepsId ? Math.max(atMs, createdAtMs + ID_KEPT_MS) : atMs;
}

/** The index entry of `job`. */
export function indexingOf(job: JobState): Indexing {
  if (job.purged) return { ...PURGED, expireAtMs: unlessIdIsKept(job, PURGED_EXPIRE_AT_MS) };
  const { spec } = job;
  const { lane, labels, tally } = commonTextsOf(job);
  const more = furtherLabelsOf(job, LABELS_MAX - labels.length);
  const exponent = sizeExponentOf(job);
  const waits = isAwaiting(job);
  const isControl = isRemoteControl(spec);
  const isCommon = spec.concurrencyKey === null && spec.delivery === "at-least-once" &&
    job.suspicion === undefined && spec.collect === undefined && largeInputChars(spec) === 0 &&
    job.waits?.otherStepsKey === undefined;
  return {
    wakeAtMs: wakeAtMs(job),
    lane: isCommon ? lane : laneOfJob(job),
    rank: spec.priority,
    expireAtMs: expireAtMs(job),
    labels: more.length === 0 ? labels : [...labels, ...more],
    tally: exponent === SMALL_EXPONENT && !waits && !isControl
      ? tally
      : tallyOf(spec.queue, (isControl ? CONTROL : "") + job.state) + markOf(job, exponent, waits),
  };
}

/** What follows from a job's state, name and queue, and from whether it is in its handler's lane. */
interface CommonTexts extends Pick<Indexing, "lane" | "labels" | "tally"> {
  readonly queue: string;
  readonly waiting: JobState["waiting"];
  readonly isHeld: boolean;
  readonly priority: number | undefined;
}

/**
 * Of the last job of each handler and state: jobs that share them take less memory, and a commit compares them at once.
 */
const lastTexts = new Map<string, Map<JobStateName, CommonTexts>>();
const HANDLERS_REMEMBERED_MAX = 1_000;

function commonTextsOf(job: JobState): CommonTexts {
  const { spec: { name, queue }, state, waiting } = job;
  const priority = talliedPriorityOf(job);
  const byState = lastTexts.get(name) ?? new Map<JobStateName, CommonTexts>();
  const last = byState.get(state);
  const isHeld = isBlockedBy(job, "turn");
  const isAlike = last?.queue === queue && last.waiting === waiting && last.isHeld === isHeld;
  if (isAlike && last.priority === priority) return last;
  const labels = [label.state(state), label.name(name), label.queue(queue)];
  if (waiting === "handler" && !isHeld) {
    labels.push(LABEL_WAITS_FOR_HANDLER);
    if (state === "pending") labels.push(label.handlerLane(name, queue));
  }
  const lane = waiting === "handler" ? subLane(laneOf(queue), escaped(name)) : laneOf(queue);
  const tally = tallyOf(queue, state) + markOf(job, SMALL_EXPONENT, false);
  const texts = { queue, waiting, isHeld, priority, lane, labels, tally };
  if (lastTexts.size >= HANDLERS_REMEMBERED_MAX) lastTexts.clear();
  lastTexts.set(name, byState.set(state, texts));
  return texts;
}

/** The tally of a queue's jobs in one state, some of them separately (`markOf`); or of its schedules or flows. */
export function tallyOf(queue: string, state: string): string {
  return `${queue}/${state}`;
}

/** Comes before the state in the tally of a job of remote control. Versions up to 0.9.0 then count no job by it. */
const CONTROL = "control";

/** Jobs of up to 2^10 bytes are small. */
const SMALL_EXPONENT = 10;

/**
 * A job's size, rounded up to a power of two. Of running jobs only a large payload counts, and the journals, which may
 * grow for hours: the rest is little, and changes soon.
 */
function sizeExponentOf(job: JobState): number {
  const { state, spec, result, checkpoint, waits, stream, keySignals } = job;
  const journals = (waits?.journalBytes ?? 0) + (stream?.bytes ?? 0);
  if (state === "running") return exponentOf(journals + largeInputChars(spec));
  const { payload, parents = "" } = spec;
  const signals = waits?.mailbox.reduce((sum, { body }) => sum + utf8Bytes(body), 0) ?? 0;
  const payloadBytes = isOpen(spec) ? spec.collect.open.bytes : utf8Bytes(payload);
  const bytes = signals + payloadBytes + utf8Bytes(parents) + utf8Bytes(result) +
    utf8Bytes(checkpoint) + bytesOfCaller(spec) + (keySignals?.submission.length ?? 0);
  return exponentOf(bytes + journals);
}

/** What a job's metadata and trace context take. */
export function bytesOfCaller(spec: Pick<JobSpec, "metadata" | "traceContext">): number {
  return bytesOfTexts(spec.metadata) + bytesOfTexts(spec.traceContext);
}

function bytesOfTexts(texts: NamedTexts | undefined): number {
  let bytes = 0;
  for (const name in texts) bytes += utf8Bytes(name) + utf8Bytes(texts[name]!);
  return bytes;
}

function exponentOf(bytes: number): number {
  return bytes <= 2 ** SMALL_EXPONENT ? SMALL_EXPONENT : Math.ceil(Math.log2(bytes));
}

const SCHEDULED_MARK = "0";
const WAITING_MARK = "00";
/** So many zeros stand for the priority 0. */
const PRIORITY_ZEROS = 3;

/** Undefined for pending jobs with neither a priority nor tags, which are most: their tally stays short. */
function talliedPriorityOf({ state, spec: { priority, tags } }: JobState): number | undefined {
  return state === "pending" && (priority > 0 || tags.length > 0) ? priority : undefined;
}

/**
 * The suffix of a job's tally. That of a large job has its size, so that the store's counts also give the jobs' total
 * size. That of a scheduled job also says whether it waits, and that of a pending one its priority, by zeros before the
 * size: earlier versions write none, and read them as part of the number.
 */
function markOf(job: JobState, exponent: number, waits: boolean): string {
  const priority = talliedPriorityOf(job);
  if (priority !== undefined) return `/${"0".repeat(PRIORITY_ZEROS + priority)}${exponent}`;
  if (job.state === "scheduled") return `/${waits ? WAITING_MARK : SCHEDULED_MARK}${exponent}`;
  return exponent === SMALL_EXPONENT ? "" : `/${exponent}`;
}

/** The meaning of a tally. */
export interface JobTally {
  readonly queue: string;
  readonly state: JobStateName;
  /** The approximate size of each of its jobs: the middle of its range. */
  readonly bytesEach: number;
  /** Its jobs are scheduled, and wait for a sleep, a signal or a child. */
  readonly waits: boolean;
}

const TALLY = /^(.*)\/([a-z]+)(?:\/(0*)(\d+))?$/s;

/** The queue whose jobs, schedules or flows a tally counts; undefined when there is none. */
export function queueOfTally(tally: string): string | undefined {
  return TALLY.exec(tally)?.[1];
}

/**
 * The meaning of a tally; undefined when it is not for users' jobs. No state contains a slash or is a number, so a tally
 * can be parsed from its end, whatever the queue's name. Several may have the same queue and state.
 */
export function parseTally(tally: string): JobTally | undefined {
  return parseWithMark(tally, "");
}

/** The meaning of a tally of remote control's jobs; undefined for any other. */
export function parseControlTally(tally: string): JobTally | undefined {
  return tally.includes(CONTROL) ? parseWithMark(tally, CONTROL) : undefined;
}

export function isControlTally(tally: string): boolean {
  return parseControlTally(tally) !== undefined;
}

/** The meaning of a tally of users' jobs, or of remote control's. */
export function parseAnyTally(tally: string): JobTally | undefined {
  return parseTally(tally) ?? parseControlTally(tally);
}

/** The tallies, with the jobs of remote control counted like users' jobs. */
export function withoutControlMarks(tallies: ReadonlyMap<string, number>): Map<string, number> {
  const merged = new Map<string, number>();
  for (const [tally, count] of tallies) {
    const of = parseControlTally(tally);
    const start = of && tallyOf(of.queue, "");
    const plain = start === undefined ? tally : start + tally.slice(start.length + CONTROL.length);
    merged.set(plain, (merged.get(plain) ?? 0) + count);
  }
  return merged;
}

function parseWithMark(tally: string, mark: string): JobTally | undefined {
  const [, queue, marked = "", zeros, exponent = SMALL_EXPONENT] = TALLY.exec(tally) ?? [];
  const state = marked.slice(mark.length);
  if (queue === undefined || !marked.startsWith(mark) || !isJobState(state)) return undefined;
  return { queue, state, bytesEach: 0.75 * 2 ** Number(exponent), waits: zeros === WAITING_MARK };
}

/** The priority of a tally's jobs; undefined: it doesn't say. */
export function priorityOfTally(tally: string): number | undefined {
  const [, , , zeros = ""] = TALLY.exec(tally) ?? [];
  return zeros.length < PRIORITY_ZEROS ? undefined : zeros.length - PRIORITY_ZEROS;
}

/** Tells whether a tally is of scheduled jobs that a version up to 0.3.0 has written: those that wait lack their labels. */
export function lacksWaitLabels(tally: string): boolean {
  const [, , state, zeros] = TALLY.exec(tally) ?? [];
  return state === "scheduled" && !zeros;
}

function isJobState(text: string): text is JobStateName {
  return (JOB_STATES as readonly string[]).includes(text);
}

function wakeAtMs(job: JobState): number | null {
  if (job.runAtMs === NEVER_MS) return null;
  const waits = job.state === "pending" || job.state === "scheduled" || job.state === "retrying";
  if (!waits || waitsForOthers(job)) return null;
  return keptPlaceOf(job) ?? job.runAtMs;
}

/** When the store may delete the job, ms; null: not yet known. */
export function expireAtMs(job: JobState): number | null {
  const { state, finishedAtMs, spec } = job;
  if (finishedAtMs === null || isWindingDown(job) || owesSignals(job)) return null;
  const { completedMs, failedMs } = spec.retention;
  return unlessIdIsKept(job, finishedAtMs + (state === "completed" ? completedMs : failedMs));
}

/** The failure group that a failed job is stored in; undefined: none. */
export function failureIn({ labels }: Indexing): string | undefined {
  const prefix = label.failure("");
  return labels.find((one) => one.startsWith(prefix))?.slice(prefix.length);
}

/** The job's later flows get the `room` that its other labels leave. */
function furtherLabelsOf(job: JobState, room: number): readonly string[] {
  const { spec, running } = job;
  const labels = spec.tags.map(label.tag);
  if (spec.scheduleId !== undefined) labels.push(label.schedule(spec.scheduleId));
  // It takes the room of a schedule's label, because those jobs have no unique key.
  if (spec.uniqueKey !== undefined && spec.namespaces !== undefined && job.finishedAtMs === null) {
    labels.push(label.teamKey(spec.name));
  }
  const flowId = spec.flowId ?? job.upfront?.flows[0]?.id;
  if (flowId !== undefined) labels.push(label.flow(flowId));
  if (running?.worker?.isLimited) labels.push(label.supervisor(running.boot));
  if (largeInputChars(spec) + largeChars(job.result) > 0) labels.push(LARGE_LABEL);
  if (job.tail !== undefined) labels.push(LABEL_TAIL);
  if (keptPlaceOf(job) !== null) {
    const tick = Math.ceil(Math.max(job.runAtMs, job.createdAtMs) / KEPT_DUE_TICK_MS);
    labels.push(LABEL_KEPT_PLACE, label.keptDue(spec.queue) + String(tick).padStart(13, "0"));
  }
  if (isAwaiting(job)) labels.push(...waitLabelsOf(job));
  if (isCancelledByDeadline(job)) labels.push(LABEL_PAST_DEADLINE);
  if (isCancelledByDeadline(job) && !job.handled) labels.push(label.pastDeadline(spec.queue));
  if (job.handled && job.state === "failed") labels.push(label.failure(handledGroupOf(spec.queue)));
  const failure = failureOf(job);
  if (failure !== null) {
    const second = String(Math.floor(failedAtMs(job) / 1_000)).padStart(10, "0");
    labels.push(label.failure(failure), label.failedAt(failure) + second);
    const worker = job.attempts.at(-1)?.worker;
    if (worker !== undefined) labels.push(label.failedOn(failure) + worker);
  }
  if (job.upfront === undefined) return labels;
  for (const { id } of job.upfront.flows.slice(1, 1 + room - labels.length)) {
    labels.push(label.flow(id));
  }
  return labels;
}
