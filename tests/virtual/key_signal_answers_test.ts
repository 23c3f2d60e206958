/** What the sender of a signal for a key is told when no job will read it, or when its library gets it wrong. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { deadlineNode } from "../support/deadline_node.ts";
import { only } from "../support/protocol_node.ts";
import { type Json, request, signalShop, takeAll } from "../support/signal_shop.ts";

const RUNS = {
  cart: takeAll,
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
    const refusing = send("POST /job", signal);
    await pass(100);
    const kept = send("POST /job", { name: "greet", unique: { key: "k", onConflict: "keep" } });
    const refused = await until(refusing);
    assert.equal(refused.status, 503);
    assert.match(JSON.stringify(refused.body), /is being cancelled.*Send it again/);
    const byId = await until(send(`POST /job/${id}/signal/add`, {}));
    assert.equal(byId.status, 409);
    assert.match(JSON.stringify(byId.body), /being cancelled, so it takes no more signals/);
    assert.equal((await until(kept)).status, 503);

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
    send: (body: string) => node.add(body, { name: "single" }, { "idempotency-key": body }),
  };
}

Deno.test("a repetition adds nothing, whichever job has its signal by now", async () => {
  const { send, pass, count } = shop();
  const bodies = ["tea", "bad", "jam"];
  for (const body of bodies) await send(body);
  for (const span of ["1s", "15s", "1m"]) {
    await pass(span);
    for (const body of bodies) {
      const { code, warnings } = await send(body);
      assert.deepEqual([code, warnings], [200, undefined]);
    }
  }
  assert.equal(await count(), bodies.length);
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
