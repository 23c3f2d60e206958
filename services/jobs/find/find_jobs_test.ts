import assert from "node:assert/strict";
import { draftOfJob } from "../../../actors/job/codec.ts";
import { NOW_MS, specOf } from "../../../actors/job/testing/samples.ts";
import { actorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { findJobs } from "./find_jobs.ts";

/** Looks for `ids[*]=7` in five jobs, of which the last has it. */
async function search(numbers: number) {
  const snapshots = [0, 0, 0, 0, 7].map((last, at) => {
    const payload = JSON.stringify({ ids: [...Array(numbers).fill(1_000), last] });
    return draftOfJob(specOf({ payload }), { id: actorId(`j${at}`), nowMs: NOW_MS }) as Snapshot;
  });
  const none = () => Promise.resolve(new Map<string, number>());
  const find = () => Promise.resolve({ snapshots, cursor: null });
  let pauses = 0;
  const after = (_ms: number, fire: () => void) => {
    pauses++;
    queueMicrotask(fire);
    return { cancel() {} };
  };
  const where = [{ path: ["ids", null], value: "7", isText: false }];
  const query = { filter: { where }, order: "oldest", limit: 10 } as const;
  const page = await findJobs({ find, tallies: none, labelCounts: none }, query, {
    after,
    wallMs: () => 0,
  });
  return { ids: page.snapshots.map(({ id }) => id), pauses };
}

Deno.test("findJobs() lets other work go on between long payloads that it parses", async () => {
  assert.deepEqual(await search(30_000), { ids: ["j4"], pauses: 4 });
  assert.deepEqual(await search(10), { ids: ["j4"], pauses: 0 });
});
