/**
 * Job: one job, as it goes: its timeline, payload, result, error and log, and what can be done with it.
 * @module
 */
import { get, part } from "../api.js";
import {
  card,
  copyable,
  crumb,
  el,
  empty,
  facts,
  failure,
  keepingFocus,
  link,
  loading,
  show,
} from "../parts/dom.js";
import { fullMoment, span } from "../parts/format.js";
import { attemptText, knowsRetryRules, startOf } from "../parts/job_times.js";
import { followOne } from "../live.js";
import { jobCommands } from "../parts/job_commands.js";
import { itemsText, openListNote } from "../parts/job_items.js";
import { heldNote, stateBadge, undoNotes, undosLeft, waitNotes } from "../parts/job_waits.js";
import { logCard } from "../parts/journals.js";
import { traceAddress } from "../settings.js";
import { errorOf } from "../parts/job_error.js";
import { keptCode } from "../browse/code.js";
import { downloadButton } from "../browse/download.js";
import { TimelineCard } from "../timeline/timeline_card.js";
import { workerLink } from "../parts/worker_failures.js";

/** @import * as api from "../api_types.ts" */
/** @import { Page } from "../app.js" */
/** @import { ServerEvent } from "../api.js" */

const AGAIN_MS = 300;
const POLL_MS = 2_000;
/** Submitted jobs that are asked for their names. */
const NAMED_MAX = 20;

/** Fields that are shown in a way of their own; every other one is among the details. */
const PLACED = [
  ...["id", "name", "state", "payload", "result", "checkpoint", "error", "progress", "waiting"],
  ...["createdAt", "runAt", "expiresAt", "startedAt", "finishedAt", "attempt", "maxAttempts"],
  ...["attempts", "sla", "retry", "timeout", "retention", "queue", "tags", "version", "traceId"],
  ...["scheduleId", "flowId", "submittedBy", "submitted", "warnings", "failure", "concurrencyKey"],
  ...["waitingFor", "undos", "run", "heldSince", "worker", "retryingGroup", "status"],
  ...["firstStartedAt", "latestAttempt", "hasWaited", "collected", "collect"],
];

/** @param {import("../app.js").Page} page */
export function jobPage(page) {
  const [id] = page.params;
  const body = el("div", { class: "stack" }, loading(8));
  const code = keptCode();
  const [timeline, log] = [new TimelineCard(page, () => load()), logCard(id, page.signal)];
  /** @type {{job: api.Job | null, timer: number | undefined}} */
  const at = { job: null, timer: undefined };
  const load = async () => {
    try {
      const job = at.job = await get(`/job/${part(id)}`, {}, page.signal);
      const redraw = () =>
        keepingFocus(page.view, () => draw(page, { job, body, timeline, log, code, load }));
      const { firstEntryAt } = timeline;
      redraw();
      await Promise.all([timeline.load(job), log.more()]);
      if (job === at.job && !job.firstStartedAt && timeline.firstEntryAt !== firstEntryAt) redraw();
    } catch (error) {
      if (page.signal.aborted) return;
      show(page.view, page.head(id), failure(error, load));
    }
  };
  show(page.view, page.head(id), body);
  load();
  // Changes that come in a burst are one reading. A steady stream, as from a fan-out, must not put that off.
  /** @param {ServerEvent[]} events */
  const soon = (events) => {
    const known = at.job?.version ?? 0;
    if (events.every(({ data }) => data.version !== undefined && data.version <= known)) return;
    at.timer ??= setTimeout(() => {
      at.timer = undefined;
      load();
    }, AGAIN_MS);
  };
  followOne(`/job/${part(id)}/events`, { signal: page.signal, onEvents: soon });
  // Steps and undos make no events.
  page.every(POLL_MS, () => {
    if (at.job?.state === "running") return timeline.load(at.job).catch(() => {});
    return at.job !== null && undosLeft(at.job) > 0 && load();
  });
}

/**
 * @param {Page} page
 * @param {{job: api.Job, body: HTMLElement, timeline: TimelineCard, log: {node: HTMLElement},
 *   code: ReturnType<typeof keptCode>, load: () => unknown}} options
 */
function draw(page, { job, body, timeline, log, code, load }) {
  const head = page.head(job.name, jobCommands(job, load));
  head.children[0].after(stateBadge(job));
  head.prepend(crumb("/jobs", "Jobs", copyable(job.id)));
  show(page.view, head, body);
  const { waiting, error, status = null, checkpoint, submitted } = job;
  const groupId = job.failure ?? job.retryingGroup;
  const group = groupId && link(`/failures/${part(groupId)}`, "All jobs with this error");
  const blocker = waiting?.blockedBy === undefined
    ? []
    : [". ", link(`/jobs/${part(waiting.blockedBy)}`, "Open the blocking job")];
  show(
    body,
    waiting === null ? null : el("p", { class: "note" }, `Waiting: ${waiting.detail}`, ...blocker),
    openListNote(job),
    job.heldSince && heldNote(),
    undoNotes(job),
    waitNotes(job),
    error === null ? null : card("Error", { aside: group }, errorOf(error)),
    status === null ? null : card("Status", {}, code(status, "Status")),
    card("Details", { aside: downloadButton(job.id, job) }, details(job, timeline)),
    timeline.node,
    el(
      "div",
      { class: "columns" },
      card("Payload", {}, code(job.payload, "Payload")),
      card("Result", {}, job.result === null ? empty("No result") : code(job.result, "Result")),
    ),
    checkpoint === null ? null : card("Checkpoint", {}, code(checkpoint, "Checkpoint")),
    submitted.length === 0 ? null : card("Submitted jobs", {}, others(submitted, page.signal)),
    log.node,
  );
}

/**
 * @param {api.Job} job
 * @param {TimelineCard} timeline
 */
function details(job, timeline) {
  const start = startOf(job, timeline.firstEntryAt);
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
      job.heldSince || job.waitingFor.length === 0 ? when(job.runAt) : null,
    ],
    ["Expires", when(job.expiresAt)],
    ["Created", when(job.createdAt)],
    ["Started", when(start)],
    ["Last ran", job.startedAt === start ? null : when(job.startedAt)],
    ["Finished", when(job.finishedAt)],
    ["Start by", when(startBy)],
    ["Finish by", when(finishBy)],
    ["Succeed by", when(succeedBy)],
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
    ["Schedule", by("/schedules", job.scheduleId)],
    ["Flow", by("/flows", job.flowId)],
    ["Submitted by", by("/jobs", job.submittedBy)],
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

/**
 * Other jobs by their ids; the first ones with their names and states, once those are known.
 * @param {readonly string[]} ids
 * @param {AbortSignal} signal
 */
function others(ids, signal) {
  return el(
    "ul",
    { class: "lines" },
    ids.map((id, place) => {
      const path = `/jobs/${part(id)}`;
      const line = el("li", { class: "other" }, link(path, id));
      /** @param {api.Job} job */
      const tell = (job) =>
        show(line, link(path, job.name), stateBadge(job), el("span", { class: "mono" }, id));
      // One that was deleted is still told by its id.
      if (place < NAMED_MAX) get(`/job/${part(id)}`, {}, signal).then(tell, () => {});
      return line;
    }),
  );
}
