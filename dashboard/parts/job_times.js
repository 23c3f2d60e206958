/**
 * JobTimes: a job's start, duration and attempt. For a workflow, `startedAt` is only its last replay.
 * @module
 */
import { span } from "./format.js";

/** @import * as api from "../api_types.ts" */

const DEFAULT_ATTEMPTS = 3;

/**
 * Null: it hasn't started, or only its timeline can tell.
 * @param {api.Job} job
 * @param {string} [firstEntryAt] The first time in its timeline.
 */
export function startOf({ firstStartedAt, hasWaited, startedAt }, firstEntryAt) {
  if (firstStartedAt) return firstStartedAt;
  if (firstEntryAt && startedAt) return firstEntryAt < startedAt ? firstEntryAt : startedAt;
  return firstEntryAt ?? (hasWaited ? null : startedAt);
}

/**
 * How long a workflow has taken with its waits, or the latest attempt of another job.
 * @param {api.Job} job
 */
export function took({ state, hasWaited, firstStartedAt, startedAt, finishedAt }) {
  const from = hasWaited ? firstStartedAt : startedAt;
  if (!from || (finishedAt === null && state !== "running" && !hasWaited)) return null;
  return span((finishedAt === null ? Date.now() : Date.parse(finishedAt)) - Date.parse(from));
}

/**
 * The attempt with its limit, such as "2 of 5", if that is known.
 * @param {api.Job} job
 */
export function attemptText(job) {
  return knowsRetryRules(job)
    ? `${job.latestAttempt} of ${job.maxAttempts}`
    : `${job.latestAttempt}`;
}

/**
 * A job stores the rules of a worker's handler only when an attempt fails. If it has ended before that, or no worker has
 * its handler, the API shows the defaults instead.
 * @param {api.Job} job
 */
export function knowsRetryRules({ retry, attempts, finishedAt, waiting }) {
  return retry.attempts !== DEFAULT_ATTEMPTS ||
    attempts.some(({ outcome }) => outcome === "error" || outcome === "timeout") ||
    finishedAt === null && waiting?.reason !== "handler-unknown";
}
