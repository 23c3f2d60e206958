/**
 * Previews: a job's error, payload, result and log, below its row of a list.
 * @module
 */
import { get, part } from "../api.js";
import {
  arrange,
  card,
  el,
  findAll,
  link,
  loading,
  mustFind,
  show,
  showFailure,
} from "../parts/dom.js";
import { keepingPlace } from "../parts/place.js";
import { hiddenValue } from "../parts/hidden_values.js";
import { errorOf } from "../parts/job_error.js";
import { stateBadge, waitSummary } from "../parts/job_waits.js";
import { LogCard } from "../parts/log_card.js";
import { keptCode } from "./code.js";

/** @import * as api from "../api_types.ts" */

/** Not by events: a browser has too few connections for a stream per row. */
const EVERY_MS = 2_000;
/** A job that has finished can be retried or deleted. */
const FINISHED_EVERY_MS = 5_000;

/** The previews of one list; they outlast a new drawing of its rows. */
export class Previews {
  /** @type {Map<string, {node: HTMLElement, reading: AbortController}>} */
  #open = new Map();

  /** @param {AbortSignal} signal */
  constructor(signal) {
    signal.addEventListener("abort", () => this.clear());
  }

  /**
   * Puts a button in each row of `table`, in its cell of the class `opener`.
   * @param {HTMLElement} table
   */
  attach(table) {
    const rows = findAll("tr", table);
    for (const id of this.#open.keys()) {
      if (!rows.some(({ dataset }) => dataset.key === id)) this.#toggle(id);
    }
    for (const row of rows) {
      const id = row.dataset.key;
      if (id === undefined) continue;
      const draw = () => {
        const { node } = this.#open.get(id) ?? {};
        toggle.ariaExpanded = String(node !== undefined);
        if (node === undefined) return;
        node.firstElementChild?.setAttribute("colspan", String(row.cells.length));
        row.after(node);
      };
      const onclick = () => {
        this.#toggle(id);
        draw();
      };
      const toggle = el("button", { type: "button", "aria-label": `Preview of ${id}`, onclick });
      show(mustFind(".opener", row), toggle);
      draw();
    }
    show(mustFind("th.opener", table), el("span", { class: "unseen" }, "Preview"));
    return table;
  }

  /** Closes all, before the rows are drawn again. */
  clear() {
    for (const id of this.#open.keys()) this.#toggle(id);
  }

  /** @param {string} id */
  #toggle(id) {
    const open = this.#open.get(id);
    open?.reading.abort();
    open?.node.remove();
    if (this.#open.delete(id)) return;
    const reading = new AbortController();
    const cell = el("td", { class: "full bare wrap" }, preview(id, reading.signal));
    this.#open.set(id, { node: el("tr", { class: "job-preview" }, cell), reading });
  }
}

/**
 * It follows the job until `signal` ends.
 * @param {string} id
 * @param {AbortSignal} signal
 */
function preview(id, signal) {
  const node = el("div", { class: "columns even" }, loading(3));
  const [log, code] = [new LogCard(signal), keptCode()];
  /** @type {string | null} */
  let drawn = null;
  /** @param {api.Job} job */
  const draw = (job) => {
    const { waiting, error, payload, result } = job;
    const why = waiting?.detail ?? waitSummary(job);
    arrange(
      node,
      el("p", { class: "row wide" }, stateBadge(job), why, link(`/jobs/${part(id)}`, id)),
      error !== null && card("Error", { wide: true }, errorOf(error)),
      job.valuesHidden
        ? el("div", { class: "wide" }, hiddenValue("The payload, the result and the log are"))
        : [
          card("Payload", {}, code(payload, "Payload")),
          result !== null && card("Result", {}, code(result, "Result")),
          log.node,
        ],
    );
  };
  /** @type {number | undefined} */
  let timer;
  /** @param {number} ms */
  const loadIn = (ms) => {
    clearTimeout(timer);
    if (!signal.aborted) timer = setTimeout(() => document.hidden ? loadIn(ms) : load(), ms);
  };
  const load = async () => {
    try {
      /** @type {api.Job} */
      const job = await get(`/job/${part(id)}`, {}, signal);
      if (!job.valuesHidden) await log.load(job);
      log.node.classList.toggle("wide", job.result !== null);
      const shown = JSON.stringify([job.state, job.waiting, job.version]);
      if (shown !== drawn) keepingPlace(node, () => draw(job));
      drawn = shown;
      loadIn(job.finishedAt === null ? EVERY_MS : FINISHED_EVERY_MS);
    } catch (error) {
      drawn = null;
      if (!signal.aborted) showFailure(node, error, load);
    }
  };
  load();
  return node;
}
