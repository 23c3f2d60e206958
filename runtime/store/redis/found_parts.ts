/**
 * Found parts: merges the storage groups' answers to a search into one page.
 *
 * Intuition: actors of all groups are in one order, by serial and, where those are equal, by group. A position in it is
 * a cursor for all groups: each continues behind it. A page ends where the first group has stopped reading.
 * @module
 */
import type { Snapshot } from "../../snapshot.ts";
import type { FindQuery } from "../port.ts";

/** The answer of one group. */
export interface FoundPart {
  /** In the requested order. */
  readonly found: readonly { readonly serial: number; readonly snapshot: Snapshot }[];
  /** It has visited everything up to this serial; -1: all there is. */
  readonly reached: number;
}

/** A page of all groups; `reached`: the position up to which everything was visited, null: there is no more. */
export interface PlacedPage {
  readonly snapshots: readonly Snapshot[];
  readonly reached: number | null;
}

/** The serial behind which `group` of `groups` continues when everything up to `place` was visited. */
export function serialBehind(
  place: number,
  { group, groups, order }: Pick<FindQuery, "order"> & { group: number; groups: number },
): number {
  const serial = (place - group) / groups;
  return Math.max(0, order === "newest" ? Math.ceil(serial) : Math.floor(serial));
}

/** The page of `parts`, one for each group in the groups' order. */
export function pageOf(
  parts: readonly FoundPart[],
  { order, limit }: Pick<FindQuery, "order" | "limit">,
): PlacedPage {
  const sign = order === "newest" ? -1 : 1;
  const rankOf = (serial: number, group: number) => sign * (serial * parts.length + group);
  const horizon = Math.min(...parts.map(({ reached }, group) => {
    return reached < 0 ? Infinity : rankOf(reached, group);
  }));
  const within = parts
    .flatMap(({ found }, group) =>
      found.map((one) => ({ ...one, rank: rankOf(one.serial, group) }))
    )
    .filter(({ rank }) => rank <= horizon)
    .sort((one, other) => one.rank - other.rank);
  const page = within.slice(0, limit);
  const cut = page.length < within.length ? page.at(-1)?.rank : undefined;
  const reached = cut ?? horizon;
  return {
    snapshots: page.map(({ snapshot }) => snapshot),
    reached: reached === Infinity ? null : sign * reached,
  };
}

/** The counts of all groups, added up by name. */
export function summed(
  parts: readonly (readonly (readonly [string, number])[])[],
): ReadonlyMap<string, number> {
  const sums = new Map<string, number>();
  for (const [name, count] of parts.flat()) sums.set(name, (sums.get(name) ?? 0) + count);
  return sums;
}
