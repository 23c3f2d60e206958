/** What the sender of a signal for a key is told when no job will read it, or when its library gets it wrong. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { deadlineNode } from "../support/deadline_node.ts";
import { only } from "../support/protocol_node.ts";
import { type Json, request, signalShop, takeAll } from "../support/signal_shop.ts";

const RUNS = {
  cart: takeAll,
  deaf: (ctx: HandlerContext) => ctx.sleep("10s"),
  /** It ends ten seconds after its first signal, and fails if that is "bad". */
  async single(ctx: HandlerContext) {
    const body = await ctx.waitFor("add");
    await ctx.sleep("10s");
    if (body === "bad") throw Object.assign(new Error("bad"), { retryable: false });
  },
};

for (const cause of ["a user", "its deadline"]) {
  Deno.test(`a job that ${cause} is cancelling takes no signal, and the next job gets it`, async () => {
    const { ask, job, pass, send, until, workerOf } = await deadlineNode();
    const worker = workerOf("w", { leaseMs: 60_000 });
    const signal = request(1, { name: "greet" });
    const sla = cause === "a user" ? undefined : { cancelAfter: "2s" };
    const { id } = await ask<{ id: string }>("POST /job", { ...signal, signal: undefined, sla });
    const attempt = only(await worker.poll());
    if (cause === "a user") await ask("DELETE /jobs/unique?key=k");
    else await pass(2_001);
    const refused = await until(send("POST /job", signal));
    assert.equal(refused.status, 503);
    assert.match(JSON.stringify(refused.body), /is being cancelled.*Send it again/);
    const byId = await ask<{ warnings: string[] }>(`POST /job/${id}/signal/add`, {});
    assert.match(byId.warnings.join(), /being cancelled, so only a retry/);

    await pass(1_000);
    const waiting = send("POST /job", signal);
    await pass(1_000);
    await worker.report(attempt, { kind: "cancelled" });
    const next = await job(((await until(waiting)).body as unknown as { id: string }).id);
    const first = await job(id);
    assert.deepEqual([first.state, first.signals, next.signals?.unread], [
      "cancelled",
      undefined,
      1,
    ]);
  });
}

function shop() {
  const node = signalShop(RUNS);
  return {
    ...node,
    send: (body: string, name = "single", key = body) =>
      node.add(body, { name }, { "idempotency-key": key }),
  };
}

Deno.test("a repetition says that it is one", async () => {
  const { send, ask, pass } = shop();
  assert.equal((await send("tea")).warnings, undefined);
  const submissions = [{ job: request("tea", { name: "single" }), idempotencyKey: "tea" }];
  for (const span of ["1s", "1m"]) {
    await pass(span);
    assert.match((await send("tea")).warnings.join(), /not sent again.*give it its own key$/);
    assert.match((await ask("POST /jobs/batch", { submissions })).text, /give it its own key/);
  }
});

Deno.test("a repetition says that a failed job has left its signal, also if that is a successor", async () => {
  const { send, ask, job, pass, count } = shop();
  const { id } = await send("tea");
  for (const body of ["bad", "jam"]) await send(body);
  await pass("1m");
  const { successor } = (await job(id)).signals;
  const told = async (body: string) => (await send(body)).warnings.join();
  assert.ok((await told("jam")).includes(`${successor} has failed with such a signal unread`));
  assert.match(await told("bad"), /has failed while it may still have been handling/);
  assert.equal(await count(), 2);
  await ask(`POST /job/${successor}/retry`, { fromStart: true });
  await pass("1m");
  assert.match(await told("jam"), /give it its own key/);
});

Deno.test("so it does of a job that was cancelled, or has completed without reading any", async () => {
  const { send, ask, pass } = shop();
  await ask(`DELETE /job/${(await send("tea", "deaf")).id}`);
  await pass("1s");
  await send("jam", "deaf");
  await pass("1m");
  assert.match((await send("tea", "deaf")).warnings.join(), /was cancelled with such a signal/);
  assert.match((await send("jam", "deaf")).warnings.join(), /has completed with.*with fromStart/);
});

Deno.test("a repetition says so if the job that got its signal is gone", async () => {
  const { send, ask, pass, count } = shop();
  const { id } = await send("tea", "deaf");
  await ask(`DELETE /job/${id}`);
  await pass("1s");
  await ask("POST /jobs/purge", { ids: [id] });
  assert.match((await send("tea", "deaf")).warnings.join(), /no longer exists, so it isn't known/);
  assert.equal(await count(), 0);
});

Deno.test("a repetition isn't delivered after any number of successors", async () => {
  const { send, pass, count } = shop();
  const bodies = [...Array(25).keys()].map(String);
  for (const body of [...bodies, "bad", "jam"]) await send(body);
  await pass("5m");
  assert.equal(await count(), bodies.length + 1);
  for (const body of ["0", "jam"]) {
    const { code, warnings } = await send(body);
    assert.equal(code, 200);
    assert.match(warnings.join(), /not sent again.*may still be unread.*follow signals.successor/);
  }
  assert.equal(await count(), bodies.length + 1);
});

Deno.test("the error of a deadline marks where it cuts the last one", async () => {
  const cart = {
    run: () => Promise.reject(new Error("x".repeat(600))),
    retry: { attempts: 2, base: "1h" },
    sla: { cancelAfter: "10s" },
  };
  const { add, job, pass } = signalShop({ cart });
  const { id } = await add(1);
  await pass("1m");
  const { message } = (await job(id)).error as Error;
  assert.match(message, /its last error was Error: x{400,500}…$/);
});

Deno.test("so does the log line about a failed undo", async () => {
  const release = () => Promise.reject(new Error("x".repeat(600)));
  async function cart(ctx: HandlerContext) {
    await ctx.step("book", () => null, { undo: { name: "release", retry: { attempts: 1 } } });
    throw Object.assign(new Error("bad"), { retryable: false });
  }
  const { add, log, pass } = signalShop({ cart, release });
  const { id } = await add(1);
  await pass("1m");
  assert.match(`${await log(id)}`, /could not be undone: x{400,500}…\. Retry/);
});

Deno.test("the command line doesn't follow the job of a signal", async () => {
  const { orrery, count } = shop();
  assert.match(await orrery("submit cart --unique k --signal add --follow"), /no answer to one/);
  assert.equal(await count(), 0);
});

Deno.test("a signal is warned if its job has another queue or concurrency key", async () => {
  const { add } = shop();
  const own = { name: "cart", queue: "a", concurrencyKey: "ann" };
  const warningsOf = async (more: Json) => (await add("tea", { ...own, ...more })).warnings;
  assert.equal(await warningsOf({}), undefined);
  assert.match(String(await warningsOf({ queue: "b" })), /has another queue than/);
  assert.match(String(await warningsOf({ concurrencyKey: undefined })), /another concurrencyKey/);
  assert.equal(await warningsOf({}), undefined);
});
