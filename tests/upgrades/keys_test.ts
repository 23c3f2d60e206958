/** Waits with `keylessSignals`, and delayed jobs with an inherited ordered key, between 0.10.0 and this version. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import type { HandlerContext } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";

const ignore = !await hasRelease("0.10.0");
const ORDERED = { queues: { default: { perKey: { ordered: true, inherit: true } } } };
const ACCOUNT = { concurrencyKey: "account-7" };
const TENANT = { name: "account-7" };

/** One store, and a node that `start` replaces without a shutdown. */
async function setup(config: Record<string, unknown> = {}) {
  const source = pathToFileURL(await folderOfRelease("0.10.0"));
  const versions = {
    old: {
      ...await import(`${source}/node/test_node/test_node.ts`),
      ...await import(`${source}/node/test_node/time_keeper.ts`),
    },
    new: { makeWorld, TimeKeeper },
  };
  let boots = 0;
  // Each start moves the store's clock beyond the session of the node before.
  const store = new MemoryStore({ wallMs: () => boots * 3_600_000 }, { shards: 1 });
  let time: TimeKeeper | undefined;
  const send: typeof fetch = (input, init) => time!.fetch(new Request(input, init));
  return {
    client: createClient({ url: "http://localhost", fetch: send }),
    pass: (span: string) => time!.pass(span),
    async post(path: string, body: object) {
      const headers = { "content-type": "application/json" };
      const init = { method: "POST", headers, body: JSON.stringify(body) };
      const answer = await send(`http://localhost${path}`, init);
      assert.equal(answer.status, 200);
      return await answer.json();
    },
    async start(version: "old" | "new", handlers: readonly object[]) {
      const { makeWorld, TimeKeeper } = versions[version];
      const startMs = time?.nowMs ?? Date.parse("2027-01-10T12:00Z");
      const boot = `boot-${++boots}` as InstanceId;
      const world = makeWorld({ handlers, config, store, startMs, boot });
      time = new TimeKeeper(world, { patienceMs: 20_000 });
      await time!.pass("1s");
    },
  };
}

Deno.test("a loop that 0.10.0 left waiting goes on with keylessSignals, and after a rollback", {
  ignore,
}, async () => {
  const { client, pass, start } = await setup();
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
  const { client, start, post } = await setup();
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
      const { client, pass, post, start } = await setup(ORDERED);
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
