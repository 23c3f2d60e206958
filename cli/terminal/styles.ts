/**
 * Styles: what a text looks like in a terminal: without signs that would control it, and with colour.
 * @module
 */

const ESCAPE = "\x1b";
/** Colours that programs have logged. */
const COLOUR = new RegExp(`${ESCAPE}\\[[\\d;]*m`, "g");
/** Control characters, and those that reverse the rest of a line. */
const CONTROL = /(?![\n\t])[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;
const BOLD = 1;
const STATES: ReadonlyMap<string, number> = new Map(
  Object.entries({
    31: "failed failing firing refused error dead",
    32: "completed ok active alive resolved delivered created fired ready",
    33: "retrying paused cancelled draining suspect changed misfired warning",
    36: "running",
  }).flatMap(([code, words]) => words.split(" ").map((word) => [word, Number(code)] as const)),
);
/** A table's header, or a section's title. */
const HEADING = /^(?:[A-Z][A-Z\d ]* {2}[A-Z][A-Z\d ]*|[A-Z][a-z ]+:)$/gm;
/** A word that is a whole cell. */
const CELL = /(?<=^| {2})[a-z]+(?= {2}|$)/gm;

/** `text` with control characters written as JSON writes them, so that no payload or error can steer a terminal. */
export function printable(text: string): string {
  return text.replace(COLOUR, "").replaceAll("\r\n", "\n")
    .replace(CONTROL, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** `text` with bold headings and coloured states; JSON stays as it is. */
export function coloured(text: string): string {
  if (text.startsWith("{")) return text;
  return text.replace(HEADING, (line) => styled(line, BOLD))
    .replace(CELL, (word) => styled(word, STATES.get(word)));
}

function styled(text: string, code: number | undefined): string {
  return code === undefined ? text : `${ESCAPE}[${code}m${text}${ESCAPE}[0m`;
}
