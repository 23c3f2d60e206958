/**
 * Folds: objects and arrays of indented JSON that can be closed. They work on its text, so numbers keep their digits.
 * @module
 */
import { el } from "../parts/dom.js";

/** @type {Record<string, number>} */
const MOVES = { ArrowLeft: -1, ArrowRight: 1 };

/**
 * `text`, which may be cut off anywhere, with a button at each inner opening bracket.
 * @param {string} text
 * @param {(line: string, at: number) => import("../parts/dom.js").Child} paint
 */
export function foldable(text, paint) {
  const open = [el("span", {})];
  const innermost = () => open[open.length - 1];
  text.split("\n").forEach((line, at, { length }) => {
    const content = line.trimStart();
    innermost().append((at > 0 ? "\n" : "") + " ".repeat(line.length - content.length));
    if (open.length > 1 && /^[\]}]/.test(content)) open.pop();
    const node = innermost().appendChild(el("span", {}, paint(content, at)));
    if (at === 0 || at === length - 1 || !/[[{]$/.test(content)) return;
    /** @type {HTMLButtonElement} */
    const toggle = el("button", {
      type: "button",
      class: "fold",
      tabindex: "-1",
      "aria-expanded": "true",
      "aria-label": `Contents of ${content.slice(0, -3) || "this item"}`,
      onclick: () => toggle.ariaExpanded = String(toggle.ariaExpanded === "false"),
    });
    open.push(el("span", {}));
    node.append(toggle, innermost());
  });
  return open[0];
}

/**
 * A button for all folds of `pre`. They may be thousands, so arrow keys lead through them and Tab past them.
 * @param {HTMLElement} pre
 */
export function foldControls(pre) {
  const folds = () => [...pre.querySelectorAll("button")];
  pre.addEventListener("keydown", (event) => {
    if (!(event.key in MOVES) || event.altKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    const seen = folds().filter((one) => one.offsetParent !== null);
    seen[seen.findIndex((one) => one === event.target) + MOVES[event.key]]?.focus();
  });
  const onclick = () => {
    const opens = all.textContent === "Unfold";
    for (const one of folds()) one.ariaExpanded = String(opens);
    all.textContent = opens ? "Fold" : "Unfold";
  };
  const all = el("button", { type: "button", class: "copy fold-all", onclick }, "Fold");
  return all;
}
