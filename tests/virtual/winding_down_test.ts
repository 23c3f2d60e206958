/** What the next job of a key, or of a flow, gets while the job before it is stopping. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { deadlineNode, sla, SPAN_MS } from "../support/deadline_node.ts";
import { type Json, only } from "../support/protocol_node.ts";

const MINUTE_MS = 60_000;
const declined = () => Object.assign(new Error("declined"), { retryable: false });
const path = (id: string) => `/job/${encodeURIComponent(id)}`;

/** A node with an ordered queue. A worker that the test plays runs the jobs of `greet`. */
async function shop() {
  const seat = { of: null as string | null };
  const flaky = { runs: 0 };
  const handlers: readonly JobDefinition<never>[] = [
    {
      name: "book",
      async run(ctx, { who, undo }: { who: string; undo?: Json }) {
        await ctx.step("hold", () => void (seat.of = who), { undo: { name: "release", ...undo } });
        if (who !== "ann") return;
        await ctx.sleep(1_000);
        throw declined();
      },
    },
    {
      name: "release",
      async run(ctx) {
        await ctx.sleep("2m");
        seat.of = null;
      },
    },
    {
      name: "rebook",
      async run(ctx) {
        await ctx.step("submit", async () => {
          const request = { name: "book", payload: { who: "bob" }, unique: { key: "k" } };
          assert.equal((await node.send("POST /job", request)).status, 202);
        });
        await ctx.sleep(1_000);
        seat.of = null;
      },
    },
    { name: "caller", run: (ctx) => ctx.call("greet", null) },
    { name: "flaky-caller", run: (ctx) => ctx.call("flaky", null, { retry: { attempts: 1 } }) },
    {
      name: "flaky-fan-out",
      async run(ctx) {
        const options = { name: "items", retry: { attempts: 1 } };
        if ((await ctx.callEach("flaky", [1], options)).failed > 0) throw declined();
      },
    },
    { name: "flaky", run: () => ++flaky.runs === 1 ? Promise.reject(declined()) : null },
    { name: "racer", run: (ctx) => Promise.race([ctx.call("greet", null), ctx.sleep(SPAN_MS)]) },
    { name: "racers-caller", run: (ctx) => ctx.call("racer", null) },
    {
      name: "fan-out",
      run: (ctx) => Promise.race([ctx.callEach("greet", [1]), ctx.sleep(SPAN_MS)]).then(() => {}),
    },
    {
      name: "looper",
      async run(ctx, round: string | null) {
        if (round === "last") return;
        await Promise.race([ctx.call("greet", null), ctx.sleep(SPAN_MS)]);
        return ctx.continueAsNew("last");
      },
    },
    {
      name: "detacher",
      run: (ctx) => Promise.race([ctx.call("greet", null, { detached: true }), ctx.sleep(SPAN_MS)]),
    },
    {
      name: "picker",
      async run(ctx) {
        if (await ctx.waitFor("pick") !== "race") return;
        await Promise.race([ctx.call("greet", null), ctx.sleep(SPAN_MS)]);
      },
    },
  ];
  const node = await deadlineNode(handlers);
  await node.ask("PUT /queue/default", { perKey: { ordered: true } });
  const worker = node.workerOf("w", { leaseMs: MINUTE_MS });
  const submit = (job: Json) => node.ask<Job>("POST /job", job);
  return {
    ...node,
    seat,
    flaky,
    worker,
    submit,
    statusOf: async (line: string, body?: Json) => (await node.until(node.send(line, body))).status,
    stateOf: async (id: string) => (await node.job(id)).state,
    /** Submits a job, and lets it end while the worker has its descendant. */
    async leaveChild(request: Json) {
      const first = await submit(request);
      await node.pass(1_000);
      const attempt = only(await worker.poll());
      if (request.name === "caller") await node.ask(`DELETE ${path(first.id)}`);
      await node.pass(request.name === "caller" ? 100 : SPAN_MS);
      const child = only((await node.all("name=greet")).map(({ id }) => id));
      return { first, child, stop: () => worker.report(attempt, { kind: "cancelled" }) };
    },
  };
}

Deno.test("a parent that its deadline ends starts an early dependent, and one that a user cancels doesn't", async () => {
  const { ask, job, pass } = await shop();
  for (const id of ["late", "cancelled"]) {
    const jobs = [
      { key: "a", jobId: `${id}-a`, job: { name: "waits", sla } },
      { key: "b", jobId: id, job: { name: "quick" }, dependsOn: [{ key: "a", early: true }] },
    ];
    await ask("POST /flow", { id, upfront: true, jobs });
  }
  await ask("DELETE /job/cancelled-a");
  await pass(SPAN_MS + 5_000);
  assert.equal((await job("late")).state, "completed");
  assert.equal((await job("cancelled")).state, "scheduled");
});

const ORDERED = { concurrencyKey: "k" };
const unique = (onConflict: string, more: Json = {}) => ({
  unique: { key: "k", onConflict, ...more },
});
const KEYS: Record<string, Json> = {
  ordered: ORDERED,
  unique: unique("queue-one", { shared: true }),
};

const UNDO_CASES: Record<string, { key: Json; undo?: Json; next?: Json; isEarly?: true }> = {
  "an ordered key": { key: ORDERED, isEarly: true },
  "an ordered key that the undo names": { key: ORDERED, undo: ORDERED, isEarly: true },
  "queue-one": { key: unique("queue-one"), isEarly: true },
  "both keys": { key: { ...ORDERED, ...unique("keep") }, undo: ORDERED },
  reject: { key: unique("reject") },
  replace: { key: unique("replace") },
  "a job with an id": { key: unique("keep"), next: { id: "next" } },
  "a signal": { key: { unique: { key: "k" } }, next: { signal: { name: "pick" } } },
};

for (const [title, { key, undo, next: more, isEarly }] of Object.entries(UNDO_CASES)) {
  Deno.test(`Ann's undo doesn't take Bob's seat: ${title}`, async () => {
    const { all, job, pass, seat, submit } = await shop();
    const ann = await submit({ name: "book", payload: { who: "ann", undo }, ...key });
    await pass(isEarly ? 500 : 5_000);
    const bob = await submit({ name: "book", payload: { who: "bob" }, ...key, ...more });
    await pass(5_000);
    const { id } = only(await all("name=release"));
    const { waiting } = await job(bob.id);
    assert.deepEqual([(await job(ann.id)).state, waiting?.blockedBy], ["failed", id]);
    assert.ok(waiting?.detail.endsWith(`${id}, an undo of the ended job ${ann.id}`));
    await pass(2 * MINUTE_MS);
    const { state, startedAt } = await job(bob.id);
    assert.deepEqual([state, seat.of], ["completed", "bob"]);
    assert.ok(Date.parse(startedAt!) - Date.parse((await job(id)).finishedAt!) < 500);
  });
}

const CYCLES: Record<string, readonly Json[]> = {
  "two undos name each other's key": [
    { concurrencyKey: "a", payload: { who: "ann", undo: { concurrencyKey: "b" } } },
    { concurrencyKey: "b", payload: { who: "ann", undo: { concurrencyKey: "a" } } },
  ],
  "an undo names the ordered key of the job that follows its own": [
    { ...unique("queue-one"), payload: { who: "ann", undo: ORDERED } },
    { ...unique("queue-one"), ...ORDERED, payload: { who: "bob" } },
  ],
};

for (const [title, jobs] of Object.entries(CYCLES)) {
  Deno.test(`no key is held for ever if ${title}`, async () => {
    const { all, pass, submit } = await shop();
    for (const job of jobs) await submit({ name: "book", ...job }).then(() => pass(100));
    await pass(10_000);
    const started = (await all("name=release")).filter(({ startedAt }) => startedAt !== null);
    assert.equal(started.length, 1);
    await pass(4 * MINUTE_MS);
    assert.deepEqual((await all("")).filter(({ finishedAt }) => finishedAt === null), []);
  });
}

Deno.test("an undo keeps the order of another key that doesn't wait for it", async () => {
  const { all, pass, submit } = await shop();
  const holder = await submit({ name: "waits", concurrencyKey: "b" });
  await submit({
    name: "book",
    ...ORDERED,
    payload: { who: "ann", undo: { concurrencyKey: "b" } },
  });
  await pass(10_000);
  assert.equal(only(await all("name=release")).waiting?.blockedBy, holder.id);
});

Deno.test("an undo can submit its job's unique key again", async () => {
  const { all, pass, seat, submit } = await shop();
  const payload = { who: "ann", undo: { name: "rebook" } };
  await submit({ name: "book", payload, unique: { key: "k" } });
  await pass(5_000);
  assert.equal(only(await all("name=rebook")).state, "completed");
  assert.equal(seat.of, "bob");
});

for (const [kind, key] of Object.entries(KEYS)) {
  for (const name of ["caller", "racer", "racers-caller", "fan-out", "looper"]) {
    Deno.test(`the next job of the ${kind} key waits for the child that a ${name} leaves`, async () => {
      const { job, leaveChild, pass, stateOf, statusOf, submit } = await shop();
      // It is kept for its key all the same.
      const retention = { completed: 0, failed: 0 };
      const { first, child, stop } = await leaveChild({ name, retention, ...key });
      assert.notEqual((await job(first.id)).finishedAt, null);
      const next = await submit({ name: "quick", ...key });
      assert.equal(await statusOf(`POST ${path(first.id)}/purge`), 409);
      await pass(2_000);
      assert.equal((await job(next.id)).waiting?.blockedBy, child);
      await stop();
      await pass(500);
      assert.equal(await stateOf(next.id), "completed");
    });
  }

  Deno.test(`the ${kind} key doesn't wait for a detached child, or for one whose worker is lost`, async () => {
    for (const name of ["detacher", "racer"]) {
      const { leaveChild, pass, stateOf, submit } = await shop();
      await leaveChild({ name, ...key });
      const next = await submit({ name: "quick", ...key });
      await pass(name === "racer" ? MINUTE_MS : 500);
      assert.equal(await stateOf(next.id), "completed");
    }
  });

  Deno.test(`the ${kind} key waits for the child of a run before a retry from the start`, async () => {
    const { ask, job, leaveChild, pass, stateOf, submit } = await shop();
    const { first, child, stop } = await leaveChild({ name: "looper", ...key });
    await ask(`POST ${path(first.id)}/retry`, { fromStart: true });
    await pass(1_000);
    const next = await submit({ name: "quick", ...key });
    await pass(1_000);
    assert.equal(await stateOf(first.id), "completed");
    assert.equal((await job(next.id)).waiting?.blockedBy, child);
    await stop();
    await pass(500);
    assert.equal(await stateOf(next.id), "completed");
  });

  Deno.test(`cancelling an undo frees the ${kind} key`, async () => {
    const { ask, job, pass, stateOf, submit } = await shop();
    await submit({ name: "book", payload: { who: "ann" }, ...key });
    await pass(5_000);
    const next = await submit({ name: "quick", ...key });
    await ask(`DELETE ${path((await job(next.id)).waiting!.blockedBy!)}`);
    await pass(500);
    assert.equal(await stateOf(next.id), "completed");
  });
}

const RETRIES = { "flaky-caller": {}, "flaky-fan-out": { fromStep: "items", onlyFailed: true } };

for (const [name, retry] of Object.entries(RETRIES)) {
  Deno.test(`the child of a retried ${name} waits for its parent's turn`, async () => {
    const { ask, flaky, pass, stateOf, submit } = await shop();
    const first = await submit({ name, ...ORDERED });
    const holder = await submit({ name: "waits", ...ORDERED });
    await pass(1_000);
    await ask(`POST ${path(first.id)}/retry`, retry);
    await pass(name === "flaky-caller" ? 11 * MINUTE_MS : 1_000);
    assert.equal(flaky.runs, 1);
    await ask(`POST ${path(holder.id)}/signal/go`, {});
    await pass(500);
    assert.deepEqual([await stateOf(first.id), flaky.runs], ["completed", 2]);
  });
}

Deno.test("a purge of queued jobs only cancels one whose children a key waits for", async () => {
  const { ask, job, pass, submit, worker } = await shop();
  const { id } = await submit({ name: "caller", ...ORDERED });
  only(await worker.poll());
  await pass(1_000);
  const answer = await ask<Json>("POST /jobs/purge", { name: "caller", queued: true });
  assert.match(JSON.stringify(answer.warnings), /children that a key waits for/);
  assert.equal((await job(id)).state, "cancelled");
});

Deno.test("a successor waits for the child that its predecessor leaves", async () => {
  const { all, job, leaveChild, pass, stateOf, submit } = await shop();
  const request = { name: "picker", unique: { key: "k" } };
  const left = leaveChild({ ...request, signal: { name: "pick", body: "race" } });
  void submit({ ...request, signal: { name: "pick", body: "tea" } });
  const { first, child, stop } = await left;
  const { id } = only((await all("name=picker")).filter(({ id }) => id !== first.id));
  assert.equal((await job(id)).waiting?.blockedBy, child);
  assert.equal((await submit({ ...request, signal: { name: "pick", body: "jam" } })).id, id);
  await stop();
  await pass(500);
  assert.equal(await stateOf(id), "completed");
});

for (const cause of ["a user", "its deadline"]) {
  for (const onConflict of ["keep", "reject", "replace"]) {
    Deno.test(`${onConflict} creates a job behind one that ${cause} is cancelling`, async () => {
      const { ask, job, pass, submit, worker } = await shop();
      const request = { name: "greet", ...unique(onConflict), sla };
      const { id } = await submit(request);
      const attempt = only(await worker.poll());
      if (cause === "a user") await ask("DELETE /jobs/unique?key=k");
      else await pass(SPAN_MS + 1);
      const next = await submit(request);
      assert.deepEqual(await worker.poll(), []);
      assert.equal((await job(next.id)).waiting?.blockedBy, id);
      await worker.report(attempt, { kind: "cancelled" });
      only(await worker.poll());
      assert.equal((await job(next.id)).state, "running");
    });
  }
}

Deno.test("a waiting job keeps its unique key beyond its window, and its cancellation frees none", async () => {
  const { ask, job, pass, statusOf, submit } = await shop();
  const ann = await submit({ name: "book", payload: { who: "ann" }, ...unique("keep") });
  await pass(5_000);
  const request = { name: "quick", ...unique("keep", { window: "1s" }) };
  const first = await submit(request);
  await pass(2_000);
  assert.equal((await submit(request)).id, first.id);
  await ask(`DELETE ${path(first.id)}`);
  assert.equal(await statusOf(`POST ${path(first.id)}/retry`, {}), 409);
  const second = await submit(request);
  assert.ok((await job(second.id)).waiting?.detail.endsWith(`of the ended job ${ann.id}`));
});

Deno.test("a job without a key can be purged while its child stops", async () => {
  const { leaveChild, statusOf } = await shop();
  const { first } = await leaveChild({ name: "caller" });
  assert.equal(await statusOf(`POST ${path(first.id)}/purge`), 200);
});
