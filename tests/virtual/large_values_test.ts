/**
 * Payloads and results of up to `limits.valueKiB`, on the test node's virtual time.
 * @module
 */
import assert from "node:assert/strict";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { LARGE_RECIPIENTS_MAX } from "../../actors/outbox/outbox.ts";
import { LARGE_SIGNALS_MAX } from "../../dispatch/paced_signals_driver.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { fatal, start } from "../support/workflow_node.ts";

/** Text whose JSON has so many bytes. */
const textOf = (bytes: number) => "x".repeat(bytes - 2);
const FULL = textOf(VALUE_BYTES_MAX);
const LOWER = { limits: { valueKiB: 300 } };
const rule = (bytesMax: number, size: number) =>
  `must be at most ${bytesMax} bytes of JSON (limits.valueKiB), but has ${size}`;

Deno.test("a handler passes the largest value to steps, children, other jobs, undos and its next run", async () => {
  const got: string[] = [];
  const { job, node } = await start({
    take: (ctx, text: string) => (got.push(`${ctx.name} ${text === FULL}`), text),
    undo: (_, text: string) => void got.push(`undo ${text === FULL}`),
    async main(ctx, text: string | null) {
      if (text === null) {
        await ctx.submit("take", FULL, { id: "own-id", delay: "1h" });
        return ctx.continueAsNew(FULL);
      }
      const kept = await ctx.step("keep", () => text, { undo: "undo" });
      const called = await ctx.call("take", kept);
      for await (const one of await ctx.callEach("take", [called, called])) {
        assert.ok(one.state === "completed" && one.result === FULL);
      }
      throw fatal("declined");
    },
  });
  await assert.rejects(job.result(), /declined/);
  await node.pass("2h");
  assert.deepEqual(got, ["take true", "take true", "take true", "undo true", "take true"]);
});

Deno.test("large jobs keep their keys, their order and their parents' results", async () => {
  const ran: string[] = [];
  const config = { queues: { lines: { perKey: { ordered: true } } } };
  const { node } = await start({
    main: () => {},
    note: (_, { name }: { name: string }) => void ran.push(name),
    first: (_, text: string) => text,
    second: (ctx) => ctx.parents["a"]?.result === FULL,
  }, { config });
  const { client } = node;
  const text = textOf(2_000_000);
  const line = { queue: "lines", concurrencyKey: "k" };
  await client.submit("note", { name: "a", text }, { ...line, delay: "1m" });
  await client.submit("note", { name: "b" }, line);
  await client.submit("note", { name: "c", text }, line);
  const debounce = { key: "d", wait: "1h" };
  for (const name of ["d", "e"]) await client.submit("note", { name, text }, { debounce });
  const flow = await client.flows.submit({
    jobs: [
      { key: "a", job: { name: "first", payload: FULL } },
      { key: "b", job: { name: "second" }, dependsOn: ["a"] },
    ],
  });
  await node.pass("2h");
  assert.deepEqual(ran, ["a", "b", "c", "e"]);
  assert.equal(await client.job(`${flow.id}/b`).result(), true);
});

Deno.test("a refusal in a handler names the value, its size and the setting", async () => {
  const large = textOf(307_201);
  const { job, node } = await start({
    main: () => large,
    step: (ctx) => ctx.step("embed", () => large),
    call: (ctx) => ctx.call("main", large),
    submit: (ctx) => ctx.submit("main", large),
    wide: () => "€".repeat(262_142),
  }, { config: LOWER });
  const failure = async (name: string) => {
    const one = name === "main" ? job : await node.client.submit(name, null);
    await assert.rejects(one.result());
    return (await one.get()).error!.message;
  };
  const why = "is longer than 307200 bytes of JSON (limits.valueKiB): it has 307201";
  assert.equal(await failure("main"), `the result ${why}`);
  assert.equal(await failure("step"), `the result of step "embed" ${why}`);
  for (const name of ["call", "submit"]) {
    const message = await failure(name);
    assert.ok(message.includes(`payload ${why}`), message);
  }
  // Earlier versions counted its characters.
  await (await node.client.submit("wide", null)).result();
});

Deno.test("every route with a job's payload takes the setting's size, and refuses a byte more", async () => {
  for (const [config, bytesMax] of [[{}, VALUE_BYTES_MAX], [LOWER, 307_200]] as const) {
    const { send, until, submit, ask } = await protocolNode(config);
    assert.deepEqual(await ask("GET /limits"), { valueBytesMax: bytesMax });
    const [waiting, ended] = [await submit({ delay: "1d" }), await submit()];
    await ask(`DELETE /job/${ended.id}`);
    const query = "mutation($job: JobInput!) { submitJob(job: $job) { id } }";
    const requests = (payload: unknown, job = { name: "greet", payload }) => ({
      "POST /job": job,
      "POST /jobs": [job],
      "POST /jobs/batch": { submissions: [{ job }] },
      "POST /flow": { jobs: [{ key: "a", job }] },
      "POST /graphql": { query, variables: { job } },
      [`PATCH /job/${waiting.id}`]: { payload },
      [`POST /job/${ended.id}/retry`]: { payload },
    });
    for (const [line, body] of Object.entries(requests(textOf(bytesMax + 1)))) {
      const answer = JSON.stringify((await until(send(line, body))).body);
      assert.ok(answer.includes(rule(bytesMax, bytesMax + 1)), `${line}: ${answer.slice(0, 300)}`);
    }
    for (const [line, body] of Object.entries(requests(textOf(bytesMax)))) {
      assert.doesNotMatch(
        JSON.stringify(await ask(line, body)),
        /must be at most|"errors":\[\{/,
        line,
      );
    }
    await submit({ payload: Array(Math.floor((bytesMax - 1) / 3)).fill([]) });
    const far = await until(send("POST /job", { name: "greet", payload: textOf(3 * bytesMax) }));
    assert.match(JSON.stringify(far), /413.*limits\.valueKiB limits a payload/);
    const scheduled = { every: "1h", job: { name: "greet", payload: textOf(262_145) } };
    assert.match(
      JSON.stringify(await until(send("POST /schedule", scheduled))),
      /413.*262144 bytes of JSON in a schedule, but has 262145/,
    );
  }
});

Deno.test("a worker learns the limit from its attempt, and its reports are held to it", async () => {
  const { submit, workerOf } = await protocolNode(LOWER);
  await submit();
  const worker = workerOf("one");
  const attempt = only(await worker.poll());
  assert.equal(attempt.valueBytesMax, 307_200);
  const [fitting, large] = [307_200, 307_201].map((bytes) => JSON.stringify(textOf(bytes)));
  const verdicts = await worker.report(
    attempt,
    { kind: "step", name: "embed", turn: 1, result: large },
    { kind: "continued", payload: large },
    { kind: "completed", result: large },
    { kind: "completed", result: fitting },
  );
  const why = rule(307_200, 307_201);
  assert.deepEqual(verdicts.map(({ message, state }) => message ?? state), [
    `the result of step "embed" ${why}`,
    `the payload ${why}`,
    `the result ${why}`,
    "completed",
  ]);
});

Deno.test("large jobs wait for memory, and hold up neither small ones nor other namespaces", async () => {
  const { submit, workerOf, job } = await protocolNode({ node: { memoryBudgetMiB: 16 } });
  const large = [];
  for (let at = 0; at < 5; at++) large.push(await submit({ payload: FULL, queue: "a.one" }));
  const worker = workerOf("one", { leaseMs: 600_000 });
  const held = [];
  for (let polls = 0; polls < 5; polls++) held.push(...await worker.poll(10));
  assert.deepEqual(held.map(({ jobId }) => jobId), large.slice(0, 3).map(({ id }) => id));
  assert.match(JSON.stringify((await job(large[4]!.id)).waiting), /payload waits for room/);
  for (const other of [{ queue: "a.one" }, { queue: "b", payload: FULL }]) {
    const { id } = await submit(other);
    const attempt = only(await worker.poll(10));
    assert.equal(attempt.jobId, id);
    await worker.report(attempt, { kind: "completed" });
  }
  await worker.report(held[0]!, { kind: "completed" });
  assert.equal(only(await worker.poll(10)).jobId, large[3]!.id);
});

Deno.test("the large results in one job's history are bounded", async () => {
  let [steps, calls] = [0, 0];
  const { job, node } = await start({
    async main(ctx) {
      for (steps = 0;; steps++) {
        await ctx.step("load", () => FULL, { key: steps, retry: { attempts: 1 } });
      }
    },
    child: () => (calls++, FULL),
    parent: (ctx) => Promise.all(Array.from({ length: 33 }, () => ctx.call("child", null))),
  });
  const why = /can have 67108864 characters together, but have 69206016/;
  await assert.rejects(job.result(), why);
  await assert.rejects((await node.client.submit("parent", null)).result(), why);
  assert.deepEqual([steps, calls], [32, 33]);
});

Deno.test("large jobs whose deadlines come together are read a few at a time", async () => {
  const { world: { store }, submit, pass, job } = await protocolNode();
  const times = { runAt: "2027-01-01T00:59:59.900Z", expires: "2027-01-01T01:00:00Z" };
  const ids = [];
  for (let at = 0; at < 40; at++) {
    ids.push((await submit({ payload: textOf(at % 4 ? 300_000 : 10), ...times })).id);
  }
  const load = store.load.bind(store);
  let mostRead = 0;
  store.load = async (...asked) => {
    const read = await load(...asked);
    mostRead = Math.max(mostRead, read.filter((one) => one && one.body.length > 300_000).length);
    return read;
  };
  await pass(3_601_000);
  assert.equal(mostRead, LARGE_RECIPIENTS_MAX);
  for (const id of ids) assert.equal((await job(id)).state, "cancelled");
});

Deno.test("the test node's time doesn't skip large jobs that wait for their queue's rate", async () => {
  const config = { queues: { slow: { rate: { limit: 1, per: "10s" } } } };
  const { node } = await start({ main: () => {}, take: () => {} }, { config });
  const jobs = [];
  for (let at = 0; at < 3; at++) {
    jobs.push(await node.client.submit("take", textOf(300_000), { queue: "slow" }));
  }
  await node.pass("1m");
  for (const job of jobs) assert.equal((await job.get()).state, "completed");
});

Deno.test("large jobs keep their priority, although each fills an answer", async () => {
  const { submit, workerOf } = await protocolNode();
  const worker = workerOf("w");
  await worker.poll(1, 0);
  for (let at = 0; at < 4; at++) await submit({ payload: textOf(300_000), priority: 9 });
  for (let at = 0; at < 10; at++) await submit({ payload: 1 });
  const sizes: number[] = [];
  while (sizes.length < 6) {
    sizes.push(...(await worker.poll(6 - sizes.length)).map(({ payload }) => payload.length));
  }
  assert.deepEqual(sizes, [300_000, 300_000, 300_000, 300_000, 1, 1]);
});

Deno.test("heartbeats keep the lease and the time-out of a large answer that is on its way (worker.L7)", async () => {
  const { submit, workerOf, job, pass } = await protocolNode();
  const worker = workerOf("w");
  const { id } = await submit({
    payload: textOf(500_000),
    timeout: "2s",
    delivery: "at-most-once",
  });
  const transfer = async (finishedPoll: number, seconds: number) => {
    const attempt = only(await worker.poll());
    for (let at = 0; at < seconds; at++) {
      await pass(1_000);
      await worker.beat([], { finishedPoll });
    }
    return { attempt, ...only(await worker.report(attempt, { kind: "check" })) };
  };
  assert.equal((await transfer(0, 15)).verdict, "ok");
  await worker.beat([]); // The verdict didn't reach it, so it gives the attempt back.
  const { attempt } = await transfer(1, 15);
  assert.deepEqual(await worker.beat([attempt]), []);
  await worker.report(attempt, { kind: "completed" });
  assert.equal(only((await job(id)).attempts).outcome, "ok");

  const endless = await submit({ payload: textOf(500_000) });
  assert.equal((await transfer(2, 30)).verdict, "stale");
  assert.match((await job(endless.id)).error!.message, /not have received the answer of 5000\d\d /);
});

Deno.test("a job that keeps coming back says why, and then waits between tries", async () => {
  const { submit, workerOf, job, ask, pass } = await protocolNode();
  const worker = workerOf("w");
  const { id } = await submit({ retry: { attempts: 2, backoff: "fixed", base: "1s" } });
  const stateAfterReturn = async () => {
    only(await worker.poll(1, 5_000));
    await worker.beat([]);
    await pass(100);
    return (await job(id)).state;
  };
  for (let at = 1; at <= 9; at++) {
    assert.equal(await stateAfterReturn(), at < 8 ? "pending" : "scheduled");
  }
  assert.deepEqual([await worker.poll(1, 1_500), (await job(id)).attempts], [[], []]);
  const { lines } = await ask<{ lines: { text: string }[] }>(`GET /job/${id}/logs`);
  assert.equal(lines.length, 2);
  assert.match(lines[0]!.text, /came back 4 times .* its worker never received/);
  assert.match(lines[1]!.text, /came back 8 times .* waits up to a minute/);
  const error = { name: "Error", message: "once" };
  await worker.report(only(await worker.poll()), { kind: "failed", error });
  assert.equal(await stateAfterReturn(), "pending");
});

Deno.test("payloads that a worker has take no room, and their jobs are read a few at a time (system.Y6)", async () => {
  const { world: { store }, submit, workerOf } = await protocolNode();
  const worker = workerOf("w", { leaseMs: 600_000 });
  const held = [];
  const jobIds = new Set<string>();
  for (let at = 0; at < 50; at++) {
    jobIds.add((await submit({ payload: FULL })).id);
    held.push({ token: only(await worker.poll()).token });
    await worker.beat(held);
  }
  const load = store.load.bind(store);
  let [reading, mostRead, read] = [0, 0, 0];
  store.load = async (ids, ...rest) => {
    const count = ids.filter((id) => jobIds.has(id)).length;
    read += count;
    mostRead = Math.max(mostRead, reading += count);
    return await load(ids, ...rest).finally(() => reading -= count);
  };
  const reports = held.map(({ token }) => ({ token, kind: "completed" }));
  for (const { state } of (await worker.work({ reports })).verdicts) {
    assert.equal(state, "completed");
  }
  assert.equal(read, 35, "15 have stayed in memory");
  assert.ok(mostRead <= LARGE_SIGNALS_MAX, `${mostRead} at once`);
});
