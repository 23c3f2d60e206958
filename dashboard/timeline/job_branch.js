/**
 * JobBranch: a child's own attempts, steps, waits and children, below its row.
 * @module
 */
import { get, part } from "../api.js";
import { el, show } from "../parts/dom.js";
import { undosLeft } from "../parts/job_waits.js";
import { itemsOf, remarksOn } from "./items.js";
import { Level } from "./level.js";
import { isRefused, whyUnread } from "./job_pages.js";

/** @import { Below } from "./items.js" */
/** @import { Tree } from "./row.js" */

export class JobBranch {
  #remark = el("p", { class: "entry-note", role: "status" }, "Loading…");
  #canChange = true;
  /** Its parent waits for it, so it is still to come if it isn't there. */
  #isAwaited = false;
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
    return this.#read();
  }

  refresh() {
    if (this.#canChange) return this.#read();
  }

  async #read() {
    const reading = ++this.#readings;
    const { signal } = this.tree;
    const reload = () => Promise.all([this.#read(), this.tree.reload()]);
    try {
      const job = await get(`/job/${part(this.id)}`, {}, signal);
      const timeline = await get(`/job/${part(this.id)}/timeline`, {}, signal);
      if (reading !== this.#readings) return;
      this.#canChange = this.#isAwaited || job.finishedAt === null || undosLeft(job) > 0;
      const items = itemsOf(job, timeline, { signal, reload });
      this.tree.draw(() => this.level.show(items));
      this.#say(remarksOn(timeline) || (items.length === 0 ? "This job never started." : ""));
    } catch (error) {
      if (signal.aborted || reading !== this.#readings) return;
      this.#canChange = !isRefused(error) || this.#isAwaited && error.status === 404;
      if (isRefused(error)) this.tree.draw(() => this.level.show([]));
      this.#say(whyUnread(error, { isAwaited: this.#isAwaited }));
    }
  }

  /** @param {string} text */
  #say(text) {
    if (this.#remark.textContent !== text) show(this.#remark, text || null);
  }
}
