/** In each store, a backlog's age is true behind many kept places, and reading it again passes only a few of them. */
import assert from "node:assert/strict";
import { startRedis } from "../../bench/harness/redis.ts";
import { draftOfState, JOB_KIND, newJob } from "../../actors/job/codec.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { actorId } from "../../runtime/ids.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { shardIn, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { DueJobs } from "../../services/backlogs/due_jobs.ts";
import { hasRedis } from "../../tools/redis.ts";
import { HANGS_AFTER_MS } from "../support/eventually.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";

const NOW_MS = Date.parse("2027-01-01T00:00:00Z");
const KEPT = 4_000;

/** A job that was created and became due so many seconds ago. */
function job(createdS: number, dueS: number, { isKept = false } = {}): JobState {
  const createdAtMs = NOW_MS - createdS * 1_000;
  return {
    ...newJob({ ...SPEC_DEFAULTS, name: "work", runAtMs: createdAtMs }, createdAtMs),
    runAtMs: NOW_MS - dueS * 1_000,
    ...(isKept && { place: { atMs: createdAtMs - 1, starts: 5 } }),
  };
}

async function check(url: string): Promise<void> {
  const options = { clock: systemClock, callMs: HANGS_AFTER_MS };
  const store = await openStore(url, { shards: SHARDS }, options);
  let [ids, searches] = [0, 0];
  const add = (...jobs: JobState[]) =>
    store.apply(jobs.map((one) => ({
      kind: "insert",
      draft: { ...draftOfState(one, actorId(`j${++ids}`)), shard: shardIn(`j${ids}`) },
    })));
  const counted = wrapStore(store, (op, work) => (searches += Number(op === "find"), work()));
  const due = new DueJobs({ clock: systemClock, store: counted, isOrdered: () => false });
  const ageS = async () => {
    searches = 0;
    const query = { tallies: await store.tallies(JOB_KIND), nowMs: NOW_MS, isWanted: () => true };
    return (NOW_MS - (await due.read(query)).get("default")!.oldestMs) / 1_000;
  };
  try {
    for (let at = 0; at < KEPT; at += 200) {
      await add(...Array(200).fill(job(900 - at / 200, 15, { isKept: true })));
    }
    assert.equal(await ageS(), 15);
    await add(job(100, 25, { isKept: true }));
    assert.equal(await ageS(), 25);
    await add(job(55, 55));
    assert.equal(await ageS(), 55);
    assert.ok(searches <= 5, `${searches} searches`);
    await add({ ...job(200, 70), state: "retrying" });
    assert.equal(await ageS(), 70);
    // It stands among those that were passed already.
    await add(job(890, 80));
    const ages = [await ageS(), await ageS(), await ageS(), await ageS(), await ageS()];
    assert.deepEqual(ages.slice(-2), [80, 80]);
  } finally {
    await store.close();
  }
}

Deno.test("the age behind kept places in SQLite", async () => {
  const folder = await Deno.makeTempDir();
  await check(`sqlite:${folder}/jobs.db`).finally(() => Deno.remove(folder, { recursive: true }));
});

Deno.test("the age behind kept places in Redis", { ignore: !await hasRedis() }, async () => {
  const server = (await startRedis())!;
  await check(`redis://127.0.0.1:${server.port}`).finally(() => server.stop());
});

Deno.test("the age behind kept places in PostgreSQL", { ignore: !HAS_POSTGRES }, async () => {
  await using server = await PostgresProcess.start();
  await check(server.url);
});

Deno.test("the age behind kept places in MongoDB", { ignore: !HAS_MONGODB }, async () => {
  await using server = await MongoProcess.start();
  await check(server.url);
});
