/** The worker protocol, as spec/worker-protocol.md describes it, against one node on a virtual clock. */
import assert from "node:assert/strict";
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import {
  type Answer,
  type Job,
  type Json,
  only,
  protocolNode as setup,
  type Workers,
} from "../support/protocol_node.ts";

const OK = { verdict: "ok" };
const okAs = (state: string) => ({ ...OK, state });
const outcomes = (job: Job) => job.attempts.map(({ outcome }) => outcome);

Deno.test("a job waits for a worker, says so, blocks nobody, and runs when one polls", async () => {
  const { submit, job, ask, pass, workerOf } = await setup();
  const { id } = await submit({ payload: { to: "Ada" } });
  const other = await submit({ name: "noop" });
  await pass(200);
  assert.equal((await job(other.id)).state, "completed");
  assert.equal((await job(id)).waiting?.reason, "handler-unknown");
  assert.deepEqual((await ask<Workers>("GET /workers")).unserved, [
    { name: "greet", queue: "default", waiting: 1 },
  ]);

  const one = workerOf("one", { host: "web-1" });
  const attempt = only(await one.poll());
  const { token: _, fence, scheduledForMs, ...facts } = attempt;
  assert.deepEqual(facts, {
    jobId: id,
    name: "greet",
    queue: "default",
    revision: 7,
    takesSubmitOrder: true,
    valueBytesMax: 2_097_152,
    payload: '{"to":"Ada"}',
    attempt: 1,
    maxAttempts: 3,
    idempotencyKey: id,
  });
  assert.ok(fence > 0 && scheduledForMs > 0);
  const { workers, unserved } = await ask<Workers>("GET /workers");
  const listed = only(workers);
  assert.deepEqual([listed.host, listed.running, only(listed.jobs).id], ["web-1", 1, id]);
  assert.deepEqual(unserved, []);

  const end = { kind: "completed", result: "9007199254740993" };
  assert.deepEqual(await one.report(attempt, end), [okAs("completed")]);
  assert.equal((await job(id)).state, "completed");
  const again = await one.report(attempt, { kind: "log", lines: ["sent with it"] }, end);
  assert.deepEqual(again.map(({ verdict, state }) => `${verdict} ${state}`), [
    "stale completed",
    "stale completed",
  ]);
  await one.beat([], { state: "stopped" });
  assert.deepEqual((await ask<Workers>("GET /workers")).workers, []);
  assert.equal(only(await workerOf("other").report(attempt, end)).state, undefined);
});

Deno.test("a digest stands for the declaration while the node knows it; otherwise nothing is applied", async () => {
  const { submit, send, until, pass, workerOf } = await setup();
  const one = workerOf("one");
  const worker = { id: "one", declaration: (await one.work({})).declaration };
  const statusOf = async (body: Json) => (await until(send("POST /work", body))).status;
  await submit();
  const { token } = only((await one.work({ worker, poll: one.nextPoll() })).attempts);
  const reports = [{ token, kind: "completed" }];
  assert.equal(await statusOf({ worker: { ...worker, declaration: "other" }, reports }), 400);
  assert.deepEqual((await one.work({ worker, reports })).verdicts, [okAs("completed")]);
  await pass(5_000);
  assert.equal(await statusOf({ worker }), 400);
});

Deno.test("a waiting poll gets a job at once, a delayed one not early, and by priority", async () => {
  const { submit, send, until, pass, world, workerOf } = await setup();
  const one = workerOf("one", { handlers: [{ name: "greet" }, { name: "wave" }] });
  const waiting = send("POST /work", { worker: one.worker, poll: one.nextPoll(5, 20_000) });
  await pass(3_000);
  const submittedMs = world.clock.wallMs();
  await submit();
  assert.equal((await until(waiting)).body.attempts.length, 1);
  assert.ok(world.clock.wallMs() - submittedMs <= 5);

  await submit({ delay: 700 });
  const delayed = only(await one.poll());
  assert.equal(world.clock.wallMs(), delayed.scheduledForMs);

  await submit({ priority: 1 });
  const urgent = await submit({ name: "wave", priority: 9 });
  assert.equal(only(await one.poll()).jobId, urgent.id);
});

for (const length of [24, 124]) {
  Deno.test(`a worker serves ${length} long queues evenly, and a short one before their next round`, async () => {
    const { submit, ask, workerOf } = await setup();
    const one = workerOf("one");
    await one.work({});
    const queues = Array.from({ length }, (_, at) => `long-${at}`);
    await ask("POST /jobs", queues.flatMap((queue) => Array(80).fill({ name: "greet", queue })));
    const taken = new Map<string, number>();
    const take = async () => {
      const attempts = await one.poll(4);
      for (const { queue } of attempts) taken.set(queue, (taken.get(queue) ?? 0) + 1);
    };
    for (let poll = 0; poll < queues.length * 10; poll++) await take();
    const counts = queues.map((queue) => taken.get(queue) ?? 0);
    assert.ok(Math.max(...counts) - Math.min(...counts) <= 8, `${counts}`);
    await submit({ queue: "short" });
    await take();
    assert.equal(taken.get("short"), 1);
  });
}

Deno.test("workers' jobs take none of the node's slots, but keep the limits of their queue", async () => {
  const { submit, ask, workerOf } = await setup({ node: { slots: 1 } });
  const one = workerOf("one");
  await one.work({});
  await submit({ name: "endless" });
  await ask("PUT /queue/narrow", { concurrency: 2 });
  for (let at = 0; at < 5; at++) await submit({ queue: "narrow" });
  const first = await one.poll(10);
  assert.equal(first.length, 2);
  assert.deepEqual(await one.poll(10), []);
  const { attempts, verdicts } = await one.work({
    reports: [{ token: first[0]?.token, kind: "completed" }],
    poll: one.nextPoll(10),
  });
  assert.deepEqual([attempts.length, verdicts], [1, [okAs("completed")]]);
  assert.deepEqual(await workerOf("two", { queues: ["other"] }).poll(), []);
});

Deno.test("a retry has the steps, checkpoint and submissions of the attempt before it", async () => {
  const { submit, job, ask, workerOf } = await setup();
  const retry = { attempts: 2, base: "2s", jitter: 0 };
  const one = workerOf("one", { handlers: [{ name: "greet", retry, timeout: "1m" }] });
  const { id } = await submit();
  const first = only(await one.poll());
  assert.equal(first.timeoutMs, 60_000);
  const call = { request: '{"name":"noop"}', payload: "1", step: ["charge", 1, 1] };
  const { id: childId } = only(await one.report(first, { kind: "submit", call }));
  const step = { name: "charge", turn: 1, result: '"ch_1"', submitted: [call], inner: [["in", 1]] };
  const reports = [
    { kind: "log", seq: 1, lines: ["hello"] },
    { kind: "step", seq: 2, ...step },
    { kind: "checkpoint", seq: 4, value: "2" },
    { kind: "checkpoint", seq: 3, value: "1" },
    { kind: "progress", seq: 5, percent: 40 },
  ];
  for (const _again of [1, 2]) {
    assert.deepEqual(await one.report(first, ...reports), reports.map(() => OK));
  }
  const error = { name: "Boom", message: "x".repeat(9_000), cause: { name: "E", message: "why" } };
  await one.report(first, { kind: "failed", error });
  const failed = await job(id);
  assert.deepEqual([failed.state, failed.waiting, failed.maxAttempts], ["retrying", null, 2]);
  assert.deepEqual([failed.error?.message.length, failed.error?.cause?.message], [8_192, "why"]);

  const second = only(await one.poll(1, 5_000));
  assert.deepEqual([second.attempt, second.checkpoint], [2, "2"]);
  assert.ok(second.fence > first.fence);
  assert.deepEqual(second.steps, [{ ...step, submitted: [{ ...call, restored: true }] }]);
  const own = { request: '{"name":"noop"}', payload: "2", number: 1 };
  const { id: ownId } = only(await one.report(second, { kind: "submit", call: own }));
  await one.report(second, {
    kind: "completed",
    submitted: [...only(second.steps).submitted ?? [], own],
  });
  assert.deepEqual([(await job(childId!)).payload, (await job(ownId!)).payload], [1, 2]);
  assert.equal(JSON.stringify(await ask(`GET /job/${id}/logs`)).match(/hello/g)?.length, 1);
});

Deno.test("an attempt is lost when its lease runs out, and its worker is told to stop", async () => {
  const { submit, job, pass, world, workerOf } = await setup();
  const [one, two] = [workerOf("one"), workerOf("two")];
  const { id } = await submit();
  const first = only(await one.poll());
  for (let beats = 0; beats < 4; beats++) {
    await pass(3_000);
    assert.deepEqual(await one.beat([first]), []);
  }
  const silentMs = world.clock.wallMs();
  const second = only(await two.poll(1, 20_000));
  const tookMs = world.clock.wallMs() - silentMs;
  assert.ok(tookMs >= 4_000 && tookMs < 4_200, `${tookMs}`);
  assert.equal(second.attempt, 1);
  assert.deepEqual(await one.beat([first]), [{ token: first.token, reason: "stale" }]);
  for (const attempt of [first, second]) {
    const late = await one.report(attempt, { kind: "checkpoint", value: "1" }, {
      kind: "completed",
    });
    assert.deepEqual(late.map(({ verdict, state }) => state ?? verdict), ["stale", "stale"]);
  }
  await two.report(second, { kind: "completed" });
  const done = await job(id);
  assert.deepEqual(outcomes(done), ["lost", "ok"]);
  assert.match(done.attempts[0]?.error?.message ?? "", /worker one sent no heartbeat for 4000 ms/);
});

Deno.test("an attempt whose answer was lost counts as never begun, also at most once", async () => {
  const { submit, job, send, until, pass, workerOf } = await setup();
  const [one, two] = [workerOf("one"), workerOf("two")];
  const { id } = await submit({ delivery: "at-most-once" });
  await one.poll();
  await one.beat([], { finishedPoll: 0 });
  assert.equal((await job(id)).state, "running");
  await one.beat([]);
  const attempt = only(await two.poll());
  await two.report(attempt, { kind: "completed" });
  assert.deepEqual(outcomes(await job(id)), ["ok"]);

  // Polls that were given up get no job, whether or not their connections are closed.
  const closed = new AbortController();
  const polls = [
    send("POST /work", { worker: one.worker, poll: one.nextPoll(1, 20_000) }),
    send("POST /work", { worker: two.worker, poll: two.nextPoll(1, 20_000) }, closed.signal),
  ];
  await pass(100);
  await one.beat([]);
  closed.abort();
  const next = await submit();
  assert.deepEqual((await until(Promise.all(polls))).map(({ body }) => body.attempts), [[], []]);
  assert.equal((await job(next.id)).state, "pending");
});

Deno.test("a cancellation and a timeout become stop orders, and end an attempt that ignores them", async () => {
  const { submit, job, ask, pass, workerOf } = await setup();
  const one = workerOf("one", { handlers: [{ name: "greet", grace: "1s" }] });
  const cancelled = await submit();
  const first = only(await one.poll());
  assert.equal(only(await one.report(first, { kind: "cancelled" })).verdict, "refused");
  await ask(`DELETE /job/${cancelled.id}`);
  assert.deepEqual(await one.beat([first]), [{ token: first.token, reason: "cancelled" }]);
  assert.deepEqual(await one.report(first, { kind: "cancelled" }), [okAs("cancelled")]);
  assert.equal((await job(cancelled.id)).state, "cancelled");

  const slow = await submit({ timeout: "2s", retry: { attempts: 1 } });
  const second = only(await one.poll());
  await pass(2_200);
  assert.deepEqual(await one.beat([second]), [{ token: second.token, reason: "timeout" }]);
  await pass(3_200);
  assert.deepEqual(outcomes(await job(slow.id)), ["timeout"]);
});

Deno.test("postponed and interrupted attempts use up no attempt", async () => {
  const { submit, job, world, workerOf } = await setup();
  const one = workerOf("one");
  const { id } = await submit({ retry: { attempts: 1 } });
  await one.report(only(await one.poll()), { kind: "postponed", delayMs: 3_000 });
  assert.equal((await job(id)).state, "scheduled");
  const fromMs = world.clock.wallMs();
  await one.report(only(await one.poll(1, 5_000)), { kind: "interrupted" });
  assert.ok(world.clock.wallMs() - fromMs >= 2_990);
  assert.equal(only(await one.poll()).attempt, 1);
});

Deno.test("malformed and oversized reports are refused one by one, and change nothing", async () => {
  const { submit, job, send, until, workerOf } = await setup();
  const one = workerOf("one");
  const { id } = await submit();
  const attempt = only(await one.poll());
  const before = await job(id);
  const call = { request: '{"name":"noop"}', payload: "null" };
  const cases: [Json, RegExp][] = [
    [{ kind: "done" }, /kind/],
    [{ kind: "completed", result: { a: 1 } }, /^result: must be JSON text in a string/],
    [{ kind: "completed", result: "{" }, /^result: must be JSON text/],
    [{ kind: "completed", result: "[".repeat(500) + "]".repeat(500) }, /nests at most/],
    [{ kind: "completed", result: `"${"x".repeat(2_097_151)}"` }, /^the result .* but has 2097153/],
    [{ kind: "completed", reslut: "1" }, /^reslut: unknown field/],
    [{ kind: "completed", submitted: [{ ...call, number: 2 }] }, /from number 1 on/],
    [{ kind: "checkpoint", value: `"${"x".repeat(65_536)}"` }, /at most 65536 characters/],
    [{ kind: "step", name: "a", turn: 0, result: "1" }, /^turn: /],
    [{ kind: "progress", percent: 101 }, /^percent: /],
    [{ kind: "failed", error: "boom" }, /^error: /],
    [{ kind: "postponed" }, /either delayMs or untilMs/],
    [{ kind: "submit", call }, /either step or number/],
    [{ kind: "submit", call: { ...call, number: 1, request: '{"name":"a b"}' } }, /^name: /],
    [{ kind: "submit", call: { ...call, number: 1, request: "7" } }, /object/],
  ];
  const verdicts = await one.report(attempt, ...cases.map(([report]) => report));
  cases.forEach(([, message], at) => {
    assert.equal(verdicts[at]?.verdict, "refused", `case ${at}`);
    assert.match(verdicts[at]?.message ?? "", message);
  });
  for (const token of ["x", "a.b/", "a.b/no such job", `a.b/${id}`]) {
    assert.equal(only(await one.report({ token }, { kind: "completed" })).verdict, "stale");
  }
  const end = { token: attempt.token, kind: "completed" };
  const statusOf = async (body: Json) =>
    (await until(send("POST /work", { worker: one.worker, reports: [end], ...body }))).status;
  assert.equal(await statusOf({ poll: { number: 2, free: 0 } }), 400);
  assert.equal(await statusOf({ worker: undefined }), 400);
  assert.equal(await statusOf({ worker: { ...one.worker, handlers: [] } }), 400);
  assert.equal(await statusOf({ reports: [end, "x".repeat(8_000_000)] }), 413);
  await one.beat([attempt]);
  assert.equal(await statusOf({ reports: [], poll: { number: 1, free: 1 } }), 409);
  assert.deepEqual(await job(id), before);

  // Two calls with one key are found only together.
  const keyed = { ...call, request: '{"name":"noop","key":"k"}' };
  const submitted = [{ ...keyed, number: 1 }, { ...keyed, number: 2 }];
  const verdict = only(await one.report(attempt, { kind: "completed", submitted }));
  const { name, message } = (await job(id)).error!;
  assert.deepEqual(verdict, { ...okAs("failed"), error: { name, message } });
  assert.equal(name, "SubmissionRefused");
});

Deno.test("an answer stays small when payloads are large, and no job is left behind", async () => {
  const { submit, job, workerOf } = await setup();
  const one = workerOf("one");
  const ids: string[] = [];
  for (let at = 0; at < 9; at++) ids.push((await submit({ payload: "x".repeat(200_000) })).id);
  for (const _poll of [1, 2, 3]) assert.equal((await one.poll(50)).length, 3);
  for (const id of ids) assert.equal((await job(id)).state, "running");
});

Deno.test("a node that stops answers waiting polls, and still takes reports and heartbeats", async () => {
  const { submit, send, until, pass, world, workerOf } = await setup();
  const one = workerOf("one");
  await submit();
  const attempt = only(await one.poll());
  const poll = () => send("POST /work", { worker: one.worker, poll: one.nextPoll(1, 20_000) });
  const waiting = poll();
  await pass(100);
  assert.equal(world.gateway.underWay, 0);
  world.gateway.refuseWork();
  world.system.drain();
  assert.ok((await until(waiting)).body.waitedMs < 200);
  assert.equal((await until(poll())).status, 503);
  await pass(10_000);
  assert.deepEqual(await one.beat([attempt]), []);
  assert.deepEqual(await one.report(attempt, { kind: "completed" }), [okAs("completed")]);
});

Deno.test("of 500 waiting polls, each job wakes the one that has waited longest", async () => {
  const { submit, send, until, pass, world, workerOf } = await setup();
  const answered: number[] = [];
  const polls = Array.from({ length: 500 }, async (_, at) => {
    const { worker, nextPoll } = workerOf(`idle-${at}`);
    const { body } = await send("POST /work", { worker, poll: nextPoll(10, 20_000) });
    answered.push(at);
    return body.attempts.length;
  });
  await pass(1_000);
  for (const _job of [1, 2]) {
    await submit();
    await pass(5);
  }
  assert.deepEqual(answered, [0, 1]);
  world.gateway.refuseWork();
  assert.equal((await until(Promise.all(polls))).filter((count) => count > 0).length, 2);
});

Deno.test("keys with their own limit don't hold each other up, and a paused queue gives no job", async () => {
  const { submit, ask, workerOf } = await setup();
  const one = workerOf("one");
  await ask("PUT /queue/default", { perKey: { concurrency: 1 }, paused: true });
  for (let at = 0; at < 60; at++) await submit({ concurrencyKey: `tenant-${at % 30}` });
  assert.deepEqual(await one.poll(100), []);
  await ask("PUT /queue/default", { perKey: { concurrency: 1 }, paused: false });
  const held: Answer["attempts"] = [];
  for (let got = await one.poll(7); got.length > 0; got = await one.poll(7)) held.push(...got);
  assert.equal(held.length, 30);
  await one.work({ reports: held.map(({ token }) => ({ token, kind: "completed" })) });
  assert.equal((await one.poll(100)).length, 30);
});

Deno.test("a queue's rate holds for workers, and the job of a flow gets its parents", async () => {
  const { submit, ask, world, workerOf } = await setup();
  const one = workerOf("one", { leaseMs: 60_000 });
  await ask("PUT /queue/paced", { rate: { limit: 2, per: "2s" } });
  for (let at = 0; at < 6; at++) await submit({ queue: "paced" });
  const fromMs = world.clock.wallMs();
  for (let count = 0; count < 6;) count += (await one.poll(10, 5_000)).length;
  const tookMs = world.clock.wallMs() - fromMs;
  assert.ok(tookMs >= 3_900 && tookMs < 7_000, `${tookMs}`);

  const job = { name: "greet" };
  await ask("POST /flow", { jobs: [{ key: "a", job }, { key: "b", job, dependsOn: ["a"] }] });
  await one.report(only(await one.poll()), { kind: "completed", result: "7" });
  const { parents = "" } = only(await one.poll());
  assert.deepEqual(JSON.parse(parents), { a: { state: "completed", result: 7 } });
});

Deno.test("the waiting poll of a paused worker gets neither new jobs nor the one that it loses", async () => {
  const { submit, job, send, until, pass, workerOf } = await setup();
  const [paused, other] = [workerOf("paused"), workerOf("other")];
  const lost = await submit();
  await paused.poll();
  const waiting = send("POST /work", { worker: paused.worker, poll: paused.nextPoll(5, 20_000) });
  await pass(2_200);
  const fresh = await submit();
  assert.deepEqual((await until(waiting)).body.attempts, []);
  assert.equal(only(await other.poll()).jobId, fresh.id);
  assert.equal(only(await other.poll(1, 2_000)).jobId, lost.id);
  assert.deepEqual(outcomes(await job(lost.id)), ["lost"]);
});

Deno.test("a backlog from before the worker came is drained with two writes a job, and no read", async () => {
  const { ask, pass, world, workerOf } = await setup();
  await ask("POST /jobs", Array.from({ length: 200 }, () => ({ name: "greet" })));
  await pass(500);
  const { store, system } = world;
  const load = store.load.bind(store);
  let read = 0;
  store.load = (ids, options) => (read += ids.length, load(ids, options));
  const before = system.work;
  const one = workerOf("one");
  let held = await one.poll(50);
  for (let requests = 0; requests < 4; requests++) {
    assert.equal(held.length, 50);
    const reports = held.map(({ token }) => ({ token, kind: "completed" }));
    held = (await one.work({ reports, poll: one.nextPoll(50) })).attempts;
  }
  assert.deepEqual([held.length, system.work - before, read], [0, 400, 0]);
});

Deno.test("a worker gets its jobs while jobs of the same queue wait for the node's slots", async () => {
  const { submit, pass, workerOf } = await setup({ node: { slots: 1 } });
  const one = workerOf("one");
  await one.work({});
  for (let at = 0; at < 3; at++) await submit({ name: "endless" });
  await pass(100);
  const { id } = await submit();
  assert.equal(only(await one.poll()).jobId, id);
});

Deno.test("a result and a checkpoint with line breaks are stored in one line, with all digits", async () => {
  const { submit, until, world, workerOf } = await setup();
  const one = workerOf("one");
  const { id } = await submit();
  const [sent, stored] = [
    '{\n  "a b": 12345678901234567890\n}\n',
    '{"a b":12345678901234567890}',
  ];
  const ends = [{ kind: "checkpoint", value: sent }, { kind: "interrupted" }];
  await one.report(only(await one.poll()), ...ends);
  const second = only(await one.poll());
  assert.equal(second.checkpoint, stored);
  await one.report(second, { kind: "completed", result: sent });
  const request = new Request(`http://localhost/job/${id}`);
  const text = await (await until(Promise.resolve(world.gateway.fetch(request)))).text();
  assert.ok(text.includes(`"result":${stored}`), text);
});

Deno.test("a job whose delay is over before it is stored is listed as pending in a paused queue", async () => {
  const { submit, ask, pass, world } = await setup();
  await ask("PUT /queue/default", { paused: true });
  const { store, clock } = world;
  const apply = store.apply.bind(store);
  store.apply = async (batch) => {
    await new Promise<void>((resolve) => clock.after(50, resolve));
    return await apply(batch);
  };
  const { id } = await submit({ delay: 10 });
  await pass(1_500);
  const { jobs } = await ask<{ jobs: Job[] }>("GET /jobs?state=pending");
  assert.equal(only(jobs).id, id);
});

Deno.test("a report of waits can be repeated, and an outdated one begins nothing", async () => {
  const { submit, job, ask, pass, workerOf } = await setup();
  const worker = workerOf("w1");
  const { id } = await submit();
  await ask(`POST /job/${id}/signal/go`, 1);
  await ask(`POST /job/${id}/signal/go`, 2);
  const first = only(await worker.poll());
  assert.deepEqual(first.waits, { ended: [], open: [], signals: 2 });

  const begin = [{ kind: "signal", name: "go", turn: 1, signal: "go" }];
  const report = { kind: "wait", known: 0, begin, awaited: ["signal:1:go"] };
  const ended = [{ id: "signal:1:go", result: "1", signalKey: "" }];
  for (const begun of [true, false]) {
    const { askInMs: _, ...verdict } = only(await worker.report(first, report));
    assert.deepEqual(verdict, { ...OK, begun, ended, signals: 1 });
  }
  const ahead = only(await worker.report(first, { ...report, known: 5 }));
  assert.match(ahead.message!, /known is 5, but the job has only 1/);

  const sleep = { kind: "sleep", name: "sleep", turn: 1, delayMs: 5_000 };
  const waiting = { kind: "waiting", begin: [sleep], awaited: ["sleep:1:sleep"] };
  assert.deepEqual(await worker.report(first, { ...waiting, known: 0 }), [okAs("pending")]);
  const second = only(await worker.poll());
  assert.deepEqual([second.waits?.open, second.waits?.notBegun], [[], ["sleep:1:sleep"]]);
  assert.deepEqual(await worker.report(second, { ...waiting, known: 1 }), [okAs("scheduled")]);
  assert.equal((await job(id)).state, "scheduled");
  await pass(5_000);
  const third = only(await worker.poll());
  assert.deepEqual([third.attempt, third.waits], [1, {
    ended: [{ ...ended[0], position: 0 }, { id: "sleep:1:sleep", position: 1 }],
    open: [],
    resumeAt: 1,
    emptyBelow: 1,
    isLoose: true,
    signals: 1,
  }]);
});

Deno.test("an end as waiting that would wait for ever, or repeat for ever, fails the job", async () => {
  const { submit, job, workerOf } = await setup();
  const worker = workerOf("w1");
  for (const [known, message] of [[0, /awaits none/], [1, /has only 0 outcomes/]] as const) {
    const { id } = await submit();
    const waiting = { kind: "waiting", known, begin: [], awaited: ["sleep:1:unknown"] };
    const verdict = only(await worker.report(only(await worker.poll()), waiting));
    const { state, error } = await job(id);
    assert.deepEqual([state, verdict.state, verdict.error], ["failed", "failed", error]);
    assert.match(error!.message, message);
  }
});

Deno.test("a fan-out whose items were not sent ends with an error", async () => {
  const { submit, workerOf } = await setup();
  const worker = workerOf("w1");
  await submit();
  const child = { request: '{"name":"echo"}', payload: "1", total: 3, concurrency: 1 };
  const begin = [{ kind: "each", name: "echo", turn: 1, ...child }];
  const waiting = { kind: "waiting", known: 0, begin, awaited: ["each:1:echo"] };
  assert.deepEqual(await worker.report(only(await worker.poll()), waiting), [okAs("scheduled")]);
  const { error } = only(only(await worker.poll()).waits?.ended);
  assert.equal((error as ErrorReport).name, "ItemsMissing");
});
