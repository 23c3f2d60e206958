/**
 * A resumption reads only the new lines of its job's history, and still gets the history that the store has.
 * @module
 */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import type { Store } from "../../runtime/store/port.ts";
import { commandNode } from "../support/command_node.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

const ROUNDS = 60;

/** Counts the lines of steps and waits that the store returns from now on. */
function countLines(store: Store): { lines: number } {
  const read = store.journal.bind(store);
  const count = { lines: 0 };
  store.journal = async (query) => {
    const lines = await read(query);
    if (query.stream.startsWith("step")) count.lines += lines.length;
    return lines;
  };
  return count;
}

const ROUNDS_OF: Record<string, (ctx: HandlerContext, key: number) => Promise<unknown>> = {
  "a sleep": (ctx) => ctx.sleep("5s"),
  "a child": (ctx, key) => ctx.call("child", key),
  "an outcome that comes during the attempt": async (ctx) => {
    await ctx.sleep("5s");
    await ctx.waitFor("ready");
  },
};

for (const [what, round] of Object.entries(ROUNDS_OF)) {
  Deno.test(`a round with ${what} reads a few lines, however many came before`, async () => {
    const { client, world, pass } = commandNode({
      child: () => 1,
      async main(ctx) {
        let sum = 0;
        for (let key = 0; key < ROUNDS; key++) {
          sum += await ctx.step("count", () => key, { key });
          await round(ctx, key);
        }
        return sum;
      },
    });
    const count = countLines(world.store);
    const job = await client.submit("main", null);
    for (let sent = 0; sent < ROUNDS && what.includes("outcome"); sent++) await job.signal("ready");
    await pass(`${6 * ROUNDS}s`);
    assert.equal((await job.get()).result, ROUNDS * (ROUNDS - 1) / 2);
    assert.ok(count.lines <= 6 * ROUNDS, `${count.lines} lines`);
  });
}

Deno.test("a worker gets all steps at each resumption, and the node reads only the new ones", async () => {
  const { world, workerOf, submit, pass } = await protocolNode();
  const { poll, report } = workerOf("one");
  const count = countLines(world.store);
  const results: string[] = [];
  await submit();
  for (let turn = 1; turn <= ROUNDS; turn++) {
    const attempt = only(await poll());
    assert.deepEqual(attempt.steps?.map(({ result }) => result) ?? [], results);
    results.push(JSON.stringify(String(turn).repeat(2_000)));
    await report(attempt, { kind: "step", name: "load", turn, result: results.at(-1) }, {
      kind: "waiting",
      known: turn - 1,
      begin: [{ kind: "sleep", name: "nap", turn, delayMs: 500 }],
      awaited: [`sleep:${turn}:nap`],
    });
    await pass(500);
  }
  assert.ok(count.lines <= 3 * ROUNDS, `${count.lines} lines`);
});

/** A job that reads `source.value` in its first step, and tells after each of three signals what it has read. */
function reader() {
  const source = { value: "old" };
  const seen: string[] = [];
  const node = commandNode({
    async main(ctx) {
      const value = await ctx.step("read", () => source.value);
      for (let round = 0; round < 3; round++) {
        await ctx.waitFor("go");
        await ctx.step("tell", () => void seen.push(value), { key: round });
      }
    },
  });
  const job = node.client.job("a");
  const submit = () => node.client.submit("main", null, { id: "a" });
  /** Takes no time, so the lines of two rounds can be the same. */
  const resume = async () => {
    await node.pass("0s");
    await job.signal("go");
    await node.pass("0s");
  };
  return { ...node, source, seen, job, submit, resume };
}

type Reader = ReturnType<typeof reader>;

const NEW_BEGINNINGS: Record<string, (node: Reader) => Promise<unknown>> = {
  "its id is deleted and submitted again": ({ job, submit }) => job.purge().then(submit),
  "it is retried from the start": ({ job }) => job.retry({ fromStart: true }),
  "it is rerun from its first step": ({ job }) => job.retry({ fromStep: "read" }),
};

for (const [what, beginAnew] of Object.entries(NEW_BEGINNINGS)) {
  Deno.test(`a job gets none of its old steps if ${what} in the same millisecond`, async () => {
    const node = reader();
    await node.submit();
    const startMs = node.nowMs();
    await node.resume();
    await node.job.cancel();
    node.source.value = "new";
    await beginAnew(node);
    await node.resume();
    assert.equal(node.nowMs(), startMs);
    assert.deepEqual(new Set(node.seen.slice(1)), new Set(["new"]));
  });
}

Deno.test("a retry runs a failed step again, although the node remembers its error", async () => {
  let tries = 0;
  const { client, pass } = commandNode({
    async main(ctx) {
      const charging = ctx.step("charge", () => {
        if (++tries === 1) throw Object.assign(new Error("declined"), { retryable: false });
        return "paid";
      });
      await Promise.allSettled([charging]);
      await ctx.sleep("1s");
      await ctx.sleep("1s");
      return await charging;
    },
  });
  const job = await client.submit("main", null);
  await pass("3s");
  assert.equal((await job.get()).state, "failed");
  await job.retry();
  await pass("3s");
  assert.deepEqual([(await job.get()).result, tries], ["paid", 2]);
});

Deno.test("a history leaves the node's memory when its job completes", async () => {
  const { world: { memory }, submit, resume } = reader();
  await submit();
  await resume();
  await resume();
  assert.ok(memory.cachedBytes > 0);
  await resume();
  assert.equal(memory.cachedBytes, 0);
});
