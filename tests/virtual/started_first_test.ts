/** `jobs.finishStartedFirst` on the test node. `deno task sim --places` draws the combinations. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

type Run = JobDefinition["run"];

/** The queue `slow` starts one job a second. `ran` has the payloads of `leaf`, and what `main` returns. */
function setup(main: Run, { queue = "slow", finishStartedFirst = true } = {}) {
  const ran: unknown[] = [];
  const handlers: JobDefinition[] = [
    { name: "leaf", queue: "slow", run: (_ctx, payload) => void ran.push(payload) },
    { name: "main", queue, run: async (ctx, payload) => void ran.push(await main(ctx, payload)) },
  ];
  const queues = { slow: { rate: { limit: 1, per: "second" } } };
  const node = createTestNode({ handlers, config: { queues, jobs: { finishStartedFirst } } });
  const submit = async (name: string, payload: unknown, count = 1, options = {}) => {
    await node.client.submitMany(Array(count).fill({ name, payload, ...options }));
    await node.pass(100);
  };
  return { ...node, ran, submit };
}

const calls = (count: number): Run => async (ctx) => {
  for (let at = 0; at < count; at++) await ctx.call("leaf", "child", { name: `c${at}` });
  return "end";
};
const each = (count: number): Run => async (ctx) => {
  await ctx.callEach("leaf", Array(count).fill("child"));
  return "end";
};

const EDGES = [
  ["24 calls", calls(24), true],
  ["25 calls", calls(25), false],
  ["a fan-out of 48 items", each(48), true],
  ["a fan-out of 49 items", each(49), false],
] as const;

for (const [name, main, isFirst] of EDGES) {
  Deno.test(`a workflow with ${name} ends ${isFirst ? "before" : "after"} later jobs`, async () => {
    const { submit, pass, ran } = setup(main);
    await submit("leaf", "earlier", 2);
    await submit("main", null);
    await submit("leaf", "later", 60);
    await pass("5m");
    assert.equal(ran.indexOf("end") < ran.lastIndexOf("later"), isFirst);
  });
}

for (const [items, concurrency] of [[12, 3], [60, 100], [70, 10]] as const) {
  Deno.test(`${items} items, ${concurrency} at a time, start in their order (place.KP4)`, async () => {
    const numbers = [...Array(items).keys()];
    const { submit, pass, ran } = setup(async (ctx) => {
      await ctx.callEach("leaf", numbers, { concurrency });
      return "end";
    }, { queue: "default" });
    await submit("leaf", "earlier", 2);
    await submit("main", null);
    await pass("2m");
    assert.deepEqual(ran, ["earlier", "earlier", ...numbers, "end"]);
  });
}

for (const detached of [false, true]) {
  for (const count of [5, 40]) {
    Deno.test(`${count} ${detached ? "detached " : ""}calls with waits between them start in their order (place.KP4)`, async () => {
      const numbers = [...Array(count).keys()];
      const { submit, pass, ran } = setup(async (ctx) => {
        const ends = [];
        for (const key of numbers) {
          ends.push(ctx.call("leaf", key, { key, detached }));
          await ctx.sleep(key % 3 === 2 ? 1_500 : 100, { key });
        }
        await Promise.all(ends);
        return "end";
      }, { queue: "default" });
      await submit("leaf", "earlier", 2);
      await submit("main", null);
      await pass("2m");
      assert.deepEqual(ran, ["earlier", "earlier", ...numbers, "end"]);
    });
  }
}

for (const items of [12, 60]) {
  Deno.test(`a call doesn't overtake an earlier fan-out of ${items} items (place.KP4)`, async () => {
    const numbers = [...Array(items).keys()];
    const { submit, pass, ran } = setup(async (ctx) => {
      const all = ctx.callEach("leaf", numbers, { name: "all" });
      await ctx.sleep("3s");
      await Promise.all([all, ctx.call("leaf", "last")]);
      return "end";
    }, { queue: "default" });
    await submit("leaf", "earlier", 2);
    await submit("main", null);
    await pass("2m");
    assert.deepEqual(ran, ["earlier", "earlier", ...numbers, "last", "end"]);
  });
}

for (const upfront of [false, true]) {
  Deno.test(`the jobs of ${upfront ? "an upfront" : "a"} flow start in the order in which they became due (place.KP4)`, async () => {
    const numbers = [1, 2, 3, 4, 5];
    const { client, submit, pass, ran } = setup(() => "prepared", { queue: "default" });
    await submit("leaf", "earlier", 3);
    const jobs = numbers.flatMap((n) => [
      { key: `p${n}`, job: { name: "main" }, dependsOn: n === 1 ? [] : [`p${n - 1}`] },
      { key: `w${n}`, job: { name: "leaf", payload: n }, dependsOn: [`p${n}`] },
    ]);
    const named = jobs.map((one) => upfront ? { ...one, jobId: one.key } : one);
    await client.flows.submit({ jobs: named, upfront });
    await pass("1m");
    assert.deepEqual(ran.filter((one) => typeof one === "number"), numbers);
  });
}

Deno.test("a workflow that was due at time 0 runs", async () => {
  const { submit, pass, ran } = setup(calls(2));
  await submit("main", null, 1, { runAt: "1970-01-01T00:00:00Z" });
  await pass("10s");
  assert.deepEqual(ran, ["child", "child", "end"]);
});

Deno.test("the workflows of one list finish one by one if only their children wait", async () => {
  const { submit, pass, ran } = setup(calls(3), { queue: "default" });
  await submit("main", null, 20);
  await pass("5m");
  assert.equal(ran.indexOf("end"), 3);
  assert.equal(ran.length, 80);
});

Deno.test("a short sleep keeps the place behind more jobs than a node has in memory", async () => {
  const { submit, pass, ran } = setup(async (ctx) => (await ctx.sleep("5s"), "end"));
  await submit("main", null);
  await submit("leaf", "later", 5_000);
  await pass("10s");
  assert.ok(ran.includes("end"));
});

for (const where of ["the workflow", "its child"]) {
  Deno.test(`after a month's sleep in ${where}, it goes behind waiting jobs and before new ones`, async () => {
    const { submit, pass, ran } = setup(async (ctx, isChild) => {
      if (isChild || where === "the workflow") await ctx.sleep("30d");
      else await ctx.call("main", true);
      return isChild ? "woken" : await calls(2)(ctx, null);
    }, { queue: "default" });
    await submit("main", false, 10);
    await pass(30 * 86_400_000 - 5_000);
    await submit("leaf", "waiting", 20);
    await pass("8s");
    await submit("leaf", "new");
    await pass("5m");
    assert.ok(ran.lastIndexOf("waiting") < ran.indexOf("child"));
    assert.ok(ran.lastIndexOf("child") < ran.indexOf("new"));
  });
}

Deno.test("the undo of a cancelled workflow keeps its place", async () => {
  const { client, submit, pass, ran } = setup(async (ctx) => {
    await ctx.step("book", () => "undo", { undo: "leaf" });
    await ctx.waitFor("never");
  });
  await submit("main", null, 1, { id: "trip" });
  await submit("leaf", "later", 30);
  await client.job("trip").cancel();
  await pass("3s");
  assert.ok(ran.includes("undo"));
});

Deno.test("a workflow that a user runs again is new work", async () => {
  const { client, submit, pass, ran } = setup(calls(2));
  await submit("main", null, 1, { id: "report" });
  await pass("10s");
  ran.length = 0;
  await submit("leaf", "earlier", 3);
  await client.job("report").retry({ fromStart: true });
  await pass(100);
  await submit("leaf", "later");
  await pass("1m");
  assert.deepEqual(ran, ["earlier", "earlier", "earlier", "child", "child", "end", "later"]);
});

Deno.test("tenants take turns with the workflows of another", async () => {
  const { submit, pass, ran } = setup(async (ctx) => {
    await ctx.callEach("leaf", Array(10).fill("a"), { concurrencyKey: "a" });
  }, { queue: "default" });
  await submit("main", null);
  await submit("leaf", "b", 10, { concurrencyKey: "b" });
  await pass("1m");
  assert.doesNotMatch(ran.join(""), /aaa|bbb/);
});

Deno.test("without the setting, children go to the back", async () => {
  const { submit, pass, ran } = setup(calls(1), { finishStartedFirst: false });
  await submit("leaf", "earlier");
  await submit("main", null);
  await submit("leaf", "later", 2);
  await pass("1m");
  assert.deepEqual(ran, ["earlier", "later", "later", "child", "end"]);
});
