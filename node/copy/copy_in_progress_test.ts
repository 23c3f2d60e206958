/** A copy of a node that was killed in the middle of its work, and a node that finishes that work on the copy. */
import assert from "node:assert/strict";
import { journalsOf } from "../../actors/features.ts";
import { defineJob } from "../../mod.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { makeWorld, type TestParts } from "../test_node/test_node.ts";
import { TimeKeeper } from "../test_node/time_keeper.ts";
import { copyStore } from "./copy_store.ts";

const upTo = (count: number) => Array.from({ length: count }, (_, n) => n);
/** Enough for several pages of a fan-out's items, and of an ordered key. */
const [ITEMS, ITEM_CHARS, IN_LINE] = [12, 200_000, 200];
const KEY = { queue: "line", concurrencyKey: "k" };

function start(parts: Pick<TestParts, "startMs" | "store">, done: unknown[]) {
  const handlers = [
    defineJob({ name: "note", run: (_, payload) => void done.push(payload) }),
    defineJob({
      name: "size",
      run: (ctx, text: string) => ctx.sleep("1h").then(() => text.length),
    }),
    defineJob({
      name: "order",
      async run(ctx) {
        ctx.log("begun");
        const charge = await ctx.step("charge", () => (done.push("charge"), "paid"));
        await ctx.sleep("1m");
        const size = await ctx.call("size", "abc", { delay: "1h" });
        return [charge, size, await ctx.waitFor("approval")];
      },
    }),
    defineJob({
      name: "fan",
      async run(ctx) {
        const items = upTo(ITEMS).map((n) => "x".repeat(ITEM_CHARS + n));
        const sizes = [];
        for await (const child of await ctx.callEach("size", items, { concurrency: 4 })) {
          sizes.push(child.state === "completed" && child.result);
        }
        return sizes;
      },
    }),
    defineJob({
      name: "limited",
      async run(ctx) {
        const options = { concurrency: 1, maxFailures: 1 };
        const { completed, failed, skipped } = await ctx.callEach("flaky", upTo(3), options);
        return [completed, failed, skipped];
      },
    }),
    defineJob({
      name: "flaky",
      run(ctx, item: number) {
        if (item === 0 && ctx.attempt === 1) {
          throw Object.assign(new Error("down"), { retryable: false });
        }
      },
    }),
  ];
  const config = { queues: { line: { perKey: { ordered: true } } } };
  const world = makeWorld({ handlers, config, ...parts });
  const time = new TimeKeeper(world, { patienceMs: 60_000 });
  const client = createClient({
    url: "http://localhost",
    fetch: (input, init) => time.fetch(new Request(input, init)),
  });
  return { store: world.store, time, client };
}

/** The journals that are written to `store` from now on. */
function journalsWrittenTo(store: MemoryStore): readonly { id: ActorId; stream: string }[] {
  const written: { id: ActorId; stream: string }[] = [];
  const apply = store.apply.bind(store);
  store.apply = (batch) => {
    for (const write of batch) {
      if (write.kind === "insert") continue;
      const stream = write.kind === "append" ? write.stream : write.carries?.lines?.stream;
      if (stream !== undefined) written.push({ id: write.id, stream });
    }
    return apply(batch);
  };
  return written;
}

Deno.test("waiting jobs, a fan-out and an ordered key go on in a copy, which has every journal", async () => {
  const done: unknown[] = [];
  const old = start({ startMs: 1_800_000_000_000 }, done);
  const written = journalsWrittenTo(old.store);
  await old.client.schedules.put("hourly", { every: "1h", count: 2, job: { name: "noop" } });
  const order = await old.client.submit("order", null);
  await old.time.pass("1s");
  await order.cancel();
  await order.retry({ fromStart: true });
  await order.signal("approval", "early");
  const fan = await old.client.submit("fan", null);
  const limited = await old.client.submit("limited", null);
  await old.client.submitMany(
    upTo(IN_LINE).map((n) => ({ name: "note", payload: n, ...KEY, delay: n === 5 ? "2h" : 0 })),
  );
  await old.time.pass("90m");
  assert.equal((await fan.get()).waitingFor?.[0]?.children?.completed, 4);
  assert.deepEqual(done, ["charge", "charge", ...upTo(5)]);

  const kinds = new Set(written.map(({ stream }) => stream.replace(/-[0-9a-f]{8,}/, "")));
  for (const kind of ["log", "step", "step-2", "occurrence", "items-0", "items-1", "outcomes-0"]) {
    assert.ok(kinds.has(kind), `${kind} is not among ${[...kinds]}`);
  }
  for (const { id, stream } of written) {
    if ((await old.store.journal({ id, stream, after: 0, limit: 1 })).length === 0) continue;
    const [record] = await old.store.load([id]);
    assert.ok(journalsOf(record!).includes(stream), `a copy would lose ${stream} of ${id}`);
  }

  // The old node's time stands still from here on.
  const store = new MemoryStore(systemClock, { shards: 1 });
  await copyStore({ source: old.store, target: store, shards: 1, clock: systemClock });
  const { client, time } = start({ startMs: old.time.nowMs, store }, done);
  await client.submit("note", IN_LINE, KEY);
  assert.deepEqual((await client.job(limited.id).get()).result, [0, 3, 2]);
  await client.job(limited.id).retry({ fromStep: "flaky", onlyFailed: true });
  await time.pass("3h");
  assert.deepEqual((await client.job(limited.id).get()).result, [3, 0, 0]);
  assert.deepEqual(done, ["charge", "charge", ...upTo(IN_LINE + 1)]);
  assert.deepEqual((await client.job(order.id).get()).result, ["paid", 3, "early"]);
  assert.deepEqual((await client.job(fan.id).get()).result, upTo(ITEMS).map((n) => ITEM_CHARS + n));
  assert.deepEqual(await client.job(order.id).logs(), await order.logs());
});
