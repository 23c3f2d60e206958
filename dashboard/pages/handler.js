/**
 * Handler: one of them: its file, its replay warnings, how its jobs fare, its last runs, and what waits for it.
 * @module
 */
import { get, part } from "../api.js";
import { historyCharts } from "../history/history_charts.js";
import { paced } from "../history/pace.js";
import { queueSelect } from "../history/queue_select.js";
import { followHistory } from "../history/range.js";
import { failureRateText, spanOrDash, statsTable } from "../history/stats_table.js";
import { shorten } from "../parts/cut.js";
import {
  badge,
  card,
  crumb,
  editorLink,
  el,
  empty,
  facts,
  link,
  loading,
  refresh,
  show,
  showFailure,
  table,
} from "../parts/dom.js";
import { count, many, moment, span } from "../parts/format.js";
import { errorText } from "../parts/job_error.js";
import { startOf, took } from "../parts/job_times.js";
import { dueAt, stateBadge, waitSummary } from "../parts/job_waits.js";
import { livePauseNotes } from "../parts/pause_notes.js";
import { pauseButton } from "../parts/pauses.js";
import {
  fallbackQueues,
  handlerPath,
  problemNote,
  problemsOf,
  reloadButton,
  replayWarningsOf,
} from "./handlers.js";

/** @import * as api from "../api_types.ts" */
/** @import { Page } from "../app.js" */
/** @import { Child } from "../parts/dom.js" */

/** @typedef {{name: string, queue?: string}} Filter */

const EVERY_MS = 5_000;
const ROWS = 8;
/** @type {api.JobStateName[]} */
const WAITING = ["pending", "retrying", "scheduled"];
const RUN_COLUMNS = [
  { label: "Job", kind: "lead mono" },
  { label: "State", kind: "bare" },
  { label: "Queue" },
  { label: "Result or error", kind: "wrap bare" },
  { label: "Took", kind: "num" },
  { label: "Started" },
];
const WARNING_COLUMNS = [
  { label: "Warning", kind: "wrap bare" },
  { label: "Latest job", kind: "mono" },
  { label: "Queue" },
  { label: "Last seen" },
];
const WAITING_COLUMNS = [
  { label: "Job", kind: "lead mono" },
  { label: "State", kind: "bare" },
  { label: "Queue" },
  { label: "Reason", kind: "wrap bare" },
  { label: "Due" },
];

/** @param {import("../app.js").Page} page */
export function handlerPage(page) {
  const [name] = page.params;
  const { queue } = page.query;
  const filter = { name, ...(queue !== undefined && { queue }) };
  const [about, jobs] = [2, 4].map((lines) => el("div", { class: "stack" }, loading(lines)));
  const [tiles, drawn, queues] = [el("div", { class: "tiles" }), el("div", {}), el("div", {})];
  const charts = historyCharts();
  const { picker, problem } = followHistory(page, {
    query: { ...filter, by: "queue" },
    draw: (history, range) => {
      const { total, groups } = history;
      const ran = total.runTime !== null || total.failed + total.cancelled + total.retried > 0;
      refresh(tiles, ran && tilesOf(total));
      charts.draw(history);
      if (!ran) show(drawn, empty(`No run has ended in the last ${range}`));
      else if (!charts.node.isConnected) show(drawn, charts.node);
      const rows = statsTable("Queue", groups, (queue) => handlerPath(name, queue));
      refresh(queues, groups.length > 0 && card("By queue", {}, rows));
    },
  });
  const load = async () => {
    try {
      const [loaded, { workers }] = await Promise.all([
        get("/handlers", {}, page.signal),
        get("/workers", {}, page.signal),
      ]);
      refresh(about, aboutCards(name, loaded, workers), warningsCard(loaded, filter));
      refresh(jobs, await Promise.all([runsCard(page, filter), waitingCard(page, filter)]));
    } catch (error) {
      if (page.signal.aborted) return;
      for (const one of [about, jobs]) one.querySelector(".loading")?.remove();
      if (problem.childElementCount === 0) showFailure(jobs, error, load);
    }
  };
  const create = editorLink(`/new/job?${new URLSearchParams(filter)}`, "New job", "primary");
  const pauses = livePauseNotes(page, (one) => one.kind === "handler" && one.name === name);
  const pause = !name.startsWith("orrery.") &&
    pauseButton({ kind: "handler", name, namespace: queue }, pauses.load);
  const head = page.head(name, pause, reloadButton(load), queueSelect(page), picker, create);
  head.prepend(crumb("/handlers", "Handlers"));
  show(
    page.view,
    head,
    el("div", { class: "stack" }, problem, pauses.node, about, tiles, queues, drawn, jobs),
  );
  page.every(EVERY_MS, paced(load));
}

/** @param {api.JobStats} total */
function tilesOf(total) {
  return [
    [count(total.completed), "completed"],
    [count(total.failed), "failed"],
    [failureRateText(total), "failure rate"],
    [count(total.retried), "retries"],
    [spanOrDash(total.runTime?.p50), "median run"],
    [spanOrDash(total.runTime?.p95), "p95 run"],
    [spanOrDash(total.runTime?.max), "longest run"],
    [spanOrDash(total.lag?.p95), "p95 start lag"],
  ].map(([value, label]) =>
    el("div", { class: "tile" }, el("b", {}, value), el("span", {}, label))
  );
}

/**
 * @param {string} name
 * @param {api.Handlers} loaded
 * @param {readonly api.Worker[]} workers
 */
function aboutCards(name, loaded, workers) {
  const problems = problemsOf(name, loaded).map((one) => problemNote(one, loaded.node));
  const handler = loaded.handlers.find((one) => one.name === name);
  /** @param {string} text */
  const note = (text) => el("p", { class: "note wrap" }, text);
  if (handler === undefined) {
    const { length } = workers.filter(({ handlers }) => handlers.some((one) => one.name === name));
    if (length > 0) {
      return [problems, el("p", {}, "Runs in ", link("/workers", many(length, "worker")), ".")];
    }
    const queues = name.startsWith("orrery.") ? [] : fallbackQueues(workers);
    if (queues.length > 0) {
      const where = `${queues.length === 1 ? "the queue" : "the queues"} ${queues.join(", ")}`;
      const text =
        ` runs its jobs in ${where}. In other queues, they wait until a node or a worker has the handler.`;
      return [problems, el("p", {}, "The fallback of a ", link("/workers", "worker"), text)];
    }
    if (problems.length > 0 || name.startsWith("orrery.")) return problems;
    return note(
      `Node ${loaded.node} has no handler with this name. Its jobs wait until a node or a worker has it.`,
    );
  }
  const { file, isolation, timeout, warnings = [] } = handler;
  const known = facts([
    ["File", file === null ? "built in" : el("span", { class: "mono" }, file)],
    ["Runs", isolation === "worker" ? "in a sandbox" : "in the node's process"],
    ["Time-out", timeout === null ? null : span(timeout)],
    ["Loaded on", `node ${loaded.node}`],
  ]);
  known.classList.add("inline");
  return [known, problems, warnings.map(note)];
}

/**
 * @param {api.Handlers} loaded
 * @param {Filter} filter
 */
function warningsCard(loaded, filter) {
  const rows = replayWarningsOf(loaded, filter).map(({ text, jobId, queue, lastSeenAt }) => ({
    cells: [
      el("bdi", {}, text),
      link(`/jobs/${part(jobId)}`, jobId),
      queue,
      moment(lastSeenAt),
    ],
  }));
  const aside = badge("results may be wrong", "warning");
  return rows.length > 0 &&
    card("Replay warnings", { aside }, table("Replay warnings", WARNING_COLUMNS, rows));
}

/**
 * The first jobs of each of these states; `more`: the store has others, or has not looked at all of them.
 * @param {Page} page
 * @param {api.JobStateName[]} states
 * @param {api.Query<"GET", "/jobs">} query
 */
async function jobsIn(page, states, query) {
  const pages = await Promise.all(
    states.map((state) => get("/jobs", { ...query, state, limit: ROWS }, page.signal)),
  );
  return {
    pages,
    jobs: pages.flatMap(({ jobs }) => jobs),
    more: pages.some(({ cursor }) => cursor !== null),
  };
}

/**
 * @param {Page} page
 * @param {Filter} filter
 */
async function runsCard(page, filter) {
  const { jobs, more } = await jobsIn(page, ["running", "completed", "failed"], filter);
  const rows = jobs.flatMap(({ startedAt, ...job }) =>
    startedAt === null ? [] : { ...job, startedAt }
  )
    .sort((a, b) => b.startedAt.localeCompare(a.startedAt)).slice(0, ROWS).map((job) => {
      const time = job.finishedAt && took(job);
      return rowOf(job, [errorCell(job) || resultCell(job), time ?? "–", moment(startOf(job))]);
    });
  const aside = el("span", { class: "links" }, [
    link(jobsPath({ ...filter, state: "failed" }), "Failed jobs"),
    link(jobsPath(filter), "All jobs"),
  ]);
  const none = empty(more ? "No runs among the latest jobs" : "No runs yet");
  return card(
    "Last runs",
    { aside },
    rows.length === 0 ? none : table("Last runs", RUN_COLUMNS, rows),
  );
}

/**
 * @param {Page} page
 * @param {Filter} filter
 */
async function waitingCard(page, filter) {
  const { jobs, more, pages } = await jobsIn(page, WAITING, { ...filter, order: "oldest" });
  const counts = await Promise.all(
    pages.map(({ jobs, cursor }, at) =>
      cursor === null
        ? { total: jobs.length, cursor }
        : get("/jobs/matches", { ...filter, state: WAITING[at] }, page.signal)
    ),
  );
  const rows = jobs.sort((a, b) => a.runAt.localeCompare(b.runAt)).slice(0, ROWS).map((job) =>
    rowOf(job, [
      job.waiting?.detail ?? waitSummary(job) ??
        (errorCell(job) || (job.state === "scheduled" ? "not due yet" : "")),
      moment(dueAt(job)),
    ])
  );
  const links = counts.map(({ total, cursor }, at) => {
    const state = WAITING[at];
    return link(jobsPath({ ...filter, state }), `${count(total)}${cursor ? "+" : ""} ${state}`);
  });
  const none = empty(more ? "None among the oldest jobs" : "No jobs to run");
  const list = rows.length === 0 ? none : table("Still to run", WAITING_COLUMNS, rows);
  return card("Still to run", { aside: el("span", { class: "links" }, links) }, list);
}

/**
 * @param {api.Job} job
 * @param {Child[]} more
 */
function rowOf(job, more) {
  const { id, queue } = job;
  const href = `/jobs/${part(id)}`;
  return { href, cells: [link(href, id), stateBadge(job), queue, ...more] };
}

/** @param {api.Job} job */
function errorCell({ error }) {
  return error === null ? "" : el("bdi", {}, clipped(errorText(error)));
}

/** @param {api.Job} job */
function resultCell({ state, result, valuesHidden }) {
  if (valuesHidden) {
    return state === "completed" ? el("span", { class: "muted" }, "(result hidden)") : "";
  }
  return result === null ? "" : el("bdi", { class: "mono muted" }, clipped(JSON.stringify(result)));
}

/** @param {string} text */
function clipped(text) {
  return shorten(text, 121);
}

/** @param {Record<string, string>} filter */
function jobsPath(filter) {
  return `/jobs?${new URLSearchParams(filter)}`;
}
