/**
 * Code: JSON and stack traces, coloured, with a button that copies them. Their text only becomes text nodes.
 * @module
 */
import { button, copyButton, el, show } from "../parts/dom.js";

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
 * JSON as indented text, a text as it is; long ones are cut until somebody wants them whole.
 * @param {unknown} value
 * @param {string} [label]
 */
export function code(value, label = "JSON") {
  const isText = typeof value === "string";
  const text = isText ? value : JSON.stringify(value, null, 2) ?? "";
  const pre = el("pre", { tabindex: "0", role: "region", "aria-label": label });
  show(pre, coloured(text.slice(0, SHOWN_CHARS), isText ? STACK_TOKENS : JSON_TOKENS));
  const whole = button(`Show all ${text.length.toLocaleString("en")} characters`, () => {
    pre.append(text.slice(SHOWN_CHARS));
    whole.remove();
  });
  return el(
    "div",
    { class: "code" },
    pre,
    text.length > SHOWN_CHARS && whole,
    copyButton(text, "this text"),
  );
}

function coloured(text, { pattern, kinds }) {
  // Splitting gives what lies between two matches, and then each group.
  return text.split(pattern).map((piece, at) => {
    const kind = kinds[at % (kinds.length + 1) - 1];
    return piece && kind ? el("span", { class: kind }, piece) : piece;
  });
}
