/**
 * JobPages: which jobs of a fan-out, or of those that a job has submitted, are on a page, and how they are read.
 *
 * Intuition: a child's id ends with its item's index, so any page costs the same. A filter makes the node read the
 * children by these ids.
 * @module
 */
import { keyLacks } from "../settings.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {{fanOut: api.FanOutProgress, since: string} | {submitted: readonly string[], by: string}} Group */
/** @typedef {{status?: number, message: string}} Failure */
/** @typedef {Pick<api.Query<"GET", "/jobs">, "state" | "queued" | "tookAtLeast">} Filter */

export const PAGE_JOBS = 20;
/** Among more children, those of one state are found sooner in the store's index, although that has other jobs too. */
const STATES_BY_ID_MAX = 10_000;
/** A job that has completed or is missing seldom changes, so it is read again only after so long. */
export const SELDOM_MS = 10_000;

/**
 * How many of its jobs can exist: a fan-out creates them in order, a few at a time. The counts of one that has skipped
 * items don't tell which those are.
 * @param {Group} group
 */
export function sizeOf(group) {
  if ("submitted" in group) return group.submitted.length;
  const { total, active, completed, failed, skipped } = group.fanOut;
  return skipped ? total : active + completed + failed;
}

/**
 * The ids on the page that begins with the index `first`.
 * @param {Group} group
 * @param {number} first
 */
export function idsFrom(group, first) {
  if ("submitted" in group) return group.submitted.slice(first, first + PAGE_JOBS);
  const length = Math.max(0, Math.min(PAGE_JOBS, sizeOf(group) - first));
  return Array.from({ length }, (_, at) => `${group.fanOut.idPrefix}${first + at}`);
}

/**
 * A page of the fan-out's children that match. `list` may answer with none before the end, and `isWanted` ends the
 * search between two answers.
 * @param {{fanOut: api.FanOutProgress, since: string}} group
 * @param {{filter: Filter, cursor: string | null, isWanted: () => boolean,
 *   list: (query: api.Query<"GET", "/jobs">) => Promise<{jobs: readonly api.Job[], cursor: string | null}>}} search
 */
export async function findChildren(
  { fanOut: { idPrefix, total }, since },
  { filter, cursor, list, isWanted },
) {
  const among = filter.state && total > STATES_BY_ID_MAX
    ? { idPrefix, from: since }
    : { idPrefix, idCount: Math.max(total, 1) };
  /** @type {api.Job[]} */
  const jobs = [];
  do {
    const limit = PAGE_JOBS - jobs.length;
    const page = await list({ ...filter, ...among, order: "oldest", limit, cursor });
    // The ids of the children's own children and undos have the same beginning.
    jobs.push(...page.jobs.filter(({ id }) => /^\d+$/.test(id.slice(idPrefix.length))));
    cursor = page.cursor;
  } while (cursor !== null && jobs.length < PAGE_JOBS && isWanted());
  return { jobs, cursor };
}

/**
 * When a job's time began, as for the filter `tookAtLeast`: a retry by hand starts it again. A replay has replaced that
 * start of a workflow, so its time begins where the attempt before ended.
 * @param {api.Job} job
 * @returns {{startedAt: string | null, isRetried: boolean}}
 */
export function beginningOf(job) {
  const { firstStartedAt = null, attempts, maxAttempts, retry, state, finishedAt } = job;
  const at = attempts.findLastIndex(({ number, outcome }, at) =>
    number <= maxAttempts - retry.attempts - (job.recoveredAttempts ?? 0) ||
    outcome === "cancelled" && (at + 1 < attempts.length || finishedAt === null)
  );
  const endedAt = attempts[at]?.finishedAt;
  if (firstStartedAt === null || endedAt === undefined || endedAt < firstStartedAt) {
    return { startedAt: job.firstRunStartedAt ?? firstStartedAt, isRetried: false };
  }
  const next = attempts[at + 1]?.startedAt ?? (state === "running" ? job.startedAt : null);
  return { startedAt: next && (job.hasWaited ? endedAt : next), isRetried: true };
}

/**
 * From then to its end, ms; null unless it has both.
 * @param {api.Job} job
 */
export function tookMs(job) {
  const { startedAt } = beginningOf(job);
  return startedAt && job.finishedAt ? Date.parse(job.finishedAt) - Date.parse(startedAt) : null;
}

/**
 * The seconds from which a job is slow at first: twice the median of these, rounded up to tenths.
 * @param {readonly api.Job[]} jobs
 */
export function slowSecondsOf(jobs) {
  const times = jobs.flatMap((job) => tookMs(job) ?? []).sort((one, other) => one - other);
  return times.length === 0 ? 1 : Math.max(1, Math.ceil(times[(times.length - 1) >> 1] / 50)) / 10;
}

/**
 * Whether the job is gone or forbidden, and not merely out of reach for a moment.
 * @param {{status?: number}} failure
 */
export function isRefused({ status = 0 }) {
  return [401, 403, 404].includes(status);
}

/**
 * The job that was read for an id of the group, or why the group has none with that id.
 * @param {Group} group
 * @param {api.Job | Failure} read
 * @returns {api.Job | {why: string}}
 */
export function memberOf(group, read) {
  if ("submittedBy" in read) {
    return "fanOut" in group || read.submittedBy === group.by ? read : {
      why: "Another job has this id. Either the id was taken, so that nothing was created, " +
        "or the submitted job has been deleted.",
    };
  }
  if ("fanOut" in group) {
    const { active, skipped } = group.fanOut;
    return read.status === 404 && skipped
      ? { why: `This item was skipped, or its job was deleted${orUnreadable()}.` }
      : { why: whyUnread(read, { isAwaited: active > 0 }) };
  }
  return read.status !== 404 ? { why: whyUnread(read, { isAwaited: false }) } : {
    why: "No job that your key may read has this id. An item of a list, a signal for a unique " +
      "key and a duplicate go to a job with another id. Any other job was deleted, or has not " +
      "been created.",
  };
}

/** Only a key with namespaces gets 404 for a job that exists. */
function orUnreadable() {
  return keyLacks("cluster") ? ", or your key may not read it" : "";
}

/**
 * The node doesn't tell a key whether a job that it may not read exists.
 * @param {Failure} failure
 * @param {{isAwaited: boolean}} options
 */
export function whyUnread({ status, message }, { isAwaited }) {
  if (status === 401 || status === 403) return "Your key may not read this job.";
  if (status !== 404) return `This job could not be read, and will be tried again: ${message}`;
  return isAwaited
    ? `This job has not been created yet, or was deleted${orUnreadable()}.`
    : `This job was deleted or never created${orUnreadable()}.`;
}
