/**
 * JobDetails: a job's times, settings and relatives, as names and values.
 * @module
 */
import { isExhausted } from "./job_waits.js";
import { part } from "../api.js";
import { traceAddress } from "../settings.js";
import { copyable, el, facts, link } from "./dom.js";
import { fullMoment, span } from "./format.js";
import { itemsText } from "./job_items.js";
import { attemptText, knowsRetryRules } from "./job_times.js";
import { workerLink } from "./worker_failures.js";

/** @import * as api from "../api_types.ts" */

/** Fields that are shown in a way of their own; every other one is among the details. */
const PLACED = [
  ...["id", "name", "state", "payload", "result", "checkpoint", "error", "progress", "waiting"],
  ...["createdAt", "runAt", "expiresAt", "startedAt", "finishedAt", "attempt", "maxAttempts"],
  ...["attempts", "sla", "retry", "timeout", "retention", "queue", "tags", "version", "traceId"],
  "idleTimeout",
  ...["scheduleId", "flowId", "submittedBy", "submitted", "warnings", "failure", "concurrencyKey"],
  ...["waitingFor", "undos", "run", "heldSince", "worker", "retryingGroup", "status", "handled"],
  ...[
    "firstStartedAt",
    "firstRunStartedAt",
    "latestAttempt",
    "hasWaited",
    "collected",
    "collect",
    "stream",
    "valuesHidden",
    "signals",
    "completedBy",
  ],
];

/**
 * @param {api.Job} job
 * @param {string | null} start
 */
export function details(job, start) {
  /** @param {string} path @param {string | null} id */
  const by = (path, id) => id === null ? null : link(`${path}/${part(id)}`, id);
  /** @param {string | null} iso */
  const when = (iso) => iso && fullMoment(iso);
  const { startBy, finishBy, succeedBy, breached } = job.sla;
  const { backoff, base, max } = job.retry;
  const tags = job.tags.map((tag) => link(`/jobs?tag=${part(tag)}`, tag, { class: "tag" }));
  return facts([
    ["Held since", when(job.heldSince)],
    [
      job.heldSince ? "Next try" : "Due",
      (job.heldSince ? !isExhausted(job) : job.waitingFor.length === 0) ? when(job.runAt) : null,
    ],
    ["Expires", when(job.expiresAt)],
    ["Created", when(job.createdAt)],
    ["First run", when(job.firstRunStartedAt ?? null)],
    ["Started", when(start)],
    ["Last ran", job.startedAt === start ? null : when(job.startedAt)],
    ["Finished", when(job.finishedAt)],
    ["Completed by hand", job.completedBy ?? null],
    ["Start by", when(startBy)],
    ["Finish by", when(finishBy)],
    ["Succeed by", when(succeedBy)],
    ["Cancel after", when(job.sla.cancelAt ?? null)],
    ["Deadlines missed", breached.join(", ")],
    // What was told last before a job completed is rarely 100 %.
    [
      "Progress",
      job.progress === null || job.state === "completed" ? null : progress(job.progress),
    ],
    ["Handler", link(`/handlers/${part(job.name)}`, job.name)],
    ["Queue", link(`/jobs?queue=${part(job.queue)}`, job.queue)],
    [
      "Tenant",
      job.concurrencyKey &&
      link(`/jobs?concurrencyKey=${part(job.concurrencyKey)}`, job.concurrencyKey),
    ],
    ["List", itemsText(job)],
    ["Run", job.run > 1 ? job.run : null],
    ["Attempt", attemptText(job)],
    ["Worker", job.worker && workerLink(job.worker)],
    ["Retries", knowsRetryRules(job) ? `${backoff}, ${span(base)} to ${span(max)}` : null],
    ["Time-out", job.timeout && span(job.timeout)],
    ["Idle time-out", job.idleTimeout && span(job.idleTimeout)],
    ["Schedule", by("/schedules", job.scheduleId)],
    ["Flow", by("/flows", job.flowId)],
    ["Submitted by", by("/jobs", job.submittedBy)],
    ["Unread signals", job.signals?.unread || null],
    ["Predecessor", by("/jobs", job.signals?.predecessor ?? null)],
    ["Successor", by("/jobs", job.signals?.successor ?? null)],
    ["Retention", `${span(job.retention.completed)}, failed ${span(job.retention.failed)}`],
    ["Trace", job.traceId && trace(job.traceId)],
    ["Tags", tags.length === 0 ? null : tags],
    ...Object.entries(job).filter(([field]) => !PLACED.includes(field)).map(plainFact),
  ]);
}

/**
 * A field that needs no more than its name: `changedBy` is "Changed by".
 * @param {[string, unknown]} field
 * @returns {[string, string | null]}
 */
function plainFact([field, value]) {
  const name = field.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  const text = typeof value === "object" && value !== null ? JSON.stringify(value) : value;
  return [name[0].toUpperCase() + name.slice(1), text === null ? null : String(text)];
}

/** @param {number} percent */
function progress(percent) {
  const bar = el("i", {});
  bar.style.width = `${percent}%`;
  return el("div", { class: "use" }, `${percent} %`, el("div", { class: "meter" }, bar));
}

/**
 * The id of the trace, and where it is looked at once that is known.
 * @param {string} traceId
 */
function trace(traceId) {
  const place = el("span", {}, copyable(traceId));
  traceAddress(traceId).then((href) => {
    if (href === null) return;
    place.prepend(el("a", { href, target: "_blank", rel: "noreferrer" }, "Open the trace ↗"), " ");
  });
  return place;
}
