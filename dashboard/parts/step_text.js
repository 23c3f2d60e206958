/**
 * StepText: the chunks of one step as text. Strings are joined, and every other value is a line of JSON.
 *
 * Intuition: the text is kept in blocks, and the browser lays out only those in view. Text is only ever added to the
 * last block, so megabytes stay quick, and a selection stays where it is.
 * @module
 */
import { firstChars } from "./cut.js";
import { el } from "./dom.js";

/** A block ends with the first line that ends after so many characters. */
const BLOCK_CHARS = 4_000;
/** A line that goes on beyond so many is broken. */
const BLOCK_CHARS_MAX = 16_000;
/** For the height of a block that has never been in view. */
const GUESSED_LINE_CHARS = 80;
/** Control characters other than tabs and the ends of lines. */
const CONTROLS = /[^\t\n\r -\uffff]/g;
const CONTROL_PICTURES = 0x2400;

export class StepText {
  /** @type {Text[]} */
  #blocks = [];
  #isBlockFull = true;
  #isInLine = false;

  /** @param {string} step */
  constructor(step) {
    this.node = el("div", { class: "stream-step" }, el("h3", {}, step));
  }

  /** All that is shown. */
  get text() {
    return this.#blocks.map(({ data }) => data).join("");
  }

  /** @param {readonly unknown[]} values */
  add(values) {
    let rest = values.map((value) => this.#textOf(value)).join("").replaceAll(CONTROLS, pictureOf);
    while (rest !== "") rest = this.#fillBlock(rest);
  }

  /** @param {unknown} value */
  #textOf(value) {
    const text = typeof value === "string"
      ? value
      : `${this.#isInLine ? "\n" : ""}${JSON.stringify(value)}\n`;
    if (text !== "") this.#isInLine = !text.endsWith("\n");
    return text;
  }

  /**
   * Returns what didn't fit.
   * @param {string} text
   */
  #fillBlock(text) {
    if (this.#isBlockFull) {
      this.#blocks.push(new Text());
      this.node.append(el("p", { dir: "auto" }, this.#blocks.at(-1)));
    }
    const block = this.#blocks[this.#blocks.length - 1];
    const end = endOfBlock(text, block.length);
    this.#isBlockFull = end !== null;
    block.appendData(text.slice(0, end ?? text.length));
    const lines = Math.max(block.data.split("\n").length - 1, block.length / GUESSED_LINE_CHARS);
    block.parentElement?.style.setProperty("--lines", String(Math.ceil(lines)));
    return text.slice(end ?? text.length);
  }
}

/**
 * Where in `text` a block ends that has `length` characters already; null if it takes all, and has room for more.
 * @param {string} text
 * @param {number} length
 */
function endOfBlock(text, length) {
  const room = Math.max(0, BLOCK_CHARS_MAX - length);
  const fitting = firstChars(text, room);
  const lineEnd = fitting.indexOf("\n", BLOCK_CHARS - length);
  if (lineEnd !== -1) return lineEnd + 1;
  if (text.length <= room) return null;
  // Between two words if there are any, and never between the halves of a character.
  return fitting.lastIndexOf(" ") + 1 || fitting.length;
}

/**
 * A browser shows nothing for most control characters, so an escape becomes ␛.
 * @param {string} control
 */
function pictureOf(control) {
  return String.fromCharCode(CONTROL_PICTURES + control.charCodeAt(0));
}
