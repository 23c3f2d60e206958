/** What the options of a job, and commands on it, mean for an item of a list. */
import assert from "node:assert/strict";
import { draftsOfJob } from "../../actors/deadline/job_drafts.ts";
import { decodeJob, encodeJob } from "../../actors/job/codec.ts";
import { NO_ITEMS } from "../../actors/job/collect/list.ts";
import { ITEM_OPTION_ROWS, type ItemMeaning } from "../../actors/job/collect/option_table.ts";
import { listKeyHash } from "../../actors/job/collect/receipts_driver.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { UNIQUE_KEY_KIND } from "../../actors/unique/behaviour.ts";
import { defineJob, type JobDefinition } from "../../mod.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { Fault } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { needsRoom } from "../../runtime/store/batch.ts";
import type { JobHandle } from "../../sdk/typescript/client/job_handle.ts";
import type { RefusalGroup } from "../../services/jobs/bulk/refusals.ts";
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

Deno.test("the reference shows the table of options (collect.O1)", async () => {
  const meanings: Record<ItemMeaning["kind"], string> = {
    "key": "only items with the same value share a list, or count as duplicates",
    "separates": "only items with the same value share a list",
    "first": "the list has the first item's",
    "own": "belongs to the item",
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
  "priority": { priority: 5 },
  "retry": { retry: { attempts: 9 } },
  "timeout": { timeout: "7s" },
  "sla": { sla: { succeedWithin: "1h" } },
  "delivery": { delivery: "at-most-once" },
  "retention": { retention: { failed: "1h" } },
  "idleTimeout": { idleTimeout: "1m" },
  "maxPostponements": { maxPostponements: 0 },
  "tags": { tags: ["user:2"] },
  "expires": { expires: "1h" },
};

const payloadsOf = (lists: readonly { payload?: unknown }[]) =>
  lists.map(({ payload }) => JSON.stringify(payload)).sort();

Deno.test("items with another option fill a list of their own, which has it (collect.O2)", async () => {
  for (const [option] of ITEM_OPTION_ROWS.filter(([, { kind }]) => kind === "separates")) {
    const other = OTHER_VALUES[option] ?? assert.fail(`no value for ${option}`);
    const { client, add, lists } = scene();
    const [plain, own] = [await add(0), await add(1, other)];
    await client.submitMany(
      [2, 3].map((payload) => ({ name: "digest", payload, ...payload === 3 && other })),
    );
    assert.deepEqual(payloadsOf(await lists()), ["[0,2]", "[1,3]"], option);
    const [without, withIt] = [await plain.get(), await own.get()] as unknown as Json[];
    assert.notDeepEqual(withIt![option], without![option], option);
  }
});

Deno.test("an at-most-once item runs once beside items that are retried, also from ctx.submit", async () => {
  const ran: string[] = [];
  const flaky = defineJob({
    name: "flaky",
    collect: { wait: "5m" },
    run(_, items: string[]) {
      ran.push(...items);
      throw new Error("down");
    },
  });
  const once = { delivery: "at-most-once" } as const;
  const sender = defineJob({
    name: "sender",
    async run(ctx) {
      await ctx.submit("flaky", "c", once);
      await ctx.submit("flaky", "d");
    },
  });
  const { node, client } = scene([flaky, sender]);
  await client.submit("flaky", "a");
  await client.submit("flaky", "b", once);
  await client.submit(sender, null);
  await node.pass("1h");
  assert.equal(ran.sort().join(""), "aaabcddd");
  assert.equal((await client.jobs({ name: "flaky" })).jobs.length, 2);
});

Deno.test("in an ordered key, an item with other options passes no earlier one", async () => {
  const { node, client, add, lists } = scene();
  await client.queues.put("default", { perKey: { ordered: true } });
  for (const [payload, priority] of [0, 0, 5, 0].entries()) {
    await add(payload, { priority, concurrencyKey: "ann" });
  }
  await node.pass("1h");
  assert.deepEqual((await lists()).map(({ result }) => result), [[0, 1], [2], [3]]);
});

Deno.test("a repetition is recognised whatever its options, and after its handler's have changed", async () => {
  const { world, workerOf, until, pass } = await protocolNode();
  const declare = (id: string, priority: number) =>
    workerOf(id, { handlers: [{ name: "greet", collect: { wait: "1h" }, priority }] }).work({});
  const post = async (key: string, job: Json = {}) => {
    const headers = { "content-type": "application/json", "idempotency-key": key };
    const body = JSON.stringify({ name: "greet", ...job });
    const request = new Request("http://localhost/job", { method: "POST", headers, body });
    const answer = await until(Promise.resolve(world.gateway.fetch(request)));
    return answer.ok ? (await answer.json()).id : answer.status;
  };
  await declare("old", 1);
  const [plain, urgent] = [await post("a"), await post("b", { priority: 5 })];
  assert.equal(await post("a", { tags: ["x"] }), 422);
  await pass(1_000);
  await declare("new", 5);
  await pass(1_000);
  assert.deepEqual([await post("a"), await post("b", { priority: 5 })], [plain, urgent]);
  assert.notEqual(await post("c"), plain);
});

Deno.test("two tries of an item that are under way at once add it once, whatever their variants (collect.C5)", async () => {
  const cases: [Json, Json, number][] = [
    [{ priority: 5 }, { priority: 5 }, 5],
    [{ priority: 1 }, { priority: 1 }, 5],
    [{ priority: 1, id: "0".repeat(26) }, { priority: 1, id: "0".repeat(26) }, 5],
    [{}, { tags: ["x"] }, 1],
  ];
  for (const [first, second, deployed] of cases) {
    const { world, workerOf, until, pass, ask } = await protocolNode();
    const declare = (id: string, priority: number) =>
      workerOf(id, { handlers: [{ name: "greet", collect: { wait: "1h" }, priority }] }).work({});
    const post = (job: Json) => {
      const key = job.id === undefined && { "idempotency-key": "key" };
      const headers = { "content-type": "application/json", ...key };
      const body = JSON.stringify({ name: "greet", payload: "once", ...job });
      const request = new Request("http://localhost/job", { method: "POST", headers, body });
      return Promise.resolve(world.gateway.fetch(request));
    };
    await declare("old", 1);
    // The first try stands still when it has read its receipt.
    const readAll = world.system.readAll.bind(world.system);
    const gate = Promise.withResolvers<void>();
    world.system.readAll = async (ids, options) => {
      const found = await readAll(ids, options);
      if (!ids[0]?.endsWith("@unique")) return found;
      world.system.readAll = readAll;
      return await gate.promise.then(() => found);
    };
    const slow = post(first);
    await pass(1_000);
    await declare("new", deployed);
    await pass(1_000);
    assert.equal((await until(post(second))).status, 202);
    gate.resolve();
    await until(slow);
    const { jobs } = await ask<{ jobs: Json[] }>("GET /jobs");
    assert.deepEqual(payloadsOf(jobs), ['["once"]'], JSON.stringify(first));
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

Deno.test("items share a list if their options mean the same, whatever their metadata, wait and size", async () => {
  const urgent = defineJob({ ...digest, name: "urgent", priority: 5 });
  const { client, add, lists } = scene([urgent]);
  const first = await add(0, { tags: ["a", "b"], metadata: { request: "1" } });
  await add(1, {
    tags: ["b", "a", "b"],
    metadata: { request: "2" },
    traceContext: { baggage: "2" },
  });
  await add(2, { tags: ["a", "b"], priority: 0, retry: {}, collect: { wait: "1s", size: 2 } });
  assert.deepEqual(payloadsOf(await lists()), ["[0,1,2]"]);
  assert.deepEqual((await first.get()).metadata, { request: "1" });
  const declared = await client.submit("urgent", 0);
  assert.equal((await client.submit("urgent", 1, { priority: 5 })).id, declared.id);
});

Deno.test("no item runs after its expiry, or is dropped before it (collect.A4)", async () => {
  const { node, client, add, lists } = scene();
  await client.queues.put("default", { paused: true });
  await add("lasting");
  const early = await add("early", { expires: "1h" });
  await add("dated", { expires: new Date(node.now.getTime() + HOUR_MS).toISOString() });
  await node.pass("1m");
  await add("also early", { expires: "1h" });
  await node.pass("50m");
  await add("late", { expires: "1h" });
  await add("also lasting");
  assert.equal((await early.get()).collected?.open, false);
  await node.pass("30m");
  await client.queues.put("default", { paused: false });
  await node.pass("1m");
  const ended = async (state: string) =>
    payloadsOf((await lists()).filter((one) => one.state === state));
  assert.deepEqual(await ended("completed"), ['["lasting","also lasting"]', '["late"]']);
  assert.deepEqual(await ended("cancelled"), ['["dated"]', '["early","also early"]']);
});

Deno.test("an open list that was stored with mixed items keeps the expiry of its last one", async () => {
  for (const [pausedMs, state] of [[90_000, "completed"], [150_000, "cancelled"]] as const) {
    const { world, ask, until, pass, job, workerOf } = await protocolNode();
    await ask("PUT /queue/default", { paused: true });
    const [id, nowMs] = [actorId(`c${"x".repeat(43)}@1`), world.clock.wallMs()];
    const open = { ids: "", lines: 0, bytes: 5 };
    const collect = { key: null, waitMs: 0, size: 9, bytesMax: 99, count: 2, open };
    const list = { name: "greet", payload: "[1,2]", runAtMs: nowMs, expiry: { afterMs: 60_000 } };
    const [deadline, draft] = draftsOfJob({ ...SPEC_DEFAULTS, ...list, collect }, {
      id,
      nowMs,
      waiting: null,
    });
    const stored = { ...decodeJob(draft as Snapshot), lateItemsExpireAtMs: nowMs + 120_000 };
    const body = draft!.body.replace('"C":', '"M":["tags"],"T":["user:2"],"C":');
    assert.notEqual(body, draft!.body);
    await until(world.system.create({ ...draft!, ...encodeJob(stored), body }));
    await until(world.system.create(deadline!));
    await pass(pausedMs);
    if (state === "completed") {
      await ask("PUT /queue/default", { paused: false });
      const worker = workerOf("w");
      const attempt = only(await worker.poll());
      assert.equal(attempt.payload, "[1,2]");
      await worker.report(attempt, { kind: "completed" });
    }
    assert.equal((await job(id)).state, state);
  }
});

Deno.test("a bulk action by a tag takes exactly the items that have it", async () => {
  const actions: [string, Json][] = [
    ["POST /jobs/purge", { queued: true }],
    ["POST /jobs/cancel", {}],
    ["POST /jobs/run", { state: "scheduled" }],
  ];
  for (const [line, terms] of actions) {
    const { ask } = await protocolNode();
    for (const [payload, user] of ["ann", "bob", "bob", "ann"].entries()) {
      const key = payload < 2 ? "one" : "two";
      await ask("POST /job", {
        name: "greet",
        payload,
        tags: [user],
        collect: { key, wait: "5m" },
      });
    }
    assert.equal((await ask<Json>(line, { ...terms, tag: "ann" })).warnings, undefined);
    const { jobs } = await ask<{ jobs: Json[] }>("GET /jobs?state=scheduled");
    assert.deepEqual(payloadsOf(jobs), ["[1]", "[2]"], line);
  }
});

Deno.test("a quarter of an hour after its purge, nothing is left of the key of a list with options", async () => {
  const { world, ask, submit, pass, until } = await protocolNode();
  const keys = async () =>
    (await until(world.system.tallies(UNIQUE_KEY_KIND))).get(UNIQUE_KEY_KIND) ?? 0;
  await submit({ tags: ["ann"], collect: { wait: "1d" } });
  assert.equal(await keys(), 1);
  await ask("POST /jobs/purge", { tag: "ann", queued: true });
  await pass(HOUR_MS / 4);
  assert.equal(await keys(), 0);
});

for (
  const [command, terms] of [
    ["purge", { queued: true }],
    ["purge", {}],
    ["purge", { descendants: true }],
    ["cancel", {}],
    ["cancel", { dryRun: true }],
    ["run", { state: "scheduled" }],
    ["retry", {}],
  ] as const
) {
  const title = `${command} ${JSON.stringify(terms)}`;
  Deno.test(`a search takes a list only if all its items match (services.BK2): ${title}`, async () => {
    const searches = [{ search: "bob" }, { where: ["*.user=bob"] }, { where: ["1.user=bob"] }];
    for (const search of searches) {
      const { ask, pass } = await protocolNode();
      const listOf = async (...users: string[]) => {
        let id = "";
        for (const user of users) {
          const item = { payload: { user }, collect: { key: users.join(), wait: "5m" } };
          ({ id } = await ask<{ id: string }>("POST /job", { name: "greet", ...item }));
        }
        const mustEnd = command === "retry" || command === "purge" && !("queued" in terms);
        if (mustEnd) await ask(`DELETE /job/${id}`);
        return id;
      };
      const mixed = await listOf("ann", "bob");
      await listOf("bob", "bob");
      await pass(1_000);
      const before = await ask(`GET /job/${mixed}`);
      const act = (filter: Json) =>
        ask<{ matched: number; refused: number; refusals?: RefusalGroup[] }>(
          `POST /jobs/${command}`,
          { ...terms, ...filter },
        );
      const { matched, refused, refusals = [] } = await act(search);
      assert.deepEqual([matched, refused], [2, 1]);
      assert.equal(only(refusals).example.id, mixed);
      assert.match(only(refusals).reason, /items that don't match.*by its id/);
      assert.deepEqual(await ask(`GET /job/${mixed}`), before);
      const named = await act({ ...search, ids: [mixed] });
      assert.deepEqual([named.matched, named.refused], [1, 0]);
    }
  });
}

const ACTIONS_ON_OPEN_LISTS = [
  ["purge", { queued: true }],
  ["cancel", {}],
  ["run", { state: "scheduled" }],
] as const;

Deno.test("a bulk action leaves a list that an item joins after the search (services.BK3)", async () => {
  for (const [command, terms] of ACTIONS_ON_OPEN_LISTS) {
    const { world, ask, submit, job, pass, send } = await protocolNode();
    const item = (payload: string) => ({ name: "greet", payload, collect: { wait: "5m" } });
    const { id } = await submit(item("ann"));
    await pass(1_000);
    const find = world.system.find.bind(world.system);
    world.system.find = async (query) => {
      const page = await find(query);
      if (page.snapshots.every((one) => one.id !== id)) return page;
      world.system.find = find;
      await send("POST /job", item("bob"));
      return page;
    };
    const result = await ask<Json>(`POST /jobs/${command}`, { ...terms, search: "ann" });
    assert.deepEqual([result.done, result.refused], [0, 1], command);
    const { state, payload } = await job(id);
    assert.deepEqual([state, payload], ["scheduled", ["ann", "bob"]]);
  }
});

Deno.test("a bulk action spares a list with an item from after its asOf, unless it has the list's id", async () => {
  for (const [command, terms] of ACTIONS_ON_OPEN_LISTS) {
    const { ask, submit, pass } = await protocolNode();
    const add = () => submit({ collect: { wait: "5m" } });
    const act = (more: Json) => ask<Json>(`POST /jobs/${command}`, { ...terms, ...more });
    const { id } = await add();
    await pass(1_000);
    const { asOf } = await act({ name: "greet", dryRun: true });
    await pass(1_000);
    await add();
    const { done, spared } = await act({ name: "greet", asOf });
    assert.deepEqual([done, spared], [0, 1], command);
    assert.equal((await act({ ids: [id], asOf })).done, 1);
  }
});

Deno.test("a search that finds a list's name or tag means all its items", async () => {
  for (const search of ["greet", "urgent"]) {
    const { ask } = await protocolNode();
    for (const payload of ["ann", "bob"]) {
      await ask("POST /job", { name: "greet", payload, tags: ["urgent"], collect: { wait: "5m" } });
    }
    assert.equal((await ask<{ done: number }>("POST /jobs/cancel", { search })).done, 1);
  }
});

Deno.test("an item's handle refuses commands, and client.job commands its list", async () => {
  const commands: Record<string, (job: JobHandle) => Promise<unknown>> = {
    cancel: (job) => job.cancel(),
    revoke: (job) => job.revoke(),
    runNow: (job) => job.runNow(),
    update: (job) => job.update({ priority: 9 }),
    amend: (job) => job.amend({ retention: { completed: "1h" } }),
    signal: (job) => job.signal("approved", true),
    dropSignals: (job) => job.dropSignals("approved"),
    retry: (job) => job.retry({ fromStart: true }),
    purge: (job) => job.purge(),
    descendants: (job) => job.purge({ descendants: true }),
  };
  const { client, add } = scene();
  const items = [await add("ann"), await add("bob", { idempotencyKey: "b" })];
  const many = only(await client.submitMany([{ name: "digest", payload: "eve" }]));
  assert.ok(many.kind === "accepted");
  for (const item of [...items, many.job]) {
    for (const [name, command] of Object.entries(commands)) {
      await assert.rejects(
        command(item),
        { name: "TypeError", message: /client\.job\(id\)/ },
        name,
      );
    }
  }
  assert.equal((await client.job(items[0]!.id).runNow()).warnings, undefined);
  assert.deepEqual(await items[1]!.result(), ["ann", "bob", "eve"]);
  assert.equal(
    (await (await add([1], { collect: false, delay: "1h" })).cancel()).state,
    "cancelled",
  );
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

Deno.test("a repetition whose list is gone adds nothing", async () => {
  const { node, client, add, lists } = scene();
  const options = { idempotencyKey: "e1", tags: ["ann"] };
  const list = client.job((await add(1, options)).id);
  await list.cancel();
  await list.purge();
  for (const _ of ["at once", "after the deletion"]) {
    const { id, warnings } = await add(1, options);
    assert.deepEqual([id, warnings, await lists()], [list.id, undefined, []]);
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
