/** Waits with `keylessSignals`, and delayed jobs with an inherited ordered key, between 0.10.0 and this version. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { hasRelease } from "../support/previous_release.ts";
import { request } from "../support/signal_shop.ts";
import { twoVersions } from "../support/two_versions.ts";

const ignore = !await hasRelease("0.10.0");
const ORDERED = { queues: { default: { perKey: { ordered: true, inherit: true } } } };
const ACCOUNT = { concurrencyKey: "account-7" };
const TENANT = { name: "account-7" };

Deno.test("a loop that 0.10.0 left waiting goes on with keylessSignals, and after a rollback", {
  ignore,
}, async () => {
  const { client, pass, start } = await twoVersions();
  const loop = (options: object) => [{
    name: "loop",
    async run(ctx: HandlerContext) {
      const got = [...ctx.lastCheckpoint as unknown[] | null ?? []];
      while (got.length < 5) {
        got.push(await ctx.waitFor("add", { key: got.length, ...options }));
        await ctx.checkpoint(got);
      }
      return got;
    },
  }];
  const job = client.job("loop");
  const add = async (...bodies: number[]) => {
    for (const body of bodies) await job.signal("add", body);
    await pass("1s");
  };
  await start("old", loop({}));
  await client.submit("loop", null, { id: "loop" });
  await add(1);
  await start("new", loop({ keylessSignals: true }));
  await add(2, 3);
  assert.deepEqual((await job.get()).checkpoint, [1, 2, 3]);
  await start("old", loop({}));
  await add(4, 5);
  assert.deepEqual((await job.get()).result, [1, 2, 3, 4, 5]);
});

Deno.test("a node of 0.10.0 accepts a worker's mark for keylessSignals", { ignore }, async () => {
  const { client, start, post } = await twoVersions();
  await start("old", []);
  const job = await client.submit("far", null);
  const worker = { id: "w", handlers: [{ name: "far" }] };
  const { attempts } = await post("/work", { worker, poll: { number: 1, free: 1, waitMs: 1_000 } });
  const id = "signal:1:add [key 0]";
  const begin = [{ kind: "signal", name: "add [key 0]", turn: 1, signal: "add" }];
  const report = { kind: "waiting", known: 0, begin, awaited: [id, `keyless:${id}`] };
  await post("/work", { worker, reports: [{ token: attempts[0].token, ...report }] });
  const { state, error } = await job.get();
  assert.deepEqual([state, error], ["scheduled", null]);
});

for (const [first, second] of [["old", "new"], ["new", "old"], ["new", "new"]] as const) {
  Deno.test(
    `a reminder of the ${first} version blocks nothing after a start of the ${second} one`,
    {
      ignore,
    },
    async () => {
      const { client, pass, post, start } = await twoVersions(ORDERED);
      const ran: unknown[] = [];
      const handlers = [
        { name: "note", run: (_: unknown, payload: unknown) => void ran.push(payload) },
        { name: "holds", run: (ctx: HandlerContext) => ctx.sleep("2d") },
        {
          name: "deposit",
          run: (ctx: HandlerContext) => ctx.submit("note", "reminder", { delay: "1d" }),
        },
      ];
      await start(first, handlers);
      await client.submit("deposit", null, ACCOUNT);
      await pass("1m");
      await client.submit("note", "next", ACCOUNT);
      await pass("1m");
      await start(second, handlers);
      await pass("10m");
      assert.deepEqual(ran, ["next"]);
      await client.submit("holds", null, ACCOUNT);
      // Nothing looks at the due jobs of a paused tenant, and 0.10.0 tells no job its time.
      await pass("1s");
      if (second === "new") await post("/tenants/pause", TENANT);
      await pass("25h");
      await client.submit("note", "last", ACCOUNT);
      await post("/tenants/resume", TENANT);
      assert.deepEqual(ran, ["next"]);
      await pass("1d");
      assert.deepEqual(ran, ["next", "reminder", "last"]);
    },
  );
}

Deno.test("a wait that this version began and 0.10.0 awaited gets its key's signal", {
  ignore,
}, async () => {
  const { client, pass, post, start } = await twoVersions();
  const handlers = [{
    name: "cart",
    async run(ctx: HandlerContext) {
      const first = await ctx.waitFor("add");
      const next = ctx.waitFor("add", { name: "next" });
      await ctx.sleep("1h");
      return [first, await Promise.race([next, ctx.sleep("1d", { name: "limit" })])];
    },
  }];
  await start("new", handlers);
  const { id } = await post("/job", request("tea"), 202);
  await pass("1m");
  await start("old", handlers);
  await pass("2h");
  await start("new", handlers);
  await post("/job", request("jam"), 202);
  await pass("1m");
  assert.deepEqual((await client.job(id).get()).result, ["tea", "jam"]);
});

for (const key of [ACCOUNT, { unique: { key: "account-7" } }]) {
  Deno.test(`0.10.0 finishes a retried undo that holds ${JSON.stringify(key)}, and frees that`, {
    ignore,
  }, async () => {
    const { client, pass, start } = await twoVersions(ORDERED);
    const ran: string[] = [];
    let isDown = true;
    const once = { retry: { attempts: 1 } };
    const handlers = [
      {
        name: "book",
        ...once,
        async run(ctx: HandlerContext) {
          await ctx.step("book", () => null, { undo: { name: "refund", queue: "other" } });
          throw new Error("declined");
        },
      },
      {
        name: "refund",
        ...once,
        async run(ctx: HandlerContext) {
          if (isDown) throw new Error("down");
          await ctx.sleep("1h");
          ran.push("refund");
        },
      },
      { name: "next", run: () => void ran.push("next") },
    ];
    await start("new", handlers);
    await client.submit("book", null, key);
    await pass("1m");
    isDown = false;
    await client.job((await client.jobs({ name: "refund" })).jobs[0]!.id).retry();
    await client.submit("next", null, key);
    await pass("1m");
    assert.equal(ran.length, 0);
    await start("old", handlers);
    await pass("2h");
    assert.deepEqual(ran.toSorted(), ["next", "refund"]);
  });
}
