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
    { name: "humble", queue: "slow", priority: 1, run: () => {} },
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

for (const queue of ["slow", "default"]) {
  for (const concurrency of [1, 2, 100]) {
    for (const sleeps of [false, true]) {
      Deno.test(`a list's fan-outs from ${queue}, ${concurrency} at a time, finish one by one${sleeps ? " after a long sleep" : ""} (place.KP7)`, async () => {
        const { submit, pass, ran } = setup(async (ctx) => {
          if (sleeps) await ctx.sleep("2m");
          await ctx.callEach("leaf", Array(5).fill("child"), { concurrency });
          return "end";
        }, { queue });
        await submit("main", null, 20);
        await pass("10m");
        const ends = ran.flatMap((one, at) => one === "end" ? [at] : []);
        assert.ok(ends[0]! < 15 && ends[9]! < 75 && ends.length === 20, String(ends));
      });
    }
  }
}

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

for (const finishStartedFirst of [true, false]) {
  const [how, passed] = finishStartedFirst ? ["with", 7] : ["without", 0];

  Deno.test(`${how} the setting, children and undos without a priority get ${passed} (place.KP5)`, async () => {
    const { client, submit, pass } = setup(async (ctx) => {
      await ctx.step("book", () => "undo", { undo: "leaf" });
      await ctx.call("leaf", "call", { name: "a" });
      await ctx.call("leaf", "own", { name: "b", priority: 0 });
      await ctx.call("humble", "declared");
      await ctx.callEach("leaf", ["item"]);
      throw Object.assign(new Error("as planned"), { retryable: false });
    }, { finishStartedFirst });
    await submit("main", "main", 1, { priority: 7 });
    await pass("1m");
    const expected = { main: 7, call: passed, own: 0, declared: 1, item: passed, undo: passed };
    assert.deepEqual(await prioritiesIn(client), expected);
  });

  for (const upfront of [false, true]) {
    Deno.test(`${how} the setting, the later jobs of ${upfront ? "an upfront" : "a"} flow get ${passed} (place.KP5)`, async () => {
      const { client, pass } = setup(() => {}, { finishStartedFirst });
      const node = (key: string, dependsOn: string[], options = {}) => ({
        key,
        dependsOn,
        job: { name: "leaf", payload: key, ...options },
        ...(upfront && { jobId: key }),
      });
      const jobs = [
        node("last", ["joined"]),
        node("joined", ["plain", "urgent"]),
        node("plain", []),
        node("urgent", [], { priority: 7 }),
        node("own", ["urgent"], { priority: 0 }),
        node("after", ["own"]),
        node("declared", ["urgent"], { name: "humble" }),
      ];
      await client.flows.submit({ jobs, upfront, ...(!upfront && { callback: { name: "leaf" } }) });
      await pass("1m");
      assert.deepEqual(await prioritiesIn(client), {
        ...{ last: passed, joined: passed, plain: 0, urgent: 7, own: 0, after: 0, declared: 1 },
        ...(!upfront && { callback: passed }),
      });
    });
  }
}

Deno.test("a priority stays in its queue, and ends with the place (place.KP5)", async () => {
  const { client, submit, pass } = setup(async (ctx) => {
    await ctx.call("leaf", "same", { name: "a" });
    await ctx.call("leaf", "other", { name: "b", queue: "mail" });
    await ctx.callEach("leaf", Array(60).fill("item"), { concurrency: 5 });
  });
  await submit("main", "main", 1, { priority: 7 });
  await pass("2m");
  const { jobs } = await client.jobs({ limit: 100 });
  assert.deepEqual([jobs.length, jobs.filter(({ priority }) => priority > 0).length], [63, 2]);
  assert.equal((await prioritiesIn(client))["same"], 7);
});

for (const [from, to] of [[0, 9], [9, 0]] as const) {
  Deno.test(`a change of priority from ${from} to ${to} reaches later children, and warns of the others (place.KP5)`, async () => {
    const { client, submit, pass } = setup((ctx) =>
      ctx.callEach("leaf", ["first", "second"], { concurrency: 1, delay: "5s" })
    );
    await submit("main", "main", 1, { id: "w", priority: from });
    await client.job("w").update({ priority: to });
    await pass("1m");
    assert.deepEqual(await prioritiesIn(client), { main: to, first: from, second: to });
  });

  for (const upfront of [false, true]) {
    Deno.test(`a change of priority from ${from} to ${to} reaches the later jobs of ${upfront ? "an upfront" : "a"} flow in its queue (place.KP5)`, async () => {
      const { client, pass } = setup(() => {});
      const jobs = [{ priority: from, delay: "5s" }, {}, {}, { queue: "mail" }].map((
        terms,
        at,
      ) => ({
        key: `k${at}`,
        job: { name: "leaf", payload: `k${at}`, ...terms },
        dependsOn: at === 0 ? [] : [`k${at - 1}`],
        ...(upfront && { jobId: `k${at}` }),
      }));
      await client.flows.submit({ id: "f", jobs, upfront });
      await pass("1s");
      await client.job(upfront ? "k0" : "f/k0").update({ priority: to });
      await pass("1m");
      assert.deepEqual(await prioritiesIn(client), { k0: to, k1: to, k2: to, k3: 0 });
    });
  }
}

/** By the jobs' payloads. */
async function prioritiesIn(client: ReturnType<typeof setup>["client"]) {
  const priorities: Record<string, number> = {};
  for (const { id } of (await client.jobs({ limit: 100 })).jobs) {
    const { payload, priority } = await client.job(id).get();
    priorities[typeof payload === "string" ? payload : "callback"] = priority;
  }
  return priorities;
}

Deno.test("a job from ctx.submit is new work, without its submitter's priority", async () => {
  const { client, submit, pass } = setup((ctx) => ctx.submit("leaf", "new"));
  await submit("main", "main", 1, { priority: 7 });
  await pass("5s");
  assert.deepEqual(await prioritiesIn(client), { main: 7, new: 0 });
});

/** Each makes the workflow or its child wait once for so long. */
const WAITS: Record<string, (ms: number) => Run> = {
  "a child's retry": (base) => (ctx, isChild) => {
    if (!isChild) return ctx.call("main", true, { retry: { base, jitter: 0 } }).then(() => "end");
    if (ctx.attempt === 1) throw new Error("as planned");
  },
  "a step's backoff": (base) => {
    let tries = 0;
    const flaky = () => assert.ok(tries++ > 0);
    return async (ctx) => {
      await ctx.call("leaf", "child");
      await ctx.step("flaky", flaky, { retry: { base, jitter: 0 } });
      return "end";
    };
  },
  "a child's postponement": (ms) => {
    let runs = 0;
    return (ctx, isChild) => {
      if (!isChild) return ctx.call("main", true).then(() => "end");
      if (runs++ === 0) ctx.postpone(ms);
    };
  },
  "a child's delay": (delay) => (ctx) => ctx.call("leaf", "child", { delay }).then(() => "end"),
};

for (const [name, waiting] of Object.entries(WAITS)) {
  for (const [ms, keeps] of [[0, true], [10_000, true], [61_000, false]] as const) {
    Deno.test(`${name} of ${ms} ms ${keeps ? "keeps" : "loses"} the place (place.KP2)`, async () => {
      const { submit, pass, ran } = setup(waiting(ms));
      await submit("main", false);
      await submit("leaf", "later", keeps ? 3_000 : 100);
      await pass(keeps ? "30s" : "90s");
      assert.equal(ran.includes("end"), keeps);
    });
  }
}

for (const upfront of [false, true]) {
  Deno.test(`a short delay in ${upfront ? "an upfront" : "a"} flow keeps the place (place.KP2)`, async () => {
    const { client, submit, pass, ran } = setup(() => {});
    const jobs = [
      { key: "a", job: { name: "leaf" } },
      { key: "b", job: { name: "leaf", payload: "end", delay: "5s" }, dependsOn: ["a"] },
    ];
    await submit("leaf", "earlier", 2);
    await client.flows.submit({
      jobs: jobs.map((one) => upfront ? { ...one, jobId: one.key } : one),
      upfront,
    });
    await pass(100);
    await submit("leaf", "later", 3_000);
    await pass("15s");
    assert.ok(ran.includes("end"));
  });
}

Deno.test("a child that keeps failing doesn't hold its queue (place.KP1)", async () => {
  const retry = { attempts: 100, backoff: "fixed", base: 1 } as const;
  const { submit, pass, ran } = setup((ctx, isChild) => {
    if (isChild) throw new Error("as planned");
    return ctx.call("main", true, { retry });
  });
  await submit("main", false);
  await submit("leaf", "later", 60);
  await pass("90s");
  assert.equal(ran.length, 60);
});
