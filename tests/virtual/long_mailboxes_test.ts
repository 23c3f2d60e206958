/** Mailboxes that are long enough for pages: what their signals cost, and that they behave as short ones do. */
import assert from "node:assert/strict";
import { journalsOf } from "../../actors/features.ts";
import { decodeJob } from "../../actors/job/codec.ts";
import { withWholeMailboxes } from "../../actors/job/waits/whole_mailboxes_driver.ts";
import type { HandlerContext } from "../../mod.ts";
import { copyStore } from "../../node/copy/copy_store.ts";
import { actorId } from "../../runtime/ids.ts";
import { PAGE_BYTES_MAX } from "../../runtime/limits.ts";
import { MemoryBudget } from "../../runtime/memory/budget.ts";
import { SpareCache } from "../../runtime/memory/spare_cache_driver.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { FEATURES } from "../../services/versions/features.ts";
import { OPEN_GATE } from "../../services/versions/version_gate.ts";
import { type Json, signalShop } from "../support/signal_shop.ts";

const upTo = (count: number, from = 0) => Array.from({ length: count - from }, (_, n) => from + n);
const bodyOf = (n: number, chars = 110) => String(n).padEnd(chars);

function newCache(): SpareCache {
  const clock = new VirtualClock();
  return new SpareCache(clock, new MemoryBudget(clock, Infinity));
}

async function take(ctx: HandlerContext, count: number, name = "add"): Promise<number[]> {
  const got = [];
  while (got.length < count) got.push(Number(await ctx.waitFor(name)));
  return got;
}

const RUNS = {
  /** After each `go`, it takes as many signals as that says. It ends at 0. */
  async cart(ctx: HandlerContext) {
    const got = [];
    for (let count; (count = await ctx.waitFor("go") as number) > 0;) {
      got.push(...await take(ctx, count));
    }
    return got;
  },
  /** It takes ten signals in each run, and hands back one more. */
  async relay(ctx: HandlerContext, got: number[] | null) {
    if (got === null) await ctx.waitFor("go");
    const all = [...got ?? [], ...await take(ctx, 10)];
    if (all.length === 100) return all;
    void ctx.waitFor("add", { name: "never awaited" });
    await ctx.sleep("1s");
    return await ctx.continueAsNew(all);
  },
  async keyed(ctx: HandlerContext) {
    const got = [];
    for (const key of await ctx.waitFor("go") as number[]) {
      got.push(Number(await ctx.waitFor("add", { key })));
    }
    return got;
  },
};

async function mailbox(name: keyof typeof RUNS = "cart", by: "id" | "key" = "id") {
  const shop = signalShop(RUNS);
  const { store } = shop.world;
  const { id } = await shop.ask("POST /job", { name, unique: { key: "k" } });
  await shop.pass("1s");
  const written = new Set<string>();
  let chars = 0;
  const [apply, load, journal] = [store.apply, store.load, store.journal];
  const sent = (key: string, value: unknown) => key === "between" ? undefined : value;
  const counted = <Value>(value: Value) => (chars += JSON.stringify(value, sent).length, value);
  store.apply = (batch) => {
    for (const write of batch) {
      const stream = write.kind === "transition" && write.carries?.lines?.stream;
      if (stream && stream.startsWith("signals")) written.add(stream);
    }
    return apply.call(store, counted(batch));
  };
  store.load = (...args) => load.apply(store, args).then(counted);
  // What a resumption reads of the history doesn't depend on the mailbox.
  store.journal = (query) =>
    journal.call(store, query).then((all) => query.stream.startsWith("step") ? all : counted(all));
  const send = (n: number, body = bodyOf(n)) =>
    by === "id"
      ? shop.client.job(id).signal("add", body, { idempotencyKey: `${n}` })
      : shop.add(body, { name }, { "idempotency-key": `${n}` });
  const stored = async () => (await store.load([actorId(id)]))[0]!;
  return {
    ...shop,
    id,
    stored,
    send,
    async sendAll(numbers: readonly number[]) {
      for (const n of numbers) await send(n);
    },
    async go(...bodies: readonly unknown[]) {
      for (const body of bodies) await shop.client.job(id).signal("go", body);
      await shop.pass("1m");
    },
    /** Characters to and from the store. */
    async costOf(work: () => Promise<unknown>) {
      const before = chars;
      await work();
      return chars - before;
    },
    /** The text of all pages that the store has. */
    async pages() {
      const read = (stream: string) =>
        store.journal({ id: actorId(id), stream, after: 0, limit: 1_000 });
      return (await Promise.all([...written].map(read))).flat().map(({ text }) => text).join();
    },
    unread: async () =>
      ((await shop.ask(`GET /job/${id}/timeline`)).signals as unknown as Json[])
        .map(({ body }) => Number(body)),
    preventsRollback: async () => FEATURES.longMailboxes.stored.preventsRollback(await stored()),
  };
}

for (const by of ["id", "key"] as const) {
  Deno.test(`a signal by ${by} costs the same with 950 waiting as with 95`, async () => {
    async function costsWith(waiting: number) {
      const { sendAll, go, costOf, unread } = await mailbox("cart", by);
      await sendAll(upTo(waiting));
      const sending = await costOf(() => sendAll(upTo(waiting + 40, waiting)));
      const receiving = await costOf(() => go(40));
      assert.deepEqual(await unread(), upTo(waiting + 40, 40));
      return { sending, receiving };
    }
    const [few, many] = [await costsWith(95), await costsWith(950)];
    assert.ok(many.sending <= 1.5 * few.sending, `${many.sending} against ${few.sending}`);
    assert.ok(many.receiving <= 1.5 * few.receiving, `${many.receiving} against ${few.receiving}`);
  });

  Deno.test(`signals by ${by} keep their order, and come once, while pages come and go`, async () => {
    const { id, sendAll, go, job, pages, preventsRollback } = await mailbox("cart", by);
    for (const from of [0, 60, 120]) {
      await sendAll([...upTo(from + 60, from), ...upTo(from + 60).filter((n) => n % 7 === 0)]);
      assert.ok(await preventsRollback());
      await go(50);
    }
    assert.ok(!(await pages()).includes(`\\"${bodyOf(0)}`), "waits.PG2");
    await go(30);
    assert.deepEqual([await preventsRollback(), await pages()], [false, ""], "waits.PG1");
    await sendAll([3, 179]);
    await go(0);
    const { result, signals } = await job(id);
    assert.deepEqual([result, signals?.successor ?? null], [upTo(180), null]);
  });
}

Deno.test("a mailbox that never empties outlasts the lines of a journal", async () => {
  const { sendAll, go, unread } = await mailbox();
  await sendAll(upTo(900));
  await go(200);
  await sendAll(upTo(1_100, 900));
  assert.deepEqual(await unread(), upTo(1_100, 200));
});

Deno.test("waits take signals from anywhere in the pages (job.C4)", async () => {
  const { id, client, go, job } = await mailbox("keyed");
  for (const key of upTo(100)) await client.job(id).signal("add", key, { key });
  const order = upTo(100).map((n) => (n * 37 + 11) % 100);
  await go(order);
  assert.deepEqual((await job(id)).result, order);
});

Deno.test("a job that continues as new keeps its pages, behind what it hands back", async () => {
  const { id, sendAll, go, job, pages } = await mailbox("relay");
  await sendAll(upTo(100));
  await go(null);
  assert.deepEqual([(await job(id)).result, await pages()], [upTo(100), ""]);
});

Deno.test("a successor gets a long mailbox, and the job before it keeps no pages", async () => {
  const { id, sendAll, go, job, pages, client, pass } = await mailbox("cart", "key");
  await sendAll(upTo(100));
  await go(10, 0);
  const { successor } = (await job(id)).signals;
  assert.equal(await pages(), "");
  await sendAll(upTo(120, 95));
  for (const count of [110, 0]) await client.job(successor).signal("go", count);
  await pass("1m");
  assert.deepEqual((await job(successor)).result, upTo(120, 10));
});

Deno.test("a cancelled job has its long mailbox again in a retry", async () => {
  const { id, sendAll, go, job, client } = await mailbox("cart", "key");
  await sendAll(upTo(50));
  await client.job(id).cancel();
  await client.job(id).retry();
  await go(50, 0);
  assert.deepEqual((await job(id)).result, upTo(50));
});

Deno.test("paged signals count for the limit, and dropped ones leave the store (waits.PG3)", async () => {
  const { id, send, orrery, pages, unread, client } = await mailbox();
  for (const n of upTo(25)) await send(n, bodyOf(n, 10_000));
  for (const n of upTo(20)) await client.job(id).signal("other", n);
  await assert.rejects(send(25, bodyOf(25, 20_000)), /mailbox is full: it has 45 signals/);
  assert.match(await orrery(`drop-signals ${id} add`), /^0 /);
  assert.deepEqual([await unread(), await pages()], [upTo(20), ""]);
});

Deno.test("beside a node of the previous release, the head has the whole mailbox", async () => {
  const { id, sendAll, stored, go, job, preventsRollback } = await mailbox();
  OPEN_GATE.allows = () => false;
  try {
    await sendAll(upTo(50));
    assert.equal(decodeJob(await stored()).waits!.mailbox.length, 50);
    assert.ok(!await preventsRollback());
  } finally {
    Reflect.deleteProperty(OPEN_GATE, "allows");
  }
  await sendAll([50]);
  assert.ok(await preventsRollback());
  await go(51, 0);
  assert.deepEqual((await job(id)).result, upTo(51));
});

Deno.test("cached pages count towards the memory budget, and give way to claims (runtime.SP1)", async () => {
  const { id, sendAll, go, job, unread, world: { memory } } = await mailbox();
  await sendAll(upTo(50));
  assert.ok(memory.cachedBytes > 50 * bodyOf(0).length);
  const claim = memory.claim("key", "bodies");
  claim.force(memory.bytes);
  await sendAll(upTo(60, 45));
  assert.deepEqual([await unread(), memory.cachedBytes], [upTo(60), 0]);
  claim.release();
  assert.deepEqual(await unread(), upTo(60));
  assert.ok(memory.cachedBytes > 60 * bodyOf(0).length);
  await sendAll(upTo(70, 55));
  await go(70, 0);
  assert.deepEqual((await job(id)).result, upTo(70));
});

Deno.test("a copy of the store has the pages", async () => {
  const { id, sendAll, go, world, nowMs } = await mailbox();
  await sendAll(upTo(100));
  await go(10);
  const store = new MemoryStore(systemClock, { shards: 1 });
  await copyStore({ source: world.store, target: store, shards: 1, clock: systemClock });
  const { client, pass, job } = signalShop(RUNS, {}, { store, startMs: nowMs() });
  await client.job(id).signal("add", bodyOf(20), { idempotencyKey: "20" });
  for (const count of [90, 0]) await client.job(id).signal("go", count);
  await pass("1m");
  assert.deepEqual((await job(id)).result, upTo(100));
});

Deno.test("a job is never read with a part of its pages, or with those of another (waits.PG4)", async () => {
  const [one, other] = [await mailbox(), await mailbox()];
  await one.sendAll(upTo(30));
  await other.sendAll(upTo(130, 100));
  let [source, isLost] = [one, false];
  const reader = withWholeMailboxes({
    ...wrapStore(one.world.store, (_, work) => work()),
    load: async () => [{ ...await source.stored(), id: actorId("same") }],
    journal: async (query) =>
      (await source.world.store.journal({ ...query, id: actorId(source.id) }))
        .filter(({ n }) => !isLost || n > 1),
  }, newCache());
  const read = async () =>
    decodeJob((await reader.load([actorId("same")]))[0]!).waits!.mailbox
      .map(({ body }) => Number(JSON.parse(body)));
  assert.deepEqual(journalsOf(await one.stored()), journalsOf(await other.stored()));
  assert.deepEqual(await read(), upTo(30));
  source = other;
  assert.deepEqual(await read(), upTo(130, 100));
  [source, isLost] = [one, true];
  await assert.rejects(read(), { code: "corrupt" });
});

Deno.test("pages count towards the size of a search's answer (waits.PG5)", async () => {
  const { client, world } = signalShop(RUNS);
  for (const _ of upTo(40)) {
    const job = await client.submit("cart", null);
    for (const n of upTo(16)) await job.signal("add", bodyOf(n, 8_000));
  }
  const store = withWholeMailboxes(wrapStore(world.store, (_, work) => work()), newCache());
  const query = { kind: "job", labels: [], order: "oldest", limit: 100 } as const;
  const first = await store.find(query);
  const rest = await store.find({ ...query, cursor: first.cursor! });
  assert.ok(first.snapshots.slice(1).map(({ head }) => head).join("").length < PAGE_BYTES_MAX);
  assert.equal(new Set([...first.snapshots, ...rest.snapshots].map(({ id }) => id)).size, 40);
});
