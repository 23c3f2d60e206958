/** The rules about repetitions, items, purges and requests, in each real store. */
import assert from "node:assert/strict";
import { startRedis } from "../../bench/harness/redis.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { hasRedis } from "../../tools/redis.ts";
import { eventually } from "../support/eventually.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { Workspace } from "../support/workspace.ts";

async function check(test: Deno.TestContext, store?: string): Promise<void> {
  await using workspace = await Workspace.create();
  const { url } = await workspace.start(store === undefined ? {} : { store });
  const client = createClient({ url });
  const post = async (path: string, job: object, ageS = 0) => {
    const headers = { "content-type": "application/json", "retry-age": String(ageS) };
    const answer = await fetch(url + path, { method: "POST", headers, body: JSON.stringify(job) });
    await answer.body?.cancel();
    return answer.status;
  };
  const stateOf = async (id: string) => (await client.job(id).get()).state;

  await test.step("neither a repetition nor a late first try creates a purged job again", async () => {
    const job = { name: "echo", id: "once" };
    assert.equal(await post("/job", job, 1), 202);
    await client.job("once").result();
    await client.job("once").purge();
    assert.deepEqual([await post("/job", job, 2), await post("/job", job)], [504, 503]);
    await assert.rejects(client.job("once").get(), { status: 404 });
    assert.equal(await (await client.submit("echo", "new", { id: "once" })).result(), "new");
  });

  await test.step("a purge by a tag takes exactly the items that have it", async () => {
    const add = (user: string, idempotencyKey: string) =>
      client.submit("echo", user, { tags: [user], idempotencyKey, collect: { wait: "1h" } });
    const [ann, bob] = [await add("ann", "a"), await add("bob", "b")];
    await add("bob", "b");
    await client.matching({ tag: "ann", queued: true }).apply("purge");
    await assert.rejects(ann.get(), { status: 404 });
    assert.deepEqual((await bob.get()).payload, ["bob"]);
  });

  await test.step("the purge of a parent cancels its dependent", async () => {
    const jobs = [
      { key: "charge", jobId: "charge", job: { name: "echo", delay: "1h" } },
      { key: "ship", jobId: "ship", job: { name: "echo" }, dependsOn: ["charge"] },
    ];
    await client.flows.submit({ upfront: true, jobs });
    await eventually(() => stateOf("ship").catch(() => undefined), { what: "the jobs exist" });
    await client.job("charge").cancel();
    await client.job("charge").purge();
    assert.equal(await stateOf("ship"), "cancelled");
  });

  await test.step("a submission that can't be obeyed creates nothing", async () => {
    const unique = { key: "k", onConflict: "keep" };
    const statuses = [
      await post("/job?dryRun=true", { name: "refused" }),
      await post("/job", { name: "echo", id: "holder", delay: "1h", unique }),
      await post("/job", { name: "refused", unique }),
    ];
    assert.deepEqual(statuses, [400, 202, 409]);
    assert.deepEqual((await client.jobs({ name: "refused" })).jobs, []);
  });
}

Deno.test("the rules of jobs in SQLite", (test) => check(test));

Deno.test("the rules of jobs in Redis", { ignore: !await hasRedis() }, async (test) => {
  const server = (await startRedis())!;
  await check(test, `redis://127.0.0.1:${server.port}`).finally(() => server.stop());
});

Deno.test("the rules of jobs in PostgreSQL", { ignore: !HAS_POSTGRES }, async (test) => {
  await using server = await PostgresProcess.start();
  await check(test, server.url);
});

Deno.test("the rules of jobs in MongoDB", { ignore: !HAS_MONGODB }, async (test) => {
  await using server = await MongoProcess.start();
  await check(test, server.url);
});
