/**
 * Records: reads everything in a store in the order of its creation, a page of each kind at a time. Reindex marks are
 * left out: they are about the owners of that store's shards.
 * @module
 */
import { STORED_KINDS } from "../../actors/features.ts";
import { findPages } from "../../runtime/actor/find_driver.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { bytesOfDraft } from "../../runtime/store/batch.ts";
import type { Store } from "../../runtime/store/port.ts";
import { REINDEX_MARK } from "../../runtime/system/reindex_marks.ts";

/** The part of a store that reading needs. It can't write. */
export type Reader = Pick<Store, "find" | "tallies" | "journal" | "sessions">;

/** How many records of one kind have each tally. */
export async function talliesOf(store: Reader, kind: string): Promise<Map<string, number>> {
  const tallies = new Map(await store.tallies(kind));
  tallies.delete(REINDEX_MARK);
  return tallies;
}

/** How many records of each kind a store has; kinds without any are left out. */
export async function countsOf(store: Reader): Promise<ReadonlyMap<string, number>> {
  const counts = new Map<string, number>();
  for (const kind of Object.keys(STORED_KINDS)) {
    const count = (await talliesOf(store, kind)).values().reduce((sum, one) => sum + one, 0);
    if (count > 0) counts.set(kind, count);
  }
  return counts;
}

/** The records of one kind, oldest first. */
export async function* recordsOf(store: Reader, kind: string): AsyncGenerator<Snapshot, void> {
  for await (const page of findPages(store, { kind, labels: [] })) {
    yield* page.filter(({ index }) => index.tally !== REINDEX_MARK);
  }
}

/**
 * The records of `kinds`, each kind in its own order. Kinds are merged by time, because stores find records by their
 * time fastest when they were inserted in about that order.
 */
export async function* mergedRecords(
  store: Reader,
  kinds: Iterable<string>,
): AsyncGenerator<Snapshot, void> {
  const heads: { rest: AsyncGenerator<Snapshot, void>; first: Snapshot }[] = [];
  for (const kind of kinds) {
    const rest = recordsOf(store, kind);
    const { value: first } = await rest.next();
    if (first) heads.push({ rest, first });
  }
  while (heads.length > 0) {
    const oldest = heads.reduce((a, b) => b.first.createdAtMs < a.first.createdAtMs ? b : a);
    yield oldest.first;
    const { value } = await oldest.rest.next();
    if (value) oldest.first = value;
    else heads.splice(heads.indexOf(oldest), 1);
  }
}

/** `records` in batches of at most `countMax`, and of at most `bytesMax` unless a batch has only one. */
export async function* inBatches(
  records: AsyncIterable<Snapshot>,
  { countMax, bytesMax }: { readonly countMax: number; readonly bytesMax: number },
): AsyncGenerator<readonly Snapshot[]> {
  let [batch, bytes]: [Snapshot[], number] = [[], 0];
  for await (const record of records) {
    const size = bytesOfDraft(record);
    if (batch.length === countMax || batch.length > 0 && bytes + size > bytesMax) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(record);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
