/**
 * HeldBelow: the held jobs, at any depth, for which a workflow waits. Nothing goes on until somebody repairs them.
 * @module
 */
import { get, part } from "../api.js";
import { CLOCKS_APART_MS } from "../timeline/items.js";
import { firstChars } from "./cut.js";
import { el, link, refresh } from "./dom.js";
import { errorText } from "./job_error.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 5_000;
/** Groups, and jobs of each. */
const READ_MAX = 20;
const NOTES_MAX = 5;
/** The ids of all generations of children are the same up to this. */
const CHILD_MARK = "/~call-";

/**
 * A note for each, which follows the job that `current` gives.
 * @param {import("../app.js").Page} page
 * @param {() => api.Job | null} current
 */
export function heldBelowNotes(page, current) {
  const node = el("div", { class: "stack" });
  const load = async () => {
    const job = current();
    // The page says so itself when the node does not answer.
    const held = job && await heldBelow(job, page.signal).catch(() => null);
    if (held && job.state === current()?.state) refresh(node, held.map(heldNote));
  };
  page.every(EVERY_MS, load);
  return { node, load };
}

/**
 * Held jobs are few and have an index, so it looks among them, however many children there are.
 * @param {api.Job} job
 * @param {AbortSignal} signal
 */
async function heldBelow(job, signal) {
  const [child] = awaitedBy(job);
  // That reason for waiting already names the job.
  if (child === undefined || job.waiting?.reason === "held-child") return [];
  const idPrefix = child.slice(0, child.indexOf(CHILD_MARK) + CHILD_MARK.length);
  const from = new Date(Date.parse(job.createdAt) - CLOCKS_APART_MS).toISOString();
  const { failures } = await get("/failures", {}, signal);
  const pages = await Promise.all(
    failures.filter(({ held }) => held).slice(0, READ_MAX).map(({ id }) =>
      get("/jobs", { failure: id, idPrefix, from, order: "oldest", limit: READ_MAX }, signal)
    ),
  );
  /** @type {Map<string, api.Job | null>} */
  const parents = new Map([[job.id, job]]);
  /** @type {(below: api.Job) => Promise<boolean>} */
  const isAwaited = async ({ id, submittedBy: by }) => {
    if (by === null) return false;
    if (!parents.has(by)) {
      parents.set(
        by,
        await get(`/job/${part(by)}`, {}, signal).catch(() => null),
      );
    }
    const parent = parents.get(by);
    if (!parent || !awaitedBy(parent).some((start) => id.startsWith(start))) return false;
    return parent === job || await isAwaited(parent);
  };
  const found = [];
  for (const one of pages.flatMap(({ jobs }) => jobs)) {
    if (found.length < NOTES_MAX && await isAwaited(one)) found.push(one);
  }
  return found;
}

/**
 * The ids of its open calls' children, and the beginnings of those of its fan-outs.
 * @param {api.Job} job
 */
function awaitedBy({ waitingFor }) {
  return waitingFor.flatMap(({ childId, children }) => childId ?? children?.idPrefix ?? []);
}

/** @param {api.Job} job */
function heldNote({ id, name, error }) {
  return el(
    "p",
    { class: "note" },
    el("b", {}, `It waits for the job ${name}, which is held: `),
    el("bdi", {}, firstChars(errorText(error), 200)),
    " ",
    link(`/jobs/${part(id)}`, "Open the held job"),
  );
}
