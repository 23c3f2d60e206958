/**
 * JobList: the jobs of a filter, page by page, with rows that can be ticked.
 *
 * Paging goes by cursor, in both directions: a reload comes to the same page. A search shows rows as it finds them, and
 * goes on until the page is full, there are no more jobs, or it is stopped.
 * @module
 */
import { get, part } from "../api.js";
import { editAndRunAgain } from "../forms/run_again.js";
import { boundary, firstChars } from "./cut.js";
import { button, el, empty, loading, refresh, show, showFailure } from "./dom.js";
import { keepingPlace, rowsInUse } from "./place.js";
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
const EVERY_MS = 5_000;
const SOON_MS = 2_000;
/** A search that takes more requests is not repeated by itself. */
const CHEAP_REQUESTS = 3;
/** Characters that are shown before a match, and of a text in all. */
const LEAD_CHARS = 24;
const SHOWN_CHARS = 200;

/**
 * `none` is shown if no job matches; `changed` is called after a command.
 * @typedef {{filter: () => Record<string, string>, columns: import("./dom.js").Column[],
 *   cells: (job: api.Job) => import("./dom.js").Child[], none: () => Element, changed?: () => unknown}} Options
 */

/** @typedef {api.JobPage & {goesOn: boolean}} Found */

/** The list; it loads itself, and keeps itself up to date. */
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
  /** The last reading has ended after few requests: it may be repeated whenever jobs change. */
  #isCheap = false;
  /** Only jobs created before then are shown, while rows are in use. @type {string | undefined} */
  #keptBefore;
  #total = 0;
  #behind = el("div", {});
  node = el("div", {}, this.#searching, this.#behind, this.#rows, this.#ticks.bar, this.#pager);

  /**
   * @param {import("../app.js").Page} page
   * @param {Options} options
   */
  constructor(page, options) {
    this.page = page;
    this.options = options;
    this.#previews = new Previews(page.signal);
    this.#load();
    page.live(EVERY_MS, () => this.#isCheap && this.#update(), SOON_MS);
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

  /** Reads from the beginning, whichever rows are in use. */
  #load() {
    this.#keptBefore = undefined;
    return this.#read({ isUpdate: false });
  }

  #update() {
    if (this.#jobsInUse().length === 0) this.#keptBefore = undefined;
    return this.#read({ isUpdate: true });
  }

  /**
   * @param {{isUpdate: boolean}} options
   * @returns {Promise<void>}
   */
  async #read({ isUpdate }) {
    const { page } = this;
    this.#reading.abort();
    const reading = this.#reading = new AbortController();
    const signal = AbortSignal.any([page.signal, reading.signal]);
    const filter = { ...this.options.filter(), ...(this.#keptBefore && { to: this.#keptBefore }) };
    /** @type {Found | undefined} */
    let found;
    let requests = 0;
    this.#isCheap = false;
    try {
      for await (const next of search(filter, { query: page.query, signal })) {
        if (!isUpdate && next.jobs.length > (found?.jobs.length ?? 0)) this.#draw(next.jobs);
        this.#searching.hidden = !next.goesOn || isUpdate && requests < CHEAP_REQUESTS;
        found = next;
        requests++;
      }
      if (isUpdate && found !== undefined) {
        if (this.#keepsRows(found)) return await this.#read({ isUpdate });
        found = { ...found, jobs: await this.#withJobsInUse(found.jobs, signal) };
        if (found.jobs.length > 0) this.#draw(found.jobs);
      }
    } catch (error) {
      if (reading !== this.#reading || page.signal.aborted) return;
      this.#searching.hidden = true;
      if (!signal.aborted) return showFailure(this.#rows, error, () => this.#update());
    }
    if (found === undefined) return;
    this.#isCheap = !found.goesOn && requests <= CHEAP_REQUESTS;
    await this.#finish(found, filter);
  }

  #jobsInUse() {
    const ids = new Set(rowsInUse(this.#rows).map(({ dataset }) => dataset.key));
    return this.#jobs.filter(({ id }) => ids.has(id));
  }

  /**
   * If new jobs would push a row in use off the page, the list takes no newer ones from now on.
   * @param {Found} found
   */
  #keepsRows({ jobs, cursor }) {
    const { query } = this.page;
    const last = jobs.at(-1);
    if (this.#keptBefore || query.cursor || query.order === "oldest" || !cursor || !last) {
      return false;
    }
    const isPushedOff = this.#jobsInUse().some(({ id, createdAt }) =>
      createdAt <= last.createdAt && !jobs.some((job) => job.id === id)
    );
    if (isPushedOff) {
      this.#keptBefore = new Date(Date.parse(this.#jobs[0].createdAt) + 1).toISOString();
    }
    return isPushedOff;
  }

  /**
   * A row in use stays, also if its job no longer matches, until the job is deleted.
   * @param {readonly api.Job[]} found
   * @param {AbortSignal} signal
   */
  async #withJobsInUse(found, signal) {
    const jobs = [...found];
    const others = this.#jobsInUse().filter(({ id }) => !found.some((job) => job.id === id));
    await Promise.all(others.map(async ({ id }) => {
      try {
        jobs.push(await get(`/job/${part(id)}`, {}, signal));
      } catch (error) {
        if (error.status !== 404) throw error;
      }
    }));
    if (others.length === 0) return jobs;
    const sign = this.page.query.order === "oldest" ? 1 : -1;
    return jobs.sort((one, other) => sign * one.createdAt.localeCompare(other.createdAt));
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
    keepingPlace(this.#rows, () => show(this.#rows, this.#previews.attach(table)));
  }

  /** @param {Found} found @param {Record<string, string>} filter */
  async #finish(found, filter) {
    const { before, ...rest } = this.page.query;
    // Fewer than a page before the first one: the first one itself says more.
    if (before !== undefined && found.previous === null && found.jobs.length < LIMIT) {
      return this.page.filter(rest, { replace: true });
    }
    if (found.jobs.length === 0) {
      this.#jobs = [];
      this.#ticks.clear();
      this.#previews.clear();
      refresh(
        this.#rows,
        found.goesOn
          ? empty("Nothing found yet", "There are more jobs to search: click Next.")
          : this.options.none(),
      );
    }
    refresh(this.#behind, this.#behindNote(found));
    const drawPager = () => {
      const [told, buttons] = pagerOf(this.page, found, filter);
      if (found.goesOn) told.append(" · the search was stopped");
      if (this.#total > 0) told.append(` · ${count(this.#total)} in total`);
      refresh(this.#pager, told, buttons);
    };
    drawPager();
    const reading = this.#reading;
    const total = await totalOf(this.options.filter(), this.page.signal);
    if (reading !== this.#reading || total === this.#total) return;
    this.#total = total;
    drawPager();
  }

  /**
   * Says so if the list doesn't show what is there now.
   * @param {Found} found
   */
  #behindNote({ goesOn }) {
    if (goesOn || this.#isCheap && this.#keptBefore === undefined) return null;
    const [text, label] = this.#isCheap
      ? ["Newer jobs are not shown while you work with these rows.", "Show newer jobs"]
      : ["This search is too long to repeat by itself.", "Search again"];
    return el("div", { class: "note searching row" }, text, button(label, () => this.#load()));
  }
}

/**
 * How many jobs match; 0 unless the store has the count at hand.
 * @param {Record<string, string>} filter
 * @param {AbortSignal} signal
 */
async function totalOf(filter, signal) {
  const { waitingFor = "any", ...others } = filter;
  if (Object.keys(others).some((name) => !["state", "queue", "failure"].includes(name))) return 0;
  if (!["any", "nothing"].includes(waitingFor)) return 0;
  const counted = await get("/jobs/matches", filter, signal).catch(() => null);
  return counted?.cursor === null ? counted.total : 0;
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
 * Paging keeps `from` and `to` as they were computed: a cursor belongs to its filter.
 * @param {Page} page
 * @param {api.JobPage} found
 * @param {Record<string, string>} conditions
 */
function pagerOf({ query, filter }, { jobs, cursor, previous }, { from, to }) {
  const { cursor: _, before: __, ...rest } = query;
  /** @param {Record<string, string | null>} place */
  const go = (place) => () => filter({ ...rest, from, to, ...place });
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
