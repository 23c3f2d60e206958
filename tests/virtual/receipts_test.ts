/** How long the receipts of items stay, for each sender, and who counts them. */
import assert from "node:assert/strict";
import { STORED_KINDS } from "../../actors/features.ts";
import { RECEIPT_KIND } from "../../actors/job/collect/receipts_driver.ts";
import { defineJob } from "../../mod.ts";
import { everyActor } from "../../node/doctor/every_actor.ts";
import { checkReceipts } from "../../node/doctor/receipts.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { newJobId } from "../../sdk/typescript/client/job_ids.ts";
import { type Json, protocolNode } from "../support/protocol_node.ts";

const MINUTE_MS = 60_000;

async function scene(config: Json = {}) {
  const got: unknown[] = [];
  const list = defineJob({
    name: "list",
    collect: { wait: "1s" },
    run: (_, items: unknown[]) => void got.push(...items),
  });
  const parent = defineJob({
    name: "parent",
    async run(ctx) {
      await ctx.submit("list", "plain");
      await ctx.submit("list", "with a key", { key: "k" });
      await ctx.step("first", () => ctx.submit("list", "in a step"));
      await ctx.step("last", () => null);
    },
  });
  const node = await protocolNode(config, [list, parent]);
  const { world, until, ask, pass } = node;
  const fetch = (request: Request) => until(Promise.resolve(world.gateway.fetch(request)));
  const post = async (job: Json, headers: Record<string, string> = {}) => {
    const answer = await fetch(
      new Request("http://localhost/job", {
        method: "POST",
        headers: { "content-type": "application/json", ...headers },
        body: JSON.stringify({ name: "list", payload: 1, ...job }),
      }),
    );
    return { status: answer.status, body: await answer.json() };
  };
  const client = createClient({
    url: "http://localhost",
    fetch: (input, init) => fetch(new Request(input, init)),
  });
  /** The records of lists, of their keys and of their items' receipts. */
  const traces = async () => {
    const all = Object.keys(STORED_KINDS).map((kind) =>
      Array.fromAsync(everyActor(world.store, kind))
    );
    return (await Promise.all(all)).flat().filter(({ id }) => /^c.{43}@/.test(id))
      .map(({ kind }) => kind);
  };
  const purge = async () => {
    await pass(5_000);
    await ask("POST /jobs/purge", { name: "list" });
  };
  return { ...node, got, post, client, traces, purge };
}

Deno.test("a client's items leave nothing a quarter of an hour after their lists' purge", async () => {
  const { client, got, traces, purge, pass } = await scene();
  await client.submit("list", 0, { collect: { key: "alone" } });
  await client.submitMany(
    Array.from({ length: 1_200 }, (_, payload) => ({ name: "list", payload })),
  );
  await purge();
  assert.equal(got.length, 1_201);
  assert.equal((await traces()).filter((kind) => kind === RECEIPT_KIND).length, 1_201);
  await pass(11 * MINUTE_MS);
  assert.deepEqual(await traces(), []);
});

Deno.test("so does a list that is cancelled long before its time, and purged alone", async () => {
  const { client, traces, ask, pass } = await scene();
  const { id } = await client.submit("list", 0, { collect: { wait: "1d" } });
  await ask(`DELETE /job/${id}`);
  await ask(`POST /job/${id}/purge`);
  await pass(11 * MINUTE_MS);
  assert.deepEqual(await traces(), []);
});

Deno.test("a purge takes no receipts of other lists, or of idempotency keys", async () => {
  const { post, got, ask, pass } = await scene();
  const [kept, key] = [{ id: newJobId() }, { "idempotency-key": "mine" }];
  await post(kept);
  await pass(5_000);
  const { body: { id } } = await post({ id: newJobId(), payload: 2 });
  await post({ payload: 3 }, key);
  await pass(5_000);
  await ask(`POST /job/${id}/purge`);
  await pass(30 * MINUTE_MS);
  assert.deepEqual([(await post(kept)).status, (await post({ payload: 3 }, key)).status], [
    200,
    200,
  ]);
  await pass(5_000);
  assert.deepEqual(got, [1, 2, 3]);
});

Deno.test("a client's retry never doubles an item of a purged list (collect.RB1, collect.RC1)", async () => {
  const { post, got, purge, pass } = await scene();
  const item = { id: newJobId() };
  await post(item);
  await purge();
  await pass(9 * MINUTE_MS);
  assert.equal((await post(item, { "retry-age": "546" })).status, 200);
  await pass(11 * MINUTE_MS);
  const late = await post(item, { "retry-age": "1206" });
  assert.deepEqual([late.status, late.body.repeatable], [504, false]);
  // Its first try came after the purge, and never arrived.
  assert.equal((await post({ id: newJobId(), payload: 2 }, { "retry-age": "900" })).status, 202);
  await pass(5_000);
  assert.deepEqual(got, [1, 2]);
});

Deno.test("the items of ctx.submit need no receipts after their relays, even for a rerun", async () => {
  const { submit, got, traces, purge, ask, pass, job } = await scene();
  const { id } = await submit({ name: "parent" });
  await purge();
  await pass(11 * MINUTE_MS);
  assert.deepEqual(await traces(), []);
  for (let reruns = 0; reruns < 2; reruns++) {
    await ask(`POST /job/${id}/retry`, { fromStep: "last" });
    await pass(5_000);
    assert.equal((await job(id)).state, "completed");
  }
  assert.deepEqual(got, ["plain", "with a key", "in a step"]);
});

Deno.test("receipts count for no quota, and orrery doctor tells what they take", async () => {
  const { post, ask, purge, world } = await scene({ namespaces: { default: { storageMiB: 1 } } });
  for (let round = 0; round < 4; round++) {
    const submissions = Array.from({ length: 900 }, (_, at) => ({
      job: { name: "list", payload: 1 },
      idempotencyKey: `${round}-${at}`,
    }));
    const { outcomes } = await ask<{ outcomes: { status: number }[] }>("POST /jobs/batch", {
      submissions,
    });
    assert.deepEqual([...new Set(outcomes.map(({ status }) => status))], [202]);
    await purge();
  }
  assert.equal((await post({ payload: "x".repeat(100_000) })).status, 202);
  const [finding] = await Array.fromAsync(checkReceipts(world.store));
  assert.match(finding!.message, /or of signals.*Those of signals stay .* even after a purge/);
  assert.match(finding!.message, /^3600 receipts .* about 1(\.4)? MiB.*queue default/);
});
