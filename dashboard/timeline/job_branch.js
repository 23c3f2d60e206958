/**
 * JobBranch: a child's own attempts, steps, waits and children, below its row.
 * @module
 */
import { get, part } from "../api.js";
import { el, show } from "../parts/dom.js";
import { stateOf } from "../parts/job_waits.js";
import { itemsOf, remarksOn } from "./items.js";
import { Level } from "./level.js";
import { isRefused, SELDOM_MS, whyUnread } from "./job_pages.js";

/** @import { Below } from "./items.js" */
/** @import { Tree } from "./row.js" */

export class JobBranch {
  #remark = el("p", { class: "entry-note", role: "status" }, "Loading…");
  #isSettled = false;
  #readAtMs = 0;
  /** Its parent waits for it, so it is still to come if it isn't there. */
  #isAwaited = false;
  /** The state in the row above it, if that is its parent's record and not the job's own. @type {string | undefined} */
  #recorded;
  #readings = 0;

  /**
   * @param {string} id
   * @param {Tree} tree
   * @param {number} depth
   */
  constructor(id, tree, depth) {
    this.id = id;
    this.tree = tree;
    this.level = new Level(tree, depth);
    this.node = el("div", { class: "branch" }, this.level.node, this.#remark);
  }

  /** @param {Below} below */
  load(below) {
    this.#isAwaited = "jobId" in below && below.isAwaited;
    this.#recorded = "jobId" in below ? below.recorded : undefined;
    return this.#read();
  }

  refresh() {
    if (!this.#isSettled || performance.now() - this.#readAtMs >= SELDOM_MS) return this.#read();
  }

  async #read() {
    const reading = ++this.#readings;
    this.#readAtMs = performance.now();
    const { signal } = this.tree;
    const reload = () => Promise.all([this.#read(), this.tree.reload()]);
    try {
      const job = await get(`/job/${part(this.id)}`, {}, signal);
      const timeline = await get(`/job/${part(this.id)}/timeline`, {}, signal);
      if (reading !== this.#readings) return;
      this.#isSettled = !this.#isAwaited && job.state === "completed";
      const items = itemsOf(job, timeline, { signal, reload });
      this.tree.draw(() => this.level.show(items));
      const differs = this.#recorded !== undefined && this.#recorded !== job.state;
      this.#say(
        [
          differs &&
          (this.#recorded === "failed" && job.state === "cancelled"
            ? "This job was cancelled, which its parent counts as a failure."
            : `This job's state is now ${stateOf(job)}.`),
          remarksOn(timeline) || items.length === 0 && "This job never started.",
        ].filter(Boolean).join(" "),
      );
    } catch (error) {
      if (signal.aborted || reading !== this.#readings) return;
      this.#isSettled = isRefused(error) && !(this.#isAwaited && error.status === 404);
      if (isRefused(error)) this.tree.draw(() => this.level.show([]));
      this.#say(whyUnread(error, { isAwaited: this.#isAwaited }));
    }
  }

  /** @param {string} text */
  #say(text) {
    if (this.#remark.textContent !== text) show(this.#remark, text || null);
  }
}
