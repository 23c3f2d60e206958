/** A unique job with an id of its own that reaches the store after its submitter has given up. */
import assert from "node:assert/strict";
import { decodeJob } from "../../actors/job/codec.ts";
import { specOf } from "../../actors/job/testing/samples.ts";
import { settleLateJob } from "../../actors/unique/late_job_driver.ts";
import { defineJob } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { actorId, IdMaker } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { BufferedFeed } from "../../services/events/buffered_feed.ts";
import { submitOne } from "../../services/jobs/submit/lists.ts";
import { UnorderedSubmissions } from "../../services/jobs/submit/submission.ts";
import { PLAIN_SUBMISSIONS, plainQueueCache } from "../../services/testing/wiring.ts";

const ID = actorId("late");
const unique = { key: "k" };

/** The key is reserved for the job, whose insert has timed out, or is slow. It takes effect with `arrive`. */
async function setup({ timesOut = true } = {}) {
  const runs: unknown[] = [];
  const handlers = [defineJob({ name: "work", run: (_, payload) => void runs.push(payload) })];
  const world = makeWorld({ handlers, config: {}, startMs: Date.parse("2027-01-01T00:00:00Z") });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const client = createClient({
    url: "http://localhost",
    fetch: (...asked) => time.fetch(new Request(...asked)),
  });
  await time.pass("1s");
  const system: ActorSystem = world.system;
  const createAll = system.createAll.bind(system);
  let insert = () => {};
  system.createAll = (drafts, done) => {
    if (drafts.every(({ id }) => id !== ID)) return createAll(drafts, done);
    system.createAll = createAll;
    insert = () => createAll(drafts, timesOut ? () => {} : done);
    if (timesOut) drafts.forEach((_, at) => done(at, new Error("timed out")));
  };
  const submissions = new UnorderedSubmissions({
    ...PLAIN_SUBMISSIONS,
    system,
    clock: world.clock,
    ids: new IdMaker((count) => crypto.getRandomValues(new Uint8Array(count))),
    feed: new BufferedFeed({ boot: "boot-1" }),
    queues: plainQueueCache(),
  });
  const gate = { mode: "unique", ...unique, windowMs: null, onConflict: "reject" } as const;
  const spec = specOf({ name: "work", payload: '"late"', runAtMs: time.nowMs });
  const submitted = submitOne(submissions, { spec, naming: { kind: "gated", gate, id: ID } });
  await Promise.all([timesOut && assert.rejects(submitted), time.pass("3s")]);
  const arrive = async () => {
    insert();
    await time.pass("1s");
  };
  return { client, time, system, store: world.store, runs, arrive, submitted };
}

Deno.test("a late job runs if no other has taken its key, which is then free again", async () => {
  for (const lateness of ["5s", "5m", "11m"]) {
    const { client, time, runs, arrive } = await setup();
    await time.pass(lateness);
    await arrive();
    await time.pass("11m");
    assert.deepEqual(runs, ["late"]);
    await client.submit("work", "next", { unique });
  }
});

Deno.test("a slow insert keeps its job, instead of deleting it and creating another", async () => {
  const { client, time, system, runs, arrive, submitted } = await setup({ timesOut: false });
  const reservedAtMs = time.nowMs;
  await time.pass("5s");
  await arrive();
  assert.equal((await submitted).kind, "accepted");
  assert.ok((await system.read(ID))!.createdAtMs < reservedAtMs);
  assert.deepEqual(runs, ["late"]);
  await client.submit("work", "next", { unique });
});

Deno.test("a late job is deleted if another has taken its key", async () => {
  const { client, time, runs, arrive } = await setup();
  await client.submit("work", "other", { unique });
  await arrive();
  await time.pass("15s");
  await assert.rejects(client.job(ID).get(), { status: 404 });
  assert.deepEqual(runs, ["other"]);
});

Deno.test("a job that is so late that its key is forgotten is deleted", async () => {
  const { client, time, store, runs, arrive } = await setup();
  await time.pass("1h");
  await store.sweep({ nowMs: time.nowMs, limit: 500 });
  await arrive();
  await time.pass("15s");
  await assert.rejects(client.job(ID).get(), { status: 404 });
  assert.deepEqual(runs, []);
});

Deno.test("a late job stays if a repetition gets it the key while it is being deleted", async () => {
  const { client, time, system, runs, arrive } = await setup();
  await client.submit("work", "other", { unique });
  await arrive();
  const stored = (await system.read(ID))!;
  assert.equal(decodeJob(stored).waiting, "key");
  const read = async (id: typeof ID) => {
    const found = await system.read(id);
    if (id === ID) return found;
    await assert.rejects(client.submit("work", "late", { id: ID, unique }), { status: 409 });
    return found;
  };
  await client.queues.put("default", { paused: true });
  await assert.rejects(settleLateJob({ read, ref: system.ref.bind(system) }, ID));
  await client.queues.put("default", { paused: false });
  await time.pass("11m");
  assert.deepEqual(runs, ["other", "late"]);
});
