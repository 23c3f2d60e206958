/** Workers that have gone or die, and jobs that could harm their neighbours, against one node on a virtual clock. */
import assert from "node:assert/strict";
import { ALONE_LEVEL } from "../../actors/job/suspicion.ts";
import { PATIENCE_MS } from "../../dispatch/workers/reservations_driver.ts";
import { type Held, type Job, type Json, only, protocolNode } from "../support/protocol_node.ts";

const ONCE = { delivery: "at-most-once" };
const LEASE_MS = 4_000;
const DONE = { kind: "completed" };
const outcomes = (job: Job) => job.attempts.map(({ outcome }) => outcome);

async function setup(config: Json = {}) {
  const node = await protocolNode(config);
  let workers = 0;
  /** A library's worker with a new id. */
  const library = (declared: Json = {}) =>
    node.workerOf(`w${++workers}`, { sdk: "orrery-test", concurrency: 100, ...declared });
  /** Starts a process: the result makes a worker in it for one queue. */
  const process = () => {
    const mark = String(++workers).padStart(16, "0");
    return (queue: string) => library({ id: `${queue}_in_${mark}`, queues: [queue] });
  };
  type Worker = ReturnType<typeof library>;
  /** Polls and sends heartbeats until `held` has `count` attempts, or for `ms`. */
  const work = async (worker: Worker, held: Held[], { count = Infinity, ms = 2_000 } = {}) => {
    const { clock } = node.world;
    for (const endMs = clock.wallMs() + ms; held.length < count && clock.wallMs() < endMs;) {
      held.push(...await worker.poll(100 - held.length, 500));
      await worker.beat(held);
    }
    return held as (Held & { jobId: string })[];
  };
  /** Workers die, each as soon as it has `count` jobs. */
  const kill = async (times: number, count: number) => {
    for (let at = 0; at < times; at++) {
      assert.equal((await work(library(), [], { count })).length, count);
      await node.pass(LEASE_MS + 200);
    }
  };
  /** A job that must run alone next. Its companion has completed. */
  const suspect = async () => {
    const { id } = await node.submit();
    for (let level = 1; level <= ALONE_LEVEL; level++) {
      const companion = await node.submit();
      await kill(1, 2);
      await node.ask(`DELETE /job/${companion.id}`);
    }
    return id;
  };
  return { ...node, library, process, work, kill, suspect };
}

Deno.test("an at-most-once job passes the open polls of workers that have gone (worker.P3)", async () => {
  const { submit, job, send, until, pass, library, work } = await setup();
  const polls = [library(), library(), library()].map(({ worker, nextPoll }) =>
    send("POST /work", { worker, poll: nextPoll(5, 20_000) })
  );
  await pass(10);
  const { id } = await submit(ONCE);
  for (const poll of polls) assert.deepEqual((await until(poll)).body.attempts, []);
  await pass(2 * LEASE_MS);
  assert.deepEqual([(await job(id)).state, outcomes(await job(id))], ["pending", []]);
  assert.equal(only(await work(library(), [], { count: 1 })).jobId, id);
});

Deno.test("a later job doesn't overtake an at-most-once job whose worker polls again", async () => {
  const { ask, send, until, pass, library } = await setup();
  const one = library();
  const waiting = send("POST /work", { worker: one.worker, poll: one.nextPoll(1, 20_000) });
  await pass(100);
  const jobs = [{ id: "first", name: "greet", ...ONCE, priority: 9 }, { name: "greet" }];
  await ask("POST /jobs", jobs);
  assert.deepEqual((await until(waiting)).body.attempts, []);
  assert.equal(only(await one.poll()).jobId, "first");
});

Deno.test("a loss counts only if the worker was there to get the job (worker.L6)", async () => {
  const { submit, job, send, until, pass, library, kill } = await setup();
  const gone = library();
  const waiting = send("POST /work", { worker: gone.worker, poll: gone.nextPoll(1, 20_000) });
  await pass(100);
  const { id } = await submit();
  only((await until(waiting)).body.attempts);
  await pass(LEASE_MS + 200);
  await kill(3, 1);
  assert.equal((await job(id)).state, "pending");
  await kill(1, 1);
  const { state, error } = await job(id);
  assert.deepEqual([state, error?.name], ["failed", "AttemptLost"]);
  assert.match(error!.message, /probably ends its worker's process.* died 4 times/);
});

Deno.test("the long jobs of a killed worker are repeated together, and new ones run beside them", async () => {
  const { submit, library, work, kill } = await setup();
  for (let at = 0; at < 50; at++) await submit();
  await kill(1, 50);
  await submit();
  assert.equal((await work(library(), [], { ms: 500 })).length, 51);
});

Deno.test("after two losses, jobs start in groups, and those that outlive their trial make room", async () => {
  const { submit, library, work, kill } = await setup();
  for (let at = 0; at < 50; at++) await submit();
  await kill(2, 50);
  await submit();
  const worker = library();
  const held = await work(worker, [], { ms: 500 });
  assert.equal(held.length, 16 + 1);
  assert.equal((await work(worker, held, { ms: 20_000 })).length, 51);
});

Deno.test("a job that must run alone empties one worker, while the others go on (worker.RS1)", async () => {
  const { submit, job, library, work, suspect, ask } = await setup();
  const id = await suspect();
  await ask("PUT /queue/default", { paused: true });
  const workerFor = (queue: string) => library({ queues: ["default", queue], leaseMs: 60_000 });
  const [one, two] = [workerFor("a"), workerFor("b")];
  await Promise.all([submit({ queue: "a" }), submit({ queue: "b" })]);
  const [first, second] = [await work(one, [], { count: 1 }), await work(two, [], { count: 1 })];
  await ask("PUT /queue/default", { paused: false });
  await work(one, first);
  await Promise.all([submit({ queue: "a" }), submit({ queue: "b" })]);
  assert.deepEqual([(await work(one, first)).length, (await work(two, second)).length], [1, 2]);

  await one.report(first[0]!, DONE);
  const alone = only(await work(one, [], { ms: 1_000 }));
  assert.equal(alone.jobId, id);
  await one.report(alone, DONE);
  assert.equal((await job(id)).state, "completed");
  assert.equal((await work(one, [], { ms: 500 })).length, 1);
});

/** Twelve jobs that have been lost four times, and a fleet of five new workers, each with what it has got. */
async function afterCrashLoop() {
  const node = await setup();
  const ids: string[] = [];
  for (let at = 0; at < 12; at++) ids.push((await node.submit()).id);
  await node.kill(3, 12);
  for (let at = 0; at < 3; at++) await node.work(node.library(), [], { count: 4 });
  await node.pass(LEASE_MS + 200);
  const deploy = async () => {
    const fleet = [];
    while (fleet.length < 5) {
      const worker = node.library();
      fleet.push({ worker, held: await node.work(worker, [], { count: 1, ms: 100 }) });
    }
    return fleet;
  };
  return { ...node, ids, deploy, fleet: await deploy() };
}

Deno.test("after a crash loop every idle worker takes a job, and survivors clear the others (worker.TR2)", async () => {
  const { job, work, ids, fleet } = await afterCrashLoop();
  const running = fleet.map(({ held }) => only(held).jobId);
  const other = await job(ids.find((id) => !running.includes(id))!);
  assert.equal(other.waiting?.reason, "kept-apart");
  for (const { worker, held } of fleet) await worker.report(held[0]!, DONE);
  assert.equal((await work(fleet[0]!.worker, [], { ms: 500 })).length, 4);
});

Deno.test("while workers keep dying, jobs that the next loss may fail are tried one at a time (worker.TR3)", async () => {
  const { ask, pass, ids, fleet, deploy } = await afterCrashLoop();
  const running = fleet.map(({ held }) => only(held).jobId);
  for (const id of ids) if (!running.includes(id)) await ask(`DELETE /job/${id}`);
  await pass(LEASE_MS + 200);
  assert.equal((await deploy()).flatMap(({ held }) => held).length, 1);
});

Deno.test("it runs beside an endless job in the end, but not beside an at-most-once one (worker.RS3)", async () => {
  const { submit, library, work, suspect, ask } = await setup();
  const id = await suspect();
  await ask("PUT /queue/default", { paused: true });
  await submit({ queue: "other" });
  const once = await submit({ queue: "other", ...ONCE });
  const worker = library();
  const held = await work(worker, [], { count: 2 });
  await ask("PUT /queue/default", { paused: false });
  assert.equal((await work(worker, held, { ms: PATIENCE_MS + 5_000 })).length, 2);
  await worker.report(held.splice(held.findIndex(({ jobId }) => jobId === once.id), 1)[0]!, DONE);
  await work(worker, held, { count: 2, ms: PATIENCE_MS + 10_000 });
  assert.equal(held.at(-1)?.jobId, id);
});

Deno.test("the workers of one process are blamed and emptied together (worker.N1)", async () => {
  const { submit, job, pass, process, work } = await setup();
  const [killer, innocent] = [await submit({ queue: "a" }), await submit({ queue: "b" })];
  for (let deaths = 0; (await job(killer.id)).state !== "failed"; deaths++) {
    assert.ok(deaths < 8);
    const workerFor = process();
    const [one, two] = [workerFor("a"), workerFor("b")];
    const [harmless, deadly]: [Held[], Held[]] = [[], []];
    while (deadly.length === 0) {
      await work(two, harmless, { ms: 1, count: 1 });
      await work(one, deadly, { ms: 1 });
      if (deadly.length === 0 && harmless.length > 0) await two.report(harmless.pop()!, DONE);
    }
    await work(two, harmless, { ms: 1, count: 1 });
    await pass(LEASE_MS + 200);
  }
  assert.equal((await job(innocent.id)).state, "completed");
});

Deno.test("jobs that its process takes after a worker has ended don't excuse that one's job", async () => {
  const { submit, job, pass, process, work } = await setup();
  const { id } = await submit({ queue: "a" });
  for (let deaths = 0; deaths < 4; deaths++) {
    const workerFor = process();
    only(await work(workerFor("a"), [], { count: 1 }));
    await pass(LEASE_MS - 500);
    await submit({ queue: `b${deaths}` });
    only(await work(workerFor(`b${deaths}`), [], { count: 1 }));
    await pass(700);
  }
  assert.equal((await job(id)).state, "failed");
});

Deno.test("long at-most-once jobs keep only the suspect waiting, and not for ever (worker.EX1)", async () => {
  const { submit, library, work, suspect, ask } = await setup();
  const id = await suspect();
  await ask("PUT /queue/default", { paused: true });
  const [worker, held] = [library(), [] as Held[]];
  const starts = async (job: Json) => {
    const { id } = await submit({ queue: "other", ...job });
    return (await work(worker, held, { count: held.length + 1 })).at(-1)?.jobId === id;
  };
  const endOldest = async () => {
    await worker.report(held.shift()!, DONE);
    await work(worker, held, { ms: 7_000 });
  };
  assert.ok(await starts(ONCE));
  await ask("PUT /queue/default", { paused: false });
  await work(worker, held, { ms: 7_000 });
  assert.ok(await starts(ONCE));
  await endOldest();
  assert.deepEqual([await starts(ONCE), await starts({})], [false, true]);
  await worker.report(held.pop()!, DONE);
  await endOldest();
  assert.equal((await work(worker, held, { count: 2, ms: 15_000 }))[0]?.jobId, id);
  assert.equal(held.length, 2);
});

Deno.test("a job doesn't time out because its worker has died", async () => {
  const { submit, job, pass, library } = await setup();
  const { id } = await submit({ timeout: "1s", retry: { attempts: 1 } });
  only(await library({ leaseMs: 15_000 }).poll());
  await pass(15_200);
  assert.deepEqual([(await job(id)).state, outcomes(await job(id))], ["pending", ["lost"]]);
});

Deno.test("a report that nests too deep, or has a wrong call, spoils no other", async () => {
  const { submit, job, library } = await setup();
  const ids = [(await submit()).id, (await submit()).id];
  const worker = library();
  const [bad, good] = await worker.poll(2);
  let error: Json = { name: "Error", message: "" };
  for (let depth = 0; depth < 200; depth++) error = { name: "Error", message: "", cause: error };
  const calls = ["null", "[]", "7", '{"name":{}}', '{"name":"a","delay":1e400}']
    .map((request) => ({ request, payload: "null" }));
  const reports = [
    { kind: "failed", error },
    ...calls.map((call) => ({ kind: "submit", call: { ...call, number: 1 } })),
    ...calls.map((call) => ({ kind: "undo", name: "s", turn: 1, ...call })),
  ].map((report) => ({ token: bad!.token, ...report }));
  const { verdicts } = await worker.work({
    reports: [...reports, { token: good!.token, ...DONE }],
  });
  assert.deepEqual(verdicts.map(({ verdict }) => verdict), [...reports.map(() => "refused"), "ok"]);
  const states = await Array.fromAsync(ids, async (id) => (await job(id)).state);
  assert.deepEqual(states.sort(), ["completed", "running"]);
});

Deno.test("large verdicts take turns, so that an answer fits into a message between nodes", async () => {
  const { submit, ask, library, work } = await setup();
  const worker = library();
  const begin = [{ kind: "signal", name: "go", signal: "go", turn: 1 }];
  const wait = { kind: "wait", known: 0, begin, awaited: ["signal:1:go"] };
  for (let at = 0; at < 20; at++) {
    await ask(`POST /job/${(await submit()).id}/signal/go`, { payload: "x".repeat(60_000) });
  }
  let reports = (await work(worker, [], { count: 20 })).map(({ token }) => ({
    token,
    seq: 1,
    ...wait,
  }));
  for (let round = 1; reports.length > 0; round++) {
    const { verdicts } = await worker.work({ reports });
    assert.ok(JSON.stringify(verdicts).length < 700_000 && round <= 3);
    assert.ok(verdicts.every(({ verdict, ended }) => verdict === "retry" || ended?.length === 1));
    reports = reports.filter((_, at) => verdicts[at]!.verdict === "retry");
  }
});

Deno.test("a job that fails with its worker raises the alert of a failed job", async () => {
  const channels = { ops: { type: "webhook", url: "https://ops.example/" } };
  const silence = [{ from: "2027-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" }];
  const rules = [{ on: ["job.failed"], channels: ["ops"], silence }];
  const { submit, ask, pass, kill } = await setup({ alerts: { channels, rules } });
  await submit(ONCE);
  await kill(1, 1);
  await pass(2_000);
  const { alerts } = await ask<{ alerts: Json[] }>("GET /alerts");
  assert.match(JSON.stringify(only(alerts)), /"job\.failed".*AttemptLost/);
});
