/**
 * Row: one item of a timeline, with its bar. It opens to show its times and its result, and the rows of its children.
 * @module
 */
import { arrange, badge, el, show } from "../parts/dom.js";
import { clock, span } from "../parts/format.js";

/** @import { Below, Item } from "./items.js" */
/** @import { Level } from "./level.js" */

/**
 * Where an item lies, ms. `isGuess`: its start is not known, and `fromMs` is the end of what came before it.
 * @typedef {{fromMs: number, toMs: number, isGuess: boolean}} Extent
 */

/**
 * What is below a row.
 * @typedef {object} Branch
 * @property {HTMLElement} node
 * @property {Level} level
 * @property {(below: Below) => Promise<void>} load reads it; never rejects
 * @property {() => Promise<void> | void} refresh the same, if it is likely to change or was read long ago
 */

/**
 * What all levels share.
 * @typedef {object} Tree
 * @property {AbortSignal} signal
 * @property {() => unknown} reload reads the page's job again, after a row's command
 * @property {(change: () => unknown) => void} draw changes rows, and then places all bars anew
 * @property {(below: Below, depth: number) => Branch} branchFor
 */

/** Deeper levels have their number instead of more indentation. */
const INDENTS_MAX = 6;
/** What a screen reader says for the pattern of a bar. */
const ACTIVITIES = { working: "run time", waiting: "waiting time", unknown: "time" };

export class Row {
  node = el("li", {});
  head = el("button", { type: "button", class: "entry", tabindex: "-1", "aria-expanded": "false" });
  #track = el("span", { class: "track", "aria-hidden": "true" });
  #bar = el("i", {});
  #took = el("span", {});
  #note = el("p", { class: "entry-note" });
  #more = el("div", { class: "entry-more" });
  /** The details of a row with children, which would otherwise stand between it and them. */
  #fold = el("details", {});
  #summary = el("summary", {}, "Details");
  /** @type {{key: string, branch: Branch} | undefined} */
  #below;
  #shown = "";

  /**
   * @param {Item} item
   * @param {Tree} tree
   * @param {number} depth
   */
  constructor(item, tree, depth) {
    this.item = item;
    this.tree = tree;
    this.depth = depth;
    this.head.addEventListener("click", () => this.toggle());
    this.node.style.setProperty("--depth", String(Math.min(depth, INDENTS_MAX)));
  }

  get isExpanded() {
    return this.head.ariaExpanded === "true";
  }

  /** It is open or has the focus, so it must not be taken away. */
  get isInUse() {
    return this.isExpanded || this.node.contains(document.activeElement);
  }

  get openBranch() {
    return this.isExpanded ? this.#below?.branch : undefined;
  }

  toggle() {
    this.head.ariaExpanded = String(!this.isExpanded);
    this.tree.draw(() => this.#showMore());
  }

  /**
   * Shows the item as it is now. If it is unchanged, its folds stay.
   * @param {Item} item
   */
  update(item) {
    this.item = item;
    const source = JSON.stringify(item.source);
    if (source === this.#shown) return;
    this.#shown = source;
    const { kind, name, state, brief, fromMs, toMs, activity, below } = item;
    this.node.className = `${kind.toLowerCase()} ${state}`;
    this.node.classList.toggle("deepest", this.depth >= INDENTS_MAX);
    this.head.classList.toggle("parent", below !== undefined);
    const atMs = fromMs ?? toMs;
    const iso = atMs === null ? null : new Date(atMs).toISOString();
    show(
      this.head,
      el(
        "span",
        { class: "entry-name", title: name },
        [
          el("small", {}, kind),
          " ",
          this.depth > INDENTS_MAX &&
          [el("span", { class: "entry-level" }, `level ${this.depth + 1}`), " "],
          el("b", {}, name),
          " ",
          el("small", { class: "entry-brief" }, brief),
        ],
      ),
      state !== "" && badge(state),
      this.#track,
      el(
        "span",
        { class: "num" },
        iso !== null &&
          el(
            "span",
            { class: "unseen" },
            `${ACTIVITIES[item.parts?.length ? "unknown" : activity]} `,
          ),
        this.#took,
      ),
      el("small", { class: "entry-time", title: iso }, iso && clock(iso).slice(5)),
    );
    show(this.#note, item.note());
    this.#showMore();
  }

  /**
   * @param {Extent | null} extent null: it has no times
   * @param {ReadonlyMap<number, number>} places
   */
  place(extent, places) {
    this.#track.classList.toggle("unused", extent === null);
    if (extent === null) return void [show(this.#track), show(this.#took)];
    const { fromMs, toMs, isGuess } = extent;
    this.#bar.className = `is-${this.item.activity}${isGuess ? " guess" : ""}`;
    const parts = this.partsWithin(extent).map((part) =>
      placed(el("i", { class: `is-${part.activity}` }), part, places)
    );
    arrange(this.#track, placed(this.#bar, extent, places), parts);
    const hasEnd = this.item.isOpen || this.item.toMs !== null;
    const took = hasEnd ? (isGuess ? "+" : "") + span(toMs - fromMs) : "";
    if (this.#took.textContent !== took) this.#took.textContent = took;
  }

  /**
   * The parts of its bar that have a pattern of their own.
   * @param {Extent} extent
   */
  partsWithin({ toMs }) {
    return this.item.parts?.map((part) => ({ ...part, toMs: part.toMs ?? toMs })) ?? [];
  }

  #showMore() {
    const { below, commands, more } = this.item;
    const key = below && keyOf(below);
    if (this.#below?.key !== key) this.#below = undefined;
    if (!this.isExpanded) show(this.#more);
    else if (below === undefined || key === undefined) show(this.#more, more(), commands?.());
    else {
      const details = more();
      arrange(this.#fold, this.#summary, details);
      arrange(this.#more, commands?.(), details !== null && this.#fold);
      this.#below ??= { key, branch: this.tree.branchFor(below, this.depth + 1) };
      this.#below.branch.load(below);
    }
    arrange(this.node, this.head, this.#note, this.#more, this.openBranch?.node);
  }
}

/**
 * After a rerun or a continuation, a row of the same name has other children.
 * @param {Below} below
 */
function keyOf(below) {
  if ("jobId" in below) return below.jobId;
  return "fanOut" in below ? below.fanOut.idPrefix : "submitted";
}

/**
 * @param {HTMLElement} bar
 * @param {{fromMs: number, toMs: number}} times
 * @param {ReadonlyMap<number, number>} places
 */
function placed(bar, { fromMs, toMs }, places) {
  const [from, to] = [fromMs, toMs].map((ms) => (places.get(ms) ?? 0) * 100);
  // The least width is 4 px: the last bar must not lie outside.
  bar.style.left = `min(${from}%, 100% - 4px)`;
  bar.style.width = `${Math.max(0, to - from)}%`;
  return bar;
}
