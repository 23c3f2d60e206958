/**
 * Comparison: tells whether the target of a copy holds the source's records, or the first of them, in the same order.
 * @module
 */
import type { Snapshot } from "../../runtime/snapshot.ts";
import { isCarrier } from "../sql_jobs/carrier.ts";
import { countsOf, type Reader, recordsOf, talliesOf } from "./records.ts";

/** The two stores of a copy. */
export interface Pair {
  readonly source: Reader;
  readonly target: Reader;
}

/**
 * The first difference, for people; null if there is none. Unless the target must be `complete`, it may lack records at
 * the end. `compared` is called for each record.
 */
export async function firstDifference(
  { source, target }: Pair,
  { complete, compared }: { readonly complete: boolean; readonly compared: () => void },
): Promise<string | null> {
  const [wanted, present] = [await countsOf(source), await countsOf(target)];
  for (const kind of new Set([...present.keys(), ...(complete ? wanted.keys() : [])])) {
    const tallies = await talliesOf(source, kind);
    const originals = recordsOf(source, kind);
    for await (const copy of recordsOf(target, kind)) {
      const { value: original } = await originals.next();
      if (original) {
        if (!isSame(original, copy)) return `${copy.id} is not the same in the source`;
        compared();
      } else if (isCarrier(copy)) {
        tallies.set(copy.index.tally, (tallies.get(copy.index.tally) ?? 0) + 1);
      } else return `${copy.id} is not in the source`;
    }
    if (!complete) continue;
    const { value: missing } = await originals.next();
    if (missing) return `${missing.id} is not in the target`;
    const counted = await talliesOf(target, kind);
    for (const tally of new Set([...tallies.keys(), ...counted.keys()])) {
      const [one, other] = [tallies.get(tally) ?? 0, counted.get(tally) ?? 0];
      if (one !== other) return `the source counts ${one} of ${tally}, and the target ${other}`;
    }
  }
  return null;
}

function isSame(one: Snapshot, other: Snapshot): boolean {
  const [a, b] = [one.index, other.index];
  return one.id === other.id && one.kind === other.kind && one.version === other.version &&
    one.createdAtMs === other.createdAtMs && one.head === other.head && one.body === other.body &&
    a.wakeAtMs === b.wakeAtMs && a.expireAtMs === b.expireAtMs && a.lane === b.lane &&
    a.rank === b.rank && a.tally === b.tally && a.labels.length === b.labels.length &&
    a.labels.every((label) => b.labels.includes(label));
}
