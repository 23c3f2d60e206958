/**
 * Shape: the form of a part of the API, and the comparison of a later one with an earlier one.
 *
 * A shape is a list of alternative words (`string 1..200 | null | nothing`), or has parts, with its own words under the
 * empty name. Values that users pass are in parentheses: an argument, a field of a request. Inside those it is reversed
 * again: a user's function receives its arguments.
 *
 * Intuition: later versions may require less of users, and return more to them.
 * @module
 */

/** Words, or parts by their names. */
export type Shape = string | { readonly [part: string]: Shape };

/** The word for something optional. */
export const NOTHING = "nothing";
/** The word for something without a known form. */
export const ANYTHING = "anything";
const BETWEEN = " | ";
const RANGE = /^(.*) (-?[\d.]*)\.\.([\d.]*)$/;

/** The words of a shape itself. */
export function wordsOf(shape: Shape): string[] {
  const text = typeof shape === "string" ? shape : shape[""] ?? "object";
  return (text as string).split(BETWEEN);
}

/** A shape of these words and parts. */
export function shapeOf(words: Iterable<string>, parts: Readonly<Record<string, Shape>> = {}) {
  const text = [...new Set(words)].sort().join(BETWEEN);
  const names = Object.keys(parts).sort();
  if (names.length === 0) return text;
  const own = text === "object" ? {} : { "": text };
  return { ...own, ...Object.fromEntries(names.map((name) => [name, parts[name] as Shape])) };
}

/** The parts of a shape, by their names. */
export function partsOf(shape: Shape): Readonly<Record<string, Shape>> {
  if (typeof shape === "string") return {};
  const { "": _, ...parts } = shape;
  return parts;
}

/** The same, but optional. */
export function optional(shape: Shape): Shape {
  return shapeOf([...wordsOf(shape), NOTHING], partsOf(shape));
}

/** The union of `shapes`. */
export function anyOf(shapes: readonly Shape[]): Shape {
  const parts: Record<string, Shape> = {};
  const formed = shapes.filter((one) => Object.keys(partsOf(one)).length > 0);
  for (const name of new Set(formed.flatMap((one) => Object.keys(partsOf(one))))) {
    const found = formed.flatMap((one) => partsOf(one)[name] ?? []);
    const all = found.length === 1 ? found[0] as Shape : anyOf(found);
    parts[name] = found.length === formed.length ? all : optional(all);
  }
  return shapeOf(shapes.flatMap(wordsOf), parts);
}

/** Whether a word is one value: `"a"`, `7`, `true`. */
function isValue(word: string): boolean {
  return /^("|-?\d|true$|false$)/.test(word);
}

/** The parts of `integer 1..9`; a missing bound is infinite. */
function readWord(word: string): readonly [kind: string, least: number, most: number] {
  const [, kind = word, least = "", most = ""] = RANGE.exec(word) ?? [];
  return [kind, least === "" ? -Infinity : +least, most === "" ? Infinity : +most];
}

/** The type of a word: `string` for `"a"`, `number` for `integer 1..9`. */
function kindOf(word: string): string {
  if (word.startsWith('"')) return "string";
  if (isValue(word)) return /^[tf]/.test(word) ? "boolean" : "number";
  const [kind] = readWord(word);
  return kind === "integer" ? "number" : kind;
}

/** Whether `now` allows every value that `then` allowed. */
function allows(now: string, then: string): boolean {
  if (now === then || now === ANYTHING) return true;
  if (isValue(now)) return false;
  if (isValue(then)) return kindOf(now) === kindOf(then);
  const [[kind, least, most], [kindThen, leastThen, mostThen]] = [readWord(now), readWord(then)];
  const isWider = kind === kindThen || kind === "number" && kindThen === "integer";
  return isWider && least <= leastThen && most >= mostThen;
}

function wordsLost(then: readonly string[], now: readonly string[], given: boolean): string[] {
  const was = (word: string) => `was ${word}, is ${now.join(BETWEEN)}`;
  if (given) return then.filter((word) => !now.some((one) => allows(one, word))).map(was);
  if (then.includes(ANYTHING)) return [];
  const kinds = new Set(now.map(kindOf));
  const gone = then.filter((word) =>
    isValue(word) ? !now.includes(word) && !now.includes(kindOf(word)) : !kinds.has(kindOf(word))
  ).filter((word) => word !== NOTHING && word !== "null");
  const known = new Set(then.map(kindOf));
  const come = now.filter((word) => !known.has(kindOf(word)));
  return [...gone.map(was), ...come.map((word) => `may now be ${word}`)];
}

/** The places of the fields that `now` has added to an object of `then`, and that are not optional. */
export function newlyRequired(then: Shape, now: Shape, place = ""): string[] {
  const before = partsOf(then);
  return Object.entries(partsOf(now)).flatMap(([name, part]) => {
    const under = place === "" ? name : `${place} › ${name}`;
    if (name in before) return newlyRequired(before[name]!, part, under);
    const isField = name !== "=" && wordsOf(then).some((word) => kindOf(word) === "object");
    return isField && !wordsOf(part).includes(NOTHING) ? [under] : [];
  });
}

/** The parts of `then` that `now` lacks, a line each, with its place. */
export function lost(then: Shape, now: Shape, place = "", given = false): string[] {
  const lines = wordsLost(wordsOf(then), wordsOf(now), given).map((what) => `${place}: ${what}`);
  if (wordsOf(now).includes(ANYTHING)) return lines;
  const [before, after] = [partsOf(then), partsOf(now)];
  const under = (name: string) => place === "" ? name : `${place} › ${name}`;
  const isGiven = (name: string) => name.startsWith("(") ? !given : given;
  for (const [name, part] of Object.entries(before)) {
    const there = after[name] ?? after["*"];
    if (there === undefined) lines.push(`${under(name)}: is gone`);
    else lines.push(...lost(part, there, under(name), isGiven(name)));
  }
  for (const [name, part] of Object.entries(after)) {
    // Nobody has to give the elements of a list that is newly allowed. If it is required, the words above say so.
    if (name in before || !isGiven(name) || name === "=" || name === "[]") continue;
    if (!wordsOf(part).some((word) => word === NOTHING || word === ANYTHING)) {
      lines.push(`${under(name)}: is new, and must be given`);
    }
  }
  return lines;
}
