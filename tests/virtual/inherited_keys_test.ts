/** Children of a tenant's jobs, with and without `perKey.inherit`. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import type { Client } from "../../sdk/typescript/client.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { commandNode } from "../support/command_node.ts";
import { effects, fatal } from "../support/workflow_node.ts";

const ACME = { queue: "shop", concurrencyKey: "acme" };
const leaf = () => {};
const shopWith = (perKey: object) => ({ queues: { shop: { perKey } } });

/** The key of each job of `leaf`, by its payload. */
async function keysOf({ client }: ReturnType<typeof commandNode>) {
  const { jobs } = await client.jobs({ name: "leaf" });
  return Object.fromEntries(jobs.map(({ payload, concurrencyKey }) => [payload, concurrencyKey]));
}

/** Stores the queue without `perKey.inherit`, as 0.10.0 did when its limits were changed through the API. */
async function storeWithoutInherit({ queues }: Client, queue: string, limits?: object) {
  const stored = await queues.put(queue, { perKey: null });
  return limits ? await queues.put(queue, limits) : stored;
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

Deno.test("the log says once that children escape a pause, and the setting catches the rest of the fan-out", async () => {
  const { client, pass, started, orrery, log } = flood();
  await storeWithoutInherit(client, "shop");
  const { id } = await client.submit("main", ["acme", 200], ACME);
  await pass("2s");
  assert.deepEqual(await log(id), [], "there is nothing to escape yet");
  await orrery("tenant pause acme");
  await pass("3s");
  assert.deepEqual(await log(id), [
    'this job creates jobs of mail without a concurrencyKey, so they escape the pause of its key "acme". ' +
    "To give them that key, set perKey.inherit on their queue: orrery queue shop --inherit true",
  ]);
  assert.match(await orrery("queue shop --inherit true"), /each key .*, inherited by child jobs/);
  const before = started.length;
  await pass("1m");
  assert.ok(started.length <= before + 10, "only children that existed have started");

  await orrery("queue shop --key-concurrency 3");
  assert.equal((await client.queues.get("shop")).perKey.inherit, true);
  assert.doesNotMatch(await orrery("queue shop --inherit false"), /inherited/);
});

Deno.test("each way to escape a limit is logged once, unless the handler has chosen a key", async () => {
  const runs = {
    calls: async (ctx: HandlerContext) => {
      for (const round of [1, 2]) await ctx.call("leaf", round);
    },
    // The signal's outcome takes the one journal of the commit that creates the child.
    races: (ctx: HandlerContext) => Promise.all([ctx.waitFor("go"), ctx.call("leaf", 0)]),
    submits: (ctx: HandlerContext) => ctx.submit("leaf", 0, { id: "receipt" }),
    continues: async (ctx: HandlerContext, round: number | null) => {
      await ctx.submit("leaf", round);
      if (round !== 3) await ctx.continueAsNew((round ?? 0) + 1);
    },
    undoes: async (ctx: HandlerContext) => {
      await ctx.step("book", () => 0, { undo: "leaf" });
      throw fatal("declined");
    },
    chooses: async (ctx: HandlerContext) => {
      await ctx.call("leaf", 0, { inheritKey: false });
      await ctx.call("leaf", 1, { concurrencyKey: "acme" });
    },
  };
  const { client, pass, log } = commandNode({ leaf, ...runs });
  await storeWithoutInherit(client, "shop", { keys: { acme: { concurrency: 2 } } });
  for (const name of Object.keys(runs)) {
    await client.submit(name, null, { ...ACME, id: name, delay: "1s" });
  }
  await client.job("races").signal("go");
  await client.submit("calls", null, { ...ACME, id: "unlimited", concurrencyKey: "zeta" });
  await pass("1m");
  const said: Record<string, number> = {};
  for (const id of [...Object.keys(runs), "unlimited"]) {
    said[id] = (await log(id)).filter((line) => line.includes("escape the limit")).length;
  }
  const once = { calls: 1, races: 1, submits: 1, continues: 1, undoes: 1 };
  assert.deepEqual(said, { ...once, chooses: 0, unlimited: 0 });
});

Deno.test("the warning also comes if only the queue of a later child limits the key", async () => {
  const { client, log } = commandNode({
    leaf,
    upload: (ctx) =>
      Promise.all([ctx.call("leaf", 0), ctx.callEach("leaf", [1, 2], { queue: "embeddings" })]),
  });
  await storeWithoutInherit(client, "embeddings", { perKey: { concurrency: 2 } });
  await (await client.submit("upload", null, { ...ACME, id: "u" })).result();
  assert.match(
    only(await log("u")),
    /escape the limit of its key "acme".* queue embeddings --inherit/,
  );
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
  const { client, pass, orrery, count } = commandNode({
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
  await orrery("queue shop --ordered true");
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

Deno.test("children escape a limit without a warning only if the file or the API turns inheritance off", async () => {
  for (const chooser of ["nobody", "file", "API"]) {
    const { client, pass, log } = flood(chooser === "file" ? shopWith({ inherit: false }) : {});
    await storeWithoutInherit(client, "shop", { perKey: { concurrency: 2 } });
    if (chooser === "API") await client.queues.put("shop", { perKey: { inherit: false } });
    const { warnings } = await client.queues.put("shop", { concurrency: 50 });
    const { id } = await client.submit("main", ["acme", 3], ACME);
    await pass("10s");
    const { jobs } = await client.jobs({ name: "mail" });
    assert.deepEqual(jobs.map(({ concurrencyKey }) => concurrencyKey), [null, null, null]);
    assert.deepEqual(
      [
        (await log(id)).length,
        /stored without perKey.inherit.*shop --inherit true/.test(`${warnings}`),
      ],
      chooser === "nobody" ? [1, true] : [0, false],
      chooser,
    );
  }
});
