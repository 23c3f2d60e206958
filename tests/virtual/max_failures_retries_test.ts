/** `maxFailures` with items that are retried (waits.MF3, waits.MF4). */
import assert from "node:assert/strict";
import type { CallEachOptions, HandlerContext } from "../../mod.ts";
import { counts, countsOf, REPAIR } from "../support/fan_out_node.ts";
import { rerunNode } from "../support/rerun_node.ts";

/** All items get their children at once, and two run at a time. */
async function sending(
  length: number,
  options: CallEachOptions<number>,
  send: (ctx: HandlerContext, item: number) => unknown,
) {
  const items = Array.from({ length }, (_, item) => item);
  const node = rerunNode({}, () => ({
    main: async (ctx) => countsOf(await ctx.callEach("item", items, { queue: "q", ...options })),
    item: send,
  }));
  await node.client.queues.put("q", { concurrency: 2 });
  const job = await node.start(null, { id: "main" });
  const { idPrefix } = (await job.timeline()).entries[0]!.children!;
  return {
    ...node,
    job,
    child: (index: number) => node.client.job(`${idPrefix}${index}`),
    result: async () => (await job.get()).result,
  };
}

function down(): never {
  throw new Error("down");
}

const SLOW = { attempts: 3, backoff: "fixed", base: "20s" } as const;
const HOURLY = { attempts: 3, backoff: "fixed", base: "1h", max: "1h" } as const;

for (const inStep of [false, true]) {
  Deno.test(`a provider that is down stops a fan-out whose ${inStep ? "steps" : "items"} are retried, and a repair runs the rest`, async () => {
    const calls: number[] = [];
    let isDown = true;
    const call = (item: number) => (calls.push(item), isDown && down());
    const { pass, result, orrery } = await sending(
      40,
      { maxFailures: 3 },
      (ctx, item) => inStep ? ctx.step("send", () => call(item), { retry: SLOW }) : call(item),
    );
    await pass("2m");
    const tried = new Set(calls.splice(0)).size;
    // Children can start while the news of an error is on its way.
    assert.ok(tried >= 3 && tried <= 8, `${tried}`);
    assert.deepEqual(await result(), counts(0, tried, 40 - tried));
    isDown = false;
    await orrery(REPAIR);
    await pass("1s");
    assert.deepEqual([calls.length, await result()], [40, counts(40, 0, 0)]);
  });
}

Deno.test("at the stop, a child that waits for a retry fails with its error, and so does one that fails later", async () => {
  const late = Promise.withResolvers<void>();
  const calls: number[] = [];
  const { pass, result, child } = await sending(
    4,
    { maxFailures: 1, retry: HOURLY, queue: "wide" },
    async (ctx, item) => {
      calls.push(item);
      if (item === 0) down();
      if (item === 1) await ctx.step("send", down, { retry: HOURLY });
      if (item === 2) await late.promise.then(down);
      await ctx.waitFor("go");
    },
  );
  await child(3).cancel();
  await pass("1s");
  late.resolve();
  await pass("1s");
  assert.deepEqual([calls.sort(), await result()], [[0, 1, 2, 3], counts(0, 4, 0)]);
  for (const index of [0, 1, 2]) {
    const { state, error } = await child(index).get();
    assert.deepEqual([state, error?.message], ["failed", "down"]);
    assert.match(JSON.stringify(await child(index).logs()), /not retried.*maxFailures/);
  }
});

for (const concurrency of [3, 100]) {
  Deno.test(`items that all fail once and then succeed complete, ${concurrency} at a time`, async () => {
    const { pass, result } = await sending(
      12,
      { maxFailures: 1, concurrency },
      (ctx) => ctx.attempt === 1 && down(),
    );
    await pass("50s");
    assert.deepEqual(await result(), counts(12, 0, 0));
  });
}

Deno.test("items wait however long the retries take, but not for a child that has got past its error", async () => {
  const begun = new Set<number>();
  const { pass, child } = await sending(
    10,
    { maxFailures: 1, retry: { ...HOURLY, base: "10m", max: "10m" } },
    async (ctx, item) => {
      begun.add(item);
      if (item === 0 && ctx.attempt === 1) down();
      if (item === 0) await ctx.waitFor("approval");
    },
  );
  const early = begun.size;
  assert.ok(early < 8, `${early}`);
  await pass("3m");
  assert.equal(begun.size, early);
  await child(9).runNow();
  await pass("1s");
  assert.equal(begun.size, early + 1);
  await child(0).runNow();
  await pass("1s");
  assert.equal(begun.size, 10);
});

Deno.test("a parent that is cancelled and retried while its items wait goes on", async () => {
  let isDown = true;
  const { pass, job, result } = await sending(
    10,
    { maxFailures: 1, retry: HOURLY },
    () => isDown && down(),
  );
  await job.cancel();
  await pass("1s");
  isDown = false;
  await job.retry();
  await pass("1s");
  assert.deepEqual(await result(), counts(10, 0, 0));
});
