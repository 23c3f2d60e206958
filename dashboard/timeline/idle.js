/**
 * Idle: the times in which a job waited although its handler hadn't asked for it: for its due time, a slot or a retry.
 *
 * Intuition: nothing stores these, so they are the gaps between the times that are stored. A job keeps only its latest
 * due time and its latest replay. Where that can't tell what a gap was, its cause says so.
 * @module
 */

/** @import * as api from "../api_types.ts" */

/**
 * `start`: for its due time, its flow or a slot. `postponed`: for its new due time and a slot. `retry`: for its backoff,
 * and for a slot unless that follows by itself. `ended`: the same, or it had ended until somebody retried it.
 * `unknown`: no other row explains that time. `replaced`: the same, and a rerun or retry may have taken its rows away.
 * `dropped`: it lies before the attempts that the job still has. `children`: it had given up, and its end waited
 * for a child that may be held.
 * @typedef {"slot" | "delay" | "flow" | "start" | "postponed" | "retry" | "ended" | "unknown" | "replaced" |
 *   "dropped" | "held" | "children"} Cause
 */
/** @typedef {{cause: Cause, fromMs: number, toMs: number | null}} Idle `toMs` is null while it lasts */
/** @typedef {Pick<Idle, "fromMs" | "toMs">} Span */
/** @typedef {Pick<api.JobTimeline, "entries" | "run" | "continuedAt" | "rerun">} History */

/** Shorter ones that have ended are the ordinary cost of a start, and would only hide the other rows. */
export const IDLE_MS_MIN = 100;
/** A job keeps the records of so many attempts. */
export const ATTEMPTS_KEPT = 20;

/**
 * Those of the job's present run, in their order in time.
 * @param {api.Job} job
 * @param {History} history
 * @param {number} nowMs
 * @returns {Idle[]}
 */
export function idleTimesOf(job, history, nowMs) {
  const known = [
    ...beforeStart(job, history, nowMs),
    // Among a workflow's waits, such times are left over as gaps.
    ...job.hasWaited ? [] : droppedAttemptsOf(job),
    ...betweenAttempts(job, history, nowMs),
    ...history.entries.flatMap(afterTimer),
  ];
  known.push(...beforeLastReplay(job, known));
  const waits = apart(known, workOf(job, history));
  return [...waits, ...unexplained(job, history, waits)].sort(byStart)
    .filter(({ fromMs, toMs }) => toMs === null || toMs - fromMs >= IDLE_MS_MIN);
}

/**
 * The time of the attempts whose records the job no longer has, if there may be any.
 * @param {api.Job} job
 * @returns {{cause: "dropped", fromMs: number, toMs: number}[]}
 */
export function droppedAttemptsOf({ attempts, firstStartedAt, createdAt, run }) {
  // An older version hasn't stored the first start.
  const fromMs = msOf(firstStartedAt ?? (run > 1 ? null : createdAt));
  if (attempts.length < ATTEMPTS_KEPT || fromMs === null) return [];
  const toMs = Date.parse(attempts[0].startedAt);
  return fromMs < toMs ? [{ cause: "dropped", fromMs, toMs }] : [];
}

/**
 * When the job was last rerun, or ended an attempt, before this fan-out's start; null if never. The fan-out may then
 * have been begun again, which replaces its start.
 * @param {api.TimelineEntry} entry
 * @param {api.Job} job
 * @param {History} history
 */
export function restartBefore({ kind, startedAt }, { attempts, firstStartedAt }, { rerun }) {
  if (kind !== "each" || startedAt === null) return null;
  const ends = attempts.filter(({ outcome }) => outcome !== "interrupted" && outcome !== "lost")
    .map(({ finishedAt }) => finishedAt);
  return msOf(
    [...ends, ...rerun ? [rerun.at] : []]
      .filter((at) => at > (firstStartedAt ?? "") && at <= startedAt).sort().at(-1),
  );
}

/**
 * Whether the handler waited during this attempt. Short waits, such as a step's backoff, don't end its replay.
 * @param {{startedAt: string, finishedAt: string | null}} attempt
 * @param {readonly api.TimelineEntry[]} entries
 */
export function includesWait({ startedAt, finishedAt }, entries) {
  return entries.some((entry) => {
    if (entry.kind === "step" || entry.kind === "undo" || entry.startedAt === null) return false;
    const fromMs = Math.max(Date.parse(startedAt), Date.parse(entry.startedAt));
    const waitEndMs = endOf(entry) ?? (entry.state === "abandoned" ? fromMs : Infinity);
    return Math.min(msOf(finishedAt) ?? Infinity, waitEndMs) - fromMs >= IDLE_MS_MIN;
  });
}

/**
 * A timer's entry ends only when its job gets a slot. This is when the timer itself ended.
 * @param {api.TimelineEntry} entry
 */
export function endOf({ kind, state, startedAt, until, endedAt }) {
  if (endedAt === null) return null;
  const endMs = Date.parse(endedAt);
  if (until === null || kind !== "sleep" && state !== "timed-out") return endMs;
  return Math.min(endMs, Math.max(Date.parse(until), Date.parse(startedAt ?? until)));
}

/**
 * @param {api.Job} job
 * @param {History} history
 * @param {number} nowMs
 * @returns {Idle[]}
 */
function beforeStart(job, { entries, run, continuedAt }, nowMs) {
  const { firstStartedAt, finishedAt, createdAt, runAt, upfront, attempts } = job;
  // An older version hasn't stored the first start.
  if (!firstStartedAt && (entries.length > 0 || run === 1 && attempts.length > 0)) return [];
  const fromMs = Date.parse(continuedAt ?? (run === 1 ? createdAt : runAt));
  const toMs = msOf(firstStartedAt ?? finishedAt);
  if (upfront) return [{ cause: upfront.waiting ? "flow" : "start", fromMs, toMs }];
  if (firstStartedAt && isDueTimeLost(job, toMs)) return [{ cause: "start", fromMs, toMs }];
  return untilDue({ cause: "delay", fromMs, toMs }, job, nowMs);
}

/**
 * Whether `runAt` no longer tells when the start at `startMs` was due. A job that waits without a time limit has its
 * last start there.
 * @param {api.Job} job
 * @param {number | null} startMs
 */
function isDueTimeLost({ runAt, hasWaited }, startMs) {
  const dueMs = Date.parse(runAt);
  return startMs !== null && (dueMs > startMs || hasWaited && dueMs === startMs);
}

/**
 * @param {api.Job} job
 * @param {History} history
 * @param {number} nowMs
 * @returns {Idle[]}
 */
function betweenAttempts(job, { entries }, nowMs) {
  const { attempts, state, startedAt, firstStartedAt, finishedAt } = job;
  const runStartMs = msOf(firstStartedAt) ?? Infinity;
  const entryStarts = entries.flatMap((one) =>
    one.kind === "undo" ? [] : msOf(one.startedAt) ?? []
  );
  // A retry by hand adds to the attempts that the job may make.
  const spentBeforeRetry = job.maxAttempts - job.retry.attempts - (job.recoveredAttempts ?? 0);
  return attempts.flatMap((attempt, at) => {
    const fromMs = Date.parse(attempt.finishedAt);
    const pause = attempt.outcome === "interrupted" ? attempt.error?.name : undefined;
    if (fromMs < runStartMs || pause === "Waiting" || pause === "Continued") return [];
    const next = attempts[at + 1]?.startedAt ?? (state === "running" ? startedAt : finishedAt);
    // An attempt that has waited tells only the start of its last replay.
    const toMs = entryStarts.filter((ms) => ms > fromMs)
      .reduce((one, other) => Math.min(one, other), msOf(next) ?? Infinity);
    const times = { fromMs, toMs: toMs === Infinity ? null : toMs };
    if (job.heldSince && times.toMs === null) return [{ cause: "held", ...times }];
    const isLast = at === attempts.length - 1 && state !== "running";
    if (isLast && isEndDeferred(job)) return [{ cause: "children", ...times }];
    if (attempt.outcome === "cancelled" || attempt.number <= spentBeforeRetry) {
      return untilDue({ cause: "ended", ...times }, job, nowMs);
    }
    if (pause !== "Postponed") return untilDue({ cause: "retry", ...times }, job, nowMs);
    return next !== finishedAt && isDueTimeLost(job, times.toMs)
      ? [{ cause: "postponed", ...times }]
      : untilDue({ cause: "delay", ...times }, job, nowMs);
  });
}

/**
 * Whether the job has waited for its children since its last attempt. Such a job is due again when it ends.
 * @param {api.Job} job
 */
function isEndDeferred({ waiting, hasWaited, runAt, finishedAt }) {
  return waiting?.reason === "held-child" || hasWaited && runAt === finishedAt;
}

/**
 * From the job's due time on, it waited for a slot.
 * @param {Idle} idle
 * @param {api.Job} job
 * @param {number} nowMs
 * @returns {Idle[]}
 */
function untilDue(idle, { runAt, state }, nowMs) {
  const dueMs = Math.max(idle.fromMs, Date.parse(runAt));
  // The browser's clock may be behind the node's.
  const isDue = idle.toMs === null ? state === "pending" || dueMs <= nowMs : dueMs <= idle.toMs;
  return isDue ? [{ ...idle, toMs: dueMs }, { ...idle, cause: "slot", fromMs: dueMs }] : [idle];
}

/**
 * @param {api.TimelineEntry} entry
 * @returns {Idle[]}
 */
function afterTimer(entry) {
  const [fromMs, toMs] = [endOf(entry), msOf(entry.endedAt)];
  return fromMs === null || fromMs === toMs ? [] : [{ cause: "slot", fromMs, toMs }];
}

/**
 * @param {api.Job} job
 * @param {readonly Idle[]} known
 * @returns {Idle[]}
 */
function beforeLastReplay({ hasWaited, state, runAt, startedAt, attempts }, known) {
  const fromMs = Date.parse(runAt);
  // An attempt that is lost or interrupted leaves the due time as it was.
  const first = attempts.find((one) =>
    Date.parse(one.startedAt) >= fromMs && Date.parse(one.finishedAt) > fromMs
  );
  const toMs = msOf(first?.startedAt) ?? (state === "pending" ? null : msOf(startedAt) ?? fromMs);
  if (!hasWaited || toMs !== null && toMs <= fromMs) return [];
  const isKnown = known.some((one) => one.fromMs <= fromMs && fromMs < (one.toMs ?? Infinity));
  return isKnown ? [] : [{ cause: "slot", fromMs, toMs }];
}

/**
 * The gaps between a workflow's other rows, from its first start on. The attempts of other jobs leave none.
 * @param {api.Job} job
 * @param {History} history
 * @param {readonly Idle[]} known
 * @returns {Idle[]}
 */
function unexplained(job, history, known) {
  const { entries, rerun } = history;
  const { hasWaited, attempts, state, startedAt, firstStartedAt } = job;
  if (!hasWaited) return [];
  const spans = [
    ...entries.filter((one) => one.kind !== "undo").map((one) => ({
      // An older version hasn't stored the start, so the step may have taken all the time before its end.
      fromMs: msOf(one.startedAt) ?? 0,
      toMs: msOf(one.endedAt ?? (one.state === "abandoned" ? one.startedAt : null)),
    })),
    // The attempt that has ended in a wait has no row.
    ...attempts.filter((one) => one.outcome !== "interrupted" || one.error?.name !== "Waiting")
      .map((one) => ({ fromMs: Date.parse(one.startedAt), toMs: msOf(one.finishedAt) })),
    ...state === "running" && startedAt ? [{ fromMs: Date.parse(startedAt), toMs: null }] : [],
    ...known,
  ].sort(byStart);
  const droppedToMs = droppedAttemptsOf(job)[0]?.toMs ?? 0;
  const replacedToMs = entries.reduce(
    (ms, one) => Math.max(ms, restartBefore(one, job, history) ?? 0),
    msOf(rerun?.at) ?? 0,
  );
  /** @type {Idle[]} */
  const gaps = [];
  let lastMs = msOf(firstStartedAt) ?? spans[0]?.fromMs;
  for (const { fromMs, toMs } of spans) {
    const cause = lastMs < replacedToMs ? "replaced" : lastMs < droppedToMs ? "dropped" : "unknown";
    if (fromMs > lastMs) gaps.push({ cause, fromMs: lastMs, toMs: fromMs });
    lastMs = Math.max(lastMs, toMs ?? Infinity);
  }
  return gaps;
}

/**
 * The times in which the job is known to have had a slot.
 * @param {api.Job} job
 * @param {History} history
 * @returns {Span[]}
 */
function workOf({ attempts, state, startedAt }, { entries }) {
  const steps = entries.filter(({ kind, endedAt }) => kind === "step" && endedAt !== null);
  return [
    ...attempts,
    ...steps.map(({ startedAt, endedAt }) => ({ startedAt, finishedAt: endedAt })),
    ...state === "running" ? [{ startedAt, finishedAt: null }] : [],
  ].flatMap(({ startedAt, finishedAt }) =>
    startedAt ? { fromMs: Date.parse(startedAt), toMs: msOf(finishedAt) } : []
  );
}

/**
 * What is left of these if no time counts twice: a job doesn't wait while it works, and timers that ran side by side
 * have waited for the same slot.
 * @param {readonly Idle[]} all
 * @param {readonly Span[]} work
 */
function apart(all, work) {
  /** @type {Idle[]} */
  const kept = [];
  for (const idle of all.toSorted(byStart)) {
    const endMs = idle.toMs ?? Infinity;
    const taken = [...work, ...kept].filter((one) =>
      one.fromMs < endMs && (one.toMs ?? Infinity) > Math.max(idle.fromMs, one.fromMs)
    );
    let { fromMs } = idle;
    for (const one of taken.sort(byStart)) {
      if (one.fromMs > fromMs) kept.push({ ...idle, fromMs, toMs: one.fromMs });
      fromMs = Math.max(fromMs, one.toMs ?? Infinity);
    }
    if (fromMs < endMs) kept.push({ ...idle, fromMs });
  }
  return kept;
}

/**
 * @param {Span} one
 * @param {Span} other
 */
function byStart(one, other) {
  return one.fromMs - other.fromMs;
}

/** @param {string | null | undefined} iso */
export function msOf(iso) {
  return iso ? Date.parse(iso) : null;
}
