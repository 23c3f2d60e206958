/** However the job of a key ends, its unread signals reach another one, once and in their order. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { Fault } from "../../runtime/fault.ts";
import { type Json, request, signalShop } from "../support/signal_shop.ts";

const NO_RETENTION = { retention: { completed: 0, failed: 0 } };

/** Its cart saves what isn't in `broken`. While that has "start", the cart returns early without reading. */
function shop(declared: Json = {}, config: Json = {}) {
  const saved: unknown[] = [];
  const broken = new Set<unknown>();
  async function run(ctx: HandlerContext) {
    if (await ctx.step("start", () => broken.has("start"))) return await ctx.sleep("10s");
    for (let round = 0;; round++) {
      const body = await ctx.waitFor("add", { timeout: "1m" });
      if (body === undefined) return await ctx.sleep("10s");
      await ctx.sleep("1s");
      await ctx.step("save", () => {
        if (broken.has(body)) throw new Error("no such product");
        saved.push(body);
      }, { key: round });
    }
  }
  const node = signalShop(
    { cart: { run, retry: { attempts: 1 }, ...declared }, other: run },
    config,
  );
  return {
    ...node,
    saved,
    broken,
    async addAll(bodies: readonly unknown[], options: Json = {}): Promise<string> {
      const list = bodies.map((body) => request(body, options));
      return (await node.ask("POST /jobs", list)).jobs[0].id;
    },
    pause: (paused: boolean) => node.ask("PUT /queue/default", { paused }),
    /** A job that has ended without reading the signal 1. */
    async keeper(options: Json = {}): Promise<string> {
      broken.add("start");
      const { id } = await node.add(1, options);
      await node.pass("1m");
      broken.clear();
      return id;
    },
  };
}

for (const options of [{}, NO_RETENTION]) {
  Deno.test(`a bad signal stops none behind it, with ${JSON.stringify(options)}`, async () => {
    const { addAll, add, pass, saved, broken } = shop();
    broken.add(2).add(4);
    await addAll([1, 2, 3, 4, 5], options);
    await pass("5m");
    assert.deepEqual(saved, [1, 3, 5]);
    await add(6, options);
    await pass("5m");
    assert.deepEqual(saved, [1, 3, 5, 6]);
  });
}

for (const retry of [{}, { fromStart: true }]) {
  Deno.test(`a retry with ${JSON.stringify(retry)} gets no signal that another job has got`, async () => {
    const { addAll, ask, job, pass, saved, broken } = shop();
    broken.add("bad");
    const id = await addAll(["bad", "tea", "jam"]);
    await pass("5m");
    const { state, signals } = await job(id);
    assert.deepEqual([state, signals.unread, signals.interrupted], ["failed", 0, "add"]);
    broken.clear();
    const { code, warnings } = await ask(`POST /job/${id}/retry`, retry);
    assert.deepEqual([code, warnings], [200, undefined]);
    await pass("5m");
    assert.deepEqual(saved, "fromStart" in retry ? ["tea", "jam"] : ["tea", "jam", "bad"]);
  });
}

/** Its cart begins the wait for its second signal early, and meets `end` before it awaits that. */
async function earlyCart(end: (ctx: HandlerContext) => unknown, declared: Json = {}) {
  const saved: unknown[] = [];
  async function run(ctx: HandlerContext) {
    const body = await ctx.waitFor("add");
    const next = ctx.waitFor("add", { name: "next" });
    await ctx.sleep("1s");
    if (body === "bad") await end(ctx);
    saved.push([body, await next]);
  }
  const node = signalShop({ cart: { run, retry: { attempts: 1 }, ...declared } });
  const list = ["bad", "tea", "jam"].map((body) => request(body));
  const { jobs: [{ id }] } = await node.ask("POST /jobs", list);
  await node.pass("5m");
  return { ...node, id, saved };
}

const ENDS: Record<string, Parameters<typeof earlyCart>> = {
  "throws": [() => Promise.reject(new Error("declined"))],
  "misses its deadline": [(ctx) => ctx.sleep("1h"), { sla: { cancelAfter: "30s" } }],
};

for (const [how, terms] of Object.entries(ENDS)) {
  Deno.test(`a job that ${how} keeps no signal for a wait that it hasn't awaited`, async () => {
    const { id, job, saved } = await earlyCart(...terms);
    assert.deepEqual([saved, (await job(id)).signals["interrupted"]], [[["tea", "jam"]], "add"]);
  });
}

Deno.test("in a retry, such a wait gets a new signal", async () => {
  let tries = 0;
  const { id, add, ask, pass, saved } = await earlyCart(() => assert.ok(++tries > 1));
  await ask(`POST /job/${id}/retry`, {});
  await add("milk");
  await pass("5m");
  assert.deepEqual(saved, [["tea", "jam"], ["bad", "milk"]]);
});

Deno.test("a job that has read none passes on a signal that comes while it ends", async () => {
  const { delay, add, pass, saved } = shop();
  const { id } = await delay("0s");
  await pass("65s");
  assert.equal((await add(1)).id, id);
  await pass("5m");
  assert.deepEqual(saved, [1]);
});

Deno.test("jobs that read none don't loop, and outlast their retention until the next signal", async () => {
  const { addAll, add, job, count, pass, saved, broken } = shop();
  broken.add("start");
  await addAll([1, 2, 3], NO_RETENTION);
  await pass("2h");
  assert.equal(await count(), 1);
  broken.clear();
  const next = await add(4);
  const keeper = String(next.signals["predecessor"]);
  assert.deepEqual([next.code, next.how, next.signals.unread], [202, null, 4]);
  await pass("5m");
  assert.deepEqual([saved, (await job(keeper)).code], [[1, 2, 3, 4], 404]);
});

Deno.test("a submission without a signal fetches the kept ones too, and keeps its own options", async () => {
  const { keeper, delay, job, log, pass, saved } = shop();
  const id = await keeper();
  assert.match((await log(id)).join(), /1 unread signal.*wait for the job of the key's next/);
  const next = await delay("1h", { payload: "own" });
  await pass("59m");
  assert.deepEqual([saved, (await job(id)).signals.successor], [[], next.id]);
  await pass("5m");
  assert.deepEqual([saved, (await job(next.id)).payload], [[1], "own"]);
});

Deno.test("nothing takes the key from kept signals, or deletes them, until they are dropped", async () => {
  const { keeper, add, ask, delay, pass } = shop();
  const earlier = await delay("1h");
  await ask(`DELETE /job/${earlier.id}`);
  const id = await keeper();
  const requests = [
    () => add(2, { name: "other" }),
    () => delay("0s", { name: "other" }),
    () => delay("0s", { id: "own" }),
    () => delay("0s", { unique: { key: "k", window: "1h" } }),
    () => ask(`POST /job/${earlier.id}/retry`, {}),
    () => ask(`POST /job/${id}/purge`),
  ];
  for (const send of requests) {
    const { code, text } = await send();
    assert.equal(code, 409);
    assert.match(text, /keeps unread signals.*drop-signals/);
  }
  await ask(`DELETE /job/${id}/signal/add`);
  await pass("1s");
  assert.equal((await delay("0s", { id: "own" })).code, 202);
});

Deno.test("a job that keeps signals reads them in a retry, and then no other job does", async () => {
  const { keeper, add, ask, pass, saved } = shop();
  await ask(`POST /job/${await keeper()}/retry`, { fromStart: true });
  await pass("5m");
  await add(2);
  await pass("5m");
  assert.deepEqual(saved, [1, 2]);
});

Deno.test("nor does it read them if it hasn't heard yet that the next job has got them", async () => {
  const { keeper, add, ask, job, pass, saved, world: { store } } = shop();
  const id = await keeper();
  const [apply, load] = [store.apply.bind(store), store.load.bind(store)];
  // From the next job's creation on, nobody can read the key, with which the telling begins.
  store.apply = (batch) => {
    store.apply = apply;
    store.load = (ids, options) =>
      ids.some((one) => one.endsWith("@unique"))
        ? Promise.reject(new Fault("store.load", "unavailable", { message: "it fails as planned" }))
        : load(ids, options);
    return apply(batch);
  };
  await add(2);
  await pass("80s");
  assert.deepEqual([saved, (await job(id)).signals.unread], [[1, 2], 1]);
  store.load = load;
  const retried = ask(`POST /job/${id}/retry`, { fromStart: true });
  await pass("5m");
  assert.deepEqual([(await retried).code, saved], [200, [1, 2]]);
});

Deno.test("kept signals that fill the mailbox get their job from a signal that it refuses", async () => {
  const { addAll, add, pass, saved, broken } = shop();
  const bodies = [..."abcde"].map((letter) => letter.repeat(60_000));
  broken.add("start");
  await addAll(bodies.slice(0, 4));
  await pass("1m");
  broken.clear();
  assert.equal((await add(bodies[4])).code, 429);
  await pass("10s");
  assert.equal((await add(bodies[4])).code, 202);
  await pass("5m");
  assert.deepEqual(saved, bodies);
});

Deno.test("the signals of jobs that expire reach a later one", async () => {
  const { addAll, add, count, pause, pass, saved } = shop({ expires: "1m" });
  await pause(true);
  await addAll([1, 2]);
  await pass("1h");
  assert.equal(await count(), 2);
  await pause(false);
  await add(3);
  await pass("5m");
  assert.deepEqual(saved, [1, 2, 3]);
});

Deno.test("a deadline leaves a job only the signal that it was handling", async () => {
  const { addAll, pass, saved } = shop({ sla: { cancelAfter: "2500ms" } });
  await addAll([1, 2, 3, 4, 5]);
  await pass("5m");
  assert.deepEqual(saved, [1, 2, 4, 5]);
});

Deno.test("it leaves it none that has woken it, if it had no chance to run", async () => {
  const { add, ask, job, pause, pass, saved } = shop({ sla: { cancelAfter: "30s" } });
  const { id } = await add(1);
  await pass("10s");
  await pause(true);
  for (const body of [2, 3]) await add(body);
  await pass("25s");
  assert.equal((await job(id)).signals["interrupted"], null);
  await pause(false);
  await pass("5m");
  await ask(`POST /job/${id}/retry`, {});
  await pass("5m");
  assert.deepEqual(saved, [1, 2, 3]);
});

Deno.test("the successor of a failed job goes on in its ordered key", async () => {
  const queues = { default: { perKey: { ordered: true } } };
  const { addAll, pass, saved, broken } = shop({}, { queues });
  broken.add(1);
  await addAll([1, 2, 3], { concurrencyKey: "ann" });
  await pass("5m");
  assert.deepEqual(saved, [2, 3]);
});

Deno.test("the signals behind a failure are handled after its undo, also those that come meanwhile", async () => {
  const done: unknown[] = [];
  const { add, pass } = signalShop({
    async release(ctx: HandlerContext) {
      await ctx.sleep("30s");
      await ctx.step("release", () => void done.push("released"));
    },
    async cart(ctx: HandlerContext) {
      const body = await ctx.waitFor("add");
      await ctx.step("book", () => void done.push(body), { undo: { name: "release" } });
      await ctx.sleep("5s");
      if (body === "bad") throw Object.assign(new Error("bad"), { retryable: false });
    },
  });
  for (const body of ["bad", "tea"]) await add(body);
  await pass("10s");
  await add("jam");
  await pass("5m");
  assert.deepEqual(done, ["bad", "released", "tea", "jam"]);
});

/** Until the result is called, no receipt can be read. So no job gets a successor, or hears of its key's next job. */
function failReceipts(store: ReturnType<typeof shop>["world"]["store"]): () => void {
  const load = store.load.bind(store);
  store.load = (ids, options) =>
    ids.some((id) => /@.+@unique$/.test(id))
      ? Promise.reject(new Fault("store.load", "unavailable", { message: "it fails as planned" }))
      : load(ids, options);
  return () => void (store.load = load);
}

/** Its first cart fails without reading a signal, and that cart's undo takes two minutes. */
function undoingShop(declared: Json = {}) {
  const done: unknown[] = [];
  let carts = 0;
  async function run(ctx: HandlerContext) {
    if (await ctx.step("count", () => ++carts) === 1) {
      await ctx.step("book", () => null, { undo: { name: "release" } });
      throw Object.assign(new Error("declined"), { retryable: false });
    }
    for (let round = 0;; round++) {
      const body = await ctx.waitFor("add", { timeout: "1m" });
      if (body === undefined) return;
      await ctx.step("save", () => void done.push(body), { key: round });
    }
  }
  async function release(ctx: HandlerContext) {
    await ctx.sleep("2m");
    await ctx.step("release", () => void done.push("released"));
  }
  return { ...signalShop({ cart: { run, ...declared }, release }), done };
}

Deno.test("kept signals that have gone to a job which is then cancelled go to no second one", async () => {
  const { add, ask, job, pass, done, world: { store } } = undoingShop();
  const keeper = await add(1);
  await pass("5s");
  const mend = failReceipts(store);
  await ask(`DELETE /job/${(await add(2)).id}`);
  assert.equal((await job(keeper.id)).signals.unread, 1);
  await add(3);
  mend();
  await pass("5m");
  assert.deepEqual(done, ["released", 3]);
});

Deno.test("a job that has expired with signals behind an undo is retried only after that undo", async () => {
  const { add, ask, job, pass, done } = undoingShop({ expires: "10s" });
  await add(1);
  await pass("5s");
  const { id } = await add(2);
  await pass("30s");
  const { state, signals } = await job(id);
  assert.deepEqual([state, signals.unread], ["cancelled", 2]);
  const { code, detail } = await ask(`POST /job/${id}/retry`, {});
  await pass("2m");
  assert.deepEqual([code, done], [409, ["released"]]);
  assert.match(detail, /undos and children/);
  assert.equal((await ask(`POST /job/${id}/retry`, {})).code, 200);
  await pass("5m");
  assert.deepEqual(done, ["released", 1, 2]);
});

Deno.test("a job that has failed absorbs no submission while its successor is on its way", async () => {
  const { addAll, delay, job, pass, broken, world: { store } } = shop();
  broken.add(1);
  const id = await addAll([1, 2]);
  const mend = failReceipts(store);
  await pass("5s");
  const submitted = delay("0s", { unique: { key: "k", onConflict: "keep" } });
  await pass("1s");
  mend();
  await pass("5s");
  const { state, signals } = await job(id);
  assert.deepEqual([state, (await submitted).id], ["failed", signals.successor]);
});
