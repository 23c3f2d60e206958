/**
 * Code: JSON and stack traces, coloured, with a button that copies them. Their text only becomes text nodes.
 * @module
 */
import { firstChars } from "../parts/cut.js";
import { button, copyButton, el, show } from "../parts/dom.js";
import { foldable, foldControls } from "./folds.js";

/** Later lines have no colours, which take several elements each. */
const COLOURED_LINES = 3_000;
const SHOWN_CHARS = 20_000;
/** The classes of a pattern's groups. A string may be cut off at the end. */
const JSON_TOKENS = {
  pattern: /("(?:[^"\\]|\\.)*"(?=:))|("(?:[^"\\]|\\.)*"?)|([-\w][-+.\w]*)/g,
  kinds: ["json-name", "json-text", "json-value"],
};
/** Frames of the runtime and of packages step back behind one's own. */
const STACK_TOKENS = {
  pattern: /^( +at .*(?:\bext:|\bnode:|node_modules).*)$/gm,
  kinds: ["muted"],
};

/**
 * A value as indented JSON. A text has no quotes, unless it could be taken for another value, as "42" could.
 * @param {unknown} value
 * @param {string} [label]
 */
export function code(value, label = "JSON") {
  return typeof value === "string" && !needsQuotes(value)
    ? plainText(value, label)
    : block(JSON.stringify(value, null, 2) ?? "", label, { isText: false });
}

/** @param {string} text */
function needsQuotes(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return text.trim() === "";
  }
}

/**
 * A text as it is.
 * @param {string} text
 * @param {string} label
 */
export function plainText(text, label) {
  return block(text, label, { isText: true });
}

/**
 * A long one is cut until somebody wants it whole.
 * @param {string} text
 * @param {string} label
 * @param {{isText: boolean}} options
 */
function block(text, label, { isText }) {
  const pre = el("pre", { tabindex: "0", role: "region", "aria-label": label });
  /** @param {string} line @param {number} at */
  const paint = (line, at) => at < COLOURED_LINES ? coloured(line, JSON_TOKENS) : line;
  /** @param {string} shown */
  const draw = (shown) =>
    show(pre, isText ? coloured(shown, STACK_TOKENS) : foldable(shown, paint));
  draw(firstChars(text, SHOWN_CHARS));
  const whole = button(`Show all ${text.length.toLocaleString("en")} characters`, () => {
    draw(text);
    pre.focus();
    whole.remove();
  });
  return el(
    "div",
    { class: "code" },
    pre,
    text.length > SHOWN_CHARS && whole,
    copyButton(text, "this text"),
    !isText && /.[[{]\n/.test(text) && foldControls(pre),
  );
}

/**
 * {@link code} for a page that is drawn again and again: an unchanged value stays folded as it was.
 * @returns {typeof code}
 */
export function keptCode() {
  /** @type {Map<string | undefined, {text: string, node: HTMLDivElement}>} */
  const kept = new Map();
  return (value, label) => {
    const text = JSON.stringify(value);
    const known = kept.get(label);
    if (known !== undefined && known.text === text) return known.node;
    const node = code(value, label);
    kept.set(label, { text, node });
    return node;
  };
}

/**
 * @param {string} text
 * @param {{pattern: RegExp, kinds: string[]}} tokens
 */
function coloured(text, { pattern, kinds }) {
  // Splitting gives what lies between two matches, and then each group.
  return text.split(pattern).map((piece, at) => {
    const kind = kinds[at % (kinds.length + 1) - 1];
    return piece && kind ? el("span", { class: kind }, piece) : piece;
  });
}
