import assert from "node:assert/strict";
import { decodeJob, draftOfJob, encodeJob } from "../../actors/job/codec.ts";
import { NO_WAITS } from "../../actors/job/waits/state.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { Fault } from "../../runtime/fault.ts";
import { actorId, type ShardId, shardOf } from "../../runtime/ids.ts";
import type { InboxRow } from "../../runtime/store/inbox.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Insert, Store } from "../../runtime/store/port.ts";
import { append, ME, own, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { ReindexMarks } from "../../runtime/system/reindex_marks.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { CARRIERS, rowsIn } from "../sql_jobs/carrier.ts";
import { copyStore } from "./copy_store.ts";
import type { CopyOptions } from "./options.ts";

const JOBS = 600;
const LOG = { id: actorId("job-7"), stream: "log", after: 0, limit: 1_000 };
const empty = () => new MemoryStore(clock, { shards: SHARDS });

function job(name: string, version = 1): Insert {
  const id = actorId(name);
  const draft = draftOfJob({ ...SPEC_DEFAULTS, name: "mail", runAtMs: 5 }, { id, nowMs: 5 });
  return { kind: "insert", draft: { ...draft, shard: shardOf(id, SHARDS) }, version };
}

/** Two batches of jobs, whose ids don't sort by age. One has a log that has dropped its first 1,500 lines. */
async function filled(): Promise<Store> {
  const store = empty();
  await own(store);
  for (let n = JOBS; n > 0; n--) await store.apply([job(`job-${n}`, n === 7 ? 41 : 1)]);
  const lines = Array.from({ length: 2_500 }, (_, at) => `line ${at + 1} `.padEnd(600, "."));
  await store.apply([append("job-7", lines)]);
  await store.leave(ME);
  return store;
}

function copy(source: CopyOptions["source"], target: Store) {
  return copyStore({ source, target, shards: SHARDS, clock });
}

async function assertEqualStores(source: Store, target: Store): Promise<void> {
  const due = { lane: "job/default", untilMs: 10, limit: JOBS };
  assert.deepEqual(await target.dueInLane(due), await source.dueInLane(due));
  assert.deepEqual(await target.load([LOG.id]), await source.load([LOG.id]));
  assert.deepEqual(await target.journal(LOG), await source.journal(LOG));
  assert.deepEqual(await target.sessions(), []);
}

Deno.test("a copy keeps order, versions and line numbers, and only reads the source (copy.CP1)", async () => {
  const [source, target, calls] = [await filled(), empty(), new Set<string>()];
  const watched = wrapStore(source, (op, work) => (calls.add(op), work()));
  const report = await copy(watched, target);
  assert.deepEqual(report, { records: { job: JOBS }, journalLines: 1_000, sqlSubmissions: 0 });
  await assertEqualStores(source, target);
  assert.equal((await target.journal(LOG))[0]?.n, 1_501);
  assert.deepEqual([...calls].sort(), ["find", "journal", "sessions", "tallies"]);
});

Deno.test("a copy that was interrupted after any write is completed by the next", async () => {
  const source = await filled();
  for (let writesMax = 1, ended = false; !ended; writesMax++) {
    const target = empty();
    let writes = 0;
    const failing = wrapStore(target, async (op, work) => {
      const fault = new Fault("store.apply", "timeout", { message: "no answer" });
      if (op === "apply" && writes === writesMax) throw fault;
      const answer = await work();
      if (op === "apply" && ++writes === writesMax) throw fault;
      return answer;
    });
    ended = await copy(source, failing).then(() => true, () => false);
    assert.equal(ended, writes < writesMax);
    await copy(source, target);
    await assertEqualStores(source, target);
  }
});

Deno.test("a copy succeeds on a target that is too slow for large commits", async () => {
  const [source, target] = [await filled(), empty()];
  const slow: Store = {
    ...wrapStore(target, (_, work) => work()),
    apply: (writes) =>
      writes.length > 100
        ? Promise.reject(new Fault("store.apply", "unavailable", { message: "no answer" }))
        : target.apply(writes),
  };
  assert.deepEqual((await copy(source, slow)).records, { job: JOBS });
  await assertEqualStores(source, target);
});

Deno.test("a copy has the items and outcomes of a job's fan-outs", async () => {
  const [source, target] = [empty(), empty()];
  await own(source);
  const { draft } = job("parent");
  const waits = { ...NO_WAITS, itemPages: { "3f": 2 } };
  const stored = encodeJob({ ...decodeJob({ ...draft, version: 9 }), waits });
  await source.apply([{ kind: "insert", draft: { ...draft, ...stored }, version: 9 }]);
  const streams = ["items-3f-0", "items-3f-1", "outcomes-3f-0", "outcomes-3f-2"];
  await source.apply(streams.map((stream) => ({ ...append("parent", [stream]), stream })));
  await source.leave(ME);
  await copy(source, target);
  for (const stream of streams) {
    const lines = await target.journal({ ...LOG, id: draft.id, stream });
    assert.deepEqual(lines, [{ n: 1, text: stream }]);
  }
});

Deno.test("a copy refuses a target with other data, and writes nothing to it", async () => {
  const source = await filled();
  for (const other of [job("other"), job(`job-${JOBS}`, 2)]) {
    const target = empty();
    await target.apply([other]);
    await assert.rejects(copy(source, target), /the target holds other data/);
    assert.deepEqual([...(await target.tallies("job")).values()], [1]);
    assert.deepEqual(await target.fences(), []);
  }
});

Deno.test("a copy refuses stores on which a node runs", async () => {
  const running = empty();
  await running.renew(ME, { ttlMs: 60_000, opening: true });
  await assert.rejects(copy(running, empty()), /nodes are running on the source/);
  await assert.rejects(copy(empty(), running), /nodes are running on the target/);
});

Deno.test("a copy fails if the source changes meanwhile (copy.CP2)", async () => {
  const source = await filled();
  const target = wrapStore(empty(), async (op, work) => {
    if (op === "journal") await source.apply([job("late")]);
    return await work();
  });
  await assert.rejects(copy(source, target), /the stores differ \(late is not in the target\)/);
});

Deno.test("a repeated copy adds the calls of orrery.submit that were committed since", async () => {
  const row = (n: number): InboxRow => ({
    ...{ n, id: `s${n}`, request: `{"name":"mail"}`, payload: "null", atMs: n },
    ...{ idempotencyKey: null, submitter: "app", namespaces: null, taken: false },
  });
  const [rows, target] = [[row(1), row(3)], empty()];
  const inbox = { read: (after: number) => Promise.resolve(rows.filter(({ n }) => n > after)) };
  const source = { ...wrapStore(await filled(), (_, work) => work()), inbox };
  assert.equal((await copy(source, target)).sqlSubmissions, 2);
  rows.splice(1, 0, row(2));
  assert.equal((await copy(source, target)).sqlSubmissions, 3);
  const { snapshots } = await target.find({ ...CARRIERS, order: "oldest", limit: 10 });
  assert.deepEqual(snapshots.map(rowsIn), [[row(1), row(3)], [row(2)]]);
});

Deno.test("a target on which a node has only been started counts as empty", async () => {
  const [source, target] = [await filled(), empty()];
  for (const [store, epoch] of [[source, 7], [target, 8]] as const) {
    const names = { kind: "installation", idPrefix: "mark-" };
    const marks = new ReindexMarks({
      ...names,
      clock,
      store,
      shards: SHARDS,
      epochOf: () => epoch,
    });
    await marks.renew(await marks.read([0 as ShardId]));
    assert.equal((await store.tallies(names.kind)).size, 1);
  }
  assert.deepEqual((await copy(source, target)).records, { job: JOBS });
  await assertEqualStores(source, target);
});
