/**
 * TimelineCard: a job's life along a time axis, a row for each attempt, step, wait and undo. The row of a child opens
 * to that child's rows, on the same axis.
 *
 * Arrow keys lead through the rows of all levels, and Tab past them.
 * @module
 */
import { get, part } from "../api.js";
import { card, el, empty, loading, select, show } from "../parts/dom.js";
import { keepingPlace } from "../parts/place.js";
import { clock, span } from "../parts/format.js";
import { marksOf, placesOf } from "./axis.js";
import { GroupBranch } from "./group_branch.js";
import { itemsOf, remarksOn } from "./items.js";
import { JobBranch } from "./job_branch.js";
import { Level } from "./level.js";

/** @import * as api from "../api_types.ts" */
/** @import { Row, Tree } from "./row.js" */

const GROW_MS = 1_000;
/** The page gets only the events of its own job, so open children are asked. */
const POLL_MS = 2_000;
const SCALES = [["compressed", "Long times compressed"], ["linear", "To scale"]];
const PATTERNS = [["working", "Running"], ["waiting", "Waiting"], [
  "unknown",
  "Both, or not known",
]];
/** @type {Record<string, number>} */
const MOVES = { ArrowUp: -1, ArrowDown: 1, PageUp: -10, PageDown: 10, Home: -1e6, End: 1e6 };

export class TimelineCard {
  #axis = el("div", { class: "entry timeline-axis", "aria-hidden": "true" });
  #legend = el(
    "p",
    { class: "timeline-legend", "aria-hidden": "true" },
    PATTERNS.map(([activity, label]) =>
      el("span", {}, el("span", { class: "track" }, el("i", { class: `is-${activity}` })), label)
    ),
  );
  #caveat = el(
    "p",
    { class: "muted timeline-foot" },
    "An attempt lasts until a node records its end, so its time includes any outage of the nodes or the store.",
  );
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
  /** @type {Tree} */
  #tree;
  #root;
  /** Those of all levels that can be seen, from top to bottom. @type {Row[]} */
  #rows = [];
  /** @type {number | undefined} */
  #startMs;
  #readings = 0;

  /**
   * @param {import("../app.js").Page} page
   * @param {() => unknown} reload reads the job again, after a row's command
   */
  constructor(page, reload) {
    this.#tree = {
      signal: page.signal,
      reload,
      draw: (change) => this.#draw(change),
      branchFor: (below, depth) =>
        "jobId" in below
          ? new JobBranch(below.jobId, this.#tree, depth)
          : new GroupBranch(below, this.#tree, depth),
    };
    this.#root = new Level(this.#tree, 0);
    this.#root.node.className = "timeline";
    this.#root.node.addEventListener("keydown", (event) => this.#move(event));
    this.#root.node.addEventListener("focusin", ({ target }) => this.#enterAt(target));
    page.every(GROW_MS, () => this.#rows.some(({ item }) => item.isOpen) && this.#place());
    page.every(POLL_MS, () => this.#root.refresh());
  }

  /** @param {api.Job} job */
  async load(job) {
    const reading = ++this.#readings;
    const timeline = await get(`/job/${part(job.id)}/timeline`, {}, this.#tree.signal);
    if (reading !== this.#readings) return;
    const { entries, run, continuedAt } = timeline;
    this.firstEntryAt = entries.flatMap((one) => one.startedAt ?? one.endedAt ?? []).sort()[0];
    const items = itemsOf(job, timeline, this.#tree);
    this.#scale.hidden = entries.length === 0 && job.submitted.length === 0;
    // Otherwise the axis begins with the first row.
    const start = continuedAt ?? (run === 1 && entries.length > 0 ? job.createdAt : null);
    this.#startMs = start === null ? undefined : Date.parse(start);
    show(this.#foot, remarksOn(timeline) || null);
    if (items.length === 0) {
      show(this.#body, empty("No attempt yet", `Due ${clock(job.runAt)}`), this.#foot);
    } else if (this.#root.node.parentNode === null) {
      show(this.#body, this.#axis, this.#root.node, this.#legend, this.#caveat, this.#foot);
    }
    this.#draw(() => this.#root.show(items, this.#startMs));
  }

  /** @param {() => unknown} change */
  #draw(change) {
    keepingPlace(this.node, change);
    this.#place();
    const heads = this.#rows.map(({ head }) => head);
    this.#enterAt(
      heads.find((head) => head === document.activeElement) ??
        heads.find(({ tabIndex }) => tabIndex === 0) ?? heads[0],
    );
  }

  #place() {
    const laidOut = this.#root.layOut(Date.now());
    this.#rows = laidOut.map(({ row }) => row);
    const moments = laidOut
      .flatMap(({ row, extent }) => extent ? [extent, ...row.partsWithin(extent)] : [])
      .flatMap(({ fromMs, toMs }) => [fromMs, toMs]);
    const places = placesOf([...moments, ...this.#startMs === undefined ? [] : [this.#startMs]], {
      compressed: !this.#scale.hidden && this.#scale.value === "compressed",
    });
    for (const { row, extent } of laidOut) row.place(extent, places);
    const marks = marksOf(places).map(([ms, place], _, [[startMs]]) => {
      const mark = el("small", {}, ms === startMs ? "0" : span(ms - startMs));
      mark.style.left = `${place * 100}%`;
      return mark;
    });
    show(this.#axis, el("span", { class: "track" }, marks));
  }

  /**
   * Makes a row the one at which Tab stops.
   * @param {EventTarget | null} target
   */
  #enterAt(target) {
    if (!this.#rows.some(({ head }) => head === target)) return;
    for (const { head } of this.#rows) head.tabIndex = head === target ? 0 : -1;
  }

  /** @param {KeyboardEvent} event */
  #move(event) {
    const rows = this.#rows;
    const at = rows.findIndex(({ head }) => head === event.target);
    if (at === -1 || event.altKey || event.metaKey) return;
    const row = rows[at];
    if (event.key in MOVES) {
      rows[Math.max(0, Math.min(rows.length - 1, at + MOVES[event.key]))].head.focus();
    } else if (event.key === "ArrowRight") {
      if (!row.isExpanded) row.toggle();
      else if (rows[at + 1]?.depth > row.depth) rows[at + 1].head.focus();
    } else if (event.key === "ArrowLeft") {
      if (row.isExpanded) row.toggle();
      else rows.slice(0, at).findLast(({ depth }) => depth < row.depth)?.head.focus();
    } else return;
    event.preventDefault();
  }
}
