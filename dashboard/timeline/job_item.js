/**
 * JobItem: a whole job as one row of a timeline: a fan-out's child, or a submitted job.
 * @module
 */
import { part } from "../api.js";
import { link } from "../parts/dom.js";
import { span } from "../parts/format.js";
import { stateOf } from "../parts/job_waits.js";
import { droppedAttemptsOf, msOf } from "./idle.js";
import { activityOf, errorLine } from "./items.js";
import { beginningOf, tookMs } from "./job_pages.js";

/** @import * as api from "../api_types.ts" */
/** @import { Item, Part } from "./items.js" */

/**
 * @param {api.Job | {why: string}} job or why there is none to show
 * @param {{id: string, index: string | null}} place `index`: of its item, in a fan-out
 * @returns {Item}
 */
export function jobItem(job, { id, index }) {
  const kind = index === null ? "Job" : "Item";
  if (!("id" in job)) {
    const { why } = job;
    return {
      id,
      source: why,
      kind,
      name: index ?? id,
      state: "",
      activity: "unknown",
      brief: "",
      fromMs: null,
      toMs: null,
      isOpen: false,
      note: () => why,
      more: () => `Its id is ${id}.`,
    };
  }
  const took = tookMs(job);
  const state = stateOf(job);
  const { startedAt, isRetried } = beginningOf(job);
  const since = job.hasWaited
    ? ", including the time until it was retried"
    : " since it was retried";
  const fromMs = Date.parse(isRetried ? startedAt ?? job.runAt : job.createdAt);
  return {
    id,
    source: [state, job.version],
    kind,
    name: index ?? job.name,
    state,
    activity: job.run > 1 ? "unknown" : "waiting",
    parts: partsOf(job, isRetried ? fromMs : -Infinity),
    brief: [
      index !== null && job.name,
      took !== null && `took ${span(took)}${isRetried ? since : ""}`,
    ].filter(Boolean)
      .join(", "),
    fromMs,
    toMs: msOf(job.finishedAt),
    isOpen: job.finishedAt === null,
    below: { jobId: id, isAwaited: false },
    note: () => job.state === "failed" && job.error && errorLine(job.error),
    commands: () => link(`/jobs/${part(id)}`, index === null ? "Open the job" : "Open the child"),
    more: () => null,
  };
}

/**
 * When it didn't wait. For a workflow, only its own timeline can tell.
 * @param {api.Job} job
 * @param {number} sinceMs where its bar begins
 * @returns {Part[]}
 */
function partsOf(job, sinceMs) {
  const { hasWaited, firstStartedAt, startedAt, finishedAt, attempts, state } = job;
  if (hasWaited && firstStartedAt) {
    const fromMs = Math.max(sinceMs, Date.parse(firstStartedAt));
    return [{ activity: "unknown", fromMs, toMs: msOf(finishedAt) }];
  }
  const running = state === "running" && startedAt
    ? [{ startedAt, finishedAt: null, outcome: state }]
    : [];
  /** @type {Part[]} */
  const dropped = droppedAttemptsOf(job).map(({ fromMs, toMs }) => ({
    activity: "unknown",
    fromMs,
    toMs,
  }));
  const kept = [...attempts, ...running].map((one) => (
    { activity: activityOf(one), fromMs: Date.parse(one.startedAt), toMs: msOf(one.finishedAt) }
  ));
  return [...dropped, ...kept].filter(({ fromMs }) => fromMs >= sinceMs);
}
