/** Jobs that are held instead of failed, and jobs that a person completes. */
import assert from "node:assert/strict";
import { defineJob, type HandlerContext, type JobDefinition } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient, type JobHandle } from "../../sdk/typescript/client.ts";
import { fatal } from "../support/workflow_node.ts";

const HOLD = { exhausted: "hold" } as const;
const ONCE = { retry: { attempts: 1 } } as const;
const ALERTS = {
  channels: { ops: { type: "webhook", urlEnv: "ORRERY_NO_HOOK" } },
  rules: [{
    on: ["job.failed"],
    channels: ["ops"],
    group: "1m",
    silence: [{ from: "2027-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" }],
  }],
};

type Run = (ctx: HandlerContext, payload: never) => unknown;
type Rules = Omit<JobDefinition<never>, "name" | "run">;

/** An invoice books, charges by a child, and mails. `charge` throws `shop.error` while there is one. */
function billing(
  { charge = {}, invoice = {}, more = {}, config = {}, patienceMs = 20_000 }: {
    readonly charge?: Rules;
    readonly invoice?: Rules;
    readonly more?: Record<string, Run>;
    /** How long time stands still for a handler that hangs. */
    readonly patienceMs?: number;
    readonly config?: Record<string, unknown>;
  } = {},
) {
  const shop = { error: new Error("no answer") as Error | null, done: [] as string[], lost: 0 };
  const keys = new Set<string>();
  const note = (what: string) => () => void shop.done.push(what);
  const handlers: JobDefinition<never>[] = [
    defineJob({
      name: "charge",
      ...charge,
      run(ctx) {
        shop.done.push("charge");
        keys.add(ctx.idempotencyKey);
        if (shop.error) throw shop.error;
        return "paid";
      },
    }),
    defineJob({ name: "void", run: note("void") }),
    defineJob({
      name: "invoice",
      ...invoice,
      async run(ctx) {
        await ctx.step("book", note("book"), { undo: "void" });
        const paid = await ctx.call("charge", null);
        await ctx.step("mail", note("mail"));
        return paid;
      },
    }),
    ...Object.entries(more).map(([name, run]) => ({ name, run })),
  ];
  const startMs = Date.parse("2027-01-10T12:00:00Z");
  const world = makeWorld({ handlers, config: { alerts: ALERTS, ...config }, startMs });
  const time = new TimeKeeper(world, { patienceMs });
  const url = "http://localhost";
  const send: typeof fetch = async (input, init) => {
    const answer = await time.fetch(new Request(input, init));
    if (shop.lost === 0) return answer;
    shop.lost--;
    return new Response("", { status: 524 });
  };
  const client = createClient({ url, fetch: send, wait: (ms) => time.pause(Math.ceil(ms)) });
  const pass = (span = "1h") => time.pass(span);
  const all = async (name: string) => (await client.jobs({ name, order: "oldest" })).jobs;
  return {
    shop,
    keys,
    client,
    pass,
    all,
    /** Submits a job, and lets it come to rest. */
    async run(name: string, options: Parameters<typeof client.submit>[2] = {}) {
      const job = await client.submit(name, null, options);
      await pass();
      return job;
    },
    first: async (name: string) => client.job((await all(name))[0]!.id),
    inbox: async () =>
      (await client.failures.list()).failures.map(({ name, held, count }) => [name, held, count]),
    async incidents() {
      const { alerts } = await (await send(`${url}/alerts`)).json();
      return alerts.map(({ status, open }: Record<string, unknown>) => [status, open]);
    },
    post: (path: string, body: string) =>
      send(url + path, { method: "POST", body, headers: { "content-type": "application/json" } }),
  };
}

async function stateOf(job: JobHandle) {
  const { state, heldSince } = await job.get();
  return heldSince === null ? state : "held";
}

Deno.test("a held payment keeps its invoice from being voided, and a person completes it", async () => {
  const { shop, run, first, pass, inbox, incidents } = billing({ charge: { retry: HOLD } });
  const invoice = await run("invoice");
  await pass("30d");
  const charge = await first("charge");
  assert.deepEqual([await stateOf(charge), await stateOf(invoice)], ["held", "scheduled"]);
  assert.deepEqual(await inbox(), [["charge", true, 1]]);

  const done = await charge.complete("seen at the bank");
  assert.deepEqual([done.state, done.error, done.completedBy], ["completed", null, "(anonymous)"]);
  assert.equal(await invoice.result(), "seen at the bank");
  assert.deepEqual(shop.done, ["book", "charge", "charge", "charge", "mail"]);
  assert.deepEqual([await inbox(), (await invoice.get()).completedBy], [[], undefined]);
  assert.match(
    (await charge.logs()).lines.at(-1)!.text,
    /by hand. Its last error was Error: no an/,
  );
  assert.ok((await incidents()).every(([status]: string[]) => status === "resolved"));
});

Deno.test("a held job alerts until it is completed, cancelled, or succeeds after a retry", async () => {
  for (const way of ["complete", "cancel", "retry"] as const) {
    const { shop, client, pass, incidents } = billing();
    const job = await client.submit("charge", null, { retry: HOLD });
    await pass("10s");
    assert.deepEqual(await incidents(), [["firing", 1]]);
    shop.error = null;
    await (way === "complete" ? job.complete(1) : job[way]());
    await pass("2m");
    assert.deepEqual(await incidents(), [["resolved", 0]], way);
  }
});

Deno.test("a retry gives a held job new attempts under its key, and a cancellation lets the undos run", async () => {
  const { shop, keys, run, first, pass } = billing({ charge: { retry: { attempts: 2, ...HOLD } } });
  const invoice = await run("invoice");
  const charge = await first("charge");
  await charge.retry();
  await pass();
  assert.deepEqual([await stateOf(charge), shop.done.length, keys.size], ["held", 5, 1]);
  await charge.cancel();
  await pass();
  assert.deepEqual([await stateOf(invoice), shop.done.slice(5)], ["failed", ["void"]]);
});

Deno.test("a parent is held for its child's failure, and its retry runs only that child again", async () => {
  const { shop, keys, run, pass } = billing({ invoice: { retry: HOLD }, charge: ONCE });
  const invoice = await run("invoice");
  assert.equal(await stateOf(invoice), "held");
  shop.error = null;
  await invoice.retry();
  await pass();
  assert.equal(await invoice.result(), "paid");
  assert.deepEqual([shop.done, keys.size], [["book", "charge", "charge", "mail"], 1]);
});

Deno.test("the retry of a held parent leaves its held child to a person", async () => {
  const { shop, run, first, pass } = billing({
    charge: { delivery: "at-most-once", retry: HOLD },
    more: {
      broken: () => Promise.reject(fatal("broken")),
      both: (ctx) => Promise.all([ctx.call("charge", null), ctx.call("broken", null)]),
    },
  });
  await (await run("both", { retry: HOLD })).retry();
  await pass();
  assert.deepEqual([await stateOf(await first("charge")), shop.done], ["held", ["charge"]]);
});

Deno.test("every failure holds, except an error that notOn lists", async () => {
  const step = (ctx: HandlerContext) =>
    ctx.step("pay", () => Promise.reject(new Error("down")), { retry: { attempts: 2 } });
  const { shop, run } = billing({
    patienceMs: 20,
    charge: { retry: { notOn: ["Declined"], ...HOLD } },
    more: {
      step,
      slow: (ctx) => new Promise((resolve) => ctx.signal.addEventListener("abort", resolve)),
      refused: (ctx) => ctx.postpone("1s"),
      fatal: () => Promise.reject(fatal("no")),
      heldStep: (ctx) => ctx.step("pay", () => 1, { retry: HOLD }),
    },
  });
  const cases = [
    ["charge", ONCE, "held"],
    ["charge", { retry: { attempts: 2, inherit: false } }, "held"],
    ["charge", { retry: { on: ["Other"] } }, "held"],
    ["charge", { delivery: "at-most-once" }, "held"],
    ["charge", { retry: { exhausted: "fail" } }, "failed"],
    ["charge", { sla: { cancelAfter: "10m" } }, "cancelled"],
    ["charge", { expires: "1m", retention: { failed: 0 } }, "held"],
    ["step", { retry: HOLD }, "held"],
    ["fatal", { retry: HOLD }, "held"],
    ["slow", { retry: HOLD, timeout: "1s" }, "held"],
    ["slow", { retry: HOLD, idleTimeout: "1s" }, "held"],
    ["refused", { retry: HOLD, maxPostponements: 2 }, "held"],
  ] as const;
  for (const [name, options, state] of cases) {
    assert.equal(await stateOf(await run(name, options)), state, JSON.stringify([name, options]));
  }
  shop.error = new (class Declined extends Error {})();
  for (const options of [{}, ONCE]) {
    assert.equal(await stateOf(await run("charge", options)), "failed");
  }
  await assert.rejects((await run("heldStep")).result(), /a step can't be held by itself/);
});

Deno.test("nothing but a retry starts a held job, and it keeps its keys", async () => {
  const { shop, client, run, pass } = billing();
  await client.queues.put("line", { perKey: { ordered: true } });
  const line = { queue: "line", concurrencyKey: "k" };
  const job = await run("charge", {
    ...line,
    retry: { attempts: 1, ...HOLD },
    unique: { key: "u" },
  });
  const next = await run("void", line);
  for (const command of [() => job.runNow(), () => job.update({ delay: 0 })]) {
    await assert.rejects(command(), /held instead of failed: retry, complete or cancel it/);
  }
  await assert.rejects(job.retry({ fromStart: true }), /cancel it first/);
  await assert.rejects(job.retry({ acceptChange: true }), /no change to accept/);
  await client.matching({ state: "retrying" }).apply("run");
  assert.equal(
    (await run("charge", { unique: { key: "u", onConflict: "keep", ifDelayed: "replace" } })).id,
    job.id,
  );
  assert.deepEqual([await stateOf(job), shop.done], ["held", ["charge"]]);

  await job.complete(null);
  await pass();
  assert.equal(await stateOf(next), "completed");
  assert.notEqual((await run("void", { unique: { key: "u" } })).id, job.id);
});

Deno.test("a bulk retry takes held jobs by their group, and not as failed ones", async () => {
  const { shop, client, run, pass } = billing({ charge: { retry: HOLD } });
  const jobs = [await run("charge"), await run("charge")];
  shop.error = null;
  assert.equal((await client.matching({ state: "failed" }).apply("retry")).done, 0);
  const { failure } = await jobs[0]!.get();
  assert.equal((await client.matching({ failure: failure! }).apply("retry")).done, 2);
  await pass();
  assert.deepEqual(await Promise.all(jobs.map(stateOf)), ["completed", "completed"]);
});

Deno.test("held items count against maxFailures, and the fan-out goes on when they are settled", async () => {
  const { shop, run, all, client, pass } = billing({
    charge: { retry: { attempts: 1, ...HOLD } },
    more: {
      each: async (ctx) =>
        (await ctx.callEach("charge", [1, 2, 3, 4], { concurrency: 2, maxFailures: 2 })).total,
    },
  });
  const parent = await run("each");
  assert.deepEqual([await stateOf(parent), shop.done.length <= 3], ["scheduled", true]);
  shop.error = null;
  for (const { id, heldSince } of await all("charge")) {
    if (heldSince) await client.job(id).complete(0);
  }
  await pass();
  assert.deepEqual([await stateOf(parent), shop.done.length], ["completed", 4]);
});

Deno.test("a held undo keeps the earlier undos waiting, and a person may complete it", async () => {
  const { shop, run, first, pass } = billing({
    charge: { retry: { attempts: 1, ...HOLD } },
    more: {
      async trip(ctx) {
        await ctx.step("a", () => 1, { undo: "void" });
        await ctx.step("b", () => 1, { undo: "charge" });
        throw fatal("no");
      },
    },
  });
  const trip = await run("trip");
  assert.deepEqual(shop.done, ["charge"]);
  await assert.rejects(trip.complete(1), /has begun to undo its steps/);
  await (await first("charge")).complete(null);
  await pass();
  assert.deepEqual((await trip.get()).undos?.map(({ state }) => state), ["completed", "completed"]);
});

Deno.test("a job is completed while it waits or has failed, and in no other state", async () => {
  const { shop, client, run, pass, inbox } = billing({
    patienceMs: 20,
    more: {
      slow: (ctx) => new Promise((resolve) => ctx.signal.addEventListener("abort", resolve)),
    },
  });
  await client.queues.put("paused", { paused: true });
  const able = [
    await run("void", { delay: "9d", expires: "1h", sla: { cancelAfter: "1h" } }),
    await run("void", { queue: "paused" }),
    await run("charge", { retry: { base: "9d", max: "9d" } }),
    await run("charge", ONCE),
  ];
  for (const job of able) await job.complete(7);
  await client.queues.put("paused", { paused: false });
  await pass("2d");
  assert.deepEqual(await Promise.all(able.map((job) => job.result())), [7, 7, 7, 7]);
  assert.deepEqual([shop.done, await inbox()], [["charge", "charge"], []]);

  await assert.rejects(able[0]!.complete(7), /already completed: \(anonymous\) did that by hand/);
  const running = await client.submit("slow", null);
  await pass("1s");
  await assert.rejects(running.complete(7), /is running/);
  await running.cancel();
  await pass("1m");
  await assert.rejects(running.complete(7), /was cancelled/);
  await assert.rejects(client.job("none").complete(7), { status: 404 });

  shop.error = null;
  await able[3]!.retry({ fromStart: true });
  assert.equal(await able[3]!.result(), "paid");
  assert.equal((await able[3]!.get()).completedBy, undefined);
});

Deno.test("a completion is refused once undos have run, also for the child and after a retry", async () => {
  const { client, run, first } = billing({ charge: ONCE });
  const invoice = await run("invoice");
  await assert.rejects(invoice.complete(1), /has begun to undo its steps/);
  await assert.rejects((await first("charge")).complete(1), /undone/);
  await client.queues.put("default", { paused: true });
  await invoice.retry();
  await assert.rejects(invoice.complete(1), /has begun to undo its steps/);
});

Deno.test("completing a parent cancels its attached children, and undoes nothing", async () => {
  const { shop, run, first, pass } = billing({ charge: { retry: { base: "9d", max: "9d" } } });
  await (await run("invoice")).complete("written off");
  await pass("30m");
  assert.deepEqual([await stateOf(await first("charge")), shop.done], ["cancelled", [
    "book",
    "charge",
  ]]);
});

Deno.test("a completion never loses submitted jobs or a list's items unasked", async () => {
  const { shop, client, run, pass } = billing({
    more: {
      async order(ctx) {
        await ctx.step("tell", () => ctx.submit("void", null));
        await ctx.waitFor("never");
      },
    },
  });
  const order = await run("order");
  await assert.rejects(order.complete(1), /the step "tell" has submitted jobs/);
  await order.complete(1, { dropSubmissions: true });
  const list = await client.submit("void", 1, { collect: { wait: "1m" } });
  await assert.rejects(client.job(list.id).complete(1), /still takes items/);
  await pass();
  assert.deepEqual(shop.done, ["void"]);
});

Deno.test("the unread signals of a completed job's key go to its next job, once", async () => {
  const read: unknown[] = [];
  const { client, pass } = billing({
    more: {
      async actor(ctx) {
        const body = await ctx.waitFor("event");
        if (body === 1) throw fatal("stuck");
        read.push(body);
      },
    },
  });
  for (const exhausted of ["hold", "fail"] as const) {
    const send = (body: number) =>
      client.submit("actor", null, {
        unique: { key: exhausted },
        signal: { name: "event", body },
        retry: { exhausted },
      });
    const { id } = await send(1);
    await send(2);
    await pass();
    await client.job(id).complete(null);
    await pass();
  }
  assert.deepEqual(read, [2, 2]);
});

Deno.test("a result keeps its digits, must be given, and has a handler's limit", async () => {
  const { run, post } = billing({ config: { limits: { valueKiB: 256 } } });
  const path = `/job/${(await run("charge", ONCE)).id}/complete`;
  for (
    const [body, why] of [["{}", /result.*required/], [
      `{"result":"${"x".repeat(262_144)}"}`,
      /result.*at most 262144 bytes/,
    ]] as const
  ) {
    assert.match(await (await post(path, body)).text(), why);
  }
  const answer = await post(path, '{"result":{"id":9007199254740993}}');
  assert.match(await answer.text(), /"result":{"id":9007199254740993}/);
});

Deno.test("a repetition after a lost answer succeeds, and of rivals exactly one does", async () => {
  const { shop, client, run, pass } = billing({ charge: { retry: { attempts: 1, ...HOLD } } });
  const lost = await run("charge");
  shop.lost = 1;
  assert.equal((await lost.complete(1)).result, 1);

  await client.queues.put("paused", { paused: true });
  for (const rival of ["complete", "cancel", "retry"] as const) {
    for (const exhausted of ["hold", "fail"] as const) {
      for (const isFirst of [true, false]) {
        const job = await run("charge", { retry: { exhausted } });
        const other = () => rival === "complete" ? job.complete(2) : job[rival]();
        const calls = [() => job.complete(2), other];
        const ends = await Promise.allSettled(
          (isFirst ? calls : calls.reverse()).map((call) => call()),
        );
        await pass();
        const told = ends.flatMap((end) => end.status === "rejected" ? end.reason.status : []);
        assert.deepEqual(told, [409], `${rival}, ${exhausted}, ${isFirst}`);
      }
    }
  }
});

Deno.test("a flow goes on with the result of a job that was completed by hand", async () => {
  for (const upfront of [false, true]) {
    const { client, all, pass } = billing({ charge: { retry: HOLD } });
    const jobs = [
      { key: "a", job: { name: "charge" } },
      { key: "b", job: { name: "void" }, dependsOn: ["a"] },
    ].map((node) => upfront ? { ...node, jobId: node.key } : node);
    const flow = await client.flows.submit({ jobs, upfront });
    await pass();
    for (const { id } of await all("void")) {
      await assert.rejects(client.job(id).complete(1), /waits for its parents/);
    }
    await client.job((await all("charge"))[0]!.id).complete(1);
    await pass();
    assert.equal((await client.flows.get(flow.id)).state, "completed");
  }
});

Deno.test("the ancestors that have failed, or are held, for a job go on when it is completed", async () => {
  for (const exhausted of ["fail", "hold"] as const) {
    const { shop, run, first, pass, inbox } = billing({
      charge: ONCE,
      more: {
        order: (ctx) => ctx.call("pay", null, { retry: { exhausted } }),
        pay: (ctx) => ctx.call("charge", null),
      },
    });
    const order = await run("order");
    await (await first("charge")).complete("seen");
    await pass();
    assert.deepEqual([await order.result(), shop.done, await inbox()], ["seen", ["charge"], []]);
  }
});

Deno.test("a held invoice is neither voided nor charged again when its failed payment is completed", async () => {
  const { shop, run, first, pass } = billing({ invoice: { retry: HOLD }, charge: ONCE });
  const invoice = await run("invoice");
  await (await first("charge")).complete("seen");
  await pass();
  assert.deepEqual([await invoice.result(), shop.done], ["seen", ["book", "charge", "mail"]]);
});

Deno.test("a child whose error its parent has caught can't be completed", async () => {
  const { run, first } = billing({
    charge: ONCE,
    more: { dunning: (ctx) => ctx.call("charge", null).catch(() => ctx.sleep("3d")) },
  });
  await run("dunning");
  await assert.rejects((await first("charge")).complete(1), /has got its error and not failed/);
});

Deno.test("a flow goes on from a failed job that is completed, unless it has compensated", async () => {
  for (const upfront of [false, true]) {
    const { shop, client, first, pass } = billing({ charge: ONCE });
    const jobs = [
      { key: "a", job: { name: "charge" } },
      { key: "b", job: { name: "void" }, dependsOn: ["a"] },
    ].map((node) => upfront ? { ...node, jobId: node.key } : node);
    const flow = await client.flows.submit({ jobs, upfront });
    await pass();
    await (await first("charge")).complete(1);
    await pass();
    assert.deepEqual([(await client.flows.get(flow.id)).state, shop.done], ["completed", [
      "charge",
      "void",
    ]]);
  }
  const { client, first, pass } = billing({ charge: ONCE });
  await client.flows.submit({
    jobs: [
      { key: "a", job: { name: "charge" } },
      { key: "b", job: { name: "void" }, dependsOn: [{ key: "a", onFailure: "compensate" }] },
    ],
  });
  await pass();
  await assert.rejects((await first("charge")).complete(1), /compensat/);
});

Deno.test("a held child that misses its deadline gets a failure job, and its parent may catch that", async () => {
  const { shop, client, first, pass, inbox } = billing({
    charge: { retry: { ...HOLD, attempts: 1 }, onFailure: "void", sla: { cancelAfter: "2h" } },
    more: { dunning: (ctx) => ctx.call("charge", null).catch(({ name }) => name) },
  });
  const dunning = await client.submit("dunning", null);
  await pass();
  assert.deepEqual([await stateOf(await first("charge")), shop.done], ["held", ["charge"]]);
  await pass("2h");
  assert.equal(await dunning.result(), "JobDeadlineExceeded");
  assert.deepEqual([shop.done, await inbox()], [["charge", "void"], []]);
});

Deno.test("recovered failures don't hold a job, and each retry gives the failing step all attempts", async () => {
  const tries: string[] = [];
  const { run, pass } = billing({
    more: {
      async steps(ctx) {
        for (const name of ["a", "b", "c"]) {
          await ctx.step(name, () => {
            const isFirst = !tries.includes(name);
            tries.push(name);
            if (isFirst || name === "c") throw new Error("down");
          });
        }
      },
    },
  });
  const job = await run("steps", { retry: { ...HOLD, attempts: 2 } });
  assert.deepEqual([await stateOf(job), tries.join("")], ["held", "aabbcc"]);
  await job.retry();
  await pass();
  assert.deepEqual([await stateOf(job), tries.join("")], ["held", "aabbcccc"]);
});

Deno.test("a held job gets no failure job, and is rerun from a step", async () => {
  const { shop, run, pass } = billing({
    invoice: { retry: HOLD, onFailure: "void" },
    charge: ONCE,
  });
  const invoice = await run("invoice");
  assert.deepEqual(shop.done, ["book", "charge"]);
  shop.error = null;
  await invoice.retry({ fromStep: "charge" });
  await pass();
  assert.deepEqual([await invoice.result(), shop.done], ["paid", [
    "book",
    "charge",
    "charge",
    "mail",
  ]]);
});

Deno.test("a fan-out that has failed its parent goes on when its last failed item is completed", async () => {
  const { shop, client, run, all, pass } = billing({
    charge: ONCE,
    more: {
      async each(ctx) {
        if ((await ctx.callEach("charge", [1, 2])).failed > 0) throw fatal("some have failed");
        return "all paid";
      },
    },
  });
  const parent = await run("each");
  for (const { id } of await all("charge")) {
    assert.equal(await stateOf(parent), "failed");
    await client.job(id).complete("seen");
    await pass();
  }
  assert.deepEqual([await parent.result(), shop.done], ["all paid", ["charge", "charge"]]);
});
