/**
 * JsonPart: a part of JSON text that is kept verbatim instead of being parsed and written again.
 *
 * Intuition: a payload belongs to the user, down to its digits and a `12.50`. So its text is cut out before the rest is
 * parsed, at the same cost however many numbers it has. Only white space and needless escapes are removed.
 *
 * Invariant: json.T1. A part is valid JSON: the whole text is checked before a part is made.
 * @module
 */
import { parseAsWritten } from "./numbers.ts";
import { unitAt } from "../units.ts";
import { stringEnd, towardsBracket } from "./scan.ts";
import { assertJson, behindBlanks } from "./syntax.ts";

const BLANKS = /[ \t\n\r]+/g;
const BLANK_OR_ESCAPE = /[ \t\n\r\\]/;
/** A shorter array or object is parsed at little cost. */
const LONG_CHARS_MIN = 256;
const BEHIND_VALUE = /[ \t\n\r,\]}]|$/g;

/** A value as it was written. */
export class JsonPart {
  /** JSON in one line. */
  readonly text: string;

  constructor(written: string) {
    this.text = inOneLine(written);
  }

  /** Makes `JSON.stringify` write the same text. */
  toJSON(): unknown {
    return parseAsWritten(this.text);
  }
}

/**
 * Parses `text` as `JSON.parse` does, except that members with these `names` become {@link JsonPart}s, unless they lie
 * within one.
 */
export function parseWithParts(text: string, ...names: readonly string[]): unknown {
  assertJson(text); // (json.T1)
  return parseAround(cutMembers(text, names), names, (part) => new JsonPart(part));
}

/** The same, but only long arrays and objects become parts, which saves building their values. */
export function parseWithLongParts(text: string, ...names: readonly string[]): unknown {
  const isLong = (part: string) => part.length >= LONG_CHARS_MIN && "[{".includes(part[0]!);
  const cut = cutMembers(text, names);
  if (!cut.parts.some(isLong)) return JSON.parse(text);
  assertJson(text); // (json.T1)
  return parseAround(cut, names, (part) => isLong(part) ? new JsonPart(part) : JSON.parse(part));
}

/** Tells whether `text`, which may be invalid, has more than `max` commas outside of the members with these `names`. */
export function hasMoreCommas(text: string, max: number, names: readonly string[]): boolean {
  const keys = names.map((name) => JSON.stringify(name));
  let commas = 0;
  for (let at = 0; at < text.length && commas <= max; at++) {
    const unit = unitAt(text, at);
    if (unit === 0x2c) commas++;
    if (unit !== 0x22) continue;
    const isNamed = keys.some((key) => text.startsWith(key, at));
    at = stringEnd(text, at);
    const colon = behindBlanks(text, at + 1);
    if (isNamed && text[colon] === ":") at = valueEnd(text, behindBlanks(text, colon + 1)) - 1;
  }
  return commas > max;
}

function parseAround(
  { rest, parts }: ReturnType<typeof cutMembers>,
  names: readonly string[],
  read: (part: string) => unknown,
) {
  const value: unknown = JSON.parse(rest);
  // A reviver would take ten times as long.
  for (const open = [value]; parts.length > 0 && open.length > 0;) {
    const holder = open.pop();
    if (typeof holder !== "object" || holder === null) continue;
    for (const inner of Object.values(holder)) if (typeof inner === "object") open.push(inner);
    const members = holder as Record<string, unknown>;
    for (const name of names) {
      const part = typeof members[name] === "number" ? parts[members[name]] : undefined;
      if (part !== undefined) members[name] = read(part);
    }
  }
  return value;
}

/** Cuts the members with these `names` out of JSON, and puts the number of each in its place. */
function cutMembers(text: string, names: readonly string[]) {
  const keys = names.map((name) => JSON.stringify(name));
  const parts: string[] = [];
  let rest = "";
  let from = 0;
  for (let at = text.indexOf('"'); at !== -1; at = text.indexOf('"', at + 1)) {
    const end = stringEnd(text, at) + 1;
    const colon = behindBlanks(text, end);
    if (text[colon] !== ":" || !keys.includes(text.slice(at, end))) {
      at = end - 1;
      continue;
    }
    const start = behindBlanks(text, colon + 1);
    rest += text.slice(from, start) + parts.length;
    from = valueEnd(text, start);
    parts.push(text.slice(start, from));
    at = from - 1;
  }
  return { rest: rest + text.slice(from), parts };
}

/**
 * The texts of the items of a JSON array that is not empty, none of which is parsed or checked. Throws a `SyntaxError` where what stands
 * between them is not JSON.
 */
export function itemTexts(text: string): string[] {
  const items: string[] = [];
  let at = behindBlanks(text, 0);
  for (let before = "["; text[at] === before; before = ",") {
    const start = behindBlanks(text, at + 1);
    const end = valueEnd(text, start);
    items.push(text.slice(start, end));
    at = behindBlanks(text, end);
  }
  if (text[at] === "]" && behindBlanks(text, at + 1) === text.length) return items;
  throw new SyntaxError(`Expected ',' or ']' after array element in JSON at position ${at}`);
}

/** The end of the value that begins at `start`. */
function valueEnd(text: string, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length; at++) {
    const unit = unitAt(text, at);
    if (unit === 0x22) at = stringEnd(text, at);
    else if (unit === 0x7b || unit === 0x5b) depth++;
    else if (unit === 0x7d || unit === 0x5d) depth--;
    else if (depth === 0) {
      BEHIND_VALUE.lastIndex = at;
      return BEHIND_VALUE.exec(text)!.index;
    } else if (unit === 0x2c) at = towardsBracket(text, at) - 1;
    if (depth === 0) return at + 1;
  }
  return text.length;
}

/** Valid JSON without white space and needless escapes. */
export function inOneLine(written: string): string {
  if (!BLANK_OR_ESCAPE.test(written)) return written;
  let line = "";
  let from = 0;
  for (let at = written.indexOf('"'); at !== -1; at = written.indexOf('"', from)) {
    const end = stringEnd(written, at) + 1;
    const string = written.slice(at, end);
    line += written.slice(from, at).replace(BLANKS, "");
    line += string.includes("\\") ? JSON.stringify(JSON.parse(string)) : string;
    from = end;
  }
  return line + written.slice(from).replace(BLANKS, "");
}
