/** What the store keeps of a purged job. */
import assert from "node:assert/strict";
import { STORED_KINDS } from "../../actors/features.ts";
import { JOB_KIND } from "../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../actors/job/messages.ts";
import { defineJob } from "../../mod.ts";
import { everyActor } from "../../node/doctor/every_actor.ts";
import { actorId } from "../../runtime/ids.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { protocolNode } from "../support/protocol_node.ts";

const MINUTE_MS = 60_000;
const FAR = { expires: "30d", sla: { cancelAfter: "30d", finishWithin: "20d" } } as const;

async function scene() {
  const work = defineJob({ name: "work", run: () => {} });
  const waits = defineJob({ name: "waits", run: (ctx) => ctx.waitFor("go") });
  const node = await protocolNode({}, [work, waits]);
  const { world, until } = node;
  const client = createClient({
    url: "http://localhost",
    fetch: (...asked) => until(Promise.resolve(world.gateway.fetch(new Request(...asked)))),
  });
  const records = async () => {
    // The history has only numbers.
    const all = Object.keys(STORED_KINDS).filter((kind) => kind !== "history").map((kind) =>
      Array.fromAsync(everyActor(world.store, kind))
    );
    return (await Promise.all(all)).flat().map(({ kind, id }) => `${kind} ${id}`);
  };
  return { ...node, client, records };
}

Deno.test("a quarter of an hour after a purge, the store has nothing of the jobs", async () => {
  const { client, ask, pass, records } = await scene();
  await ask("PUT /queue/ordered", { perKey: { ordered: true } });
  await pass(1_000);
  const before = await records();
  const displacing = { key: "d", onConflict: "keep", ifDelayed: "replace" } as const;
  const all = [
    {},
    { idempotencyKey: "mine" },
    { id: "far", ...FAR },
    { id: "changed", delay: "10d", ...FAR },
    { unique: { key: "a" } },
    { unique: { key: "b", window: "7d" }, ...FAR },
    { unique: { key: "c" }, id: "own", delay: "10d" },
    { unique: displacing, delay: "10d", ...FAR },
    { unique: displacing, delay: "11d", ...FAR },
    { debounce: { key: "f", wait: "1d" }, ...FAR },
    { throttle: { key: "g", every: "1m" } },
    { queue: "ordered", concurrencyKey: "h" },
    { queue: "ordered", concurrencyKey: "h", delay: "10d" },
  ] as const;
  for (const options of all) await client.submit("work", null, options);
  const waiting = await client.submit("waits", null, FAR);
  const signalled = await client.submit("waits", null, {
    unique: { key: "e" },
    signal: { name: "go" },
  });
  await ask("PATCH /job/changed", { delay: "12d" });
  await pass(1_000);
  assert.ok((await records()).filter((one) => one.startsWith("deadline")).length >= 8);
  await waiting.cancel();
  await waiting.purge();
  await signalled.purge();
  await ask("POST /jobs/cancel", { name: "work" });
  await ask("POST /jobs/purge", { name: "work" });
  assert.equal((await client.counts()).total, 0);
  await pass(15 * MINUTE_MS);
  assert.deepEqual(await records(), before);
});

Deno.test("a job that takes the id of a purged one keeps its deadline and its key", async () => {
  const { client, pass, job } = await scene();
  const held = { id: "held", unique: { key: "k", window: "1h" } };
  const late = { id: "late", expires: "13m" };
  const submit = () =>
    Promise.all([client.submit("work", null, held), client.submit("nobody", null, late)]);
  for (const first of await submit()) {
    await first.cancel().catch(() => {});
    await first.purge();
  }
  await submit();
  await pass(14 * MINUTE_MS);
  assert.equal((await job("late")).state, "cancelled");
  await assert.rejects(client.submit("work", null, { unique: held.unique }), { status: 409 });
});

Deno.test("nothing stays either if the purge breaks off after its commit", async () => {
  const { client, world, until, pass, records } = await scene();
  const before = await records();
  const all = [
    { delay: "10d", ...FAR },
    { delay: "10d", id: "own", unique: { key: "a" } },
    { delay: "10d", unique: { key: "b" } },
    { delay: "10d", id: "changed", expires: "30d" },
  ];
  for (const options of all) {
    const job = await client.submit("work", null, options);
    if (job.id === "changed") await job.update({ expires: null });
    await job.cancel();
    const ref = world.system.ref<JobMessage, JobReply>(JOB_KIND, actorId(job.id));
    await until(ref.ask({ kind: "purge" }));
  }
  await pass(15 * MINUTE_MS);
  assert.deepEqual(await records(), before);
});

Deno.test("nor if a job without deadlines has had the id of a purged one for a while", async () => {
  const { client, pass, records } = await scene();
  const before = await records();
  for (const options of [FAR, {}]) {
    const job = await client.submit("work", null, { id: "again", ...options });
    await pass(2 * MINUTE_MS);
    await job.purge();
  }
  await pass(15 * MINUTE_MS);
  assert.deepEqual(await records(), before);
});
