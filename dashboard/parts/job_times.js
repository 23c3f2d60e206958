/**
 * JobTimes: a job's start, duration and attempt. For a workflow, `startedAt` is only its last replay.
 * @module
 */
import { span } from "./format.js";

/** @import * as api from "../api_types.ts" */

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
 * During an upgrade, an older node may have answered.
 * @param {api.Job} job
 */
export function attemptOf({ attempt, latestAttempt = attempt }) {
  return latestAttempt;
}
