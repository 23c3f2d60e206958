/**
 * Tail: a box for text that grows. It follows the end until the reader scrolls up or selects something.
 * @module
 */
import { button, el } from "./dom.js";

/** Sizes are rounded, so the end may seem to be this far away, px. */
const END_PX = 2;

export class Tail {
  /** Holds the text. */
  content = el("div", {});
  #box = el("div", { class: "tail-box mono", tabindex: "0", onscroll: () => this.#scrolled() });
  #toEnd = button("Go to the end", () => this.#goToEnd(), { hidden: true });
  node = el("div", { class: "tail" }, this.#box, this.#toEnd);
  #follows = false;
  #lastTop = 0;

  /**
   * @param {{role: string, label: string}} name
   * @param {AbortSignal} signal
   */
  constructor({ role, label }, signal) {
    Object.assign(this.#box, { role, ariaLabel: label });
    this.#box.append(this.content);
    // It is called after the browser's own layout, so a thousand additions cost one.
    const sizes = new ResizeObserver(() => this.#resized());
    sizes.observe(this.content);
    signal.addEventListener("abort", () => sizes.disconnect());
  }

  /** More is to come, and a reader who sees the end will go on seeing it. Without this, the text is read from its start. */
  expectMore() {
    if (this.#isAtEnd()) this.#follow(true);
  }

  #resized() {
    const selection = getSelection();
    const isSelected = selection?.isCollapsed === false && this.#box.contains(selection.anchorNode);
    if (this.#follows && !isSelected) this.#box.scrollTop = this.#box.scrollHeight;
    this.#follow(this.#follows && this.#isAtEnd());
  }

  /** The text may have grown since this box scrolled itself, so only a move upwards is the reader's. */
  #scrolled() {
    const { scrollTop } = this.#box;
    if (scrollTop === this.#lastTop) return;
    this.#follow(this.#isAtEnd() || this.#follows && scrollTop > this.#lastTop);
  }

  #goToEnd() {
    getSelection()?.removeAllRanges();
    this.#box.focus({ preventScroll: true });
    this.#follows = true;
    this.#resized();
  }

  /** @param {boolean} follows */
  #follow(follows) {
    this.#follows = follows;
    this.#lastTop = this.#box.scrollTop;
    this.#box.classList.toggle("follows", follows);
    this.#toEnd.hidden = follows || this.#isAtEnd();
  }

  #isAtEnd() {
    const { scrollHeight, scrollTop, clientHeight } = this.#box;
    return scrollHeight - scrollTop - clientHeight <= END_PX;
  }
}
