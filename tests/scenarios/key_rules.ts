/**
 * KeyRules: what unique and ordered keys promise, on a real node with any store, a remote worker and the command line.
 * @module
 */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const ACCOUNT = { queue: "accounts", concurrencyKey: "k" };

interface Call {
  readonly name: string;
  readonly payload: string;
  readonly id?: string;
  readonly delay?: string;
}

/** Handlers that note what they do in `ran`. A job of `writes` ignores its signal until `letGo` is called. */
function shop() {
  const ran: unknown[] = [];
  const note = (_: unknown, payload: unknown) => void ran.push(payload);
  const gates: (() => void)[] = [];
  const handlers = [
    defineJob({ name: "note", run: note }),
    defineJob({ name: "digest", collect: { wait: "1d" }, run: note }),
    defineJob({
      name: "writes",
      grace: "1m",
      run: () => new Promise<void>((resolve) => gates.push(resolve)).then(() => note(0, "written")),
    }),
    defineJob({
      name: "races",
      run: (ctx) => Promise.race([ctx.call("writes", null), ctx.waitFor("go")]),
    }),
    defineJob({
      name: "submits",
      async run(ctx, calls: Call[]) {
        for (const { name, payload, ...options } of calls) await ctx.submit(name, payload, options);
      },
    }),
    defineJob({
      name: "cart",
      retry: { attempts: 1 },
      async run(ctx) {
        const first = await ctx.waitFor("add");
        const next = ctx.waitFor("add", { name: "next" });
        await ctx.sleep(1);
        if (first === "bad") throw new Error("no such product");
        note(ctx, [first, await next]);
      },
    }),
  ];
  return {
    handlers,
    writing: () => eventually(() => gates.length > 0 || undefined, { what: "the writer's start" }),
    letGo: () => gates.splice(0).forEach((open) => open()),
    async hasRun(...expected: unknown[]) {
      await eventually(() => ran.length >= expected.length || undefined, { what: "the jobs" });
      assert.deepEqual(ran.splice(0), expected);
    },
  };
}

/** `store` is the URL of an empty one; absent: SQLite. */
export async function checkKeyRules(test: Deno.TestContext, store?: string): Promise<void> {
  await using workspace = await Workspace.create({
    config: { queues: { accounts: { perKey: { ordered: true } } } },
  });
  const { url } = await workspace.start(store === undefined ? {} : { store });
  const { handlers, writing, letGo, hasRun } = shop();
  const client = createClient({ url });
  const worker = createWorker({ url, handlers, queues: ["default", "accounts"] });
  await using _ = { [Symbol.asyncDispose]: () => (letGo(), worker.stop()) };
  await worker.start();

  await test.step("a unique key waits for the child that has lost a race", async () => {
    const unique = { key: "race" };
    const parent = await client.submit("races", null, { unique });
    await writing();
    await parent.signal("go");
    await parent.result();
    const next = await client.submit("note", "next", { unique });
    const { jobs: [child] } = await client.jobs({ name: "writes" });
    assert.equal((await next.get()).waiting?.blockedBy, child!.id);
    letGo();
    await hasRun("written", "next");
  });

  await test.step("a job that is being cancelled absorbs no submission", async () => {
    const unique = { key: "stopping", onConflict: "keep", shared: true } as const;
    const { id } = await client.submit("writes", null, { unique });
    await writing();
    assert.equal((await runCli("cancel", id, "--url", url)).code, 0);
    const next = await client.submit("note", "next", { unique });
    assert.equal((await next.get()).waiting?.blockedBy, id);
    letGo();
    await hasRun("written", "next");
  });

  await test.step("a failed job passes on the signals that it hasn't awaited", async () => {
    await client.submitMany(["bad", "tea", "jam"].map((body) => ({
      name: "cart",
      unique: { key: "cart" },
      signal: { name: "add", body },
    })));
    await hasRun(["tea", "jam"]);
  });

  await test.step("calls that inherit an ordered key keep their order, and block it for no time", async () => {
    const calls = [
      { name: "note", payload: "reminder", delay: "3d" },
      { name: "note", payload: "deposit", id: "deposit" },
      { name: "note", payload: "withdrawal" },
      { name: "digest", payload: "add 1" },
      { name: "note", payload: "remove", id: "remove" },
      { name: "digest", payload: "add 2" },
      { name: "note", payload: "last" },
    ];
    await client.submit("submits", calls, ACCOUNT);
    await hasRun("deposit", "withdrawal", ["add 1"], "remove", ["add 2"], "last");
  });

  await test.step("no item overtakes another list of its ordered key", async () => {
    await client.submitMany(["a1", "b1", "a2"].map((payload) => ({
      name: "digest",
      payload,
      collect: { key: payload[0]!, wait: "1s" },
      ...ACCOUNT,
    })));
    await hasRun(["a1"], ["b1"], ["a2"]);
  });
}
