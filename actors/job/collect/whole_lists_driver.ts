/**
 * WholeLists: reads of a store that give each collected job with the tail of its list (additions.ts).
 *
 * Invariant: collect.W1. With these reads, a job's body has all the items that its version has. So nothing that reads
 * payloads needs to know about open lists.
 * @module
 */
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { FindQuery, Store } from "../../../runtime/store/port.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { decodeJob, encodeSpec, JOB_KIND } from "../codec.ts";
import { LABEL_TAIL } from "../stored/indexing.ts";
import { additionIn, ITEMS_STREAM } from "./additions.ts";
import { isOpen, withAddition } from "./list.ts";

export function readsOfWholeLists(store: Store): Pick<Store, "load" | "find"> {
  return {
    load: (ids, options) =>
      store.load(ids, options).then((found) =>
        found.some(hasTail) ? allWhole(store, found) : found
      ),
    async find(query) {
      const page = await store.find(query.text === undefined ? query : await hinted(store, query));
      if (!page.snapshots.some(hasTail)) return page;
      const snapshots = await allWhole(store, page.snapshots);
      return { ...page, snapshots: snapshots.filter((one) => one !== undefined) };
    },
  };
}

/** A read of the index alone has no head. */
function hasTail(snapshot: Snapshot | undefined): snapshot is Snapshot {
  return snapshot !== undefined && snapshot.head !== "" &&
    snapshot.index.labels.includes(LABEL_TAIL);
}

/** A store looks for a text in bodies only. So a search that may meet a tail goes without that hint. */
async function hinted(store: Store, query: FindQuery): Promise<FindQuery> {
  if (query.kind !== JOB_KIND) return query;
  const { text: _, ...unhinted } = query;
  const { cursor: _cursor, ...all } = unhinted;
  const labels = [LABEL_TAIL, ...query.labels];
  const tails = await store.find({ ...all, labels, limit: 1, indexOnly: true });
  return tails.snapshots.length === 0 && tails.cursor === null ? query : unhinted;
}

function allWhole(
  store: Store,
  found: readonly (Snapshot | undefined)[],
): Promise<(Snapshot | undefined)[]> {
  return Promise.all(found.map((one) => hasTail(one) ? wholeJob(store, one) : one));
}

/**
 * The job with its tail (collect.W1); undefined: it was deleted meanwhile. If lines are missing for good, its body is
 * empty, so that it counts as unreadable and doesn't run with a part of its items.
 */
async function wholeJob(store: Store, snapshot: Snapshot): Promise<Snapshot | undefined> {
  const job = ifReadable(() => decodeJob(snapshot));
  if (job?.tail === undefined || !isOpen(job.spec)) return snapshot;
  const { id, version } = snapshot;
  const after = job.spec.collect.open.lines;
  const limit = job.tail.lines - after;
  if (limit <= 0) return snapshot;
  const lines = await store.journal({ id, stream: ITEMS_STREAM, after, limit });
  if (lines.length === limit) {
    const addition = additionIn(lines.map(({ text }) => text));
    const spec = withAddition(job.spec, addition, job.tail.lines);
    return { ...snapshot, body: encodeSpec({ ...job, spec }) };
  }
  // The list has closed since, which deletes its journal.
  const [later] = await store.load([id]);
  if (later?.version === version) return { ...snapshot, body: "" };
  return later && await wholeJob(store, later);
}
