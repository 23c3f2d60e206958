/**
 * Idle: the times in which a job waited although its handler hadn't asked for it: for its due time, a slot or a retry.
 *
 * Intuition: nothing stores these, so they are the gaps between the times that are stored. A job keeps only its latest
 * due time and its latest replay. Where that can't tell what a gap was, its cause says so.
 * @module
 */

/** @import * as api from "../api_types.ts" */

/**
 * `start`: for its due time, its flow or a slot. `retry`: for its backoff, and for a slot unless that follows by
 * itself. `ended`: the same, or it had ended until somebody retried it. `unknown`: no other row explains that time.
 * @typedef {"slot" | "delay" | "flow" | "start" | "retry" | "ended" | "unknown"} Cause
 */
/** @typedef {{cause: Cause, fromMs: number, toMs: number | null}} Idle `toMs` is null while it lasts */
/** @typedef {Pick<api.JobTimeline, "entries" | "run" | "continuedAt">} History */

/** Shorter ones that have ended are the ordinary cost of a start, and would only hide the other rows. */
export const IDLE_MS_MIN = 100;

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
    ...betweenAttempts(job, history, nowMs),
    ...history.entries.flatMap(afterTimer),
  ];
  known.push(...beforeLastReplay(job, known));
  return merged([...known, ...unexplained(job, history, known)])
    .filter(({ fromMs, toMs }) => toMs === null || toMs - fromMs >= IDLE_MS_MIN);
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
  const spentBeforeRetry = job.maxAttempts - job.retry.attempts;
  return attempts.flatMap((attempt, at) => {
    const fromMs = Date.parse(attempt.finishedAt);
    const pause = attempt.outcome === "interrupted" ? attempt.error?.name : undefined;
    if (fromMs < runStartMs || pause === "Waiting" || pause === "Continued") return [];
    const next = attempts[at + 1]?.startedAt ?? (state === "running" ? startedAt : finishedAt);
    // An attempt that has waited tells only the start of its last replay.
    const toMs = entryStarts.filter((ms) => ms > fromMs)
      .reduce((one, other) => Math.min(one, other), msOf(next) ?? Infinity);
    const times = { fromMs, toMs: toMs === Infinity ? null : toMs };
    if (attempt.outcome === "cancelled" || attempt.number <= spentBeforeRetry) {
      return untilDue({ cause: "ended", ...times }, job, nowMs);
    }
    if (pause !== "Postponed") return untilDue({ cause: "retry", ...times }, job, nowMs);
    return next !== finishedAt && isDueTimeLost(job, times.toMs)
      ? [{ cause: "start", ...times }]
      : untilDue({ cause: "delay", ...times }, job, nowMs);
  });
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
function beforeLastReplay({ hasWaited, state, runAt, startedAt }, known) {
  const fromMs = Date.parse(runAt);
  const toMs = state === "pending" ? null : msOf(startedAt) ?? fromMs;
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
function unexplained(job, { entries }, known) {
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
  ].sort((one, other) => one.fromMs - other.fromMs);
  /** @type {Idle[]} */
  const gaps = [];
  let lastMs = msOf(firstStartedAt) ?? spans[0]?.fromMs;
  for (const { fromMs, toMs } of spans) {
    if (fromMs > lastMs) gaps.push({ cause: "unknown", fromMs: lastMs, toMs: fromMs });
    lastMs = Math.max(lastMs, toMs ?? Infinity);
  }
  return gaps;
}

/**
 * Timers that ran side by side have waited for the same slot.
 * @param {readonly Idle[]} all
 */
function merged(all) {
  return all.toSorted((one, other) => one.fromMs - other.fromMs).filter((one, at, sorted) =>
    one.cause !== sorted[at - 1]?.cause || one.toMs !== sorted[at - 1].toMs
  );
}

/** @param {string | null | undefined} iso */
export function msOf(iso) {
  return iso ? Date.parse(iso) : null;
}
