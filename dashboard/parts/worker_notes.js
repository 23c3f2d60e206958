/**
 * WorkerNotes: say which workers are failing, and that jobs wait because no node or worker has their handler.
 * @module
 */
import { get } from "../api.js";
import { paced } from "../history/pace.js";
import { keyLacks } from "../settings.js";
import { el, link, refresh } from "./dom.js";
import { count, many } from "./format.js";
import { failingFirst, shortWorkerId } from "./worker_failures.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 5_000;
/** Names in the note; the page of workers lists all. */
const NAMES_SHOWN = 5;

/**
 * Empty while no worker fails and no such job waits in the page's queue, or the key may not know.
 * @param {import("../app.js").Page} page
 */
export function workerNotes(page) {
  const node = el("div", {});
  const { queue } = page.query;
  const load = async () => {
    // The rest of the page says so when the node refuses or does not answer.
    const { unserved, workers } = await get("/workers", {}, page.signal).catch(() => ({
      unserved: [],
      workers: [],
    }));
    const names = byName(unserved.filter((one) => queue === undefined || one.queue === queue));
    refresh(node, failingNote(workers), names.length > 0 && note(names, queue));
  };
  page.every(EVERY_MS, paced(load));
  return node;
}

/** @param {readonly api.Worker[]} workers */
function failingNote(workers) {
  const [worst, ...others] = failingFirst(workers).filter(({ recent, paused }) =>
    recent?.failing && !paused
  );
  if (worst === undefined) return null;
  const { id, host, recent: { failed, attempts } } = worst;
  return el(
    "div",
    { class: "note bad row" },
    `The worker ${shortWorkerId(id)}${host ? ` on ${host}` : ""} has failed ${
      count(failed)
    } of its last ${count(attempts)} attempts.`,
    link("/workers", many(others.length + 1, "failing worker")),
  );
}

/**
 * The waiting jobs of each name in all queues, the most first.
 * @param {api.WorkerList["unserved"]} unserved
 */
function byName(unserved) {
  /** @type {Map<string, number>} */
  const sums = new Map();
  for (const { name, waiting } of unserved) sums.set(name, (sums.get(name) ?? 0) + waiting);
  return Array.from(sums, ([name, jobs]) => ({ name, jobs }))
    .sort((one, other) => other.jobs - one.jobs || one.name.localeCompare(other.name));
}

/**
 * @param {readonly {name: string, jobs: number}[]} names
 * @param {string | undefined} queue
 */
function note(names, queue) {
  const total = names.reduce((sum, { jobs }) => sum + jobs, 0);
  const [are, their] = total === 1 ? ["is", "its"] : ["are", "their"];
  const links = names.slice(0, NAMES_SHOWN).map(({ name, jobs }, at) => {
    const filter = new URLSearchParams({ state: "pending", name, ...(queue && { queue }) });
    return [at > 0 && ", ", link(`/jobs?${filter}`, name), ` (${count(jobs)})`];
  });
  const more = names.length - links.length;
  return el(
    "div",
    { class: "note unserved" },
    el(
      "div",
      {},
      `${many(total, "job")} ${are} waiting because no node or worker has ${their} handler: `,
      links,
      more > 0 && [" and ", link("/workers", many(more, "more handler"))],
    ),
    el(
      "div",
      { class: "muted" },
      "Start a worker that has the handler, or add its file to the handlers folder and ",
      keyLacks("admin") || keyLacks("cluster")
        ? "ask an administrator to reload the handlers"
        : link("/handlers", "reload the handlers"),
      keyLacks("write") ? "." : ". If the name is a mistake, cancel the jobs.",
    ),
  );
}
