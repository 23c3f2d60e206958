/**
 * Level: the rows of one job, or of one page of jobs, in the tree of a timeline.
 *
 * The middle of a long one is left out until it is asked for.
 * @module
 */
import { arrange, button, el, show } from "../parts/dom.js";
import { count } from "../parts/format.js";
import { Row } from "./row.js";

/** @import { Item } from "./items.js" */
/** @import { Extent, Tree } from "./row.js" */

/** Rows at the beginning and at the end of a long level; fewer than `LEFT_OUT_MIN` are not left out. */
const FIRST_ROWS = 10;
const LAST_ROWS = 30;
const LEFT_OUT_MIN = 10;

export class Level {
  node = el("ol", {});
  #gap = el("li", { class: "left-out" });
  /** @type {readonly Item[]} */
  #items = [];
  /** Those that are shown, by the ids of their items. @type {Map<string, Row>} */
  #rows = new Map();
  /** @type {number | undefined} */
  #startMs;
  #showsAll = false;

  /**
   * @param {Tree} tree
   * @param {number} depth 0 for the page's own job
   */
  constructor(tree, depth) {
    this.tree = tree;
    this.depth = depth;
  }

  get rows() {
    return [...this.#rows.values()];
  }

  /**
   * @param {readonly Item[]} items
   * @param {number} [startMs] when their job began, if that is known
   */
  show(items, startMs = undefined) {
    this.#items = items;
    this.#startMs = startMs;
    const isLong = items.length >= FIRST_ROWS + LEFT_OUT_MIN + LAST_ROWS && !this.#showsAll;
    const known = this.#rows;
    this.#rows = new Map();
    /** @type {Item[]} */
    const leftOut = [];
    /** @type {Map<string, number>} */
    const uses = new Map();
    const nodes = items.flatMap((item, at) => {
      // A retry can begin a wait again that has ended.
      uses.set(item.id, (uses.get(item.id) ?? 0) + 1);
      const id = `${uses.get(item.id)} ${item.id}`;
      const isInMiddle = isLong && at >= FIRST_ROWS && at < items.length - LAST_ROWS;
      if (isInMiddle && !known.get(id)?.isInUse) return leftOut.push(item) === 1 ? this.#gap : [];
      const row = known.get(id) ?? new Row(item, this.tree, this.depth);
      this.#rows.set(id, row);
      row.update(item);
      return row.node;
    });
    if (leftOut.length > 0) this.#labelGap(leftOut);
    arrange(this.node, nodes);
  }

  /**
   * The rows that can be seen, with those of the open ones, from top to bottom.
   * @param {number} nowMs
   * @returns {{row: Row, extent: Extent | null}[]}
   */
  layOut(nowMs) {
    const extents = extentsOf(this.#items, this.#startMs, nowMs);
    return this.rows.flatMap((row) => [
      { row, extent: extents.get(row.item) ?? null },
      ...row.openBranch?.level.layOut(nowMs) ?? [],
    ]);
  }

  /** Reads again what is open and may have changed, at any depth. */
  async refresh() {
    await Promise.all(this.rows.map(async ({ openBranch }) => {
      await openBranch?.refresh();
      await openBranch?.level.refresh();
    }));
  }

  /** @param {readonly Item[]} leftOut */
  #labelGap(leftOut) {
    const failed = leftOut.filter(({ state }) => state === "failed").length;
    const label = `Show ${count(leftOut.length)} more` +
      (failed === 0 ? "" : `, of which ${count(failed)} failed`);
    const showAll = () => {
      this.#showsAll = true;
      this.tree.draw(() => this.show(this.#items, this.#startMs));
      this.rows[FIRST_ROWS].head.focus();
    };
    if (this.#gap.textContent !== label) show(this.#gap, button(label, showAll));
  }
}

/**
 * Where the items lie that have any time.
 * @param {readonly Item[]} items
 * @param {number | undefined} startMs
 * @param {number} nowMs
 */
function extentsOf(items, startMs, nowMs) {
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
