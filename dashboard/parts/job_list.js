/**
 * JobList: the jobs of a filter, page by page, with rows that can be ticked.
 *
 * Paging goes by cursor, in both directions: a reload comes to the same page. A search shows rows as it finds them, and
 * goes on until the page is full, there are no more jobs, or it is stopped.
 * @module
 */
import { get, part } from "../api.js";
import { editAndRunAgain } from "../forms/run_again.js";
import { listen } from "../live.js";
import { areValuesHidden } from "../settings.js";
import { boundary, firstChars } from "./cut.js";
import { button, el, empty, failure, keepingFocus, loading, show } from "./dom.js";
import { clock, count, many } from "./format.js";
import { actOn, COMMANDS, heldTakes } from "./job_actions.js";
import { Ticks } from "./ticks.js";
import { downloadButton } from "../browse/download.js";
import { Previews } from "../browse/previews.js";

/** @import * as api from "../api_types.ts" */
/** @import { Page } from "../app.js" */
/** @import { Child } from "./dom.js" */
/** @import { Command } from "./job_actions.js" */

const LIMIT = 50;
/** A page of large jobs ends early, once they have so many characters: it is read again as they change. */
const PAGE_CHARS = 8 * 1024 * 1024;
const LIVE_MS = 2_000;
/** Characters that are shown before a match, and of a text in all. */
const LEAD_CHARS = 24;
const SHOWN_CHARS = 200;

/**
 * `none` is shown if no job matches; `changed` is called after a command.
 * @typedef {{filter: () => Record<string, string>, columns: import("./dom.js").Column[],
 *   cells: (job: api.Job) => import("./dom.js").Child[], none: () => Element, changed?: () => unknown}} Options
 */

/** @typedef {api.JobPage & {goesOn: boolean}} Found */

/** The list; it loads itself, and keeps the first page up to date. */
export class JobList {
  #rows = el("div", { class: "job-list" }, loading(10));
  #pager = el("nav", { class: "pager", "aria-label": "Pages of jobs" });
  #searching = el(
    "div",
    { class: "note running searching row", hidden: true },
    el("span", { role: "status" }, "Searching…"),
    button("Stop", () => this.#reading.abort()),
  );
  #ticks = new Ticks("job", (ids) => this.#actions(ids));
  #previews;
  #reading = new AbortController();
  /** @type {readonly api.Job[]} */
  #jobs = [];
  /** The last reading took one request: it may be repeated whenever jobs change. */
  #isCheap = false;
  node = el("div", {}, this.#searching, this.#rows, this.#ticks.bar, this.#pager);

  /**
   * @param {import("../app.js").Page} page
   * @param {Options} options
   */
  constructor(page, options) {
    this.page = page;
    this.options = options;
    this.#previews = new Previews(page.signal);
    this.#load();
    const { cursor, before, order } = page.query;
    if (cursor !== undefined || before !== undefined || order === "oldest") return;
    let dirty = false;
    listen(() => dirty = true, page.signal);
    page.every(LIVE_MS, () => {
      // Without events, any moment may have brought a change.
      if (!dirty && !areValuesHidden() || !this.#isCheap || isInUse(this.node)) return;
      dirty = false;
      return this.#load();
    });
  }

  /**
   * Reads again if `work` has changed anything.
   * @param {Promise<boolean>} work
   */
  async after(work) {
    if (!await work) return;
    this.#ticks.clear();
    this.#previews.clear();
    await Promise.all([this.#load(), this.options.changed?.()]);
  }

  /**
   * Shows the same jobs with other columns.
   * @param {Pick<Options, "columns" | "cells">} layout
   */
  setColumns(layout) {
    Object.assign(this.options, layout);
    if (this.#rows.querySelector("table") !== null) this.#draw(this.#jobs);
  }

  /**
   * @param {string[]} ids
   * @returns {Child}
   */
  #actions(ids) {
    const ticked = this.#jobs.filter(({ id }) => ids.includes(id));
    const buttons = /** @type {Command[]} */ (Object.keys(COMMANDS)).map((command) => {
      const { verb, states, kind } = COMMANDS[command];
      const able = ticked.filter(({ state, failure, heldSince, error }) =>
        heldSince ? heldTakes({ error }, command) : states.includes(state) &&
          command !== (failure?.endsWith("~dismissed") ? "dismiss" : "restore")
      );
      const held = able.every(({ heldSince }) => heldSince);
      const act = () =>
        this.after(actOn(command, { filters: [{ ids: able.map(({ id }) => id) }], held }));
      return able.length > 0 &&
        button(`${verb} ${able.length}…`, act, { kind: kind === "danger" ? kind : "" });
    });
    const isOne = ticked.length === 1 && ticked[0].finishedAt !== null;
    return [
      isOne &&
      button("Edit and run again…", () => this.after(editAndRunAgain(ids[0])), {
        needs: "write values",
      }),
      buttons,
    ];
  }

  async #load() {
    const { page } = this;
    this.#reading.abort();
    const reading = this.#reading = new AbortController();
    const signal = AbortSignal.any([page.signal, reading.signal]);
    const filter = this.options.filter();
    /** @type {Found | undefined} */
    let found;
    try {
      for await (const next of search(filter, { query: page.query, signal })) {
        if (next.jobs.length > (found?.jobs.length ?? 0)) this.#draw(next.jobs);
        this.#isCheap = found === undefined && !next.goesOn;
        this.#searching.hidden = !next.goesOn;
        found = next;
      }
    } catch (error) {
      if (reading !== this.#reading || page.signal.aborted) return;
      this.#searching.hidden = true;
      if (!signal.aborted) return void show(this.#rows, failure(error, () => this.#load()));
    }
    if (found !== undefined) await this.#finish(found, filter);
  }

  /** @param {readonly api.Job[]} jobs */
  #draw(jobs) {
    const { columns, cells } = this.options;
    this.#jobs = jobs;
    const rows = jobs.map((job) => ({
      href: `/jobs/${part(job.id)}`,
      key: job.id,
      cells: [null, ...cells(job)],
    }));
    const table = this.#ticks.table("Jobs", [{ label: "", kind: "opener bare" }, ...columns], rows);
    keepingFocus(this.#rows, () => show(this.#rows, this.#previews.attach(table)));
  }

  /** @param {Found} found @param {Record<string, string>} filter */
  async #finish(found, filter) {
    const { before, ...rest } = this.page.query;
    // Fewer than a page before the first one: the first one itself says more.
    if (before !== undefined && found.previous === null && found.jobs.length < LIMIT) {
      return this.page.filter(rest, { replace: true });
    }
    if (found.jobs.length === 0) {
      show(
        this.#rows,
        found.goesOn
          ? empty("Nothing found yet", "There are more jobs to search: click Next.")
          : this.options.none(),
      );
    }
    const [told, buttons] = pagerOf(this.page, found, filter);
    show(this.#pager, told, buttons);
    if (found.goesOn) told.append(" · the search was stopped");
    // Only where the store has the count at hand.
    const { waitingFor = "any", ...others } = filter;
    if (Object.keys(others).some((name) => !["state", "queue", "failure"].includes(name))) return;
    if (!["any", "nothing"].includes(waitingFor)) return;
    const counted = await get("/jobs/matches", filter, this.page.signal).catch(() => null);
    if (counted?.cursor === null && counted.total > 0) {
      told.append(` · ${count(counted.total)} in total`);
    }
  }
}

/**
 * Somebody ticks rows, walks through them, reads a preview, or marks text: they stay where they are.
 * @param {Element} node
 */
export function isInUse(node) {
  return document.querySelector("tr.at, .job-preview, dialog[open], .tick :checked") !== null ||
    String(getSelection()) !== "" || node.querySelector(":focus-visible") !== null;
}

/**
 * The page so far, after each request.
 * @param {Record<string, string>} filter
 * @param {Pick<Page, "query" | "signal">} options
 */
async function* search(filter, { query, signal }) {
  const { order, cursor, before } = /** @type {api.Query<"GET", "/jobs">} */ (query);
  /** @param {api.Query<"GET", "/jobs">} place @param {number} limit */
  const ask = (place, limit) => get("/jobs", { ...filter, order, limit, ...place }, signal);
  let found = await ask({ cursor, before }, LIMIT);
  for (let chars = JSON.stringify(found.jobs).length;;) {
    const room = chars < PAGE_CHARS ? LIMIT - found.jobs.length : 0;
    const goesOn = room > 0 && (before ? found.previous : found.cursor) !== null;
    yield { ...found, goesOn };
    if (!goesOn) return;
    const next = await ask(before ? { before: found.previous } : { cursor: found.cursor }, room);
    chars += JSON.stringify(next.jobs).length;
    found = before
      ? { ...found, jobs: [...next.jobs, ...found.jobs], previous: next.previous }
      : { ...found, jobs: [...found.jobs, ...next.jobs], cursor: next.cursor };
  }
}

/**
 * One line of `text`: its start, or the place where it has `search`, which is marked.
 * @param {string} text
 * @param {{search?: string, kind?: string}} options
 */
export function excerpt(text, { search = "", kind = "" }) {
  const at = search === "" ? -1 : text.toLowerCase().indexOf(search.toLowerCase());
  const [start, end] = [
    boundary(text, Math.max(0, at - LEAD_CHARS)),
    boundary(text, at + search.length),
  ];
  const parts = at === -1 ? firstChars(text, SHOWN_CHARS) : [
    start > 0 && "…",
    text.slice(start, boundary(text, at)),
    el("mark", {}, text.slice(boundary(text, at), end)),
    firstChars(text.slice(end), SHOWN_CHARS),
  ];
  return el("div", { class: `excerpt ${kind}`, title: firstChars(text, 5 * SHOWN_CHARS) }, parts);
}

/**
 * Paging keeps `from` as it was computed: a cursor belongs to its filter.
 * @param {Page} page
 * @param {api.JobPage} found
 * @param {Record<string, string>} conditions
 */
function pagerOf({ query, filter }, { jobs, cursor, previous }, { from }) {
  const { cursor: _, before: __, ...rest } = query;
  /** @param {Record<string, string | null>} place */
  const go = (place) => () => filter({ ...rest, from, ...place });
  const told = jobs.length === 0
    ? "No jobs"
    : `${many(jobs.length, "job")}, created ${clock(jobs[0].createdAt)} to ${
      clock(jobs[jobs.length - 1].createdAt)
    }`;
  return [
    el("span", {}, told),
    el(
      "div",
      { class: "row" },
      jobs.length > 0 && downloadButton("jobs", jobs),
      button("First", () => filter(rest), { disabled: previous === null }),
      button("Previous", go({ before: previous }), {
        disabled: previous === null,
        "data-page": "p",
      }),
      button("Next", go({ cursor }), { disabled: cursor === null, "data-page": "n" }),
    ),
  ];
}
