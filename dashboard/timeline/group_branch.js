/**
 * GroupBranch: the children of a fan-out, or the jobs that a job has submitted, a page at a time.
 * @module
 */
import { get, part } from "../api.js";
import { arrange, button, el, select, show } from "../parts/dom.js";
import { count } from "../parts/format.js";
import { jobItem } from "./job_item.js";
import {
  findChildren,
  idsFrom,
  isRefused,
  memberOf,
  PAGE_JOBS,
  SELDOM_MS,
  sizeOf,
  slowSecondsOf,
} from "./job_pages.js";
import { Level } from "./level.js";

/** @import * as api from "../api_types.ts" */
/** @import { Below } from "./items.js" */
/** @import { Failure, Filter, Group } from "./job_pages.js" */
/** @import { Tree } from "./row.js" */

const VIEWS = [
  ["all", "All"],
  ["failed", "Failed"],
  ["slow", "Slow"],
  ["running", "Running"],
  ["queued", "Waiting"],
  ["cancelled", "Cancelled"],
];

export class GroupBranch {
  #view = select(VIEWS, "all", {
    "aria-label": "Children to show",
    onchange: () => this.#choose(),
  });
  /** @type {HTMLInputElement} */
  #seconds = el("input", {
    type: "number",
    min: "0",
    step: "any",
    required: true,
    onchange: () => this.#seconds.reportValidity() && this.#turnTo(0),
  });
  #slow = el("label", {}, "Took at least ", this.#seconds, " seconds");
  /** @type {HTMLInputElement} */
  #index = el("input", {
    type: "number",
    min: "0",
    required: true,
    value: "0",
    onchange: () => this.#index.reportValidity() && this.#turnTo(this.#index.valueAsNumber),
  });
  #jump = el("label", {}, "From item ", this.#index);
  #again = button("Search again", () => this.#turnTo(0));
  #previous = button("Previous", () => this.#step(-1));
  #next = button("Next", () => this.#step(1));
  #told = el("span", { role: "status" }, "Loading…");
  #unsearched = el(
    "span",
    { class: "muted" },
    "A filter doesn't find children that were deleted, or that your key may not read. " +
      "It goes by a child's present state, which its parent's counts don't follow after a retry by hand.",
  );
  #uncounted = el(
    "span",
    { class: "muted" },
    "Slow leaves out a child's time before a retry or repair by hand, even that of steps which were kept, " +
      "and before it continued as new under a version older than 0.10.0. Look for such children under All.",
  );
  #tools = el("div", { class: "branch-tools" });
  /** The place of the page's first job among all, or among those that match. */
  #first = 0;
  /** With a filter: where each page begins, up to the next one. @type {(string | null)[]} */
  #cursors = [null];
  /** The jobs on the page, by their ids. @type {Map<string, api.Job | Failure>} */
  #jobs = new Map();
  /** Counts the changes of page and filter, so that late answers are dropped. */
  #turns = 0;
  #isSearching = false;
  #reading = Promise.resolve();
  #allReadAtMs = performance.now();

  /**
   * @param {Group} group
   * @param {Tree} tree
   * @param {number} depth
   */
  constructor(group, tree, depth) {
    this.group = group;
    this.tree = tree;
    this.level = new Level(tree, depth);
    this.node = el("div", { class: "branch" }, this.#tools, this.level.node);
  }

  /** @param {Below} below */
  async load(below) {
    if ("jobId" in below) return;
    // A retry of the parent begins failed children again.
    const failedOf = (/** @type {Group} */ group) => "fanOut" in group && group.fanOut.failed;
    const isRepaired = failedOf(below) < failedOf(this.group);
    const hasEnded = "fanOut" in below && below.fanOut.active === 0;
    this.group = below;
    // The counts of a running fan-out change all the time, and its page is refreshed anyway.
    if (this.#jobs.size === 0 || isRepaired || hasEnded) await this.#read({ all: true });
  }

  refresh() {
    return this.#read({ all: performance.now() - this.#allReadAtMs >= SELDOM_MS });
  }

  #choose() {
    if (this.#seconds.value === "") {
      const jobs = [...this.#jobs.values()].filter((one) => "state" in one);
      this.#seconds.value = String(slowSecondsOf(jobs));
    }
    this.#turnTo(0);
  }

  /** @param {1 | -1} direction */
  #step(direction) {
    if ((direction === 1 ? this.#next : this.#previous).ariaDisabled === "true") return;
    this.#turnTo(Math.max(0, this.#first + direction * PAGE_JOBS));
  }

  /** @param {number} first */
  async #turnTo(first) {
    const turn = ++this.#turns;
    const filter = this.#filter();
    this.#first = first;
    this.#index.value = String(first);
    this.#jobs = new Map();
    this.#isSearching = filter !== null;
    if (filter === null || !("fanOut" in this.group)) return this.refresh();
    const page = first / PAGE_JOBS;
    this.#cursors.length = page + 1;
    this.#draw();
    // Nothing is fetched for a row that has been closed.
    const isWanted = () => turn === this.#turns && this.node.isConnected;
    try {
      const { jobs, cursor } = await findChildren(this.group, {
        filter,
        cursor: this.#cursors[page],
        list: (query) => get("/jobs", query, this.tree.signal),
        isWanted,
      });
      if (turn !== this.#turns) return;
      this.#jobs = new Map(jobs.map((job) => [job.id, job]));
      if (cursor !== null) this.#cursors.push(cursor);
      this.#isSearching = false;
      this.#draw();
    } catch (error) {
      if (turn === this.#turns) show(this.#told, `The search has failed: ${error.message}`);
    }
  }

  /** @returns {Filter | null} */
  #filter() {
    const view = this.#view.value;
    if (view === "slow") {
      return { tookAtLeast: `${Math.round(Number(this.#seconds.value) * 1_000)}ms` };
    }
    if (view === "queued") return { queued: "true" };
    return view === "failed" || view === "running" || view === "cancelled" ? { state: view } : null;
  }

  /**
   * One reading follows the other, so that it needn't ask again for what that one has found.
   * @param {{all: boolean}} options
   */
  #read(options) {
    return this.#reading = this.#reading.then(() => this.#readPage(options));
  }

  /**
   * Reads the jobs of the page that are new or likely to change, or all. A filter's page keeps its jobs.
   * @param {{all: boolean}} options
   */
  async #readPage({ all }) {
    if (this.#isSearching || !this.node.isConnected) return;
    if (all) this.#allReadAtMs = performance.now();
    const turn = this.#turns;
    const ids = this.#filter() ? [...this.#jobs.keys()] : idsFrom(this.group, this.#first);
    const isAwaited = this.#isAwaited();
    const jobs = await Promise.all(ids.map(async (id) => {
      const known = this.#jobs.get(id);
      const isSettled = known !== undefined && !all &&
        ("state" in known ? known.state === "completed" : isRefused(known) && !isAwaited);
      const job = isSettled ? known : await get(`/job/${part(id)}`, {}, this.tree.signal)
        .catch((/** @type {Failure} */ error) => known && !isRefused(error) ? known : error);
      return /** @type {const} */ ([id, job]);
    }));
    if (turn !== this.#turns || this.tree.signal.aborted) return;
    this.#jobs = new Map(jobs);
    this.#draw();
  }

  #isAwaited() {
    return "fanOut" in this.group && this.group.fanOut.active > 0;
  }

  #draw() {
    const { group } = this;
    const isFiltered = this.#filter() !== null;
    const size = sizeOf(group);
    const isLong = size > PAGE_JOBS;
    const hasNext = isFiltered
      ? this.#cursors.length > this.#first / PAGE_JOBS + 1
      : this.#first + PAGE_JOBS < size;
    // A disabled button would lose the focus.
    this.#previous.ariaDisabled = String(this.#first === 0);
    this.#next.ariaDisabled = String(!hasNext);
    this.#index.max = String(size - 1);
    const told = this.#isSearching ? "Searching…" : this.#summary(isFiltered, hasNext);
    if (this.#told.textContent !== told) show(this.#told, told || null);
    const prefix = "fanOut" in group ? group.fanOut.idPrefix : null;
    const items = [...this.#jobs].map(([id, job]) =>
      jobItem(memberOf(group, job), { id, index: prefix && id.slice(prefix.length) })
    );
    this.tree.draw(() => {
      arrange(
        this.#tools,
        prefix !== null && isLong && [
          this.#view,
          this.#view.value === "slow" && this.#slow,
          isFiltered ? this.#again : this.#jump,
        ],
        (this.#first > 0 || hasNext) && [this.#previous, this.#next],
        this.#told,
        isFiltered && this.#unsearched,
        this.#view.value === "slow" && this.#uncounted,
      );
      this.level.show(items);
    });
  }

  /**
   * @param {boolean} isFiltered
   * @param {boolean} hasNext
   */
  #summary(isFiltered, hasNext) {
    const [shown, size] = [this.#jobs.size, sizeOf(this.group)];
    if (!isFiltered) {
      if (size === 0) return "No child has been created.";
      const soFar = "fanOut" in this.group && size < this.group.fanOut.total ? " created" : "";
      return size > PAGE_JOBS ? `${count(shown)} of ${count(size)}${soFar}` : "";
    }
    if (shown === 0 && !hasNext) return `No ${this.#first > 0 ? "other " : ""}child was found.`;
    if (this.#first === 0 && !hasNext) return `${count(shown)} found`;
    return `Page ${count(this.#first / PAGE_JOBS + 1)}`;
  }
}
