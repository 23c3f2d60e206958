/**
 * Edits: what a user has changed in a form, put together with what others have changed since it was opened.
 *
 * Intuition: a three-way merge. Saving reads the thing again, and only the user's changes are applied to that. Where
 * both have changed one field, nothing is saved until the user has seen the other value.
 * @module
 */

/** @import { FormValue } from "./form.js" */

/** Objects that one field holds: parts of two of them make nothing that anybody has meant. */
const WHOLE = ["payload", "rate"];
/** Lists whose items have nothing to do with each other. */
const SETS = ["dates"];

/** @param {FormValue} one @param {FormValue} other */
export function isSame(one, other) {
  return JSON.stringify(one ?? null) === JSON.stringify(other ?? null);
}

/**
 * The names in `values`, if they are objects that change member by member.
 * @param {string} name
 * @param {...FormValue} values
 */
function membersOf(name, ...values) {
  const given = values.filter((one) => one !== undefined && one !== null);
  if (WHOLE.includes(name) || given.some((one) => one.constructor !== Object)) return null;
  return [...new Set(given.flatMap(Object.keys))];
}

/**
 * The members of `after` that differ from `before`, with null for those that are gone; undefined if none does.
 * @param {FormValue} before
 * @param {FormValue} after
 * @returns {FormValue}
 */
export function changesOf(before, after, name = "") {
  if (isSame(before, after)) return undefined;
  const members = membersOf(name, before, after);
  if (members === null) return after ?? null;
  return objectOf(members, (one) => changesOf(before?.[one], after?.[one], one));
}

/**
 * Without the members that have no value; undefined if that leaves nothing.
 * @param {string[]} names
 * @param {(name: string) => FormValue} valueOf
 */
function objectOf(names, valueOf) {
  const members = names.map((name) => [name, valueOf(name)]).filter(([, one]) => one !== undefined);
  return members.length === 0 ? undefined : Object.fromEntries(members);
}

/**
 * `opened` is the thing as the form got it, `shown` what the fields made of that, `typed` what they say now, and
 * `current` the thing as it is now.
 * @typedef {Record<"opened" | "shown" | "typed" | "current", FormValue>} Versions
 */

/**
 * The current thing with the user's changes, and the places where these replace somebody else's.
 * @param {Versions} versions
 */
export function merge(versions) {
  /** @type {{path: string, value: FormValue}[]} */
  const conflicts = [];
  /** @type {(versions: Versions, path: string[]) => FormValue} */
  const merged = ({ opened, shown, typed, current }, path) => {
    if (isSame(shown, typed)) return current;
    // The API leaves out most options that are off.
    if (isSame(opened, current) || isSame(typed, current ?? (typed === false ? false : null))) {
      return typed;
    }
    const name = path.at(-1) ?? "";
    if (SETS.includes(name)) {
      const [before, mine, theirs] = [shown, typed, current].map((list) => new Set(list));
      return [...theirs.difference(before.difference(mine)).union(mine.difference(before))];
    }
    const members = membersOf(name, opened, typed, current);
    if (members === null) {
      conflicts.push({ path: path.join("."), value: current ?? undefined });
      return typed;
    }
    return objectOf(members, (one) =>
      merged(
        {
          opened: opened?.[one],
          shown: shown?.[one],
          typed: typed?.[one],
          current: current?.[one],
        },
        [...path, one],
      ));
  };
  return { body: merged(versions, []) ?? {}, conflicts };
}

/**
 * The thing that is edited, from a list that was read again. Saving must not bring back one that was deleted.
 * @template {{name: string}} Thing
 * @param {string | undefined} name
 * @param {readonly Thing[]} all
 */
export function stillThere(name, all) {
  const found = all.find((one) => one.name === name);
  if (found === undefined) throw new Error(`${name} was deleted while you were editing.`);
  return found;
}
