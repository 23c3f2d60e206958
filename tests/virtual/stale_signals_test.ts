/** Signals that no wait will take: the warnings about them, and how they are dropped. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { commandNode } from "../support/command_node.ts";
import { only } from "../support/protocol_node.ts";

const ENDED = /"paid" with the key "0", because its wait has already ended.*drop-signals/;
const HALF_FULL = /mailbox is more than half full.*drop-signals/;

const RUNS = {
  async invoices(ctx: HandlerContext) {
    for (const key of [0, 1, 2]) await ctx.waitFor("paid", { key, timeout: "1h" });
  },
  async many(ctx: HandlerContext) {
    for (let key = 0; key < 60; key++) await ctx.waitFor("paid", { key });
  },
  async twice(ctx: HandlerContext) {
    for (const name of ["deposit", "rest"]) await ctx.waitFor("paid", { name, key: 0 });
  },
  async rounds(ctx: HandlerContext, round: number | null) {
    await ctx.waitFor("paid", { key: round ?? 0 });
    await ctx.sleep("1m");
    await ctx.continueAsNew((round ?? 0) + 1);
  },
  async account(ctx: HandlerContext) {
    await ctx.waitFor("paid", { key: 0 });
    await ctx.sleep("1m");
    await ctx.continueAsNew(null);
  },
};

async function jobOf(name: keyof typeof RUNS, { delay = "0s" } = {}) {
  const node = commandNode(RUNS);
  const job = await node.client.submit(name, null, { id: "j", delay });
  await node.pass("1s");
  return {
    ...node,
    job,
    async pay(key: number, body = "", headers = {}) {
      const answer = await node.send(`http://localhost/job/j/signal/paid?key=${key}`, {
        method: "POST",
        headers: { "content-type": "application/json", ...headers },
        body: JSON.stringify(body),
      });
      const { warnings = [], detail }: { warnings?: string[]; detail?: string } = await answer
        .json();
      return detail === undefined ? warnings : [`${answer.status} ${detail}`];
    },
    unread: async () => (await job.timeline()).signals.map(({ key }) => key),
  };
}

Deno.test("a repeated signal is told that its wait has ended", async () => {
  const { pay, pass, log } = await jobOf("invoices");
  assert.deepEqual(await pay(0), []);
  await pass("1m");
  assert.match(only(await pay(0)), ENDED);
  assert.match(only(await pay(0)), ENDED);
  assert.match(only(await log("j")), ENDED);
});

Deno.test("so is each of 50 repetitions, but no early signal", async () => {
  const { pay, pass } = await jobOf("many");
  const keys = Array.from({ length: 50 }, (_, key) => key);
  for (const key of keys) assert.deepEqual(await pay(key), []);
  await pass("1m");
  for (const key of keys) assert.match(only(await pay(key)), /its wait has already ended/);
  assert.deepEqual([await pay(55), await pay(50)], [[], []]);
});

Deno.test("so is a signal after its wait's time-out", async () => {
  const { pay, pass } = await jobOf("invoices");
  await pass("61m");
  assert.match(only(await pay(0)), ENDED);
});

Deno.test("a repetition that comes before its wait is logged when that wait ends", async () => {
  const { pay, pass, log } = await jobOf("invoices", { delay: "1m" });
  assert.deepEqual([await pay(0), await pay(1), await pay(1)], [[], [], []]);
  await pass("2m");
  assert.match(only(await log("j")), /"1", because its wait has already ended/);
});

Deno.test("a loop with a new key in each round is told of a repetition, also of an earlier round", async () => {
  const { pay, pass } = await jobOf("rounds");
  assert.deepEqual(await pay(0), []);
  await pass("2m");
  assert.match(only(await pay(0)), ENDED);
  assert.deepEqual(await pay(1), []);
  assert.match(only(await pay(1)), /"1", because its wait has already ended/);
});

Deno.test("a loop with the same key in every round gets no warning", async () => {
  const { pay, pass, log, unread } = await jobOf("account");
  for (let round = 0; round < 3; round++) {
    assert.deepEqual([await pay(0), await pay(0), await pay(0)], [[], [], []]);
    await pass("5m");
  }
  assert.deepEqual([await unread(), (await log("j")).filter((line) => ENDED.test(line))], [[], []]);
});

Deno.test("early signals, known repetitions and a key with two named waits cause no warning", async () => {
  const { pay, pass, log, job } = await jobOf("invoices");
  const once = { "idempotency-key": "first" };
  const answers = [await pay(2), await pay(0, "", once), await pay(0, "", once), await pay(1)];
  await pass("1m");
  assert.deepEqual([answers.flat(), await log("j"), (await job.get()).state], [
    [],
    [],
    "completed",
  ]);
  const named = await jobOf("twice");
  assert.deepEqual([await named.pay(0), await named.pay(0)], [[], []]);
  await named.pass("1m");
  assert.deepEqual(await named.log("j"), []);
});

Deno.test("a mailbox that fills with repetitions says so in time, and takes signals again once they are dropped", async () => {
  const { pay, pass, log, orrery, unread } = await jobOf("rounds");
  const body = "x".repeat(50_000);
  const warned: boolean[] = [];
  for (let round = 0; round < 5; round++) {
    await pay(round, body);
    warned.push((await pay(round, body)).some((text) => HALF_FULL.test(text)));
    await pass("2m");
  }
  assert.deepEqual(warned, [false, false, true, false, false]);
  assert.equal((await log("j")).filter((line) => HALF_FULL.test(line)).length, 1);
  assert.match(only(await pay(6, body)), /^409 the job's mailbox is full.*drop-signals/);
  await pay(7);
  assert.equal(await orrery("drop-signals j paid --older-than 1m"), "0 j  signal paid: 5 dropped");
  assert.deepEqual([await pay(6, body), await unread()], [[], ["7", "6"]]);
  assert.equal((await log("j")).at(-1), 'a request has dropped 5 unread signals "paid"');
});

Deno.test("a mailbox that hovers around the half warns once, and again after it has been emptied", async () => {
  const { pay, pass, log, job } = await jobOf("account");
  const warns = async () => (await pay(0, "x".repeat(50_000))).some((text) => HALF_FULL.test(text));
  const fill = async () => [await warns(), await warns(), await warns()];
  await pay(0);
  assert.deepEqual(await fill(), [false, false, true]);
  for (let round = 0; round < 3; round++) {
    await pass("61s");
    assert.deepEqual([(await job.timeline()).signals.length, await warns()], [2, false]);
  }
  await job.dropSignals("paid");
  assert.deepEqual(await fill(), [false, false, true]);
  assert.equal((await log("j")).filter((line) => HALF_FULL.test(line)).length, 2);
});

Deno.test("signals are dropped by name and key, also from a finished job", async () => {
  const { pay, job, unread, send } = await jobOf("invoices");
  for (const key of [1, 1, 2, 2]) await pay(key);
  assert.equal(await job.dropSignals("other"), 0);
  assert.equal(await job.dropSignals("paid", { olderThan: 60_000 }), 0);
  assert.equal(await job.dropSignals("paid", { key: 1 }), 2);
  const misspelled = await send("http://localhost/job/j/signal/paid?older=1h", {
    method: "DELETE",
  });
  assert.deepEqual([misspelled.status, await unread()], [400, ["2", "2"]]);
  await job.cancel();
  assert.deepEqual([await job.dropSignals("paid"), await unread()], [2, []]);
});
