/**
 * Workers: the applications that are connected to run jobs, what they run, and the jobs that wait without one.
 * @module
 */
import { get, part } from "../api.js";
import {
  badge,
  card,
  el,
  empty,
  failure,
  link,
  loading,
  refresh,
  show,
  table,
} from "../parts/dom.js";
import { count, moment } from "../parts/format.js";
import { failedAttempts, failingFirst } from "../parts/worker_failures.js";
import { handlerPath } from "./handlers.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 3_000;
/** The running jobs that are shown: those that have run longest. */
const JOBS_MAX = 100;
const WORKER_COLUMNS = [
  { label: "Worker", kind: "lead" },
  { label: "State", kind: "bare" },
  { label: "Host" },
  { label: "Failed in 10 min" },
  { label: "Library" },
  { label: "Handlers", kind: "wrap" },
  { label: "Queues" },
  { label: "Running", kind: "num" },
  { label: "Connected" },
];
const UNSERVED_COLUMNS = [
  { label: "Handler", kind: "lead" },
  { label: "Queue" },
  { label: "Waiting jobs", kind: "num" },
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
        workers.length === 0
          ? empty(
            "No worker is connected",
            "A worker runs jobs inside your own Node.js, Python or Go application. Handlers in a " +
              "node's handlers folder don't need one.",
          )
          : card(
            "Connected",
            {},
            table("Workers", WORKER_COLUMNS, failingFirst(workers).map(workerRow)),
          ),
        runningCard(workers),
      );
    } catch (error) {
      show(body, failure(error, load));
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

/** @param {api.Worker} worker */
function workerRow(worker) {
  const { id, state, host, sdk, handlers, queues, running, concurrency, connectedAt } = worker;
  return {
    key: id,
    cells: [
      nameOf(worker),
      badge(state, state === "working" ? "alive" : "draining"),
      host ?? "–",
      failedAttempts(worker),
      sdk ?? "–",
      el(
        "span",
        {},
        handlers.map(({ name }, at) => [at > 0 && ", ", link(handlerPath(name), name)]),
      ),
      queues?.join(", ") ?? "all",
      concurrency === null ? count(running) : `${count(running)} of ${count(concurrency)}`,
      moment(connectedAt),
    ],
  };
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

/**
 * Many workers have one name, so the start of the id tells them apart.
 * @param {api.Worker} worker
 */
function nameOf({ id, name }) {
  return el("bdi", {}, name === null ? id : `${name} (${id.slice(0, 8)})`);
}
