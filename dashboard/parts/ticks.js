/**
 * Ticks: rows of a table that can be ticked, and the bar with what can be done with them.
 * @module
 */
import { button, el, findAll, mustFind, refresh, show, table } from "./dom.js";
import { many } from "./format.js";

/** @import { Attributes } from "./dom.js" */

/** The ticks of one list; they outlast a new drawing of its rows. */
export class Ticks {
  /** Stays in sight while anything is ticked; it goes behind the list. */
  bar = el("div", {
    class: "tick-bar row",
    role: "group",
    "aria-label": "Selected rows",
    hidden: true,
    "data-needs": "write",
  });
  /** @type {Set<string>} */
  keys = new Set();
  /** @type {HTMLInputElement[]} */
  #boxes = [];
  #all = el("input");
  /** The key of the row that was clicked last. */
  #last = "";

  /**
   * @param {string} noun what a row is
   * @param {(keys: string[]) => import("./dom.js").Child} actions the buttons for these rows
   */
  constructor(noun, actions) {
    this.noun = noun;
    this.actions = actions;
  }

  /**
   * A table with a box before each row; `name` says which it is, where the key does not.
   * @param {string} caption
   * @param {import("./dom.js").Column[]} columns
   * @param {(import("./dom.js").Row & {key: string, name?: string})[]} rows
   */
  table(caption, columns, rows) {
    /** @param {string} name @param {Attributes} more */
    const box = (name, more) =>
      el("input", { type: "checkbox", "aria-label": `Select ${name}`, tabindex: "0", ...more });
    this.#all = box("all", { onclick: () => this.#set(this.#boxes, this.#all.checked) });
    this.#boxes = rows.map(({ key, name = key }, at) =>
      box(name, {
        value: key,
        checked: this.keys.has(key),
        onclick: (event) => this.#click(at, event),
      })
    );
    const node = table(
      caption,
      [{ label: "", kind: "tick bare" }, ...columns],
      rows.map((row, at) => ({ ...row, cells: [el("label", {}, this.#boxes[at]), ...row.cells] })),
    );
    show(
      mustFind("th", node),
      el("label", {}, this.#all, el("span", { class: "unseen" }, "Selected")),
    );
    for (const cell of findAll(".tick", node)) cell.dataset.needs = "write";
    this.#set([], false);
    return node;
  }

  /** Unticks all. */
  clear() {
    // The bar is about to go, and so may the rows.
    if (this.bar.matches(":focus-within")) this.bar.closest("main")?.focus({ preventScroll: true });
    this.#set(this.#boxes, false);
  }

  /**
   * With Shift, all rows since the last click.
   * @param {number} at
   * @param {MouseEvent} event
   */
  #click(at, { shiftKey }) {
    const last = this.#boxes.findIndex(({ value }) => value === this.#last);
    const from = shiftKey ? Math.max(0, last) : at;
    this.#last = this.#boxes[at].value;
    this.#set(
      this.#boxes.slice(Math.min(from, at), Math.max(from, at) + 1),
      this.#boxes[at].checked,
    );
  }

  /** @param {HTMLInputElement[]} boxes @param {boolean} checked */
  #set(boxes, checked) {
    for (const box of boxes) box.checked = checked;
    const keys = this.#boxes.filter((box) => box.checked).map(({ value }) => value);
    this.keys = new Set(keys);
    this.#all.checked = keys.length === this.#boxes.length;
    this.#all.indeterminate = keys.length > 0 && !this.#all.checked;
    this.bar.hidden = keys.length === 0;
    refresh(
      this.bar,
      keys.length > 0 && [
        el("b", { role: "status" }, `${many(keys.length, this.noun)} selected`),
        this.actions(keys),
        button("Clear selection", () => this.clear()),
      ],
    );
  }
}
