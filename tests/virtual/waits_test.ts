/**
 * Jobs that wait, as an application's tests see them: sleeps, signals and children on the test node's virtual time.
 * @module
 */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { RefusedError } from "../../sdk/typescript/client.ts";
import { createTestNode } from "../../testing.ts";
import { fatal, type Run, start } from "../support/workflow_node.ts";

const DAY_MS = 86_400_000;

function isRefusal(status: number, detail: RegExp) {
  return (error: unknown) =>
    error instanceof RefusedError && error.status === status && detail.test(error.problem.detail);
}

Deno.test("a 30-day workflow with an approval is tested without waiting", async () => {
  const done: string[] = [];
  const order = defineJob({
    name: "order",
    async run(ctx, { id }: { id: number }) {
      ctx.log("begun");
      await ctx.step("charge", () => done.push("charge"));
      try {
        await ctx.sleep("3d");
        ctx.log("slept");
        const answer = await ctx.waitFor<{ by: string }>("approval", { timeout: "7d" });
        const pdf = await ctx.call<string>("render", { id });
        await ctx.sleep(new Date("2030-01-31T00:00:00Z"));
        return { by: answer?.by, pdf };
      } catch {
        done.push("catch");
      } finally {
        done.push("finally");
      }
    },
  });
  const render = defineJob({ name: "render", run: (_, { id }: { id: number }) => `${id}.pdf` });
  const node = createTestNode({ handlers: [order, render] });
  const job = await node.client.submit("order", { id: 7 });

  await node.pass("1d");
  const asleep = await job.get();
  assert.equal(asleep.state, "scheduled");
  assert.equal(asleep.attempt, 0);
  assert.deepEqual(asleep.waitingFor!.map(({ kind, until }) => [kind, until]), [
    ["sleep", asleep.runAt],
  ]);
  await node.pass("4d");
  assert.equal((await job.get()).waitingFor![0]?.signal, "approval");
  await job.signal("approval", { by: "ann" });

  assert.deepEqual(await job.result(), { by: "ann", pdf: "7.pdf" });
  assert.equal(node.now.toISOString().slice(0, 16), "2030-01-31T00:00");
  assert.deepEqual(done, ["charge", "finally"]);
  const ended = await job.get();
  assert.deepEqual([ended.attempt, ended.attempts!.map(({ outcome }) => outcome)], [1, ["ok"]]);
  assert.deepEqual((await job.logs()).lines.map(({ text }) => text.slice(25)), ["begun", "slept"]);
  const { entries } = await job.timeline();
  assert.deepEqual(entries.map(({ kind, result }) => [kind, result]), [
    ["step", 1],
    ["sleep", null],
    ["signal", { by: "ann" }],
    ["call", "7.pdf"],
    ["sleep", null],
  ]);
  assert.equal(Date.parse(entries[1]!.endedAt!) - Date.parse(entries[1]!.startedAt!), 3 * DAY_MS);
  assert.equal((await node.client.job(entries[3]!.childId!).get()).submittedBy, job.id);
});

Deno.test("signals are kept until a wait takes them, once and in order", async () => {
  let runs = 0;
  const { job, node } = await start({
    main: async (ctx) => {
      runs++;
      await ctx.sleep("1h");
      const got = await Promise.all([ctx.waitFor("item"), ctx.waitFor("item")]);
      for (let item; (item = await ctx.waitFor("item", { timeout: "1d" })) !== undefined;) {
        got.push(item);
      }
      return got;
    },
  });
  for (const item of [1, 2, 2, 3, null]) {
    await job.signal("item", item, { idempotencyKey: `${item}` });
  }
  await job.signal("other", "unread");
  await assert.rejects(job.signal("item", 9, { idempotencyKey: "1" }), isRefusal(422, /another/));
  await node.pass("2h");
  assert.equal(runs, 2, "signals in the mailbox need no replay");
  await job.signal("item", 5);

  assert.deepEqual(await job.result(), [1, 2, 3, null, 5]);
  assert.deepEqual((await job.timeline()).signals.map(({ body }) => body), ["unread"]);
  await job.signal("item", 1, { idempotencyKey: "1" });
  await assert.rejects(job.signal("item", 6), isRefusal(409, /already completed/));
  await assert.rejects(node.client.job("nobody").signal("item"), isRefusal(404, /no job/));
});

Deno.test("a full mailbox refuses signals, except one that the job waits for", async () => {
  const { job } = await start({ main: (ctx) => ctx.waitFor("go") });
  const large = "x".repeat(65_000);
  for (let sent = 0; sent < 4; sent++) await job.signal("other", large);
  await assert.rejects(job.signal("other", large), isRefusal(409, /mailbox is full/));
  await assert.rejects(job.signal("go", large + large), isRefusal(413, /./));
  await assert.rejects(job.runNow(), isRefusal(409, /waits for a signal/));
  await job.signal("go", large);
  assert.equal(await job.result(), large);
});

Deno.test("a race has the same winner in every replay, between steps and waits too", async () => {
  const winners: unknown[][] = [];
  let release = (_: string) => {};
  const slow = new Promise<string>((resolve) => release = resolve);
  const late = async <Value>(promise: Promise<Value>) => (await promise.then((value) => value));
  const { job, node } = await start({
    main: async (ctx) => {
      const seen: unknown[] = [];
      winners.push(seen);
      seen.push(await Promise.race([ctx.step("slow", () => slow), late(ctx.waitFor("stop"))]));
      release("slow");
      seen.push(await Promise.race([ctx.sleep("1h"), late(ctx.step("quick", () => "quick"))]));
      seen.push(await Promise.race([ctx.sleep("2h"), late(ctx.call("echo", "child"))]));
      const failing = ctx.step("failing", () => Promise.reject(new Error("failed first")));
      const decided = Promise.withResolvers<void>();
      const fine = ctx.step("fine", () => decided.promise);
      seen.push(await Promise.race([fine, late(failing)]).catch(({ message }) => message));
      decided.resolve();
      await fine;
      await ctx.sleep("1d");
      await ctx.sleep("1d");
    },
  }, { patienceMs: 20 });
  assert.equal((await job.get()).state, "running", "a job with a running step isn't suspended");
  await job.signal("stop", "signal");
  await node.pass("3d");

  const expected = ["signal", "quick", "child", "failed first"];
  assert.equal((await job.get()).state, "completed");
  assert.deepEqual(winners.at(-1), expected);
  for (const seen of winners) assert.deepEqual(seen, expected.slice(0, seen.length));
});

Deno.test("a waitFor that has lost a race takes no later signal, unless it is awaited again", async () => {
  const { job, node } = await start({
    main: async (ctx) => {
      const wrapped = async () => await ctx.waitFor("c");
      const again = ctx.waitFor("b");
      await Promise.race([ctx.waitFor("a").then(String), again, wrapped(), ctx.sleep("1h")]);
      await ctx.sleep("1d");
      return [await ctx.waitFor("a"), await again, await ctx.waitFor("c")];
    },
  });
  await node.pass("2h");
  await job.signal("a", 1);
  await job.signal("b", 2);
  await node.pass("2d");
  await job.signal("c", 3);
  assert.deepEqual(await job.result(), [1, 2, 3]);
});

Deno.test("a sleep that has lost a race neither wakes the job nor suspends it", async () => {
  let runs = 0;
  const { job } = await start({
    main: async (ctx) => {
      runs++;
      await Promise.race([ctx.sleep("1h"), ctx.step("quick", () => {})]);
      await new Promise((resolve) => setTimeout(resolve, 2));
      await ctx.sleep("1d");
    },
  }, { patienceMs: 10_000 });
  await job.result();
  assert.equal(runs, 2);
});

Deno.test("a test that waits for a job whose signal never comes gets an error", async () => {
  const { job } = await start({ main: (ctx) => ctx.waitFor("never") });
  await assert.rejects(job.result(), /would never end/);
});

Deno.test("a time-out wins against a signal that came after it, even if the job is late", async () => {
  const { job, node } = await start({
    main: async (
      ctx,
    ) => [await ctx.waitFor("a", { timeout: "1h" }) ?? "late", await ctx.waitFor("a")],
  });
  await node.client.queues.put("default", { paused: true });
  await node.pass("2h");
  await job.signal("a", 1);
  await node.client.queues.put("default", { paused: false });
  assert.deepEqual(await job.result(), ["late", 1]);
});

Deno.test("a step's error that the handler caught before a wait is replayed; others are retried", async () => {
  const tries = { poll: 0, flaky: 0 };
  const { job } = await start({
    main: async (ctx) => {
      for (let key = 0;; key++) {
        try {
          await ctx.step("poll", () => ++tries.poll < 4 ? Promise.reject(fatal("not yet")) : 0, {
            key,
          });
          break;
        } catch (error) {
          assert.equal((error as { code: number }).code, 51);
          await ctx.sleep("1m");
        }
      }
      await ctx.step("flaky", () => ++tries.flaky < 2 ? Promise.reject(new Error("once")) : 0);
      await ctx.sleep("1m");
      return ctx.attempt;
    },
  });
  assert.equal(await job.result(), 2);
  assert.deepEqual(tries, { poll: 4, flaky: 2 });
});

Deno.test("a wait inside a step, or with wrong arguments, fails the job even if it is caught", async () => {
  const wrong: [Run, RegExp][] = [
    [(ctx) => ctx.step("nap", () => ctx.sleep("1s")), /inside the step "nap"/],
    [(ctx) => ctx.sleep("soon"), /must be a duration/],
    [(ctx) => ctx.waitFor("a/b"), /name of a signal/],
    [(ctx) => ctx.waitFor("a", { timout: "1s" } as never), /no option "timout"/],
    [(ctx) => ctx.call("echo", 1, { priority: 12 }), /child job was refused: priority/],
    [(ctx) => ctx.call("echo", 1, { id: "mine" } as never), /id: a child job gets its id/],
    [(ctx) => ctx.callEach("echo", [1], { concurrency: 0 }), /concurrency must be/],
    [(ctx) => ctx.callEach("echo", [1], { queue: "a b" }), /child job was refused: queue/],
  ];
  for (const [run, message] of wrong) {
    const main: Run = (ctx, payload) => (run(ctx, payload) as Promise<void>).catch(() => "caught");
    const { state, error, attempt } = await (await start({ main })).job.ended();
    assert.deepEqual([state, error?.name, attempt], ["failed", "WaitRefusedError", 1]);
    assert.match(error!.message, message);
  }
});

Deno.test("a child's error is thrown; a retry of the parent retries it and its cancelled siblings", async () => {
  let isBroken = true;
  let prepared = 0;
  const { job, node, timeline } = await start({
    main: (ctx) => Promise.all([ctx.call("slow"), ctx.call("charge", null, { delay: "1m" })]),
    charge: () => isBroken ? Promise.reject(fatal("no funds")) : "paid",
    slow: async (
      ctx,
    ) => (await ctx.step("prepare", () => ++prepared), await ctx.sleep("1d"), "slow"),
  });
  const [slow, charge] = (await job.get()).waitingFor!.map(({ childId }) =>
    node.client.job(childId!)
  );
  const { error, attempt } = await job.ended();
  assert.deepEqual([error?.name, error?.code, error?.details, attempt], [
    "Declined",
    51,
    { childId: charge!.id },
    1,
  ]);
  await node.pass("1m");
  assert.equal((await slow!.get()).state, "cancelled");

  isBroken = false;
  const { runAt: retriedAt } = await job.retry();
  assert.deepEqual(await job.result(), ["slow", "paid"]);
  // The time for which the job lay failed is not the child's.
  assert.equal((await job.timeline()).entries[1]!.startedAt, retriedAt);
  assert.equal(prepared, 1);
  assert.deepEqual(await timeline(), [
    "call charge failed",
    "call charge completed",
    "call slow completed",
  ]);

  await job.retry({ fromStart: true });
  assert.deepEqual(await job.result(), ["slow", "paid"]);
  assert.equal(prepared, 2);
});

Deno.test("a retry of a parent retries all children that failed together", async () => {
  let isBroken = true;
  const { job } = await start({
    main: (ctx) => Promise.all([1, 2, 3].map((item) => ctx.call("send", item))),
    send: (_, item) => isBroken ? Promise.reject(fatal("down")) : item,
  });
  assert.equal((await job.ended()).state, "failed");
  isBroken = false;
  await job.retry();
  assert.deepEqual(await job.result(), [1, 2, 3]);
});

Deno.test("a parent gets the result of its failed child when that is retried", async () => {
  let isBroken = true;
  const { job, node } = await start({
    main: (ctx) => ctx.call("charge"),
    charge: () => isBroken ? Promise.reject(fatal("no funds")) : "paid",
  });
  const child = node.client.job(String((await job.ended()).error?.details?.["childId"]));
  isBroken = false;
  await child.retry();
  assert.equal(await child.result(), "paid");
  await node.pass("1s");
  assert.deepEqual([(await job.get()).result, (await child.get()).attempts?.length], ["paid", 2]);
});

Deno.test("children keep their times when their parent is retried", async () => {
  const started: string[] = [];
  const { job, node } = await start({
    main: (ctx) =>
      Promise.all([
        ctx.call("mail", "call", { delay: "3d" }),
        ctx.callEach("mail", ["item"], { runAt: "2030-01-06T00:00:00Z" }),
      ]).then(() => "sent"),
    mail: (_, what) => void started.push(`${what} ${node.now.toISOString().slice(0, 13)}`),
  });
  await job.cancel();
  await node.pass("1d");
  await job.retry();
  assert.equal(await job.result(), "sent");
  assert.deepEqual(started, ["call 2030-01-04T00", "item 2030-01-06T00"]);
});

Deno.test("a detached child that a user has cancelled stays cancelled when its parent is retried", async () => {
  const { job, node } = await start({
    main: (ctx) =>
      ctx.call("mail", null, { delay: "3d", detached: true }).catch(({ name }) => name),
    mail: () => "sent",
  });
  const child = node.client.job((await job.get()).waitingFor![0]!.childId!);
  await job.cancel();
  await child.cancel();
  await node.pass("1s");
  await job.retry();
  assert.equal(await job.result(), "JobCancelled");
  assert.equal((await child.get()).state, "cancelled");
});

Deno.test("a child that waits for its time still expires after its parent's retry, and runs after the next", async () => {
  const { job, node } = await start({
    main: (ctx) => ctx.call("mail", null, { delay: "3m", expires: "4m", queue: "mail" }),
    mail: () => "sent",
  });
  await node.client.queues.put("mail", { paused: true });
  await job.cancel();
  await node.pass("1m");
  await job.retry();
  await node.pass("10m");
  assert.equal((await job.get()).state, "failed");
  await node.client.queues.put("mail", { paused: false });
  await job.retry();
  assert.equal(await job.result(), "sent");
});

Deno.test("a detached child that has expired is retried with its parent", async () => {
  const { job, node } = await start({
    async main(ctx) {
      await ctx.sleep("1m");
      return await ctx.call("mail", null, { expires: "2m", queue: "mail", detached: true });
    },
    mail: () => "sent",
  });
  await node.client.queues.put("mail", { paused: true });
  assert.equal((await job.ended()).state, "failed");
  await node.client.queues.put("mail", { paused: false });
  await job.retry();
  assert.equal(await job.result(), "sent");
});

Deno.test("computed times are rounded, and those that have passed are over", async () => {
  const dueAtMs = Date.parse("2030-01-01T01:00:00Z");
  let nowMs = () => Date.parse("2030-01-01T00:00:00Z");
  const { job, node, timeline } = await start({
    async main(ctx) {
      await ctx.sleep(dueAtMs - nowMs(), { name: "until due" });
      await ctx.sleep(1370.37, { name: "jitter" });
      await ctx.sleep(new Date(-1), { name: "long ago" });
      return await ctx.waitFor("late", { timeout: dueAtMs - nowMs() }) ?? "timed out";
    },
  });
  nowMs = () => node.now.getTime();
  assert.equal(await job.result(), "timed out");
  assert.equal((await timeline()).length, 4);
  const [due, jitter] = (await job.timeline()).entries
    .map(({ startedAt, until }) => Date.parse(until!) - Date.parse(startedAt!));
  assert.deepEqual([due, jitter], [3_600_000, 1_370]);
});

Deno.test("a time that is no number fails the job with its value", async () => {
  const { job } = await start({ main: (ctx) => ctx.sleep(NaN) });
  assert.match((await job.ended()).error!.message, /ctx.sleep: the time must be .*, but is NaN$/);
});

Deno.test("a parent that is retried while its child is still stopping gets that child's result", async () => {
  const stopped = Promise.withResolvers<void>();
  let runs = 0;
  const { node, job } = await start({
    main: (ctx) => ctx.call("stubborn", null),
    "stubborn": async (ctx) => {
      if (++runs === 1) await stopped.promise;
      ctx.signal.throwIfAborted();
      return "done";
    },
  });
  await job.cancel();
  await node.pass(100);
  await job.retry();
  await node.pass(100);
  stopped.resolve();
  assert.equal(await job.result(), "done");
});

Deno.test("a fan-out goes on when its cancelled parent is retried", async () => {
  const { job, node } = await start({
    main: async (ctx) => (await ctx.callEach("nap", [1, 2, 3, 4, 5], { concurrency: 2 })).completed,
    nap: (ctx) => ctx.sleep("1h"),
  });
  await node.pass("90m");
  const { idPrefix: _, ...counts } = (await job.get()).waitingFor![0]!.children!;
  assert.deepEqual(counts, { total: 5, active: 2, completed: 2, failed: 0 });
  await job.cancel();
  await node.pass("1d");
  await job.retry();
  assert.equal(await job.result(), 5);
  assert.equal((await node.client.counts()).total, 6);
});

Deno.test("children count for their namespace's storage: a fan-out waits for room", async () => {
  const items = Array.from({ length: 12 }, () => "x".repeat(200_000));
  const { job, node } = await start({
    main: async (ctx) => {
      const options = { queue: "team", retention: { completed: "1m" } };
      return (await ctx.callEach("noop", items, options)).completed;
    },
  }, { config: { namespaces: { team: { storageMiB: 1 } } } });
  await node.pass("10s");
  assert.equal((await job.get()).waitingFor![0]!.children!.completed, 5);
  assert.equal(await job.result(), 12);
});

Deno.test("cancelling a parent cancels its descendants, but not detached children", async () => {
  const { job, node } = await start({
    main: (ctx) =>
      Promise.all([
        ctx.call("middle"),
        ctx.call("leaf", "detached", { detached: true }),
        ctx.callEach("leaf", [1, 2, 3, 4], { concurrency: 2 }),
      ]),
    middle: (ctx) => ctx.call("leaf"),
    leaf: (ctx) => ctx.sleep("1d"),
  });
  await job.cancel();
  await node.pass("2d");
  const { states } = await node.client.counts();
  assert.deepEqual([states.cancelled, states.completed, states.scheduled], [5, 1, 0]);
});

Deno.test("a detached child is created even if its parent returns without awaiting it", async () => {
  const { job, node } = await start({
    main: (ctx) => void ctx.call("echo", "on its own", { detached: true, delay: "1h" }),
  });
  assert.equal((await job.get()).state, "completed");
  const [child] = (await job.timeline()).entries;
  assert.equal(await node.client.job(child!.childId!).result(), "on its own");
});

Deno.test("a parent gets an error when its child is cancelled, and can be woken from a sleep", async () => {
  const { job, node } = await start({
    main: async (ctx) => {
      const name = await ctx.call("echo", 1, { delay: "1d" }).catch(({ name }) => name);
      await ctx.sleep("30d");
      return name;
    },
  });
  await node.client.job((await job.get()).waitingFor![0]!.childId!).cancel();
  await node.pass("1m");
  await assert.rejects(job.update({ delay: "1m" }), isRefusal(409, /is waiting/));
  await job.runNow();
  assert.equal(await job.result(), "JobCancelled");
  assert.equal(node.now.toISOString().slice(0, 10), "2030-01-01");
});

Deno.test("a fan-out keeps its concurrency, resumes its parent once, and has every outcome", async () => {
  const TOTAL = 310;
  let [runs, listed, active, mostActive] = [0, 0, 0, 0];
  const { job } = await start({
    main: async (ctx) => {
      runs++;
      const items = function* () {
        for (let item = 0; item < TOTAL; item++, listed++) yield item;
      };
      const batch = await ctx.callEach<number>("square", items(), { concurrency: 70 });
      const outcomes = [];
      for await (const one of batch) {
        outcomes.push(one.state === "completed" ? one.result : one.error.message);
      }
      const none = await ctx.callEach("square", []);
      return { outcomes, counts: [batch.total, batch.completed, batch.failed, none.total] };
    },
    square: async (ctx, item: number) => {
      await ctx.step("begin", () => mostActive = Math.max(mostActive, ++active));
      await ctx.sleep(1_000 - item % 7 * 100);
      active--;
      return item === 300 ? Promise.reject(fatal("no 300")) : item * item;
    },
  });
  assert.deepEqual(await job.result(), {
    outcomes: Array.from({ length: TOTAL }, (_, item) => item === 300 ? "no 300" : item * item),
    counts: [TOTAL, TOTAL - 1, 1, 0],
  });
  assert.deepEqual([runs, listed, mostActive], [2, TOTAL, 70]);
});

Deno.test("more calls at once than a commit holds all get their own results", async () => {
  const items = Array.from({ length: 130 }, (_, item) => item);
  const { job, node } = await start({
    main: (ctx) => Promise.all(items.map((item) => ctx.call("echo", item))),
  });
  assert.deepEqual(await job.result(), items);
  assert.equal((await node.client.counts()).total, 131);
});

Deno.test("new code may change the payload of a named call while a job waits", async () => {
  let payload = "kept";
  const { job } = await start({
    main: async (
      ctx,
    ) => [await ctx.call("echo", payload, { name: "kept" }), await ctx.waitFor("go")],
  });
  payload = "another payload";
  await job.signal("go", "signal");
  assert.deepEqual(await job.result(), ["kept", "signal"]);
});

Deno.test("a replay that doesn't fit fails without running catch blocks, and can be retried", async () => {
  let isNew = false;
  let caught = 0;
  const { job } = await start({
    main: async (ctx) => {
      try {
        if (isNew) await ctx.call("echo", "inserted");
        return [await ctx.call("echo", "first"), await ctx.sleep("1h")];
      } catch {
        caught++;
      }
    },
  });
  isNew = true;
  const { error } = await job.ended();
  assert.deepEqual([error?.name, caught], ["ReplayMismatchError", 0]);
  assert.match(error!.message, /use 1 of the call "echo"/);
  isNew = false;
  await job.retry();
  assert.deepEqual(await job.result(), ["first", null]);
});

Deno.test("a job is refused its 1,001st step or wait, and its history stays whole", async () => {
  const { job } = await start({
    main: async (ctx) => {
      await Promise.all(Array.from({ length: 998 }, (_, at) => ctx.step(`step ${at}`, () => at)));
      for (;;) await ctx.sleep("1s");
    },
  });
  const { error } = await job.ended();
  assert.match(error!.message, /1000 steps and waits at most/);
  const { entries } = await job.timeline();
  assert.deepEqual([entries.length, entries[0]?.name], [1_000, "step 0"]);
});

Deno.test("a waiting job keeps its ordered key, and the children of a fan-out can have one", async () => {
  const seen: unknown[] = [];
  const options = { queue: "ordered", concurrencyKey: "k" };
  const { job } = await start({
    main: async (ctx) => void await ctx.callEach("nap", [3, 2, 1], options),
    nap: async (ctx, hours: number) => (await ctx.sleep(`${hours}h`), seen.push(hours)),
  }, { config: { queues: { ordered: { perKey: { ordered: true } } } } });
  await job.result();
  assert.deepEqual(seen, [3, 2, 1]);
});

Deno.test("a flow waits for a job that waits, and a signal survives the replacement of its job", async () => {
  const approve = defineJob({ name: "approve", run: (ctx) => ctx.waitFor("go") });
  const node = createTestNode({ handlers: [approve] });
  await node.client.flows.submit({
    id: "f",
    jobs: [{ key: "a", job: { name: "approve" } }, {
      key: "b",
      job: { name: "noop" },
      dependsOn: ["a"],
    }],
  });
  await node.pass("10m");
  assert.equal((await node.client.counts()).states.completed, 0);
  await node.client.job("f/a").signal("go");
  await node.pass("1s");
  assert.equal((await node.client.flows.get("f")).state, "completed");

  const options = { delay: "1m", unique: { key: "k", onConflict: "replace" } } as const;
  await (await node.client.submit("approve", 1, options)).signal("go", "early");
  assert.equal(await (await node.client.submit("approve", 2, options)).result(), "early");
});

Deno.test("a waiting job holds neither a concurrency key nor its time-out, but keeps its unique key", async () => {
  const nap = defineJob({ name: "nap", timeout: "1s", run: (ctx) => ctx.sleep("1h") });
  const node = createTestNode({
    handlers: [nap],
    config: { queues: { default: { concurrency: 1 } } },
  });
  const options = { delivery: "at-most-once", unique: { key: "k", onConflict: "keep" } } as const;
  const first = await node.client.submit("nap", null, options);
  const second = await node.client.submit("nap", null);
  await node.pass("30m");
  assert.equal((await node.client.submit("nap", null, options)).id, first.id);
  await node.pass("31m");
  assert.deepEqual([(await first.get()).state, (await second.get()).state], [
    "completed",
    "completed",
  ]);
});

Deno.test("a parent's retry runs its failed child again after a sleep in finally, but not after another child", async () => {
  for (const cleansUp of [false, true]) {
    let runs = 0;
    const { job, log } = await start({
      main: (ctx) => ctx.call("pay").finally(() => cleansUp ? ctx.call("noop") : ctx.sleep("1m")),
      pay: () => runs++ === 0 ? Promise.reject(fatal("no")) : "paid",
    });
    await assert.rejects(job.result(), /no/);
    await job.retry();
    assert.equal(await job.result().catch(() => "failed"), cleansUp ? "failed" : "paid");
    assert.equal(/is not retried.*--from-step/.test(await log()), cleansUp);
  }
});
