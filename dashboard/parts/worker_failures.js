/**
 * WorkerFailures: links to the jobs of a worker, and how many of its attempts have failed.
 * @module
 */
import { part } from "../api.js";
import { badge, el, link } from "./dom.js";
import { count } from "./format.js";

/** @import * as api from "../api_types.ts" */

/**
 * The ids that the libraries make are random, so their start tells them apart.
 * @param {string} id
 */
export function shortWorkerId(id) {
  return /^[0-9a-f]{16}_in_/.test(id) ? id.slice(0, 8) : id;
}

/**
 * A link to the jobs that have had an attempt on this worker.
 * @param {string} id
 */
export function workerLink(id, text = shortWorkerId(id)) {
  return link(`/jobs?worker=${part(id)}`, text, { title: `The jobs of worker ${id}` });
}

/** @param {api.Worker} worker */
export function failedAttempts({ id, recent }) {
  const { attempts, failed, failing, lastFailedJobId } = recent;
  return el(
    "span",
    {},
    failing && [badge("failing", "failed"), " "],
    workerLink(id, `${count(failed)} of ${count(attempts)}`),
    lastFailedJobId && [" · ", link(`/jobs/${part(lastFailedJobId)}`, "latest")],
  );
}

/** @param {readonly api.Worker[]} workers */
export function failingFirst(workers) {
  /** @param {api.Worker} worker */
  const rank = ({ recent }) => recent.failing ? recent.failed / recent.attempts : 0;
  return workers.toSorted((one, other) => rank(other) - rank(one));
}

/**
 * Where the jobs of a group have failed, in a few words.
 * @param {api.FailureGroup} group
 */
export function workersText({ workers: [first], workerCount, count: jobs }) {
  if (first === undefined) return null;
  if (workerCount > 1 && first.count <= jobs / 2) return `on ${count(workerCount)} workers`;
  return `${first.count < jobs ? count(first.count) : "all"} on worker ${shortWorkerId(first.id)}`;
}

/**
 * The same with a link and a number of jobs for each worker.
 * @param {Pick<api.FailureGroup, "workers" | "workerCount">} group
 */
export function workerLinks({ workers, workerCount }) {
  if (workers.length === 0) return null;
  return el(
    "span",
    {},
    workers.map((one, at) => [at > 0 && ", ", workerLink(one.id), ` (${count(one.count)})`]),
    workerCount > workers.length && ` and ${count(workerCount - workers.length)} more`,
  );
}
