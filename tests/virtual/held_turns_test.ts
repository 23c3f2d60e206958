/** A job that runs again takes the last place of its ordered key: what waits with it, and what must not. */
import assert from "node:assert/strict";
import { decodeJob } from "../../actors/job/codec.ts";
import { relayJob } from "../../actors/job/submitting/relay.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import type { DedupRule } from "../../actors/unique/spec.ts";
import type { JobDefinition } from "../../mod.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { submitOne } from "../../services/jobs/submit/lists.ts";
import { deadlineNode, sla, SPAN_MS } from "../support/deadline_node.ts";
import type { Json } from "../support/protocol_node.ts";

const MINUTE_MS = 60_000;
const ORDERED = { concurrencyKey: "k" };
const UNIQUE = { unique: { key: "u", onConflict: "queue-one", shared: true } } as const;
const declined = () => Object.assign(new Error("declined"), { retryable: false });
const path = (id: string) => `/job/${encodeURIComponent(id)}`;

interface Purged {
  readonly starts?: readonly string[];
  readonly cursor: string | null;
  readonly asOf?: string;
}

async function shop() {
  const ran: string[] = [];
  const handlers: readonly JobDefinition<never>[] = [
    {
      name: "book",
      async run(ctx) {
        await ctx.step("hold", () => {}, { undo: { name: "release", ...ORDERED } });
        await ctx.step("confirm", () => {});
      },
    },
    { name: "release", run: () => void ran.push("undo") },
    {
      name: "holder",
      async run(ctx) {
        await ctx.step("begin", () => void ran.push("begin"));
        await ctx.waitFor("go");
        ran.push("end");
      },
    },
    {
      name: "sync",
      run(ctx, text: string) {
        ran.push(text);
        if (text === "old" && ctx.attempt === 1) throw declined();
      },
    },
    {
      name: "caller",
      run: (ctx) => ctx.call("sync", "old", { retry: { attempts: 1 }, undo: { name: "release" } }),
    },
    { name: "source", run: (ctx) => ctx.step("work", () => {}).then(() => ctx.sleep("1m")) },
    { name: "submitter", run: (ctx, options: object) => ctx.submit("sync", "new", options) },
    { name: "unreserve", run: (ctx) => ctx.waitFor("go").then(() => ran.push("undone")) },
    {
      name: "reserve",
      async run(ctx) {
        await ctx.step("hold", () => {}, { undo: "unreserve" });
        await ctx.step("work", () => {});
      },
    },
  ];
  const node = await deadlineNode(handlers);
  await node.ask("PUT /queue/default", { perKey: { ordered: true } });
  const act = async (line: string, body?: Json) => {
    const answer = await node.ask<Job>(line, body);
    await node.pass(3_000);
    return answer;
  };
  const submit = (job: Json) => act("POST /job", job);
  return {
    ...node,
    ran,
    act,
    submit,
    unfinished: async () => (await node.all("")).filter(({ finishedAt }) => finishedAt === null),
    /** Submits a job with the keys of `like` as SQL does, and then a plain one. The relay stalls until the result is called. */
    async relayAfter(like: string, aheadMs = 0): Promise<() => void> {
      const { system, jobs } = node.world;
      const read = system.read.bind(system);
      const gate: DedupRule = { mode: "unique", windowMs: null, ...UNIQUE.unique };
      const id = actorId(`${sharedKeyHash(gate)}@new`);
      const { promise, resolve } = Promise.withResolvers<void>();
      system.read = (one) => one === id ? promise.then(() => read(one)) : read(one);
      const { spec } = decodeJob((await node.until(read(actorId(like))))!);
      const job = { ...spec, name: "sync", payload: '"new"' };
      const runAtMs = node.nowMs();
      const relay = { ...relayJob(job, { id, gate, nowMs: runAtMs + aheadMs }), runAtMs };
      await node.until(submitOne(jobs, { spec: relay, naming: { kind: "own", id: "relay" } }));
      await submit({ name: "sync", payload: "plain", ...ORDERED });
      return () => resolve();
    },
    /** Runs a flow, and then runs it again, so that its job `id` waits a minute for its parent. */
    async behindParent(name: string, { upfront, retry }: { upfront: boolean; retry: Json }) {
      const [source, id] = upfront ? ["a", "b"] as const : ["f/a", "f/b"] as const;
      const jobs = [
        { key: "a", job: { name: "source" } },
        { key: "b", job: { name, retry: { attempts: 1 }, ...ORDERED }, dependsOn: ["a"] },
      ].map((one) => upfront ? { ...one, jobId: one.key } : one);
      await act("POST /flow", { id: "f", upfront, jobs });
      await node.pass(2 * MINUTE_MS);
      await act(`POST ${path(source)}/retry`, { fromStart: true });
      await act("POST /jobs/retry", { ids: [id], ...retry });
      assert.equal((await node.job(id)).waiting?.reason, "flow-parents");
      return id;
    },
    /** Runs a job, and has it wait behind another for its second run. */
    async behindHolder(request: Json, retry: Json = { fromStep: "confirm" }, ahead: Json = {}) {
      const { id } = await submit({ ...ORDERED, ...request });
      const holder = await submit({ name: "holder", ...ORDERED, ...ahead });
      await act(`POST ${path(id)}/retry`, retry);
      return { id, holder, letGo: () => act(`POST ${path(holder.id)}/signal/go`, {}) };
    },
  };
}

for (const cause of ["a user", "its deadline"]) {
  Deno.test(`the undo of a rerun that ${cause} cancels waits for the job's turn`, async () => {
    const { act, behindHolder, job, pass, ran, submit } = await shop();
    const { id, letGo } = await behindHolder({ name: "book", ...cause !== "a user" && { sla } });
    await submit({ name: "sync", payload: "next", ...ORDERED });
    if (cause === "a user") await act(`DELETE ${path(id)}`);
    await pass(cause === "a user" ? 11 * MINUTE_MS : SPAN_MS);
    assert.equal((await job(id)).state, "cancelled");
    await letGo();
    assert.deepEqual(ran, ["begin", "end", "undo", "next"]);
  });
}

for (const limit of [1, 9]) {
  Deno.test(`a purge in batches of ${limit} names the start behind a job that it only cancels`, async () => {
    const { ask, behindHolder, pass, ran, submit } = await shop();
    await behindHolder({ name: "book", tags: ["old"] }, undefined, { tags: ["old"] });
    await submit({ name: "sync", payload: "gone", tags: ["old"], ...ORDERED });
    const next = await submit({ name: "sync", payload: "next", ...ORDERED });
    const startsOf = async (terms: Json) => {
      const starts: string[] = [];
      for (let from: Json = {};;) {
        const body = { queued: true, tag: "old", limit, ...terms, ...from };
        const { cursor, asOf, ...answer } = await ask<Purged>("POST /jobs/purge", body);
        starts.push(...answer.starts ?? []);
        if (cursor === null) return starts;
        from = { cursor, asOf };
      }
    };
    assert.deepEqual(await startsOf({ dryRun: true }), [next.id]);
    assert.deepEqual(await startsOf({}), [next.id]);
    await pass(3_000);
    assert.deepEqual(ran, ["begin", "undo", "next"]);
  });
}

Deno.test("a purge names the job whose undos get the turn, and the job behind it", async () => {
  const { act, ask, behindHolder, pass, ran, submit } = await shop();
  const { id, holder } = await behindHolder({ name: "book" });
  const next = await submit({ name: "sync", payload: "next", ...ORDERED });
  await act(`DELETE ${path(id)}`);
  for (const dryRun of [true, false]) {
    const body = { queued: true, ids: [holder.id], dryRun };
    assert.deepEqual((await ask<Purged>("POST /jobs/purge", body)).starts, [id, next.id]);
  }
  await pass(3_000);
  assert.deepEqual(ran, ["begin", "undo", "next"]);
});

Deno.test("a plain retry that is cancelled before its turn undoes nothing again", async () => {
  const { act, behindHolder, ran, unfinished } = await shop();
  const { id, letGo } = await behindHolder({ name: "caller" }, {});
  await act(`DELETE ${path(id)}`);
  assert.deepEqual(ran, ["old", "begin"]);
  await act(`POST ${path(id)}/retry`, {});
  await letGo();
  assert.deepEqual([ran, await unfinished()], [["old", "begin", "end", "old"], []]);
});

Deno.test("the next job of a unique key names the job that its predecessor's undos wait for", async () => {
  const { act, behindHolder, job, ran, submit } = await shop();
  const { id, holder, letGo } = await behindHolder({ name: "book", ...UNIQUE });
  await act(`DELETE ${path(id)}`);
  const next = await submit({ name: "sync", payload: "next", ...UNIQUE });
  const { waiting } = await job(next.id);
  assert.equal(waiting?.blockedBy, holder.id);
  assert.ok(waiting?.detail.endsWith(`which the undos of the ended job ${id} wait for`));
  await letGo();
  assert.deepEqual(ran, ["begin", "end", "undo", "next"]);
});

Deno.test("undos go ahead of their key's first job if that waits for them", async () => {
  const { act, pass, ran, relayAfter, submit, unfinished } = await shop();
  const { id } = await submit({ name: "book", ...UNIQUE, ...ORDERED });
  const resume = await relayAfter(id);
  await act(`POST ${path(id)}/retry`, { fromStep: "confirm" });
  await act(`DELETE ${path(id)}`);
  resume();
  await pass(2 * MINUTE_MS);
  assert.deepEqual([ran, await unfinished()], [["undo", "new", "plain"], []]);
});

const RETRIES = [
  { when: "before", aheadMs: 0, order: ["old", "new", "plain"] },
  { when: "after", aheadMs: 0, order: ["plain", "old", "new"] },
  { when: "after", aheadMs: MINUTE_MS, order: ["plain", "old", "new"] },
];

for (const { when, aheadMs, order } of RETRIES) {
  Deno.test(`a relayed job follows one of its unique key that is retried ${when} its call, whose clock is ${aheadMs} ms ahead`, async () => {
    const { act, pass, ran, relayAfter, submit, unfinished } = await shop();
    const { id } = await submit({ name: "sync", payload: "old", ...ORDERED, ...UNIQUE });
    const holder = await submit({ name: "holder", ...ORDERED });
    if (when === "before") await act(`POST ${path(id)}/retry`, {});
    const resume = await relayAfter(id, aheadMs);
    if (when === "after") await act(`POST ${path(id)}/retry`, {});
    resume();
    await act(`POST ${path(holder.id)}/signal/go`, {});
    await pass(5_000);
    assert.deepEqual([ran, await unfinished()], [["old", "begin", "end", ...order], []]);
  });
}

for (const upfront of [false, true]) {
  const flow = upfront ? "an upfront flow" : "a flow";

  Deno.test(`the undos of a rerun that is cancelled behind its parent in ${flow} take the key's turn`, async () => {
    const { act, all, behindParent, job, ran, submit } = await shop();
    const id = await behindParent("reserve", { upfront, retry: { fromStep: "work" } });
    const holder = await submit({ name: "holder", ...ORDERED });
    await act(`DELETE ${path(id)}`);
    const next = await submit({ name: "sync", payload: "next", ...ORDERED });
    const undos = () => all("name=unreserve");
    assert.deepEqual(await undos(), []);
    await act(`POST ${path(holder.id)}/signal/go`, {});
    const [undo] = await undos();
    assert.equal((await job(next.id)).waiting?.blockedBy, undo!.id);
    await act(`POST ${path(undo!.id)}/signal/go`, {});
    assert.deepEqual(ran, ["begin", "end", "undone", "next"]);
  });

  Deno.test(`the child of a job that is retried behind its parent in ${flow} waits for the job's turn`, async () => {
    const { act, behindParent, pass, ran, submit, unfinished } = await shop();
    await behindParent("caller", { upfront, retry: {} });
    const holder = await submit({ name: "holder", ...ORDERED });
    await pass(2 * MINUTE_MS);
    await act(`POST ${path(holder.id)}/signal/go`, {});
    assert.deepEqual([ran, await unfinished()], [["old", "begin", "end", "old"], []]);
  });

  Deno.test(`a retry that is cancelled behind its parent in ${flow} holds no key without undos`, async () => {
    const { act, behindParent, pass, ran, submit, unfinished } = await shop();
    await act(`DELETE ${path(await behindParent("caller", { upfront, retry: {} }))}`);
    await submit({ name: "sync", payload: "next", ...ORDERED });
    await pass(12 * MINUTE_MS);
    assert.deepEqual([ran, await unfinished()], [["old", "next"], []]);
  });
}

const RULES = { debounce: { key: "d", wait: "1s" }, throttle: { key: "d", every: "1s" } };

for (const [mode, rule] of Object.entries(RULES)) {
  Deno.test(`no relay makes a job with ${mode}, whose place a retry could get behind`, async () => {
    const { all, job, submit } = await shop();
    const payload = { ...ORDERED, [mode]: rule };
    const { id } = await submit({ name: "submitter", payload, retry: { attempts: 1 } });
    const { state, error } = await job(id);
    assert.deepEqual([state, await all("name=sync")], ["failed", []]);
    assert.match(error!.message, new RegExp(mode));
  });

  for (const hasStarted of [true, false]) {
    Deno.test(`the retry of a ${hasStarted ? "failed" : "cancelled"} job with ${mode} holds up no other of its keys`, async () => {
      const { act, ran, submit, unfinished } = await shop();
      const sync = (payload: string) => submit({ name: "sync", payload, ...ORDERED, [mode]: rule });
      const failed = hasStarted ? await sync("old") : undefined;
      const holder = await submit({ name: "holder", ...ORDERED });
      const { id } = failed ?? await act(`DELETE ${path((await sync("cancelled")).id)}`);
      await sync("first");
      await act(`POST ${path(id)}/retry`, {});
      await sync("second");
      await act(`POST ${path(holder.id)}/signal/go`, {});
      const last = ["end", hasStarted ? "old" : "cancelled", "second"];
      assert.deepEqual([ran.slice(-3), await unfinished()], [last, []]);
    });
  }
}
