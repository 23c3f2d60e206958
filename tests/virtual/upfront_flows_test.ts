/** Upfront flows, whose jobs exist from the start, and amending a job. */
import assert from "node:assert/strict";
import { rerunNode } from "../support/rerun_node.ts";

type Edge = string | { key: string; onFailure?: "ignore" | "compensate"; early?: boolean };

/** Its key is its id. */
function job(key: string, dependsOn: Edge[] = [], options: object = {}) {
  return { key, jobId: key, dependsOn, job: { name: "work", retry: { attempts: 1 }, ...options } };
}

function setup() {
  const ran: string[] = [];
  const node = rerunNode({}, () => ({
    work({ jobId, attempt }, payload) {
      ran.push(jobId);
      if (jobId === "bad" && attempt === 1) throw new Error("down");
      return typeof payload === "number" ? "x".repeat(payload) : jobId;
    },
  }));
  const { client, pass } = node;
  return {
    ...{ ...node, ran },
    async submit(...jobs: ReturnType<typeof job>[]) {
      await client.flows.submit({ id: "f", upfront: true, jobs });
      await pass("1s");
    },
    state: async () => (await client.flows.get("f")).state,
  };
}

/** Submits a flow whose first read finds nothing, as if its ids were taken just after that. */
async function submitUnseen(node: ReturnType<typeof setup>, ...jobs: ReturnType<typeof job>[]) {
  const { store } = node.world;
  const { load } = store;
  store.load = (ids, options) => {
    if (!ids.some((id) => id === jobs[0]!.jobId)) return load.call(store, ids, options);
    store.load = load;
    return Promise.resolve(ids.map(() => undefined));
  };
  await node.submit(...jobs);
}

const CURES = {
  "retried": ({ client }) => client.job("bad").retry(),
  "overridden by hand": ({ client }) => client.job("last").update({ delay: 0 }),
} satisfies Record<string, (node: ReturnType<typeof setup>) => unknown>;

for (const [name, cure] of Object.entries(CURES)) {
  Deno.test(`a job of an upfront flow waits until its failed parent is ${name}`, async () => {
    const node = setup();
    const { client, pass, ran } = node;
    await node.submit(job("bad", [], { retention: { failed: "1h" } }), job("last", ["bad"]));
    await pass("30m");
    const { jobs } = await client.jobs({ waitingFor: "flow", flowId: "f" });
    assert.deepEqual([await node.state(), ran, jobs.map(({ id }) => id)], ["failed", ["bad"], [
      "last",
    ]]);
    await assert.rejects(client.flows.retry("f"), /retry its failed jobs/);
    await cure(node);
    await pass("1s");
    assert.deepEqual(ran.filter((id) => id !== "bad"), ["last"]);
    assert.equal(await node.state(), name === "retried" ? "completed" : "failed");
  });
}

Deno.test("the end of a failed parent's retention starts no job", async () => {
  const { client, pass, ran, submit } = setup();
  await submit(job("bad", [], { retention: { failed: "1m" } }), job("last", ["bad"]));
  await pass("1m");
  await client.submit("work", null, { id: "bad", delay: "1d" });
  await pass("1h");
  assert.deepEqual(ran, ["bad"]);
  await client.flows.detach("f", { job: "last", parent: "bad" });
  await pass("1s");
  assert.deepEqual(ran, ["bad", "last"]);
});

Deno.test("a job that an ordinary flow has yet to read keeps its retention", async () => {
  const { client, pass } = setup();
  await client.flows.submit({ id: "f", jobs: [{ job: { name: "work", delay: "1h" } }] });
  await pass("1s");
  const amend = (completed: string) => client.job("f/work").amend({ retention: { completed } });
  await assert.rejects(amend("0s"), /can't be shortened/);
  assert.equal((await amend("100d")).retention!.completed, 100 * 86_400_000);
});

Deno.test("an upfront flow keeps results as long as the job that needs them", async () => {
  const node = setup();
  const { client, world: { store, clock } } = node;
  const pass = async (span: string) => {
    await node.pass(span);
    while (await store.sweep({ nowMs: clock.wallMs(), limit: 500 }) > 0);
  };
  const keys = Array.from({ length: 1_100 }, (_, at) => `j${at}`);
  const first = keys.map((key, at) =>
    job(key, [], { retention: { completed: 0 }, payload: at < 3 ? 600_000 : null })
  );
  await node.submit(...first, job("last", keys, { retention: { completed: "1h" } }));
  await pass("50m");
  const parents = await client.flows.parents("f", "last");
  assert.deepEqual(parents.slice(3).map(({ result }) => result), keys.slice(3));
  assert.deepEqual([String(parents[2]!.result).length, parents[2]!.deleted], [600_000, true]);
  await pass("20m");
  await assert.rejects(node.state(), { status: 404 });
});

Deno.test("cancelled jobs of an upfront flow keep their order when they are retried", async () => {
  const node = setup();
  const { client, pass, ran } = node;
  await node.submit(job("a", [], { delay: "1h" }), job("b", [{ key: "a", early: true }]));
  await client.flows.cancel("f");
  await pass("1s");
  assert.equal(await node.state(), "cancelled");
  for (const id of ["b", "a"]) await client.job(id).retry().then(() => pass("1s"));
  assert.deepEqual(ran, [], "a keeps its time");
  await pass("1h");
  assert.deepEqual([ran, await node.state()], [["a", "b"], "completed"]);
});

Deno.test("cancelling an upfront flow reaches a job that is older than it", async () => {
  const { client, pass, state, submit } = setup();
  await client.submit("work", null, { id: "a", delay: "1d" });
  await pass("1h");
  await submit(job("a"), job("b", ["a"]));
  await client.flows.cancel("f");
  await pass("10s");
  assert.deepEqual([await state(), (await client.job("a").get()).state], [
    "cancelled",
    "cancelled",
  ]);
});

Deno.test("delay, expiry and service level of an upfront job count from its release", async () => {
  const node = setup();
  const limits = { delay: "10m", expires: "1m", sla: { startWithin: "1m" } };
  await node.submit(job("a", [], { delay: "20m" }), job("b", ["a"], limits));
  await node.pass("29m");
  assert.deepEqual(node.ran, ["a"]);
  await node.pass("2m");
  const { state, sla } = await node.client.job("b").get();
  assert.deepEqual([state, sla?.breached], ["completed", []]);
});

Deno.test("an upfront flow neither uses nor reads a job of another queue", async () => {
  const node = setup();
  await node.client.submit("work", null, { id: "a", queue: "others" });
  await node.pass("1s");
  await submitUnseen(node, job("a"), job("b", ["a"]));
  const [parent] = await node.client.flows.parents("f", "b");
  assert.deepEqual([parent!.state, parent!.result, node.ran], ["failed", undefined, ["a"]]);
  assert.equal((await node.client.flows.get("f")).jobs[0]!.error?.name, "IdTaken");
});

Deno.test("an upfront flow gets nothing of an earlier flow with its id in another queue", async () => {
  const node = setup();
  const { client, pass, submit, world: { store, clock } } = node;
  // Only a job's first flow keeps its id reserved.
  const theirs = job("a", [], { queue: "others", delay: "1m" });
  await client.flows.submit({ upfront: true, jobs: [theirs] });
  await pass("1s");
  await submit(theirs);
  await pass("1h");
  await store.sweep({ nowMs: clock.wallMs(), limit: 500 });
  await submitUnseen(node, job("a"), job("b", ["a"]));
  await client.job("a").purge();
  await pass("1s");
  const [parent] = await client.flows.parents("f", "b");
  assert.deepEqual([parent!.state, parent!.result], ["failed", undefined]);
});

Deno.test("what doesn't fit an upfront flow is refused", async () => {
  const node = setup();
  const { client: { flows, schedules }, submit } = node;
  await assert.rejects(flows.submit({ jobs: [job("a")] }), /needs upfront/);
  await assert.rejects(
    flows.submit({ upfront: true, jobs: [{ job: { name: "a" } }] }),
    /is required/,
  );
  await assert.rejects(submit(job("a"), { ...job("b"), jobId: "a" }), /id of an earlier job/);
  await assert.rejects(submit({ ...job("a"), jobId: "other/a" }), /must not contain/);
  await assert.rejects(
    submit(job("a"), job("b", [{ key: "a", onFailure: "compensate" }])),
    /compensate can't/,
  );
  await assert.rejects(
    schedules.put("s", { every: "1h", flow: { upfront: true, jobs: [job("a")] } }),
    /in a schedule/,
  );
  await submit(job("a", [], { delay: "1h" }), job("b", ["a"]));
  const answer = await node.send("http://localhost/flow/f/revoke?key=b", { method: "POST" });
  assert.match(await answer.text(), /cancel the job itself/);
});

Deno.test("a finished job can be amended", async () => {
  const node = setup();
  const handle = await node.client.submit("work", 1);
  await node.pass("1s");
  const { state, payload, status, result } = await handle.amend({
    payload: 2,
    status: [3],
    log: ["seen"],
  });
  assert.deepEqual([state, payload, status, result], ["completed", 2, [3], "x"]);
  assert.match((await handle.logs()).lines.at(-1)!.text, /Z seen$/);
  await assert.rejects(handle.amend({ status: "x".repeat(1_024) }), /at most 1024/);
  await assert.rejects(handle.amend({ awaitParents: true }), { status: 409 });
});
