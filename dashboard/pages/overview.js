/**
 * Overview: how much there is, how fast it goes, how late it starts, what fails.
 * @module
 */
import { get, part } from "../api.js";
import { filterOfState } from "../browse/job_query.js";
import { countOfState } from "../browse/state_tabs.js";
import { waitLinks } from "../browse/wait_links.js";
import { historyCharts } from "../history/history_charts.js";
import { liveCharts } from "../history/live_charts.js";
import { paced } from "../history/pace.js";
import { queueSelect } from "../history/queue_select.js";
import { followHistory, storedRange } from "../history/range.js";
import { statsTable } from "../history/stats_table.js";
import { alertLine } from "../parts/alert_lines.js";
import { firstChars } from "../parts/cut.js";
import {
  card,
  editorLink,
  el,
  empty,
  failure,
  link,
  loading,
  mustFind,
  refresh,
  show,
  table,
} from "../parts/dom.js";
import { count, moment } from "../parts/format.js";
import { errorText } from "../parts/job_error.js";
import { livePauseNotes } from "../parts/pause_notes.js";
import { scheduleProblemsNote } from "../parts/schedule_problems.js";
import { workerNotes } from "../parts/worker_notes.js";
import { listen } from "../live.js";
import { keyLacks } from "../settings.js";
import { handlerPath } from "./handlers.js";
import { failuresNote } from "./failures.js";

/** @import * as api from "../api_types.ts" */
/** @import { Page } from "../app.js" */
/** @import { ShownState } from "../browse/job_query.js" */

/** @type {ShownState[]} */
const STATES = [
  "running",
  "pending",
  "scheduled",
  "waiting",
  "retrying",
  "completed",
  "failed",
  "cancelled",
];
const DRAW_MS = 1_000;
const COUNTS_MS = 2_000;
const FAILED_MS = 5_000;
const HANDLERS_SHOWN = 5;
const FAILURES_SHOWN = 5;
const FAILURE_COLUMNS = [
  { label: "Job", kind: "lead" },
  { label: "Queue" },
  { label: "Error", kind: "wrap bare" },
  { label: "Jobs", kind: "num" },
  { label: "Last failed" },
];

/** @param {import("../app.js").Page} page */
export function overviewPage(page) {
  const tiles = el("div", { class: "tiles" });
  const problem = el("div", {});
  const firing = el("div", {});
  const failed = el("div", {}, loading(3));
  const all = link(inQueue(page, "/failures"), "All failures");
  const past = pastOf(page);
  const { queue } = page.query;
  const waits = waitLinks(page, queue === undefined ? {} : { queue });
  show(
    page.view,
    page.head(
      "Overview",
      queueSelect(page),
      editorLink(inQueue(page, "/new/job"), "New job", "primary"),
    ),
    el(
      "div",
      { class: "stack overview" },
      livePauseNotes(page).node,
      [problem, past.problem, firing, scheduleProblemsNote(page)],
      [failuresNote(page), workerNotes(page), tiles, waits.node],
      el("div", { class: "section-head" }, el("h2", {}, "Activity"), past.picker),
      [past.charts, past.handlers],
      card("Latest failures", { aside: all }, failed),
    ),
  );
  listen(() => {}, page.signal);
  page.every(COUNTS_MS, () => guarded(page, problem, () => showCounts(page, tiles)));
  page.every(FAILED_MS, paced(() => guarded(page, problem, () => showFailed(page, failed))));
  page.every(FAILED_MS, () => showFiring(page, firing));
}

/**
 * The charts of the chosen range, and its busiest handlers. Live charts are of all queues.
 * @param {Page} page
 */
function pastOf(page) {
  const { queue } = page.query;
  const [charts, handlers] = [el("div", {}, loading(12)), el("div", {})];
  const [stored, live] = [historyCharts(), liveCharts()];
  /** @param {api.JobHistory} history @param {import("../history/range.js").Range} range */
  const draw = (history, range) => {
    const chosen = range === "live" ? live : stored;
    chosen.draw(history);
    if (!chosen.node.isConnected) show(charts, chosen.node);
    const busiest = history.groups.slice(0, HANDLERS_SHOWN);
    const slower = history.groups.slice(HANDLERS_SHOWN).filter(({ runTimeChange }) =>
      runTimeChange?.slower
    ).slice(0, HANDLERS_SHOWN);
    const rows = statsTable("Handler", [...busiest, ...slower], (name) => handlerPath(name, queue));
    const aside = link(inQueue(page, "/handlers"), "All handlers");
    const title = `Busiest handlers of the last ${storedRange(range)}${
      slower.length > 0 ? ", and others that got slower" : ""
    }`;
    refresh(handlers, busiest.length > 0 && card(title, { aside }, rows));
  };
  page.every(DRAW_MS, () => live.node.isConnected && live.draw());
  const followed = followHistory(page, {
    query: { by: "name", queue },
    live: queue === undefined,
    draw,
  });
  return { charts, handlers, ...followed };
}

/**
 * The address of another page, narrowed to the same queue as this one.
 * @param {Page} page
 * @param {string} path
 * @param {Record<string, string>} [filter]
 */
function inQueue(page, path, filter = {}) {
  const { queue } = page.query;
  const search = new URLSearchParams({ ...filter, ...(queue !== undefined && { queue }) });
  return search.size === 0 ? path : `${path}?${search}`;
}

/**
 * @param {Page} page
 * @param {HTMLElement} problem
 * @param {() => Promise<unknown>} work
 */
async function guarded(page, problem, work) {
  try {
    await work();
    show(problem);
  } catch (error) {
    if (!page.signal.aborted) {
      show(
        problem,
        failure(error),
        el(
          "p",
          { class: "note" },
          "The figures below are not up to date, and warnings may be missing.",
        ),
      );
    }
  }
}

/**
 * @param {Page} page
 * @param {HTMLElement} tiles
 */
async function showCounts(page, tiles) {
  const found = await get("/jobs/matches", { queue: page.query.queue }, page.signal);
  if (tiles.childElementCount > 0) {
    STATES.forEach((state, at) => {
      refresh(mustFind("b", tiles.children[at]), count(countOfState(state, found)));
    });
    return;
  }
  /** @param {ShownState} state */
  const tile = (state) => {
    const name = el("span", {}, el("i", { class: state }), state);
    return link(inQueue(page, "/jobs", filterOfState(state)), [
      el("b", {}, count(countOfState(state, found))),
      name,
    ], {
      class: "tile",
    });
  };
  show(tiles, STATES.map(tile));
}

/**
 * What is wrong now, where the key may know.
 * @param {Page} page
 * @param {HTMLElement} node
 */
async function showFiring(page, node) {
  if (keyLacks("cluster")) return;
  const { alerts } = await get("/alerts", { status: "firing", limit: 3 }, page.signal)
    .catch(() => ({ alerts: [] }));
  const lines = await Promise.all(alerts.map((one) => alertLine(one, page.signal)));
  if (page.signal.aborted || alerts.length === 0) return show(node);
  const all = link("/alerts", "All alerts");
  refresh(
    node,
    el("div", { class: "note bad row" }, el("div", { class: "alert-lines" }, lines), all),
  );
}

/**
 * @param {Page} page
 * @param {HTMLElement} node
 */
async function showFailed(page, node) {
  const { queue } = page.query;
  const { failures } = await get("/failures", { queue }, page.signal);
  const groups = failures.filter(({ held }) => !held).slice(0, FAILURES_SHOWN);
  if (groups.length === 0) {
    return show(
      node,
      empty("No open failures", "Jobs that have used up their attempts appear here."),
    );
  }
  const rows = groups.map(({ jobId, name, queue, error, count: jobs, lastAt }) => {
    const href = `/jobs/${part(jobId)}`;
    const text = error === null ? "" : firstChars(errorText(error), 200);
    return { href, cells: [link(href, name), queue, text, count(jobs), moment(lastAt)] };
  });
  refresh(node, table("Latest failures", FAILURE_COLUMNS, rows));
}
