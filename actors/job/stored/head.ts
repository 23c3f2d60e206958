/**
 * Head: a job's changing part as stored. A new pending job is `{"s":1}`.
 *
 * Intuition: it is rewritten at every transition, so fields with their usual value are left out. Times are distances
 * from the job's creation (`runAt`: from the time first asked for). Result and checkpoint come from user code; they are
 * stored as text inside JSON, so that no content can break it.
 *
 * Invariant: job.C2. `decodeHead(encodeHead(job), job) = job` for every state that the reducer can reach.
 * @module
 */
import { actorId, type InstanceId } from "../../../runtime/ids.ts";
import type { Mutable } from "../../../runtime/mutable.ts";
import { withFields } from "../../../runtime/unreadable.ts";
import { decodeSetbacks, encodeSetbacks } from "./setbacks.ts";
import type { BegunStep } from "../attempt/step_starts.ts";
import type { JobSpec } from "../spec.ts";
import type {
  AssignedWorker,
  AttemptEnd,
  AttemptRecord,
  Completion,
  JobState,
  JobStateName,
  Place,
  RunningAttempt,
  ServiceLevel,
  UpfrontState,
} from "../state.ts";
import { readStream } from "../stream/state.ts";
import type { Traits } from "../submitting/submission.ts";
import { readWaits } from "../waits/state.ts";
import { annotate, parseAnnotated } from "./annotations.ts";
import { decodeError, encodeDetails, encodeError } from "./error.ts";
import { corrupt } from "./fields.ts";
import { decodePages, encodePages, PAGE_BREAK } from "./pages.ts";
import { unheardIn, withoutUnheard, withUnheard } from "./unheard.ts";
import { readKeySignals } from "../waits/key_signal_state.ts";

const WHAT = "job head";

/** The stored number of a state is its index here: append only. */
const STATES: readonly JobStateName[] = [
  "scheduled",
  "pending",
  "running",
  "retrying",
  "completed",
  "failed",
  "cancelled",
];
/** The stored number of an attempt's end is its index here: append only. */
const ENDS: readonly AttemptEnd[] = ["ok", "error", "timeout", "lost", "cancelled", "interrupted"];

/**
 * s state · w next run, ms after the first · c counted · l lost · m attempts allowed · b started ·
 * f finished · r running [number, token, node, boot, started, cancelling, worker] · h what it waits for ·
 * p progress · k checkpoint · v result · e error (error.ts) ·
 * a attempts [number, node, started, finished, end, error] · x missed service levels · n version of the latest news ·
 * g how often it began from the start · z deleted for good · u ids of submitted jobs.
 * o ticket of its ordered key, after a "-" while it is held · y waits and signals (waits/state.ts) · F its upfront flows ·
 * T the tail of its list [lines, stored characters] · J the pages of its mailbox (pages.ts).
 * Annotations: P the time of a job that waits for the rerun of its parents · F its followers ·
 * e details of the error · a those of each attempt's · w each attempt's worker · j ticket of the latest jobs
 * that it has created with ordered keys · k note of the checkpoint · l level of suspicion · t its trial · i who changed
 * it · d who cancelled it (these two are also read as fields) · s status · b steps that have begun · c warning that its
 * children escape its key · r returns in a row · o until when its ordered key watches it · u traits of submitted jobs ·
 * f status before an error · g first start · p postponements · q cooldowns · B setbacks · N recovered failures ·
 * M its time before its fan-out has put it off ·
 * G signals by its unique key (state.ts) · C the children that it has left at work [version, ids] ·
 * S its stream (stream/state.ts) · V version of its last event · K the place of its work [time, starts] ·
 * L and Q are taken, and not read · U its failure is handled · O the jobs of its onFailure ·
 * H its completion by hand (state.ts) · Y it runs without its parent · X its unheard waits (unheard.ts) ·
 * Z it keeps its id · W it has old deadlines · I when its latest item came ·
 * D from when its sla.cancelAfter counts · E when the late items of its list expire · A the job whose schedule it awaits.
 */
const KNOWN = new Set("yoswclmbfrhpkveaxngzuidFTJ_");
/** The stored number of the reason for waiting is its index here, from 1 on: append only. */
const WAITS: readonly JobState["waiting"][] = ["handler", "key"];

/** Writes the changing part of `job` (job.C2). */
export function encodeHead(job: JobState): string {
  const birthMs = job.createdAtMs;
  const head: Record<string, unknown> = { s: STATES.indexOf(job.state) };
  if (job.runAtMs !== job.spec.runAtMs) head.w = job.runAtMs - job.spec.runAtMs;
  if (job.counted) head.c = job.counted;
  if (job.lost) head.l = job.lost;
  if (job.maxAttempts !== job.spec.retry.attempts) head.m = job.maxAttempts;
  if (job.startedAtMs !== null) head.b = job.startedAtMs - birthMs;
  if (job.finishedAtMs !== null) head.f = job.finishedAtMs - birthMs;
  if (job.running !== null) head.r = encodeRunning(job.running, birthMs);
  if (job.waiting !== null) head.h = WAITS.indexOf(job.waiting) + 1;
  if (job.progress !== null) head.p = job.progress;
  if (job.checkpoint !== "null") head.k = job.checkpoint;
  if (job.result !== "null") head.v = job.result;
  if (job.error !== null) head.e = encodeError(job.error);
  if (job.attempts.length > 0) head.a = job.attempts.map((one) => encodeAttempt(one, birthMs));
  if (job.breached.length > 0) head.x = job.breached;
  if (job.newsVersion !== undefined) head.n = job.newsVersion;
  if (job.run !== undefined) head.g = job.run;
  if (job.purged) head.z = 1;
  if (job.submitted !== undefined) head.u = job.submitted;
  const paged = job.pages && encodePages(job.waits, job.pages);
  if (job.waits !== undefined) head.y = withoutUnheard(paged?.waits ?? job.waits);
  if (paged !== undefined) head.J = paged.field;
  if (job.upfront !== undefined) head.F = job.upfront;
  if (job.tail !== undefined) head.T = [job.tail.lines, job.tail.storedChars];
  if (job.turn !== undefined) head.o = (job.turn.isHeld ? "-" : "") + job.turn.ticket;
  const text = annotate(JSON.stringify(head), annotationsOf(job));
  return paged === undefined ? text : text + paged.text;
}

function annotationsOf(job: JobState): Record<string, unknown> {
  const { createdAtMs: birthMs, attempts, firstStartedAtMs, suspicion } = job;
  const notes: Record<string, unknown> = {};
  if (job.error !== null) notes.e = encodeDetails(job.error);
  if (attempts.some(detailsOf)) notes.a = attempts.map(detailsOf);
  if (attempts.some(workerOf)) notes.w = attempts.map(workerOf);
  if (job.lastJoin !== undefined) notes.j = job.lastJoin;
  if (job.afterParentsMs !== undefined) notes.P = job.afterParentsMs;
  if (job.awaitsSchedule) notes.A = job.awaitsSchedule;
  if (job.cancelFromMs !== undefined) notes.D = job.cancelFromMs;
  if (job.lateItemsExpireAtMs !== undefined) notes.E = job.lateItemsExpireAtMs;
  if (job.putOff !== undefined) notes.M = job.putOff.fromMs - birthMs;
  if (job.keepsId) notes.Z = 1;
  if (job.hasOldDeadlines) notes.W = 1;
  if (job.lastItemAtMs !== undefined) notes.I = job.lastItemAtMs - birthMs;
  if (job.followers !== undefined) notes.F = job.followers;
  if (job.checkpointNote !== undefined) notes.k = job.checkpointNote;
  if (suspicion) notes.l = suspicion.level;
  if (suspicion) notes.t = suspicion.trialMs;
  if (job.changedBy !== undefined) notes.i = job.changedBy;
  if (job.cancelledBy !== undefined) notes.d = job.cancelledBy;
  if (job.completion !== undefined) notes.H = job.completion;
  if (job.status !== undefined) notes.s = job.status;
  if (job.statusBeforeError !== undefined) notes.f = job.statusBeforeError;
  if (job.begun !== undefined) notes.b = job.begun;
  if (job.handled) notes.U = 1;
  if (job.runsAlone) notes.Y = 1;
  if (job.failureJobs !== undefined) notes.O = job.failureJobs;
  if (job.keyWarning !== undefined) notes.c = job.keyWarning;
  if (job.returns !== undefined) notes.r = job.returns;
  if (job.postponements !== undefined) notes.p = job.postponements;
  if (job.setbacks !== undefined) notes.B = encodeSetbacks(job.setbacks);
  if (job.recovered !== undefined) notes.N = job.recovered;
  if (job.cooldowns !== undefined) notes.q = job.cooldowns;
  if (job.waits !== undefined) notes.X = unheardIn(job.waits);
  if (job.stream !== undefined) notes.S = job.stream;
  if (job.leftChildren) notes.C = [job.leftChildren.version, ...job.leftChildren.ids];
  if (job.keySignals !== undefined) notes.G = job.keySignals;
  if (job.eventVersion !== undefined) notes.V = job.eventVersion;
  if (job.place !== undefined) notes.K = [job.place.atMs - birthMs, job.place.starts];
  if (firstStartedAtMs !== undefined) {
    notes.g = firstStartedAtMs === null ? null : firstStartedAtMs - birthMs;
  }
  if (job.submitted?.length) notes.u = job.submittedTraits;
  if (job.turn?.watchedToMs !== undefined) notes.o = job.turn.watchedToMs - birthMs;
  return notes;
}

function detailsOf({ error }: AttemptRecord): unknown {
  return encodeDetails(error);
}

function workerOf({ worker }: AttemptRecord): string | undefined {
  return worker;
}

/** Reads a head, given the job's immutable part; throws a `corrupt` fault. */
export function decodeHead(
  text: string,
  { spec, createdAtMs }: { readonly spec: JobSpec; readonly createdAtMs: number },
): JobState {
  const end = text.indexOf(PAGE_BREAK);
  const own = end < 0 ? text : text.slice(0, end);
  const { fields, annotations } = parseAnnotated(own, { what: WHAT, known: KNOWN });
  const state = STATES[fields.number("s", -1)];
  if (state === undefined) throw fields.wrong("s", "state");
  const startedMs = fields.number("b", null);
  const finishedMs = fields.number("f", null);
  const newsVersion = fields.number("n", null);
  const turn = fields.text("o", null);
  const run = fields.number("g", null);
  const lastJoin = annotations.text("j", null);
  const checkpointNote = annotations.text("k", null);
  const level = annotations.number("l", null);
  const changedBy = annotations.text("i", fields.text("i", null));
  const cancelledBy = annotations.text("d", fields.text("d", null));
  const status = annotations.text("s", null);
  const statusBeforeError = annotations.text("f", null);
  const keyWarning = annotations.text("c", null);
  const returns = annotations.number("r", null);
  const job: Mutable<JobState> = {
    spec,
    createdAtMs,
    state,
    runAtMs: spec.runAtMs + fields.number("w", 0),
    counted: fields.number("c", 0),
    lost: fields.number("l", 0),
    maxAttempts: fields.number("m", spec.retry.attempts),
    startedAtMs: startedMs === null ? null : createdAtMs + startedMs,
    finishedAtMs: finishedMs === null ? null : createdAtMs + finishedMs,
    running: fields.raw("r") === undefined ? null : decodeRunning(fields.list("r"), createdAtMs),
    waiting: WAITS[fields.number("h", 0) - 1] ?? null,
    progress: fields.number("p", null),
    checkpoint: fields.text("k", "null"),
    result: fields.text("v", "null"),
    error: fields.raw("e") === undefined
      ? null
      : decodeError(fields.list("e"), annotations.raw("e")),
    attempts: fields.list("a").map((attempt, at) =>
      decodeAttempt(attempt, createdAtMs, {
        details: annotations.list("a")[at],
        worker: annotations.list("w")[at],
      })
    ),
    breached: fields.list("x").map(decodeBreach),
  };
  if (newsVersion !== null) job.newsVersion = newsVersion;
  if (run !== null) job.run = run;
  if (turn !== null) job.turn = decodeTurn(turn, annotations.number("o", null), createdAtMs);
  if (fields.number("z", 0) === 1) job.purged = true;
  if (fields.raw("u") !== undefined) job.submitted = fields.texts("u");
  if (fields.raw("y") !== undefined) {
    job.waits = withUnheard(readWaits(fields.raw("y")), annotations.list("X"));
  }
  if (fields.raw("J") !== undefined) {
    const stored = { field: fields.raw("J"), text: text.slice(own.length) };
    Object.assign(job, decodePages(job.waits, stored));
  }
  if (fields.raw("F") !== undefined) job.upfront = decodeUpfront(fields.raw("F"));
  if (fields.raw("T") !== undefined) job.tail = decodeTail(fields.list("T"));
  if (lastJoin !== null) job.lastJoin = lastJoin;
  if (checkpointNote !== null) job.checkpointNote = checkpointNote;
  if (level !== null) job.suspicion = { level, trialMs: annotations.number("t", 0) };
  if (changedBy !== null) job.changedBy = changedBy;
  if (cancelledBy !== null) job.cancelledBy = cancelledBy;
  if (annotations.raw("H") !== undefined) {
    job.completion = withFields(annotations.raw("H") as Completion, { atMs: "number" });
  }
  if (status !== null) job.status = status;
  if (statusBeforeError !== null) job.statusBeforeError = statusBeforeError;
  if (annotations.raw("g") !== undefined) {
    job.firstStartedAtMs = annotations.raw("g") === null
      ? null
      : createdAtMs + annotations.number("g", 0);
  }
  if (annotations.raw("A") !== undefined) job.awaitsSchedule = actorId(annotations.text("A", ""));
  if (annotations.raw("P") !== undefined) job.afterParentsMs = annotations.number("P", 0);
  if (annotations.raw("D") !== undefined) job.cancelFromMs = annotations.number("D", 0);
  if (annotations.raw("E") !== undefined) job.lateItemsExpireAtMs = annotations.number("E", 0);
  if (annotations.raw("Z") !== undefined) job.keepsId = true;
  if (annotations.raw("W") !== undefined) job.hasOldDeadlines = true;
  if (annotations.raw("I") !== undefined) {
    job.lastItemAtMs = createdAtMs + annotations.number("I", 0);
  }
  if (annotations.raw("M") !== undefined) {
    job.putOff = { fromMs: createdAtMs + annotations.number("M", 0), toMs: job.runAtMs };
  }
  if (annotations.raw("F") !== undefined) job.followers = annotations.texts("F").map(actorId);
  if (returns !== null) job.returns = returns;
  if (annotations.raw("p") !== undefined) job.postponements = annotations.number("p", 0);
  if (annotations.raw("B") !== undefined) job.setbacks = decodeSetbacks(annotations.list("B"));
  if (annotations.raw("N") !== undefined) job.recovered = annotations.number("N", 0);
  if (annotations.raw("q") !== undefined) job.cooldowns = annotations.number("q", 0);
  if (annotations.raw("C") !== undefined) job.leftChildren = decodeLeft(annotations.list("C"));
  if (annotations.raw("G") !== undefined) job.keySignals = readKeySignals(annotations.raw("G"));
  if (annotations.raw("S") !== undefined) job.stream = readStream(annotations.raw("S"));
  if (annotations.raw("V") !== undefined) job.eventVersion = annotations.number("V", 0);
  if (annotations.raw("K") !== undefined) {
    job.place = decodePlace(annotations.list("K"), createdAtMs);
  }
  if (annotations.raw("O") !== undefined) job.failureJobs = annotations.texts("O").map(actorId);
  if (annotations.number("U", 0) === 1) job.handled = true;
  if (annotations.number("Y", 0) === 1) job.runsAlone = true;
  if (keyWarning !== null) job.keyWarning = keyWarning;
  if (annotations.raw("b") !== undefined) job.begun = annotations.list("b").map(decodeBegun);
  if (annotations.raw("u") !== undefined) {
    job.submittedTraits = annotations.list("u").map(decodeTraits);
  }
  return job;
}

function decodeLeft([version, ...ids]: readonly unknown[]): NonNullable<JobState["leftChildren"]> {
  if (typeof version === "number" && ids.every((id) => typeof id === "string")) {
    return { ids: ids.map(actorId), version };
  }
  throw corrupt(WHAT, 'annotation "C" is not a list of children');
}

function decodeTail([lines, storedChars]: readonly unknown[]): JobState["tail"] {
  if (typeof lines === "number" && typeof storedChars === "number") return { lines, storedChars };
  throw corrupt(WHAT, 'field "T" is not the tail of a list');
}

function decodePlace([afterMs, starts]: readonly unknown[], birthMs: number): Place {
  if (typeof afterMs === "number" && typeof starts === "number") {
    return { atMs: birthMs + afterMs, starts };
  }
  throw corrupt(WHAT, 'annotation "K" is not a place');
}

function decodeUpfront(value: unknown): UpfrontState {
  if (Array.isArray(Object(value).flows)) return value as UpfrontState;
  throw corrupt(WHAT, 'field "F" has no list of flows');
}

function decodeTraits(value: unknown): Traits | null {
  const isTraits = Array.isArray(value) && value.every((trait) => typeof trait === "string");
  if (value === null || isTraits) return value as Traits | null;
  throw corrupt(WHAT, 'annotation "u" is not a list of traits');
}

function decodeBegun(value: unknown): BegunStep {
  const { name, turn, startedAtMs } = Object(value);
  if (typeof name !== "string" || typeof turn !== "number" || typeof startedAtMs !== "number") {
    throw corrupt(WHAT, 'annotation "b" is not a list of steps');
  }
  return value as BegunStep;
}

function encodeRunning(running: RunningAttempt, birthMs: number): readonly unknown[] {
  const { number, token, node, boot, startedAtMs, cancelling, worker } = running;
  const startedMs = startedAtMs - birthMs;
  if (worker !== undefined) {
    const assigned = [worker.id, worker.leaseMs, worker.poll, worker.isLimited ? 1 : 0];
    return [number, token, node, boot, startedMs, cancelling ? 1 : 0, assigned];
  }
  const known = [number, token, node, boot, startedMs];
  return cancelling ? [...known, 1] : known;
}

function decodeRunning(list: readonly unknown[], birthMs: number): RunningAttempt {
  const [number, token, node, boot, startedMs, cancelling, worker] = list;
  if (
    typeof number !== "number" || typeof token !== "string" || typeof node !== "string" ||
    typeof boot !== "string" || typeof startedMs !== "number" || list.length > 7
  ) throw corrupt(WHAT, 'field "r" is not a running attempt');
  return {
    number,
    token,
    node,
    boot: boot as InstanceId,
    startedAtMs: birthMs + startedMs,
    cancelling: cancelling === 1,
    ...(worker !== undefined && { worker: decodeWorker(worker) }),
  };
}

function decodeWorker(value: unknown): AssignedWorker {
  const list: readonly unknown[] = Array.isArray(value) ? value : [];
  const [id, leaseMs, poll, isLimited] = list;
  if (
    typeof id !== "string" || typeof leaseMs !== "number" || typeof poll !== "number" ||
    list.length !== 4
  ) throw corrupt(WHAT, 'field "r" is not a running attempt');
  return { id, leaseMs, poll, isLimited: isLimited === 1 };
}

function encodeAttempt(attempt: AttemptRecord, birthMs: number): readonly unknown[] {
  const { number, node, startedAtMs, finishedAtMs, outcome, error } = attempt;
  const known = [
    number,
    node,
    startedAtMs - birthMs,
    finishedAtMs - birthMs,
    ENDS.indexOf(outcome),
  ];
  return error === null ? known : [...known, encodeError(error)];
}

function decodeAttempt(
  value: unknown,
  birthMs: number,
  { details, worker }: { readonly details: unknown; readonly worker: unknown },
): AttemptRecord {
  const list: readonly unknown[] = Array.isArray(value) ? value : [];
  const [number, node, startedMs, finishedMs, end, error] = list;
  const outcome = typeof end === "number" ? ENDS[end] : undefined;
  if (
    typeof number !== "number" || typeof node !== "string" || typeof startedMs !== "number" ||
    typeof finishedMs !== "number" || outcome === undefined || list.length > 6
  ) throw corrupt(WHAT, 'field "a" is not a list of attempts');
  const attempt: Mutable<AttemptRecord> = {
    number,
    node,
    startedAtMs: birthMs + startedMs,
    finishedAtMs: birthMs + finishedMs,
    outcome,
    error: error === undefined ? null : decodeError(error, details),
  };
  if (typeof worker === "string") attempt.worker = worker;
  return attempt;
}

function decodeBreach(value: unknown): ServiceLevel {
  if (value !== "start" && value !== "finish" && value !== "success") {
    throw corrupt(WHAT, 'field "x" is not a list of service levels');
  }
  return value;
}

function decodeTurn(
  text: string,
  watchedMs: number | null,
  birthMs: number,
): NonNullable<JobState["turn"]> {
  const turn = { ticket: text.replace("-", ""), isHeld: text[0] === "-" };
  return watchedMs === null ? turn : { ...turn, watchedToMs: birthMs + watchedMs };
}
