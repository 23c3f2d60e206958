/**
 * Job: one job, as it goes: its stream, timeline, payload, result, error and log, and what can be done with it.
 * @module
 */
import { get, part } from "../api.js";
import { forPage } from "../parts/advice.js";
import {
  arrange,
  card,
  copyable,
  crumb,
  el,
  empty,
  link,
  loading,
  show,
  showFailure,
} from "../parts/dom.js";
import { heldBelowNotes } from "../parts/held_below.js";
import { keepingPlace } from "../parts/place.js";
import { hiddenValue } from "../parts/hidden_values.js";
import { details } from "../parts/job_details.js";
import { startOf } from "../parts/job_times.js";
import { JobFeed } from "../parts/job_feed.js";
import { jobCommands } from "../parts/job_commands.js";
import { openListNote } from "../parts/job_items.js";
import { heldNote, stateBadge, undoNotes, undosLeft, waitNotes } from "../parts/job_waits.js";
import { LogCard } from "../parts/log_card.js";
import { StreamCard } from "../parts/stream_card.js";
import { errorOf } from "../parts/job_error.js";
import { signalsNote } from "../parts/job_signals.js";
import { keptCode } from "../browse/code.js";
import { downloadButton } from "../browse/download.js";
import { areValuesHidden } from "../settings.js";
import { isRefused } from "../timeline/job_pages.js";
import { TimelineCard } from "../timeline/timeline_card.js";

/** @import * as api from "../api_types.ts" */
/** @import { Page } from "../app.js" */

const AGAIN_MS = 300;
const POLL_MS = 2_000;
const SELDOM_MS = 5_000;

/** @param {Page} page */
export function jobPage(page) {
  const [id] = page.params;
  /** @type {{job: api.Job | null, timer: number | undefined, asked: number, answered: number}} */
  const at = { job: null, timer: undefined, asked: 0, answered: 0 };
  const load = async () => {
    const reading = ++at.asked;
    try {
      const job = await get(`/job/${part(id)}`, {}, page.signal);
      // A later reading has overtaken this one.
      if (reading < at.answered) return;
      Object.assign(at, { job, answered: reading });
      view.draw(job);
      feed.adjust(job);
      await view.loadParts(job);
      // The timeline may have told when it started.
      if (job === at.job) view.draw(job);
    } catch (error) {
      if (page.signal.aborted) return;
      if (isRefused(error)) at.job = null;
      view.fail(error);
    }
  };
  // Changes that come in a burst are one reading. A steady stream, as from a fan-out, must not put that off.
  const soon = () => {
    at.timer ??= setTimeout(() => {
      at.timer = undefined;
      load();
    }, AGAIN_MS);
  };
  const view = new JobView(page, load);
  const feed = new JobFeed(page, {
    onChange: soon,
    onChunks: (events) => view.stream.take(events),
  });
  show(page.view, page.head(id), loading(8));
  load();
  // Why a job waits changes without an event.
  page.every(SELDOM_MS, () => at.job !== null && load());
  // Steps, log lines and undos make no events, and a stream doesn't tell every change of its job.
  page.every(POLL_MS, () => {
    if (at.job === null) return;
    if (!feed.tellsChanges || undosLeft(at.job) > 0) return load();
    return at.job.state === "running" && view.loadParts(at.job).catch(() => {});
  });
}

/** The page's frame stays, and only the cards in it are replaced, so that a change doesn't disturb a reader. */
class JobView {
  #notes = el("div", { class: "stack" });
  #course = el("div", { class: "stack job-course" });
  #data = el("div", { class: "job-data" });
  #code = keptCode();
  /** The cards that show a value, by its node. @type {WeakMap<HTMLElement, HTMLElement>} */
  #cards = new WeakMap();
  #drawn = "";
  /** @type {api.Job | null} */
  #job = null;

  /**
   * @param {Page} page
   * @param {() => unknown} load
   */
  constructor(page, load) {
    this.page = page;
    this.load = load;
    this.timeline = new TimelineCard(page, load);
    this.stream = new StreamCard(page.signal);
    this.log = new LogCard(page.signal);
    this.held = heldBelowNotes(page, () => this.#job);
    const columns = el(
      "div",
      { class: "job-columns" },
      this.#course,
      this.#data,
      !areValuesHidden() && this.log.node,
    );
    this.body = el("div", { class: "stack job" }, this.held.node, this.#notes, columns);
  }

  /** @param {api.Job} job */
  loadParts(job) {
    return Promise.all([this.timeline.load(job), job.valuesHidden || this.log.load(job)]);
  }

  /** @param {api.Job} job */
  draw(job) {
    const isNew = this.#job?.state !== job.state;
    this.#job = job;
    if (isNew) this.held.load();
    this.stream.update(job);
    const start = startOf(job, this.timeline.firstEntryAt);
    const drawn = JSON.stringify([{ ...job, stream: job.stream !== undefined }, start]);
    if (drawn !== this.#drawn) keepingPlace(this.page.view, () => this.#draw(job, start));
    this.#drawn = drawn;
  }

  /** @param {Parameters<typeof showFailure>[1]} error */
  fail(error) {
    const { view, head, params: [id] } = this.page;
    if (isRefused(error)) show(view, head(id));
    showFailure(view, error, this.load);
    this.#drawn = "";
  }

  /**
   * @param {api.Job} job
   * @param {string | null} start
   */
  #draw(job, start) {
    const { page } = this;
    const head = page.head(job.name, jobCommands(job, this.load));
    head.children[0].after(stateBadge(job));
    head.prepend(crumb("/jobs", "Jobs", copyable(job.id)));
    arrange(page.view, head, this.body);
    show(this.#notes, notes(job));
    const { error, valuesHidden } = job;
    const groupId = job.failure ?? job.retryingGroup;
    const group = groupId && link(`/failures/${part(groupId)}`, "All jobs with this error");
    arrange(
      this.#course,
      error !== null && card("Error", { aside: group }, errorOf(error)),
      job.stream !== undefined && !valuesHidden && this.stream.node,
      this.timeline.node,
    );
    arrange(
      this.#data,
      valuesHidden
        ? card(
          "Values",
          { wide: true },
          hiddenValue("The payload, result, status, stream and log are"),
        )
        : this.#valueCards(job),
      card("Details", { aside: downloadButton(job.id, job), wide: true }, details(job, start)),
    );
  }

  /** @param {api.Job} job */
  #valueCards({ status = null, payload, result, checkpoint }) {
    return [
      status !== null && this.#valueCard("Status", status),
      this.#valueCard("Payload", payload),
      result === null ? card("Result", {}, empty("No result")) : this.#valueCard("Result", result),
      checkpoint !== null && this.#valueCard("Checkpoint", checkpoint),
    ];
  }

  /**
   * @param {string} title
   * @param {unknown} value
   */
  #valueCard(title, value) {
    const code = this.#code(value, title);
    const node = this.#cards.get(code) ?? card(title, {}, code);
    this.#cards.set(code, node);
    return node;
  }
}

/**
 * What the job waits for.
 * @param {api.Job} job
 */
function notes(job) {
  const { waiting } = job;
  const blocker = waiting?.blockedBy === undefined
    ? []
    : [". ", link(`/jobs/${part(waiting.blockedBy)}`, "Open the blocking job")];
  return [
    waiting === null
      ? null
      : el("p", { class: "note" }, `Waiting: ${forPage(waiting.detail)}`, ...blocker),
    openListNote(job),
    signalsNote(job),
    job.heldSince && heldNote(job),
    job.handled && el(
      "p",
      { class: "note" },
      el("b", {}, "Handled: "),
      `${job.handled.detail}. `,
      link(`/jobs/${part(job.handled.by)}`, "Open the parent"),
    ),
    undoNotes(job),
    waitNotes(job),
  ];
}
