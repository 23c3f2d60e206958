/**
 * NearestName: which name was probably meant by a misspelled one.
 * @module
 */

/** Of a longer name, so many characters may be wrong in one that is meant: one in three. */
const RIGHT_PER_WRONG = 3;

/** The one of `names` that `name` was probably to be; undefined when none is near. */
export function nearestName(name: string, names: readonly string[]): string | undefined {
  const wanted = normalizedName(name);
  let best: { readonly name: string; readonly wrong: number } | undefined;
  for (const one of names) {
    const known = normalizedName(one);
    const most = Math.max(wanted.length, one.length) / RIGHT_PER_WRONG;
    if (Math.abs(wanted.length - known.length) > most) continue;
    const wrong = editDistance(wanted, known);
    if (wrong <= most && wrong < (best?.wrong ?? Infinity)) best = { name: one, wrong };
  }
  return best?.name;
}

/** Without what is easily mixed up: capitals, and how words are joined. */
function normalizedName(name: string): string {
  return name.toLowerCase().replaceAll(/[^a-z0-9]/g, "");
}

/** Characters to insert, delete or replace until one is the other (Levenshtein). Cost: O(lengths' product). */
function editDistance(one: string, other: string): number {
  let row = Array.from({ length: other.length + 1 }, (_, at) => at);
  for (let at = 1; at <= one.length; at++) {
    const next = [at];
    for (let to = 1; to <= other.length; to++) {
      const replaced = (row[to - 1] ?? 0) + (one[at - 1] === other[to - 1] ? 0 : 1);
      next.push(Math.min(replaced, (row[to] ?? 0) + 1, (next[to - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[other.length] ?? 0;
}
