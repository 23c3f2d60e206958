/**
 * Workers: the applications that are connected to run jobs, what they run, and the jobs that wait without one.
 * @module
 */
import { get, part, post } from "../api.js";
import { ask } from "../parts/dialogs.js";
import {
  act,
  badge,
  button,
  card,
  el,
  empty,
  link,
  loading,
  refresh,
  show,
  showFailure,
  table,
} from "../parts/dom.js";
import { count, moment, workerName } from "../parts/format.js";
import { failedAttempts, failingFirst } from "../parts/worker_failures.js";
import { handlerPath } from "./handlers.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 3_000;
/** The running jobs that are shown: those that have run longest. */
const JOBS_MAX = 100;
const WORKER_COLUMNS = [
  { label: "Worker", kind: "lead wrap" },
  { label: "State", kind: "bare" },
  { label: "Failed in 10 min" },
  { label: "Handlers", kind: "wrap" },
  { label: "Queues", kind: "wrap" },
  { label: "Running", kind: "num" },
  { label: "Connected" },
  { label: "Change", kind: "full bare" },
];
const UNSERVED_COLUMNS = [
  { label: "Handler", kind: "lead" },
  { label: "Queue" },
  { label: "Pending jobs", kind: "num" },
];
const PROBATION_COLUMNS = [
  { label: "Worker", kind: "lead" },
  { label: "Keeps failing", kind: "wrap" },
];
const JOB_COLUMNS = [
  { label: "Job", kind: "lead mono" },
  { label: "Handler" },
  { label: "Queue" },
  { label: "Attempt", kind: "num" },
  { label: "Worker" },
  { label: "Started" },
];

/** @param {import("../app.js").Page} page */
export function workersPage(page) {
  const body = el("div", { class: "stack" }, loading());
  const load = async () => {
    try {
      const { workers, unserved, unreachable } = await get("/workers", {}, page.signal);
      const missing = `Some running jobs are missing: no answer from node ${
        unreachable.join(", ")
      }.`;
      refresh(
        body,
        unreachable.length > 0 && el("p", { class: "note bad" }, missing),
        unserved.length > 0 && unservedCard(unserved),
        probationCard(workers),
        workers.length === 0
          ? empty(
            "No worker is connected",
            "A worker runs jobs inside your own Node.js, Python or Go application. Handlers in a " +
              "node's handlers folder don't need one. A key with namespaces sees only the workers of its team.",
          )
          : card(
            "Connected",
            {},
            table(
              "Workers",
              WORKER_COLUMNS,
              failingFirst(workers).map((one) => workerRow(one, load)),
            ),
          ),
        runningCard(workers),
      );
    } catch (error) {
      showFailure(body, error, load);
    }
  };
  show(page.view, page.head("Workers"), body);
  page.every(EVERY_MS, load);
}

/** @param {api.WorkerList["unserved"]} unserved */
function unservedCard(unserved) {
  const rows = unserved.map(({ name, queue, waiting }) => ({
    key: `${name} ${queue}`,
    cells: [link(handlerPath(name, queue), name), queue, count(waiting)],
  }));
  const title = "Jobs without a worker";
  const aside = badge("no worker or node has their handler", "warning");
  return card(title, { aside }, table(title, UNSERVED_COLUMNS, rows));
}

/** @param {readonly api.Worker[]} workers */
function probationCard(workers) {
  const rows = workers.filter(({ probation }) => probation).map((worker) => ({
    key: worker.id,
    cells: [nameOf(worker), el("span", {}, handlerLinks(worker.probation ?? []))],
  }));
  const title = "On probation";
  const aside = badge("few such jobs until one succeeds", "warning");
  return rows.length > 0 && card(title, { aside }, table(title, PROBATION_COLUMNS, rows));
}

/** @param {readonly string[]} names */
function handlerLinks(names) {
  return names.map((name, at) => [at > 0 && ", ", link(handlerPath(name), name)]);
}

/**
 * @param {api.Worker} worker
 * @param {() => unknown} load
 */
function workerRow(worker, load) {
  const { id, state, host, sdk, handlers, queues, running, concurrency, connectedAt } = worker;
  return {
    key: id,
    cells: [
      [
        nameOf(worker),
        el("div", { class: "excerpt whole" }, [host, sdk].filter(Boolean).join(" · ")),
      ],
      worker.paused && state === "working"
        ? badge("paused")
        : badge(state, state === "working" ? "alive" : "draining"),
      failedAttempts(worker),
      el(
        "span",
        {},
        handlerLinks(handlers.map(({ name }) => name)),
        worker.fallback && (handlers.length > 0 ? ", any other" : "any"),
      ),
      queues?.join(", ") ?? "all",
      concurrency === null ? count(running) : `${count(running)} of ${count(concurrency)}`,
      moment(connectedAt),
      el("div", { class: "row commands" }, pauseOrResume(worker, load)),
    ],
  };
}

/**
 * @param {api.Worker} worker
 * @param {() => unknown} load
 */
function pauseOrResume(worker, load) {
  const { id, paused } = worker;
  const name = workerName(worker);
  const pause = async () => {
    const agreed = await ask(`Pause ${name}?`, {
      text: "It finishes its running jobs, and gets no new ones until it is resumed or restarted.",
      confirm: "Pause the worker",
    });
    if (agreed !== null) await act(() => post("/workers/pause", { id }), `${name} is paused`, load);
  };
  const resume = () => act(() => post("/workers/resume", { id }), `${name} is resumed`, load);
  const needs = "admin";
  return paused
    ? button("Resume", resume, { needs, "aria-label": `Resume worker ${name}` })
    : button("Pause…", pause, { needs, "aria-label": `Pause worker ${name}` });
}

/** @param {readonly api.Worker[]} workers */
function runningCard(workers) {
  const rows = workers.flatMap((worker) => worker.jobs.map((job) => ({ job, worker })))
    .sort((one, other) => one.job.startedAt.localeCompare(other.job.startedAt))
    .slice(0, JOBS_MAX)
    .map(({ job: { id, name, queue, attempt, startedAt }, worker }) => ({
      key: id,
      cells: [
        link(`/jobs/${part(id)}`, id),
        name,
        queue,
        count(attempt),
        nameOf(worker),
        moment(startedAt),
      ],
    }));
  const title = "Running jobs, longest first";
  return rows.length > 0 && card(title, {}, table(title, JOB_COLUMNS, rows));
}

/** @param {api.Worker} worker */
function nameOf(worker) {
  return el("bdi", {}, workerName(worker));
}
