/** What the options of a job, and commands on it, mean for an item of a list. */
import assert from "node:assert/strict";
import { NO_ITEMS } from "../../actors/job/collect/list.ts";
import { ITEM_OPTION_ROWS, type ItemMeaning } from "../../actors/job/collect/option_table.ts";
import { listKeyHash } from "../../actors/job/collect/receipts_driver.ts";
import { SPEC_DEFAULTS, TAGS_MAX } from "../../actors/job/spec.ts";
import { defineJob, type JobDefinition } from "../../mod.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { Fault } from "../../runtime/fault.ts";
import { needsRoom } from "../../runtime/store/batch.ts";
import type { JobHandle } from "../../sdk/typescript/client/job_handle.ts";
import { createTestNode } from "../../testing.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";
import { linesOfJobs } from "../support/warnings.ts";

const HOUR_MS = 3_600_000;

const digest = defineJob({
  name: "digest",
  collect: { wait: "5m" },
  run: (_, items: unknown[]) => items,
});

function scene(handlers: JobDefinition<never>[] = []) {
  const node = createTestNode({ handlers: [digest, ...handlers] });
  const { client } = node;
  const add = (payload: unknown, options: Json = {}) => client.submit("digest", payload, options);
  const lists = async () => (await client.jobs({ name: "digest", order: "oldest" })).jobs;
  return { node, client, add, lists, lines: () => linesOfJobs(client) };
}

/** What `action` writes with `console.warn`. */
async function warningsOf(action: () => Promise<unknown>): Promise<string[]> {
  const { warn } = console;
  const texts: string[] = [];
  console.warn = (text: string) => void texts.push(text);
  await action().finally(() => console.warn = warn);
  return texts;
}

Deno.test("the reference shows the table of options (collect.O1)", async () => {
  const meanings: Record<ItemMeaning["kind"], string> = {
    "separates": "only items with the same value share a list",
    "own": "belongs to the item",
    "first": "the list has the first item's, and an item that differs gets a warning",
    "first-unannounced": "the list has the first item's, without a warning",
    "latest": "the list expires when all its items have, and an item that differs gets a warning",
    "refused": "refused",
  };
  const page = await Deno.readTextFile(new URL("../../docs/reference/collect.md", import.meta.url));
  const section = page.split("\n## ").find((text) => text.startsWith("Options of an item"))!;
  const shown = [...section.matchAll(/^\| (`.*?) +\| (.*?) +\|$/gm)]
    .flatMap(([, options, meaning]) => options!.split(", ").map((option) => [option, meaning]));
  assert.deepEqual(
    shown,
    ITEM_OPTION_ROWS.map(([name, { kind }]) => [`\`${name}\``, meanings[kind]]),
  );
});

Deno.test("a list's key has the form that stored lists and receipts have", () => {
  const collect = { key: "k", waitMs: 0, size: 1, bytesMax: 9, count: 0, open: NO_ITEMS };
  const item = {
    ...SPEC_DEFAULTS,
    name: "n",
    queue: "q",
    concurrencyKey: "t",
    runAtMs: 0,
    collect,
  };
  const ofKey = { namespaces: ["q"], limits: { handlers: ["n"], waitingMax: 1 } };
  assert.equal(listKeyHash(item), `c${sha256('["n","q","t","k",null,null]', "base64url")}`);
  assert.equal(
    listKeyHash({ ...item, ...ofKey }),
    `c${sha256('["n","q","t","k",["q"],["n"]]', "base64url")}`,
  );
});

const OTHER_VALUES: Record<string, Json> = {
  "collect.wait": { collect: { wait: "1s" } },
  "collect.size": { collect: { size: 50 } },
  "priority": { priority: 5 },
  "retry": { retry: { attempts: 9 } },
  "timeout": { timeout: "7s" },
  "sla": { sla: { succeedWithin: "1h" } },
  "delivery": { delivery: "at-most-once" },
  "retention": { retention: { failed: "1h" } },
  "maxPostponements": { maxPostponements: 0 },
  "metadata": { metadata: { tenant: "a" } },
  "tags": { tags: ["user:2"] },
  "expires": { expires: "1h" },
};

Deno.test("an item that differs is told, and its list's log once", async () => {
  for (const [option] of ITEM_OPTION_ROWS.filter(([, row]) => "differs" in row)) {
    const other = OTHER_VALUES[option] ?? assert.fail(`no value for ${option}`);
    const told = RegExp(`has another (set of )?${option}[,.] `);
    for (const [first, later] of [[{}, other], [other, {}]] as const) {
      const { add, lines } = scene();
      await add(0, first);
      assert.equal((await add(1, first)).warnings, undefined, option);
      assert.deepEqual(await lines(), [], option);
      assert.match(only((await add(2, later)).warnings), told);
      for (const number of [3, 4]) await add(number, later);
      assert.match(only(await lines()), told);
    }
  }
});

Deno.test("items with different inherited keys share no list", async () => {
  const outcomeOf = async (options: (tenant: string) => Json) => {
    const comment = defineJob({
      name: "comment",
      run: (ctx, tenant: string) =>
        ctx.submit("digest", tenant, { collect: { key: "u1" }, ...options(tenant) }),
    });
    const { client, node, lists, lines } = scene([comment]);
    for (const key of ["a", "b"]) await client.submit("comment", key, { concurrencyKey: key });
    await node.pass("1m");
    return { lists: (await lists()).length, lines: await lines() };
  };
  assert.deepEqual(await outcomeOf(() => ({})), { lists: 2, lines: [] });
  assert.deepEqual(await outcomeOf(() => ({ inheritKey: false })), { lists: 1, lines: [] });
  assert.deepEqual(await outcomeOf((concurrencyKey) => ({ concurrencyKey })), {
    lists: 2,
    lines: [],
  });
});

Deno.test("a digest at nine o'clock has no warning, and takes a redelivery", async () => {
  const { node, add, lines } = scene();
  const nineMs = node.now.getTime() + 9 * HOUR_MS;
  const send = (event: number, payload = event) =>
    add(payload, { idempotencyKey: `e${event}`, collect: { wait: nineMs - node.now.getTime() } });
  const first = await send(0);
  for (const event of [1, 0, 2, 1]) {
    await node.pass("2h");
    const { id, warnings } = await send(event);
    assert.deepEqual([id, warnings], [first.id, undefined]);
  }
  await assert.rejects(send(1, 7), { status: 422 });
  assert.deepEqual(await first.result(), [0, 1, 2]);
  assert.ok(Math.abs(node.now.getTime() - nineMs) < 60_000);
  assert.deepEqual(await lines(), []);
});

Deno.test("options that mean the same in another order, and traces, are no difference", async () => {
  const { add, lines } = scene();
  await add(0, { tags: ["a", "b"], metadata: { x: "1", y: "2" }, traceContext: { baggage: "1" } });
  const same = { tags: ["b", "a", "b"], metadata: { y: "2", x: "1" }, keepPlace: false };
  assert.equal((await add(1, { ...same, traceContext: { baggage: "2" } })).warnings, undefined);
  assert.deepEqual(await lines(), []);
});

Deno.test("items that begin a list together are told too, also if they fill it", async () => {
  const { client, lines } = scene();
  const item = (payload: number) => ({ name: "digest", payload, collect: { size: 3 } });
  const outcomes = await client.submitMany([item(0), item(1), { ...item(2), tags: ["x"] }]);
  const told = outcomes.map((one) => one.kind === "accepted" && one.job.warnings?.length);
  assert.deepEqual(told, [undefined, undefined, 1]);
  assert.match(only(await lines()), /another set of tags/);
});

Deno.test("a job's log says once that its items differ, however many they are", async () => {
  const sender = defineJob({
    name: "sender",
    async run(ctx) {
      for (const number of [1, 2, 3]) await ctx.submit("digest", number, { priority: 5 });
    },
  });
  const { node, client, add, lines } = scene([sender]);
  await add(0);
  for (const senders of [1, 2]) {
    await (await client.submit(sender, null)).result();
    await node.pass("1m");
    assert.equal(
      (await lines()).filter((line) => line.includes("digest: the item")).length,
      senders,
    );
  }
});

Deno.test("a list expires only when all its items have", async () => {
  const inHours = (hours: number) => (nowMs: number) =>
    new Date(nowMs + hours * HOUR_MS).toISOString();
  const cases: [
    expiries: (string | undefined | ((nowMs: number) => string))[],
    states: string[],
  ][] = [
    [["1s", "1s"], ["cancelled", "cancelled"]],
    [["1s", undefined, "1s"], ["pending", "pending"]],
    [[undefined, "1s"], ["pending", "pending"]],
    [["1s", "2h", "1m"], ["pending", "cancelled"]],
    [[inHours(0.5), inHours(2)], ["pending", "cancelled"]],
  ];
  for (const [expiries, states] of cases) {
    for (const isTogether of [false, true]) {
      const { node, client, lists } = scene();
      await client.queues.put("default", { paused: true });
      const items = ["a long first item, so that the others go to the journal", 1, 2]
        .slice(0, expiries.length).map((payload, at) => {
          const expiry = expiries[at];
          const expires = typeof expiry === "function" ? expiry(node.now.getTime()) : expiry;
          return { name: "digest", payload, ...expires && { expires } };
        });
      for (const some of isTogether ? [items] : items.map((item) => [item])) {
        await client.submitMany(some);
      }
      for (const state of states) {
        await node.pass("90m");
        const list = only(await lists());
        assert.deepEqual(
          [list.state, list.payload],
          [state, items.map(({ payload }) => payload)],
          `${expiries}`,
        );
      }
    }
  }
});

Deno.test("the duration in expires counts from the arrival of an item that joins an overdue list", async () => {
  async function overdueList() {
    const parts = scene();
    await parts.client.queues.put("default", { paused: true });
    const startMs = parts.node.now.getTime();
    const job = await parts.add("a long first item, so that the others go to the journal", {
      expires: "1h",
    });
    const seen = async () => {
      const { state, expiresAt } = await job.get();
      return [state, Math.round((Date.parse(expiresAt!) - startMs) / 60_000)];
    };
    return { ...parts, job, seen };
  }

  const { node, client, add, seen } = await overdueList();
  await node.pass("1m");
  await add(0, { expires: "1h" });
  assert.deepEqual(await seen(), ["scheduled", 65]);
  for (const minutes of [111, 161, 211]) {
    await node.pass("50m");
    await add(minutes, { expires: "1h" });
    assert.deepEqual(await seen(), ["pending", minutes]);
  }
  assert.deepEqual(await linesOfJobs(client), []);
  await add("shorter", { expires: "1m" });
  await node.pass("59m");
  assert.deepEqual(await seen(), ["pending", 211]);
  await node.pass("2m");
  assert.deepEqual(await seen(), ["cancelled", 211]);

  const resumed = await overdueList();
  await resumed.node.pass("60m");
  await resumed.add(1, { expires: "1h" });
  await resumed.node.pass("30m");
  await resumed.client.queues.put("default", { paused: false });
  assert.equal((await resumed.job.ended()).state, "completed");

  const changed = await overdueList();
  await changed.node.pass("60m");
  await changed.add(1, { expires: "1h" });
  await changed.job.update({ expires: "70m" });
  await changed.node.pass("20m");
  assert.deepEqual(await changed.seen(), ["cancelled", 75]);
});

Deno.test("a bulk action warns if it may hit items that it doesn't mean", async () => {
  const told = async (tags: string[], line: string, filter: Json) => {
    const { ask } = await protocolNode();
    let id = "";
    for (const tag of tags) {
      const item = { name: "greet", payload: { tag }, tags: [tag], collect: { wait: "5m" } };
      ({ id } = await ask<{ id: string }>("POST /job", item));
    }
    const body = { ...filter, ...filter.ids !== undefined && { ids: [id] } };
    const { matched, warnings = [] } = await ask<{ matched: number; warnings?: string[] }>(
      line,
      body,
    );
    assert.equal(matched, 1, `${line} ${JSON.stringify(filter)}`);
    return warnings;
  };
  const actions: [string, Json][] = [
    ["POST /jobs/purge", { queued: true }],
    ["POST /jobs/purge", { queued: true, dryRun: true }],
    ["POST /jobs/cancel", {}],
    ["POST /jobs/run", { state: "scheduled" }],
  ];
  const users = ["user:1", "user:2", "user:3"];
  for (const [line, terms] of actions) {
    assert.match(only(await told(users, line, { ...terms, tag: "user:1" })), /had different tags/);
    assert.match(
      only(await told(users, line, { ...terms, search: "user:2" })),
      /don't match the search/,
    );
    assert.deepEqual(await told(users, line, { ...terms, name: "greet" }), []);
    assert.deepEqual(await told(["user:1", "user:1"], line, { ...terms, tag: "user:1" }), []);
    assert.deepEqual(await told(["user:1"], line, { ...terms, search: "user:1" }), []);
  }
  assert.match(only(await told(users, "POST /jobs/cancel", { ids: [] })), /lists of several items/);
});

Deno.test("a bulk action by the tag of a later item says that it leaves that item", async () => {
  const { ask } = await protocolNode();
  const add = (queue: string, tags: string[]) =>
    ask("POST /job", { name: "greet", queue, payload: 1, tags, collect: { wait: "5m" } });
  const purge = async (filter: Json, line = "POST /jobs/purge") => {
    const body = { ...line.endsWith("purge") && { queued: true }, ...filter };
    const { matched, warnings = [] } = await ask<{ matched: number; warnings?: string[] }>(
      line,
      body,
    );
    return { matched, warnings };
  };
  for (const user of [1, 2, 3]) await add("few", ["all", `user:${user}`]);
  for (
    const told of [
      await purge({ tag: "user:2" }),
      await purge({ tag: "user:3", dryRun: true }),
      await purge({ tag: "user:2", queue: "few" }, "POST /jobs/cancel"),
    ]
  ) {
    assert.equal(told.matched, 0);
    assert.match(only(told.warnings), /leaves out lists in which only a later item has this tag/);
  }
  for (const filter of [{ tag: "user:4" }, { tag: "user:2", queue: "other" }]) {
    assert.deepEqual(await purge(filter), { matched: 0, warnings: [] });
  }
  for (let user = 1; user <= 2 * TAGS_MAX; user++) await add("many", [`user:${user}`]);
  const last = await purge({ tag: `user:${2 * TAGS_MAX}` });
  assert.match(only(last.warnings), /may leave out items with this tag/);
  assert.match(only((await purge({ tag: "user:1" })).warnings), /had different tags/);
  assert.deepEqual(await purge({ tag: "user:2" }), { matched: 0, warnings: [] });
});

Deno.test("a command on an item's handle says that it hits the other items", async () => {
  const commands: Record<string, (job: JobHandle) => Promise<unknown>> = {
    cancel: (job) => job.cancel(),
    revoke: (job) => job.revoke(),
    runNow: (job) => job.runNow(),
    update: (job) => job.update({ priority: 9 }),
    amend: (job) => job.amend({ retention: { completed: "1h" } }),
    signal: (job) => job.signal("approved", true),
    retry: (job) => job.result().then(() => job.retry({ fromStart: true })),
    purge: (job) => job.result().then(() => job.purge()),
    descendants: (job) => job.result().then(() => job.purge({ descendants: true })),
  };
  for (const [name, command] of Object.entries(commands)) {
    const { add } = scene();
    const alone = await add(0, { collect: { key: "alone" } });
    assert.deepEqual(await warningsOf(() => command(alone)), [], name);
    await add(1);
    const shared = await add(2);
    assert.match(
      only(await warningsOf(() => command(shared))),
      /(2|several) items, .* applies to all/,
      name,
    );
  }
});

const keyed = defineJob({
  name: "keyed",
  collect: { wait: "5m", requireKey: true },
  run: (_, items: number[]) => items,
});

Deno.test("a handler with requireKey takes no item without a key", async () => {
  const sender = defineJob({ name: "sender", run: (ctx) => ctx.submit("keyed", 1) });
  const { client } = scene([keyed, sender]);
  const message = /collect.key: is required, because the handler keyed declares requireKey/;
  await assert.rejects(client.submit(keyed, 1), { status: 400, message });
  await assert.rejects(client.submit("keyed", 1, { collect: { size: 5 } }), { message });
  assert.equal(only(await client.submitMany([{ name: "keyed", payload: 1 }])).kind, "refused");
  await assert.rejects((await client.submit(sender, null)).result(), { message });
  assert.deepEqual((await client.jobs({ name: "keyed" })).jobs, []);
  assert.deepEqual(await (await client.submit(keyed, 1, { collect: { key: "k" } })).result(), [1]);
  assert.deepEqual(await (await client.submit(keyed, [2], { collect: false })).result(), [2]);
});

Deno.test("a definition's requireKey applies while no node knows the handler", async () => {
  const { client } = scene();
  await assert.rejects(
    client.submit(keyed, 1, { collect: {} }),
    /key must be .* requireKey forbids/,
  );
});

Deno.test("a worker's requireKey applies, and a submission can't switch it off", async () => {
  const { workerOf, ask, send, until } = await protocolNode();
  await workerOf("w", { handlers: [{ name: "greet", collect: keyed.collect }] }).work({});
  const { workers } = await ask<{ workers: { handlers: Json[] }[] }>("GET /workers");
  assert.deepEqual(only(only(workers).handlers).options, { collect: keyed.collect });
  for (const collect of [undefined, { requireKey: false }]) {
    assert.equal((await until(send("POST /job", { name: "greet", collect }))).status, 400);
  }
});

Deno.test("requireKey applies while any worker declares it", async () => {
  for (const older of [{ collect: { wait: "5m" } }, { priority: 3 }]) {
    const { workerOf, send, until, pass } = await protocolNode();
    const status = async (job: Json = {}) =>
      (await until(send("POST /job", { name: "greet", ...job }))).status;
    await workerOf("new", { handlers: [{ name: "greet", collect: keyed.collect }] }).work({});
    await pass(1_000);
    await workerOf("old", { handlers: [{ name: "greet", ...older }], leaseMs: 60_000 }).work({});
    assert.deepEqual([await status(), await status({ collect: { key: "k" } })], [400, 202]);
    await pass(30_000);
    assert.equal(await status(), 202);
  }
});

Deno.test("a list without a key fails instead of reaching a handler with requireKey", async () => {
  for (const laterMs of [0, 5_000]) {
    const { workerOf, submit, job, pass } = await protocolNode();
    const add = (payload: string, key?: string) =>
      submit({ payload, collect: { key, wait: "2s" } });
    const [{ id }] = [await add("ann"), await add("bob"), await add("eve", "eve")];
    await pass(laterMs);
    const worker = workerOf("w", { handlers: [{ name: "greet", collect: keyed.collect }] });
    const attempts = [...await worker.poll(5, 3_000), ...await worker.poll(5, 1_000)];
    assert.deepEqual(attempts.map(({ payload }) => payload), ['["eve"]']);
    const { state, error, payload, attempts: tried } = await job(id);
    assert.deepEqual([state, payload, tried], ["failed", ["ann", "bob"], []]);
    assert.match(error!.message, /declares requireKey.*again with its key/);
  }
});

Deno.test("a repetition may name a wait that the first call left to the handler, or the reverse", async () => {
  const sized = defineJob({ ...digest, name: "sized", collect: { wait: "5m", size: 9 } });
  const { client } = scene([sized]);
  const keyedForms = [{ key: "k" }, { key: "k", wait: "1m" }];
  let number = 0;
  for (const handler of ["sized", sized]) {
    for (const forms of [keyedForms, [undefined, {}, { wait: "1m" }]]) {
      for (const first of forms) {
        const idempotencyKey = `e${number++}`;
        const send = (collect: Json | undefined, payload = 1) =>
          client.submit(handler as string, payload, { idempotencyKey, ...collect && { collect } });
        const list = await send(first);
        for (const again of forms) assert.equal((await send(again)).id, list.id);
        await assert.rejects(send(first, 2), { status: 422 });
        assert.deepEqual(await list.result(), [1]);
      }
    }
  }
});

Deno.test("a repetition whose list is gone says what follows, however the list has ended", async () => {
  const { node, add } = scene();
  const options = { idempotencyKey: "e1" };
  const list = await add(1, options);
  assert.equal((await add(1, options)).warnings, undefined);
  await list.cancel();
  await list.purge();
  for (const _ of ["at once", "after the deletion"]) {
    const told = /not added again.*has completed.*has run.*purged early.*another idempotency key/;
    assert.match(only((await add(1, options)).warnings), told);
    const together = await Promise.all([add(1, options), add(2)]);
    assert.match(only(together[0].warnings), told);
    await node.pass("1h");
  }
});

Deno.test("submitMany says how an item can have an idempotency key", async () => {
  const item = { name: "digest", payload: 1, idempotencyKey: "e1" };
  const outcomes = await scene().client.submitMany([item]);
  assert.match(JSON.stringify(outcomes), /In submitMany.*submit an item by itself/);
});

Deno.test("a full store takes no item, whatever the length of its list", async () => {
  const { world, send, until, submit, pass } = await protocolNode();
  const { store } = world;
  const apply = store.apply.bind(store);
  const item = { name: "greet", payload: 1, collect: { wait: "1h" } };
  const full = new Fault("store.apply", "full", { message: "no room" });
  for (let count = 1; count < 10; count++) {
    store.apply = apply;
    // The node remembers for a moment that the store is full.
    await pass(5_000);
    await submit(item);
    store.apply = (batch) => batch.some(needsRoom) ? Promise.reject(full) : apply(batch);
    assert.equal((await until(send("POST /job", item))).status, 503, `after ${count} items`);
  }
});
