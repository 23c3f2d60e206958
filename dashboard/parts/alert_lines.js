/**
 * AlertLines: what an alert is about, and where it is mended.
 * @module
 */
import { get, part } from "../api.js";
import { badge, el, link } from "./dom.js";
import { many, moment } from "./format.js";
import { errorText } from "./job_error.js";

/** @import * as api from "../api_types.ts" */

/** The kinds whose subjects are jobs. */
const OF_JOBS = /^(job|sla)\./;

/** What an observer gets in place of a message. */
const HIDDEN = "(message hidden)";

/**
 * A firing alert with its latest event.
 * @param {api.Alert} alert
 * @param {AbortSignal} signal
 */
export async function alertLine(alert, signal) {
  const { message = HIDDEN } = alert.last ?? {};
  const text = message === HIDDEN ? await textWithoutValues(alert, signal) : message;
  const events = alert.count === 1 ? "1 event" : `latest of ${many(alert.count, "event")}`;
  return el(
    "div",
    { class: "alert-line" },
    badge(alert.severity),
    el(
      "div",
      {},
      link(pathOf(alert), [el("b", {}, alert.kind), " ", el("bdi", {}, text)], {
        class: "error-title",
      }),
      el(
        "div",
        { class: "excerpt whole" },
        `${events} · began `,
        moment(alert.openedAt),
        ` · rule ${alert.rule}`,
      ),
    ),
  );
}

/**
 * An observer gets no alert's text, but may see its job's handler and the class of its error.
 * @param {api.Alert} alert
 * @param {AbortSignal} signal
 */
async function textWithoutValues({ kind, labels, last }, signal) {
  const subject = last?.subject ?? "";
  if (!OF_JOBS.test(kind)) return subject;
  // An alert can outlast its job.
  const job = await get(`/job/${part(subject)}`, {}, signal).catch(() => null);
  const name = labels.name ?? job?.name ?? `job ${subject}`;
  return kind === "job.failed" && job?.error ? `${name}: ${errorText(job.error)}` : name;
}

/**
 * The page on which it is mended.
 * @param {api.Alert} alert
 */
export function pathOf({ kind, labels: { queue, schedule }, subjects, first, open }) {
  const ofQueue = queue === undefined ? "" : `?queue=${part(queue)}`;
  const subject = subjects.at(-1) ?? first?.subject ?? "";
  if (kind === "failure-rate" || (kind === "job.failed" && open > 1)) return `/failures${ofQueue}`;
  if (OF_JOBS.test(kind)) return `/jobs/${part(subject)}`;
  if (kind.startsWith("schedule.")) return `/schedules/${part(schedule ?? subject)}`;
  if (kind === "connection.down" || kind === "source.backlog") return "/connections";
  if (kind === "queue.backlog") return "/queues";
  return kind === "webhook.paused" ? "/webhooks" : "/cluster";
}
