/**
 * FlowTimeline: when the jobs of a flow waited and ran, on one scale.
 * @module
 */
import { get, part } from "../api.js";
import { el } from "../parts/dom.js";
import { span } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {{outcome: string, startedAt: string | null, finishedAt?: string | null}} Bar */

/** Jobs that are read, the latest ones: they come with their payloads. */
export const TIMED_MAX = 200;
/** Each of these takes a request. */
const EARLIER_MAX = 20;

/**
 * The latest jobs of a flow, by their ids, and earlier ones that it counts as failed: they may have been retried.
 * @param {api.Flow} flow
 * @param {AbortSignal} signal
 * @returns {Promise<Map<string, api.Job>>}
 */
export async function readTimedJobs(flow, signal) {
  const { jobs, cursor } = await get("/jobs", { flowId: flow.id, limit: TIMED_MAX }, signal);
  const timed = new Map(jobs.map((job) => [job.id, job]));
  const earlier = cursor === null
    ? []
    : flow.jobs.flatMap(({ state, jobId }) =>
      state === "failed" && jobId !== null && !timed.has(jobId) ? jobId : []
    );
  await Promise.all(
    earlier.slice(0, EARLIER_MAX).map(async (id) => {
      try {
        timed.set(id, await get(`/job/${part(id)}`, {}, signal));
      } catch (error) {
        if (error.status !== 404) throw error;
      }
    }),
  );
  return timed;
}

/**
 * Two cells for a job of `flow`: a line from its creation on with a bar for each attempt, and how long those took.
 * @param {api.Job | undefined} job undefined: not known
 * @param {api.Flow} flow
 */
export function timelineCells(job, flow) {
  if (job === undefined) return ["", "–"];
  /** @param {string | null | undefined} iso */
  const msOf = (iso) => iso ? Date.parse(iso) : Date.now();
  const start = msOf(flow.createdAt);
  const length = Math.max(1, msOf(flow.endedAt) - start);
  /** @param {Bar} one */
  const took = ({ startedAt, finishedAt }) => msOf(finishedAt) - msOf(startedAt);
  /** @param {Bar} one */
  const bar = (one) => {
    const after = msOf(one.startedAt) - start;
    const title = `${one.outcome}: ${span(took(one))}, from ${span(after)} on`;
    const node = el("i", { class: one.outcome, title });
    node.style.left = `min(${after / length * 100}%, 100% - 4px)`;
    node.style.width = `${took(one) / length * 100}%`;
    return node;
  };
  /** @type {Bar[]} */
  let attempts = [...job.attempts];
  if (job.state === "running") attempts.push({ outcome: "running", startedAt: job.startedAt });
  // A workflow's attempts have only the times of their last replays.
  if (job.hasWaited && job.firstStartedAt) {
    const outcome = job.finishedAt === null ? "running" : attempts.at(-1)?.outcome ?? "open";
    attempts = [{ outcome, startedAt: job.firstStartedAt, finishedAt: job.finishedAt }];
  }
  const open = { outcome: "open", startedAt: job.createdAt, finishedAt: job.finishedAt };
  const bars = [open, ...attempts].map(bar);
  const label = bars.map(({ title }) => title).join("; ");
  return [
    el("div", { class: "track", role: "img", "aria-label": label }, bars),
    attempts.length === 0 ? "–" : span(attempts.reduce((sum, one) => sum + took(one), 0)),
  ];
}
