/** Children of a tenant's jobs, with and without `perKey.inherit`. */
import assert from "node:assert/strict";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { draftOfQueue } from "../../actors/queue/behaviour.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { commandNode } from "../support/command_node.ts";
import { effects, fatal } from "../support/workflow_node.ts";

type Node = ReturnType<typeof commandNode>;

const ACME = { queue: "shop", concurrencyKey: "acme" };
const leaf = () => {};
const shopWith = (perKey: object) => ({ queues: { shop: { perKey } } });

/** The key of each job of `leaf`, by its payload. */
async function keysOf({ client }: Node) {
  const { jobs } = await client.jobs({ name: "leaf" });
  return Object.fromEntries(jobs.map(({ payload, concurrencyKey }) => [payload, concurrencyKey]));
}

/** Stores the queue without `perKey.inherit`, as 0.10.0 did when its limits were changed through the API. */
async function storeWithoutInherit({ world, nowMs, pass }: Node, name: string, limits: object) {
  const perKey = { ...UNLIMITED, ...limits };
  await world.system.create(draftOfQueue({ name, paused: false, ...UNLIMITED, perKey }, nowMs()));
  await pass("10s");
}

/** A fan-out that starts ten children a second, and the tenants of those that have run. */
function flood(config?: Record<string, unknown>) {
  const started: string[] = [];
  const node = commandNode({
    async main(ctx, [tenant, length]: [string, number]) {
      const items = Array.from({ length }, () => tenant);
      await ctx.callEach("mail", items, { concurrency: 10, delay: "1s" });
    },
    mail: (_, tenant: string) => void started.push(tenant),
  }, config);
  return { ...node, started };
}

Deno.test("calls, fan-outs, submissions and undos inherit the key, by their own queue's setting", async () => {
  const { effect } = effects();
  const node = commandNode({
    leaf,
    middle: (ctx) => ctx.call("leaf", "grandchild"),
    async main(ctx) {
      await ctx.call("leaf", "call");
      await ctx.call("middle", null);
      await ctx.callEach("leaf", ["item"], { sla: { startWithin: "1h" } });
      await ctx.call("leaf", "named", { concurrencyKey: "other" });
      await ctx.call("leaf", "declined", { inheritKey: false });
      await ctx.call("leaf", "elsewhere", { queue: "shop.plain" });
      await ctx.step("send", () => ctx.submit("leaf", "in a step"));
      await ctx.step("flaky", effect("flaky", 1));
      await ctx.submit("leaf", "own id", { id: "receipt" });
      await ctx.submit("leaf", "unique", { unique: { key: "u" } });
      await ctx.submit("leaf", "own id, declined", { id: "other", inheritKey: false });
    },
    async failing(ctx) {
      await ctx.step("book", () => "undo", { undo: "leaf" });
      throw fatal("declined");
    },
    outside: (ctx) => ctx.call("leaf", "from outside", { queue: "shop" }),
  }, { queues: { "shop.plain": { perKey: { inherit: false } } } });
  await node.client.submit("main", null, ACME);
  await node.client.submit("failing", null, ACME);
  await node.client.submit("outside", null, { ...ACME, queue: "shop.plain" });
  await node.pass("1m");
  const inheriting = ["call", "grandchild", "item", "in a step", "own id", "unique", "undo"];
  assert.deepEqual(await keysOf(node), {
    ...Object.fromEntries([...inheriting, "from outside"].map((what) => [what, "acme"])),
    "named": "other",
    "declined": null,
    "own id, declined": null,
    "elsewhere": null,
  });
});

Deno.test("a tenant's rate and pause hold for its fan-out", async () => {
  const { client, pass, started, orrery, log } = flood(
    shopWith({ rate: { limit: 2, per: "second" } }),
  );
  const acme = await client.submit("main", ["acme", 60], ACME);
  await pass("5s");
  assert.ok(started.length > 0 && started.length <= 10, `${started.length} have started`);
  await orrery("tenant pause acme");
  const before = started.length;
  await client.submit("main", ["zeta", 3], { ...ACME, concurrencyKey: "zeta" });
  await pass("1m");
  assert.deepEqual(started.slice(before), ["zeta", "zeta", "zeta"]);
  assert.match(await orrery("tenants --queue shop"), /\n11 +acme +shop/);
  await orrery("tenant resume acme");
  await acme.result();
  assert.deepEqual([started.length, await log(acme.id)], [63, []]);
});

Deno.test("turning inheritance on catches the rest of a fan-out", async () => {
  const { client, pass, started, orrery } = flood();
  await client.queues.put("shop", { perKey: { inherit: false } });
  await client.submit("main", ["acme", 200], ACME);
  await pass("2s");
  await orrery("tenant pause acme");
  const escaping = started.length;
  await pass("3s");
  assert.ok(started.length > escaping + 10);
  assert.match(await orrery("queue shop --inherit true"), /each key .*, inherited by child jobs/);
  const before = started.length;
  await pass("1m");
  assert.ok(started.length <= before + 10, "only children that existed have started");

  await orrery("queue shop --key-concurrency 3");
  assert.equal((await client.queues.get("shop")).perKey.inherit, true);
  assert.doesNotMatch(await orrery("queue shop --inherit false"), /inherited/);
});

Deno.test("without any settings of perKey, children inherit", async () => {
  for (const inherit of [true, false]) {
    const { client, pass } = flood(shopWith({ concurrency: 1, inherit }));
    await client.queues.put("shop", { perKey: null });
    await client.submit("main", ["acme", 1], ACME);
    await pass("10s");
    const { jobs } = await client.jobs({ name: "mail" });
    assert.equal(only(jobs).concurrencyKey, "acme");
  }
});

Deno.test("in a queue that 0.10.0 has stored, new jobs inherit the key, but change no order and no list", async () => {
  for (const ordered of [false, true]) {
    const lists: unknown[] = [];
    const node = commandNode({
      leaf,
      digest: { collect: { wait: "10s" }, run: (_: unknown, list: unknown) => lists.push(list) },
      async main(ctx) {
        await ctx.call("leaf", `call ${ctx.concurrencyKey}`);
        await ctx.submit("digest", ctx.concurrencyKey);
      },
      async actor(ctx, isNext) {
        if (isNext) return await ctx.waitFor("never");
        await ctx.submit("leaf", "submit");
        await ctx.continueAsNew(true);
      },
    });
    const { client, pass, count } = node;
    await storeWithoutInherit(node, "shop", { concurrency: 2, ...(ordered && { ordered }) });
    const { perKey, warnings } = await client.queues.get("shop");
    assert.deepEqual([perKey.inherit, warnings], [true, undefined]);
    for (const concurrencyKey of ["acme", "zeta"]) {
      await client.submit("main", null, { ...ACME, concurrencyKey });
      await pass("1s");
    }
    await client.submit("actor", null, ACME);
    await pass("1m");
    const keys = { "call acme": "acme", "call zeta": "zeta", submit: "acme" };
    assert.deepEqual([await keysOf(node), lists], [keys, [["acme", "zeta"]]]);
    assert.equal(await count({ name: "leaf", state: "completed" }), 3);
  }
});

Deno.test("with ordered keys, children run within their parent's turn, and submitted jobs take the last place", async () => {
  const done: unknown[] = [];
  const perKey = { ordered: true, concurrency: 1 };
  const node = commandNode({
    leaf: (_, what) => void done.push(what),
    async middle(ctx) {
      await ctx.call("leaf", "back in the first queue", { queue: "shop" });
      await ctx.call("leaf", "named", { concurrencyKey: "acme" });
    },
    async failing(ctx) {
      await ctx.step("book", () => "undo", { undo: "leaf" });
      throw fatal("declined");
    },
    async main(ctx) {
      await ctx.callEach("leaf", ["item"]);
      await ctx.call("middle", null, { queue: "shop.more" });
      await ctx.call("failing", null).catch(() => {});
      await ctx.submit("leaf", "submitted");
    },
  }, { queues: { "shop": { perKey }, "shop.more": { perKey } } });
  await node.client.submit("main", null, ACME);
  await node.client.submit("leaf", "second", { ...ACME, delay: "10s" });
  await node.pass("1m");
  const children = ["item", "back in the first queue", "named", "undo"];
  assert.deepEqual(done, [...children, "second", "submitted"]);
  assert.deepEqual(new Set(Object.values(await keysOf(node))), new Set(["acme"]));
});

Deno.test("a parent isn't blocked by its child when the queue is ordered later, but a child that is moved takes a place", async () => {
  const { client, pass, world, count } = commandNode({
    leaf,
    async main(ctx) {
      await Promise.all([ctx.call("leaf", null, { delay: "1h" }), ctx.sleep("1m")]);
    },
  });
  const [stays, loses] = [
    await client.submit("main", null, ACME),
    await client.submit("main", null, { ...ACME, concurrencyKey: "beta" }),
  ];
  await pass("1s");
  // The API refuses this while the queue has keyed jobs, but a node's settings can still do it.
  const settings = await world.jobs.queue("shop");
  await world.jobs.setQueue({ ...settings, perKey: { ...settings.perKey, ordered: true } });
  await client.submit("leaf", null, { ...ACME, concurrencyKey: "zeta", delay: "1d" });
  const { jobs: [moved] } = await client.jobs({ name: "leaf", concurrencyKey: "beta" });
  await client.job(moved!.id).update({ concurrencyKey: "zeta" });
  await pass("2h");
  assert.equal((await stays.get()).state, "completed");
  assert.equal((await client.job(moved!.id).get()).waiting?.reason, "key-order");
  await loses.result();
  assert.equal(await count({ state: "completed" }), 5);
});

Deno.test("the children of a worker that knows nothing of keys share their tenant's limit and turn", async () => {
  const { ask, workerOf } = await protocolNode(shopWith({ concurrency: 2 }));
  const worker = workerOf("old");
  const request = JSON.stringify({ name: "greet" });
  for (const concurrencyKey of ["acme", "zeta"]) {
    await ask("POST /job", { name: "greet", queue: "shop", concurrencyKey, id: concurrencyKey });
  }
  const turns = [1, 2, 3, 4, 5];
  const begin = turns.map((turn) => ({ kind: "call", name: "greet", turn, request, payload: "1" }));
  const awaited = turns.map((turn) => `call:${turn}:greet`);
  for (const parent of [only(await worker.poll()), only(await worker.poll())]) {
    await worker.report(parent, { kind: "waiting", known: 0, awaited, begin });
  }
  const children = [...await worker.poll(2), ...await worker.poll(10), ...await worker.poll(10)];
  const tenants = children.map(({ jobId }) => jobId.split("/")[0]);
  assert.notEqual(tenants[0], tenants[1]);
  assert.deepEqual(tenants.sort(), ["acme", "acme", "zeta", "zeta"]);
});

Deno.test("a handler's default key goes before the inherited one, without a warning", async () => {
  const { client, send, pass, log } = commandNode({
    main: (ctx, options: object) => ctx.submit("mail", null, options),
  });
  const worker = { id: "w", handlers: [{ name: "mail", concurrencyKey: "smtp" }] };
  const headers = { "content-type": "application/json" };
  await send("http://localhost/work", {
    method: "POST",
    headers,
    body: JSON.stringify({ worker }),
  });
  const plain = await client.submit("main", {}, ACME);
  const naming = await client.submit("main", { concurrencyKey: "other" }, ACME);
  await pass("1s");
  const { jobs } = await client.jobs({ name: "mail" });
  assert.deepEqual(jobs.map(({ concurrencyKey }) => concurrencyKey).sort(), ["other", "smtp"]);
  assert.deepEqual(await log(plain.id), []);
  assert.deepEqual(await log(naming.id), []);
});

Deno.test("children escape the limit of such a queue only if the file or the API turns inheritance off", async () => {
  for (const chooser of ["nobody", "file", "API"]) {
    const node = flood(chooser === "file" ? shopWith({ inherit: false }) : {});
    const { client, pass, log } = node;
    await storeWithoutInherit(node, "shop", { concurrency: 2 });
    if (chooser === "API") await client.queues.put("shop", { perKey: { inherit: false } });
    const { perKey } = await client.queues.put("shop", { concurrency: 50 });
    const { id } = await client.submit("main", ["acme", 1], ACME);
    await pass("10s");
    const { jobs } = await client.jobs({ name: "mail" });
    assert.deepEqual(
      [only(jobs).concurrencyKey, perKey.inherit, await log(id)],
      chooser === "nobody" ? ["acme", true, []] : [null, undefined, []],
      chooser,
    );
  }
});

Deno.test("a client's parentKey is inherited by the same settings, and takes no place in an order", async () => {
  const { ask, send, until, submit, job, workerOf } = await protocolNode({
    queues: { plain: { perKey: { inherit: false } }, ordered: { perKey: { ordered: true } } },
  }, [{ name: "mail", concurrencyKey: "smtp", run: leaf }]);
  const keyOf = async (id: string) => (await job(id) as { concurrencyKey?: string }).concurrencyKey;
  const keyWith = async (options: object) =>
    await keyOf((await submit({ name: "far", parentKey: "acme", ...options })).id);
  assert.equal(await keyWith({}), "acme");
  assert.equal(await keyWith({ collect: { wait: "1h" } }), "acme");
  assert.equal(await keyWith({ concurrencyKey: "own" }), "own");
  assert.equal(await keyWith({ name: "mail" }), "smtp");
  assert.equal(await keyWith({ queue: "plain" }), null);
  assert.equal(await keyWith({ unique: { key: "cart" }, signal: { name: "add" } }), null);
  const scheduled = { name: "far", parentKey: "acme", schedule: { every: "1d" } };
  assert.equal((await until(send("POST /job", scheduled))).status, 400);

  // Whoever has the key's turn may be waiting for them.
  await submit({ id: "parent", queue: "ordered", concurrencyKey: "acme" });
  const worker = workerOf("w");
  only(await worker.poll());
  const heir = { name: "greet", queue: "ordered", parentKey: "acme" };
  await submit({ id: "heir", ...heir });
  assert.equal(only(await worker.poll()).jobId, "heir");
  await ask("POST /flow", { id: "f", jobs: [{ key: "a", job: heir }] });
  assert.equal(only(await worker.poll()).jobId, "f/a");
  assert.deepEqual([await keyOf("heir"), await keyOf("f/a")], ["acme", "acme"]);
});

Deno.test("a request may be repeated with a parentKey that it didn't have", async () => {
  const { client } = commandNode({ leaf });
  const options = { idempotencyKey: "once" };
  const { id } = await client.submit("leaf", null, options);
  assert.equal((await client.submit("leaf", null, { ...options, parentKey: "acme" })).id, id);
});
