/**
 * WaitingRows: takes along the calls of `orrery.submit` that no node has turned into jobs yet.
 *
 * Only a running node knows the handlers' queues and retry rules, so the rows travel as they are, in carrier jobs
 * (sql_jobs/carrier.ts). A repeated copy adds those that were committed since.
 * @module
 */
import { findPages } from "../../runtime/actor/find_driver.ts";
import { shardOf } from "../../runtime/ids.ts";
import { carrierDraft, CARRIERS, rowsIn } from "../sql_jobs/carrier.ts";
import type { CopyOptions } from "./options.ts";

/** Returns how many rows wait in the source. */
export async function carryWaitingRows(
  { source: { inbox }, target, shards, clock }: CopyOptions,
): Promise<number> {
  if (inbox === undefined) return 0;
  // For each number of a row that is in the target already, its time: an earlier source had the same numbers.
  const carried = new Map<number, number>();
  let previous: string | null = null;
  for await (const page of findPages(target, CARRIERS)) {
    for (const carrier of page) {
      for (const { n, atMs } of rowsIn(carrier)) carried.set(n, atMs);
      previous = carrier.id;
    }
  }
  let count = 0;
  for (let rows = await inbox.read(0); rows.length > 0; rows = await inbox.read(rows.at(-1)!.n)) {
    const waiting = rows.filter(({ taken }) => !taken);
    count += waiting.length;
    const fresh = waiting.filter(({ n, atMs }) => carried.get(n) !== atMs);
    if (fresh.length === 0) continue;
    const draft = carrierDraft({ rows: fresh, previous, atMs: clock.wallMs() });
    await target.apply([{ kind: "insert", draft: { ...draft, shard: shardOf(draft.id, shards) } }]);
    previous = draft.id;
  }
  return count;
}
