/**
 * Row: one item of a timeline, with its bar. It opens to show its times and its result.
 * @module
 */
import { badge, el, show } from "../parts/dom.js";
import { clock, span } from "../parts/format.js";

/** @import { Item } from "./items.js" */

/**
 * Where an item lies, ms. `isGuess`: its start is not known, and `fromMs` is the end of what came before it.
 * @typedef {{fromMs: number, toMs: number, isGuess: boolean}} Extent
 */

export class Row {
  node = el("li", {});
  head = el("button", { type: "button", class: "entry", tabindex: "-1", "aria-expanded": "false" });
  #bar = el("i", {});
  #took = el("span", { class: "num" });
  #note = el("p", { class: "entry-note" });
  #more = el("div", { class: "entry-more" });
  #shown = "";

  /** @param {Item} item */
  constructor(item) {
    this.item = item;
    this.head.addEventListener("click", () => {
      this.head.ariaExpanded = String(this.head.ariaExpanded === "false");
      this.#showMore();
    });
    this.node.append(this.head, this.#note, this.#more);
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
    const { kind, name, state, brief, fromMs, toMs } = item;
    this.node.className = `${kind.toLowerCase()} ${state}`;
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
          el("b", {}, name),
          " ",
          el("small", { class: "entry-brief" }, brief),
        ],
      ),
      badge(state),
      el("span", { class: "track", "aria-hidden": "true" }, this.#bar),
      this.#took,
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
    this.#bar.hidden = extent === null;
    if (extent === null) return void show(this.#took);
    const { fromMs, toMs, isGuess } = extent;
    const [from, to] = [fromMs, toMs].map((ms) => (places.get(ms) ?? 0) * 100);
    this.#bar.className = isGuess ? "guess" : "";
    // The least width is 4 px: the last bar must not lie outside.
    this.#bar.style.left = `min(${from}%, 100% - 4px)`;
    this.#bar.style.width = `${to - from}%`;
    const hasEnd = this.item.isOpen || this.item.toMs !== null;
    const took = hasEnd ? (isGuess ? "+" : "") + span(toMs - fromMs) : "";
    if (this.#took.textContent !== took) this.#took.textContent = took;
  }

  #showMore() {
    show(this.#more, this.head.ariaExpanded === "true" && this.item.more());
  }
}
