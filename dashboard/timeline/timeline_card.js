/**
 * TimelineCard: a job's life along a time axis, a row for each attempt, step, wait and undo.
 *
 * The middle of a long one is left out until it is asked for. Arrow keys lead through the rows, and Tab past them.
 * @module
 */
import { get, part } from "../api.js";
import { button, card, el, empty, keepingFocus, loading, select, show } from "../parts/dom.js";
import { clock, count, span } from "../parts/format.js";
import { marksOf, placesOf } from "./axis.js";
import { itemsOf } from "./items.js";
import { Row } from "./row.js";

/** @import * as api from "../api_types.ts" */
/** @import { Item } from "./items.js" */
/** @import { Extent } from "./row.js" */

/** Rows at the beginning and at the end of a long timeline; fewer than `LEFT_OUT_MIN` are not left out. */
const FIRST_ROWS = 10;
const LAST_ROWS = 30;
const LEFT_OUT_MIN = 10;
const GROW_MS = 1_000;
const SCALES = [["compressed", "Long times compressed"], ["linear", "To scale"]];
/** @type {Record<string, number>} */
const MOVES = { ArrowUp: -1, ArrowDown: 1, PageUp: -10, PageDown: 10, Home: -1e6, End: 1e6 };

export class TimelineCard {
  #axis = el("div", { class: "entry timeline-axis", "aria-hidden": "true" });
  #list = el("ol", { class: "timeline" });
  #gap = el("li", { class: "gap" });
  #foot = el("p", { class: "muted timeline-foot" });
  #body = el("div", {}, loading(2));
  #scale = select(SCALES, "compressed", {
    "aria-label": "Time axis",
    class: "timeline-scale",
    hidden: true,
    onchange: () => this.#place(),
  });
  node = card("Timeline", { aside: this.#scale }, this.#body);
  /** Stands in for a first start that an older version didn't store. @type {string | undefined} */
  firstEntryAt;
  /** @type {Item[]} */
  #items = [];
  /** Those that are shown, by the ids of their items. @type {Map<string, Row>} */
  #rows = new Map();
  /** @type {number | undefined} */
  #startMs;
  #showsAll = false;
  #readings = 0;

  /**
   * @param {import("../app.js").Page} page
   * @param {() => unknown} reload reads the job again, after a row's command
   */
  constructor(page, reload) {
    this.signal = page.signal;
    this.reload = reload;
    this.#list.addEventListener("keydown", (event) => this.#move(event));
    this.#list.addEventListener("focusin", ({ target }) => this.#enterAt(target));
    page.every(GROW_MS, () => this.#items.some(({ isOpen }) => isOpen) && this.#place());
  }

  /** @param {api.Job} job */
  async load(job) {
    const reading = ++this.#readings;
    const timeline = await get(`/job/${part(job.id)}/timeline`, {}, this.signal);
    if (reading !== this.#readings) return;
    const { entries, run, continuedAt, rerun } = timeline;
    this.firstEntryAt = entries.flatMap((one) => one.startedAt ?? one.endedAt ?? []).sort()[0];
    this.#items = itemsOf(job, timeline, { signal: this.signal, reload: this.reload });
    this.#scale.hidden = entries.length === 0;
    // Otherwise the axis begins with the first row.
    const start = continuedAt ?? (run === 1 && entries.length > 0 ? job.createdAt : null);
    this.#startMs = start === null ? undefined : Date.parse(start);
    show(
      this.#foot,
      rerun ? `The job was rerun from the step "${rerun.step}" at ${clock(rerun.at)}. ` : run > 1 &&
        `This is run ${count(run)} of the job; the steps of earlier runs are not kept. `,
      entries.some(({ kind, startedAt }) => kind === "step" && startedAt === null) &&
        "Steps that an older version has run have only an end time: + is the time since the end of the row before.",
    );
    if (this.#items.length === 0) {
      return void show(this.#body, empty("No attempt yet", `Due ${clock(job.runAt)}`), this.#foot);
    }
    if (!this.#list.isConnected) show(this.#body, this.#axis, this.#list, this.#foot);
    keepingFocus(this.node, () => this.#draw());
  }

  #draw() {
    const isLong = this.#items.length >= FIRST_ROWS + LEFT_OUT_MIN + LAST_ROWS && !this.#showsAll;
    const shown = [...this.#items];
    const leftOut = isLong ? shown.splice(FIRST_ROWS, shown.length - FIRST_ROWS - LAST_ROWS) : [];
    const known = this.#rows;
    this.#rows = new Map();
    const nodes = shown.map((item) => {
      // A retry can begin a wait again that has ended.
      let id = item.id;
      while (this.#rows.has(id)) id += "\n";
      const row = known.get(id) ?? new Row(item);
      this.#rows.set(id, row);
      row.update(item);
      return row.node;
    });
    if (isLong) nodes.splice(FIRST_ROWS, 0, this.#gapFor(leftOut));
    const { children } = this.#list;
    if (nodes.length !== children.length || nodes.some((node, at) => node !== children[at])) {
      show(this.#list, nodes);
    }
    const heads = this.#heads();
    this.#enterAt(heads.find(({ tabIndex }) => tabIndex === 0) ?? heads[0]);
    this.#place();
  }

  /** @param {Item[]} leftOut */
  #gapFor(leftOut) {
    const failed = leftOut.filter(({ state }) => state === "failed").length;
    const label = `Show ${count(leftOut.length)} more` +
      (failed === 0 ? "" : `, of which ${count(failed)} failed`);
    const showAll = () => {
      this.#showsAll = true;
      this.#draw();
      this.#heads()[FIRST_ROWS].focus();
    };
    if (this.#gap.textContent !== label) show(this.#gap, button(label, showAll));
    return this.#gap;
  }

  #place() {
    const extents = extentsOf(this.#items, this.#startMs);
    const rows = [...this.#rows.values()];
    const moments = rows.flatMap(({ item }) => {
      const extent = extents.get(item);
      return extent ? [extent.fromMs, extent.toMs] : [];
    });
    const places = placesOf([...moments, ...this.#startMs === undefined ? [] : [this.#startMs]], {
      compressed: !this.#scale.hidden && this.#scale.value === "compressed",
    });
    for (const row of rows) row.place(extents.get(row.item) ?? null, places);
    const marks = marksOf(places).map(([ms, place], _, [[startMs]]) => {
      const mark = el("small", {}, ms === startMs ? "0" : span(ms - startMs));
      mark.style.left = `${place * 100}%`;
      return mark;
    });
    show(this.#axis, el("span", { class: "track" }, marks));
  }

  #heads() {
    return [...this.#rows.values()].map(({ head }) => head);
  }

  /**
   * Makes a row the one at which Tab stops.
   * @param {EventTarget | null} target
   */
  #enterAt(target) {
    const heads = this.#heads();
    if (!heads.some((head) => head === target)) return;
    for (const head of heads) head.tabIndex = head === target ? 0 : -1;
  }

  /** @param {KeyboardEvent} event */
  #move(event) {
    const heads = this.#heads();
    const at = heads.findIndex((head) => head === event.target);
    if (at === -1 || !(event.key in MOVES) || event.altKey || event.metaKey) return;
    event.preventDefault();
    heads[Math.max(0, Math.min(heads.length - 1, at + MOVES[event.key]))].focus();
  }
}

/**
 * Where the items lie that have any time.
 * @param {readonly Item[]} items
 * @param {number | undefined} startMs
 */
function extentsOf(items, startMs) {
  const nowMs = Date.now();
  /** @type {Map<Item, Extent>} */
  const extents = new Map();
  let beforeMs = startMs;
  for (const item of items) {
    const endMs = item.toMs ?? (item.isOpen ? nowMs : item.fromMs);
    if (endMs === null) continue;
    const fromMs = item.fromMs ?? Math.min(beforeMs ?? endMs, endMs);
    // The browser's clock may be behind the node's.
    extents.set(item, { fromMs, toMs: Math.max(fromMs, endMs), isGuess: item.fromMs === null });
    beforeMs = item.toMs ?? beforeMs;
  }
  return extents;
}
