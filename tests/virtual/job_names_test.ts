/** Finding a job by its unique key, an id beside that key, and ids that are used again. */
import assert from "node:assert/strict";
import { createClient, type SubmitOptions } from "../../sdk/typescript/client.ts";
import { commandNode } from "../support/command_node.ts";
import { fatal } from "../support/workflow_node.ts";

const LATER = { delay: "1d" };
const unique = { key: "post 7/../ü" };

function setup(config?: Record<string, unknown>) {
  const ran: unknown[] = [];
  const node = commandNode({
    post: (_, payload) => void ran.push(payload),
    async slow(ctx, payload) {
      await ctx.sleep("1m");
      ran.push(payload);
    },
    declined: () => Promise.reject(fatal("no")),
    send: (ctx, options) => ctx.submit("post", "sent", options),
    steps: (ctx, payload) => ctx.step("one", () => payload),
  }, config);
  return { ...node, ran };
}

Deno.test("a job is found and cancelled by its unique key, which is then free", async () => {
  const { client, pass, ran } = setup();
  assert.equal(await client.findUnique(unique.key), null);
  assert.equal(await client.cancelUnique(unique.key), null);
  const { id } = await client.submit("post", 1, { unique, queue: "posts", ...LATER });
  const found = await client.findUnique(unique.key, { queue: "posts" });
  assert.deepEqual([found?.id, found?.uniqueKey], [id, unique.key]);
  assert.equal(await client.findUnique(unique.key, { queue: "other" }), null);
  assert.equal((await client.cancelUnique(unique.key))?.state, "cancelled");
  assert.equal(await client.findUnique(unique.key), null);

  await client.submit("post", 2, { unique: { ...unique, window: "1h" } });
  await pass("59m");
  assert.equal((await client.findUnique(unique.key))?.state, "completed");
  await assert.rejects(client.cancelUnique(unique.key), { status: 409 });
  await pass("2d");
  assert.equal(await client.findUnique(unique.key), null);
  assert.deepEqual(ran, [2]);
});

Deno.test("the command line finds and cancels by a unique key", async () => {
  const { orrery } = setup();
  assert.match(await orrery("submit post --id a --unique k --delay 1d"), /^0 a /);
  assert.match(await orrery("unique get k"), /^0 id +a\n/);
  assert.match(await orrery("unique cancel k"), /^0 a +cancelled/);
  assert.match(await orrery("unique get k"), /^[1-9] .*no job has the unique key k/);
});

Deno.test("a node without these routes is not taken to have no such job", async () => {
  const problem = { type: "urn:orrery:not-found", title: "Not found", status: 404, detail: "no" };
  const fetch = () => Promise.resolve(Response.json(problem, { status: 404 }));
  await assert.rejects(createClient({ url: "http://old", fetch }).findUnique("k"), { status: 404 });
});

Deno.test("a job has both an id and a unique key, and either refuses another job", async () => {
  const { client, pass, ran } = setup();
  const post = (payload: number, options: SubmitOptions) =>
    client.submit("post", payload, { ...LATER, ...options });
  assert.equal((await post(1, { id: "a", unique })).id, "a");
  await assert.rejects(post(2, { id: "b", unique }), /another job has this key: a/);
  await assert.rejects(post(3, { id: "a", unique: { key: "other" } }), /this id exists/);
  await assert.rejects(client.job("b").get(), { status: 404 });
  assert.equal(await client.findUnique("other"), null);
  assert.equal((await post(4, { id: "b", unique: { ...unique, onConflict: "keep" } })).id, "a");
  assert.equal((await post(5, { unique: { ...unique, onConflict: "replace" } })).id, "a");
  const many = await client.submitMany([
    { name: "post", payload: 6, id: "a", unique: { key: "third" } },
    { name: "post", payload: 7, id: "c", unique },
  ]);
  assert.deepEqual(many.map(({ kind }) => kind), ["exists", "refused"]);
  assert.equal((await client.findUnique(unique.key))?.id, "a");
  await pass("2d");
  await client.submit("post", 8, { id: "b", unique });
  await pass("100ms");
  assert.deepEqual(ran, [5, 8]);
});

Deno.test("a job with an id follows the holder of its key, and keeps its place in an ordered key", async () => {
  const { client, pass, ran } = setup({ queues: { inOrder: { perKey: { ordered: true } } } });
  const following = { unique: { ...unique, onConflict: "queue-one" } } as const;
  await client.submit("slow", 1, { id: "a", ...following });
  await pass("1s");
  await client.submit("post", 2, { id: "b", ...following });
  await pass("30s");
  assert.deepEqual(ran, []);
  await pass("1m");
  const ordered = { queue: "inOrder", concurrencyKey: "acme" };
  await client.submit("slow", 3, ordered);
  await client.submit("post", 4, { id: "c", unique, ...ordered });
  await client.submit("post", 5, ordered);
  await pass("2m");
  assert.deepEqual(ran, [1, 2, 3, 4, 5]);
});

Deno.test("a job with an id needs its key back for a retry, and a handler may submit one", async () => {
  const { client, pass, log } = setup();
  const failed = await client.submit("declined", null, { id: "a", unique });
  await client.submit("send", { id: "b", unique, ...LATER });
  await pass("1s");
  assert.equal((await client.findUnique(unique.key))?.id, "b");
  await assert.rejects(failed.retry(), /held by job b/);
  const second = await client.submit("send", { id: "c", unique });
  await pass("1s");
  assert.deepEqual(await log(second.id), ["c was not created: its unique key has b"]);
  await client.cancelUnique(unique.key);
  await failed.retry();
});

Deno.test("the id of a job that isn't kept is free at its end, without a sweep (submit.F1)", async () => {
  const { client } = setup();
  const ended = (id: string) => client.job(id).result();
  const retention = { completed: 0, failed: 0 };
  for (const options of [{}, { unique }, { expires: "1h" }]) {
    for (const n of [1, 2, 3]) {
      await client.submit("steps", n, { id: "a", retention, ...options });
      assert.equal(await ended("a"), n);
    }
  }
  await client.submit("post", 1, { id: "a", retention, ...LATER });
  await assert.rejects(client.submit("post", 2, { id: "a" }), { status: 409 });
  await client.job("a").cancel();
  await client.submit("steps", 4, { id: "a", retention: { completed: "5s" } });
  await ended("a");
  await assert.rejects(client.submit("post", 5, { id: "a" }), { status: 409 });
  assert.equal(await ended("a"), 4);
});

Deno.test("a key doesn't hold for another job that has got the id of its holder", async () => {
  const { client } = setup();
  await client.submit("post", 1, { id: "a", unique, retention: { failed: 0 }, ...LATER });
  await client.cancelUnique(unique.key);
  await client.submit("post", 2, { id: "a", ...LATER });
  assert.equal(await client.cancelUnique(unique.key), null);
  assert.equal((await client.submit("post", 3, { id: "b", unique })).id, "b");
});

Deno.test("a job that takes an id within the same millisecond submits jobs of its own (submit.F2)", async () => {
  const { client, pass, ran } = setup();
  for (const _ of [1, 2]) {
    await (await client.submit("send", {}, { id: "a", retention: { completed: 0 } })).result();
  }
  await pass("1s");
  assert.deepEqual(ran, ["sent", "sent"]);
});

Deno.test("a key doesn't release the job of another key that has got the id of its follower", async () => {
  const { client, pass, ran } = setup();
  const following = (id: string, key: string) =>
    ({ id, unique: { key, onConflict: "queue-one" }, retention: { failed: 0 } }) as const;
  await client.submit("slow", "first", following("a", "one"));
  await pass("30s");
  await client.submit("slow", "second", following("x", "two"));
  await pass("1s");
  await (await client.submit("post", "cancelled", following("b", "one"))).cancel();
  await client.submit("post", "third", following("b", "two"));
  await pass("5m");
  assert.deepEqual(ran, ["first", "second", "third"]);
});

Deno.test("a repeated request with an id and a key doesn't run a job that isn't kept again (submit.U2)", async () => {
  const { client, pass, ran, send } = setup();
  const job = { id: "a", unique, retention: { completed: 0 } };
  await (await client.submit("post", 1, job)).result();
  const repeat = async () => {
    const response = await send("http://localhost/job", {
      method: "POST",
      headers: { "content-type": "application/json", "retry-age": "1" },
      body: JSON.stringify({ name: "post", payload: 1, ...job }),
    });
    await response.body?.cancel();
    await pass("1s");
    return response.status;
  };
  assert.deepEqual([await repeat(), await repeat(), ran], [409, 504, [1]]);
});
