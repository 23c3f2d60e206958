/**
 * Suggestions: "did you mean", for commands, options and their values.
 * @module
 */
import { nearestName } from "../../runtime/nearest_name.ts";

/** What other programs call our words. */
const SYNONYMS: ReadonlyMap<string, readonly string[]> = new Map(Object.entries({
  ls: ["list"],
  jobs: ["list"],
  show: ["get"],
  describe: ["get"],
  enqueue: ["submit"],
  add: ["create", "submit"],
  rm: ["delete", "cancel"],
  remove: ["delete", "cancel"],
  edit: ["update", "change"],
  migrate: ["import"],
  status: ["state", "health"],
  start: ["dev"],
  serve: ["node"],
  server: ["node"],
  stats: ["counts"],
  since: ["from"],
  until: ["to"],
  tz: ["timezone"],
  retries: ["attempts"],
  waiting: ["pending"],
  delayed: ["scheduled"],
  active: ["running"],
}));

/** The one of `known` that `word` was probably to be. */
function meant(word: string, known: readonly string[]): string | undefined {
  const letters = (text: string) => [...text].sort().join("");
  return SYNONYMS.get(word)?.find((one) => known.includes(one)) ??
    known.find((one) => letters(one) === letters(word)) ?? nearestName(word, known) ??
    known.find((one) => word.length > 2 && one.startsWith(word));
}

/** A line to add to a message, or nothing; `prefix` goes before the suggestion. */
export function didYouMean(word: string, known: readonly string[], prefix = ""): string {
  const found = meant(word, known);
  return found === undefined ? "" : `\nDid you mean ${prefix}${found}?`;
}

/** The same for words that are none of the commands `names`. */
export function commandHint(
  [first = "", second = ""]: readonly string[],
  names: readonly string[],
): string {
  if (/^jobs?$/.test(first)) return didYouMean(second || "list", names);
  if (names.includes(`${second} ${first}`)) return `\nDid you mean ${second} ${first}?`;
  const group = meant(first, names.map((name) => name.split(" ")[0]!));
  if (group === undefined) return "";
  const verbs = names.filter((name) => name.startsWith(`${group} `))
    .map((name) => name.slice(group.length + 1));
  if (/^(list|ls)$/.test(second) && names.includes(`${group}s`)) return `\nDid you mean ${group}s?`;
  return didYouMean(second, verbs, `${group} `) ||
    (names.includes(group) ? `\nDid you mean ${group}?` : `\n${group} takes ${verbs.join(", ")}.`);
}
