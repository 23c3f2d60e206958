/**
 * LogCard: a job's log, read on from where it was, with a search that leaves the lines that have a text.
 * @module
 */
import { get, part } from "../api.js";
import { card, el, empty, show } from "./dom.js";
import { clock, count, many } from "./format.js";
import { Tail } from "./tail.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {{text: string, day: string | undefined, row: HTMLElement, words: HTMLElement}} Line */

const PAGE_LINES = 500;
/** A page that stays open would otherwise collect lines without end. */
const KEPT_LINES = 5_000;
/** The time with which a line begins. */
const STAMP = /^(\d{4}-\d\d-\d\dT[\d:.]+Z) /;

export class LogCard {
  #search = el("input", {
    type: "search",
    placeholder: "Search the log",
    "aria-label": "Search the log",
    "data-search": true,
    oninput: () => this.#filter(this.#lines),
  });
  #count = el("span", { class: "muted", role: "status" });
  #tools = el("div", { class: "log-tools", hidden: true }, this.#count, this.#search);
  #none = empty("No log lines", "What the handler logs appears here.");
  #foot = el("p", { class: "muted card-foot" });
  node = card("Log", { aside: this.#tools }, this.#none, this.#foot);
  /** @type {Line[]} */
  #lines = [];
  #after = 0;
  /** Readings take turns, because each goes on where the one before has ended. */
  #reading = Promise.resolve();

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.signal = signal;
    this.tail = new Tail({ role: "log", label: "Log" }, signal);
    this.node.classList.add("log");
  }

  /** @param {api.Job} job */
  load(job) {
    if (job.finishedAt === null) this.tail.expectMore();
    const read = () => this.#read(job.id);
    return this.#reading = this.#reading.then(read, read);
  }

  /** @param {string} id */
  async #read(id) {
    for (let full = true; full;) {
      const query = { after: this.#after, limit: PAGE_LINES };
      const { lines, next } = await get(`/job/${part(id)}/logs`, query, this.signal);
      full = lines.length === PAGE_LINES;
      this.#after = next;
      if (lines.length > 0) this.#add(lines);
    }
  }

  /** @param {api.JobLog["lines"]} lines */
  #add(lines) {
    const added = lines.map(lineOf);
    this.#lines.push(...added);
    for (const { row } of this.#lines.splice(0, this.#lines.length - KEPT_LINES)) row.remove();
    const lost = lines[lines.length - 1].n - this.#lines.length;
    show(this.#foot, lost > 0 && `No longer kept: ${many(lost, "earlier line")}.`);
    this.#filter(added);
    this.tail.content.append(...added.map(({ row }) => row));
    this.#tools.hidden = false;
    this.#none.replaceWith(this.tail.node);
  }

  /** @param {Line[]} lines */
  #filter(lines) {
    const wanted = this.#search.value;
    const pattern = new RegExp(`(${wanted.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&")})`, "i");
    for (const { text, row, words } of lines) {
      // Every second piece is a match.
      const pieces = wanted === "" ? [text] : text.split(pattern);
      row.hidden = wanted !== "" && pieces.length === 1;
      if (row.hidden) continue;
      show(words, pieces.map((piece, at) => at % 2 === 0 ? piece : el("mark", {}, piece)));
    }
    const found = this.#lines.filter(({ row }) => !row.hidden);
    found.forEach(({ row, day }, at) =>
      row.classList.toggle("new-day", day !== found[at - 1]?.day)
    );
    const told = `${count(found.length)} of ${many(this.#lines.length, "line")}`;
    show(this.#count, wanted !== "" && told);
  }
}

/**
 * A line's time stands beside it, and its date above it if the line before has another.
 * @param {api.JobLog["lines"][number]} line
 * @returns {Line}
 */
function lineOf({ text }) {
  const [stamp = "", iso] = STAMP.exec(text) ?? [];
  const [day, time] = iso ? clock(iso).split(" ") : [];
  const words = el("p", {});
  const when = el("span", { title: iso }, time);
  const row = el("div", { class: "log-line", "data-day": day }, when, words);
  return { text: text.slice(stamp.length), day, row, words };
}
