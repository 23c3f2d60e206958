/** A flow obeys what its request says about each job, or is refused. */
import assert from "node:assert/strict";
import { scheduleRequestOf } from "../../services/import/exported.ts";
import { commandNode } from "../support/command_node.ts";
import { job, removalNode } from "../support/removal_node.ts";

const LATER = { delay: "1h" };
const DAY_MS = 86_400_000;

Deno.test("an ordinary flow refuses a retention that it can't keep to, also in a schedule", async () => {
  const { client, count } = removalNode();
  for (const retention of [{ completed: 0 }, { failed: "1d" }]) {
    const short = { name: "work", retention };
    const flows = [{ jobs: [{ job: short }] }, {
      jobs: [{ job: { name: "work" } }],
      callback: short,
    }];
    const refusal = { status: 400, message: /retention\.\w+.* at least three days.*upfront/ };
    for (const flow of flows) {
      await assert.rejects(client.flows.submit(flow), refusal);
      await assert.rejects(client.schedules.put("s", { every: "1d", flow }), refusal);
    }
  }
  assert.equal(await count(), 0);
  await client.flows.submit({ jobs: [{ job: { name: "work", retention: { completed: "3d" } } }] });
  await client.flows.submit({ upfront: true, jobs: [job("a", [], { retention: { failed: 0 } })] });
});

Deno.test("a short default retention doesn't keep a flow from running, or from being sent back", async () => {
  const retention = { completed: "1h" };
  const { client, pass } = commandNode({ work: { run: () => 1, retention } });
  const flow = { jobs: [{ job: { name: "work" } }] };
  const { id } = await client.flows.submit(flow);
  // As libraries send their handlers' defaults.
  await client.flows.submit({ jobs: [{ job: { name: "work", retention } }] });
  await pass("2d");
  assert.equal((await client.job(`${id}/work`).get()).result, 1);
  const shown = await client.schedules.put("s", { every: "1d", flow });
  assert.match(JSON.stringify(shown.flow), new RegExp(`"completed":${3 * DAY_MS},`));
  const again = await client.schedules.put("s", { every: "1d", flow: shown.flow as never });
  assert.deepEqual(again.flow, shown.flow);
  const stored = { name: "work", retention: { completed: 0, failed: DAY_MS } };
  const exported = {
    createdAt: "",
    every: "1d",
    flow: { jobs: [{ job: stored }], callback: stored },
  };
  await client.schedules.put("old", scheduleRequestOf(exported) as never);
});

Deno.test("an existing job that has not started waits for its parents in a new flow, and keeps its time", async () => {
  const { client, flow, pass, ran } = removalNode();
  await client.queues.put("default", { paused: true });
  await client.submit("work", null, { id: "due" });
  await client.submit("work", null, { id: "late", delay: "3h" });
  await client.submit("work", null, { id: "root" });
  const late = job("late", ["parent"]);
  await flow("f", [job("root"), job("parent", [], LATER), job("due", ["parent"]), late]);
  await client.queues.put("default", { paused: false });
  await pass("59m");
  assert.deepEqual(ran, ["root"]);
  await pass("1h");
  assert.deepEqual(ran, ["root", "parent", "due"]);
  await pass("2h");
  assert.equal(ran.at(-1), "late");
  assert.equal((await client.flows.get("f")).state, "completed");
});

Deno.test("a job that joins a flow leaves its ordered key to its parent, and waits again after a retry", async () => {
  const key = { queue: "q", concurrencyKey: "ann" };
  const { client, flow, pass, ran } = removalNode({ queues: { q: { perKey: { ordered: true } } } });
  await client.submit("work", null, { id: "first", delay: "1m", ...key });
  await (await client.submit("work", null, { id: "ended", delay: "1m" })).cancel();
  await flow("f", [
    job("parent", [], { ...LATER, ...key }),
    job("first", ["parent"], key),
    job("ended", ["parent"]),
  ]);
  await client.job("ended").retry();
  await pass("59m");
  assert.deepEqual(ran, []);
  await pass("2m");
  assert.deepEqual([ran[0], ran.slice(1).sort()], ["parent", ["ended", "first"]]);
});

Deno.test("a flow is refused if it is too late for one of its jobs to wait for a parent", async () => {
  const { client, flow, pass, states } = removalNode();
  const jobs = [job("charge"), job("ship", ["charge"], { name: "order" })];
  await flow("first", jobs);
  await flow("again", jobs);
  const withLabel = [job("label", [], LATER), job("ship", ["label"])];
  await assert.rejects(flow("late", withLabel), { status: 409, message: /has started.*: ship/ });
  assert.deepEqual(Object.keys(await states()).sort(), ["charge", "ship"]);
  const ship = { ...job("ship", ["label"]), existing: true };
  await flow("meant", [withLabel[0]!, ship]);
  await pass("2h");
  assert.equal((await client.job("ship").get()).state, "completed");
});

Deno.test("a job of orrery/bullmq joins a flow as it is, as in BullMQ", async () => {
  const { client, flow, pass, ran } = removalNode();
  const metadata = { "bullmq.opts": "{}" };
  await client.submit("work", null, { id: "waits", delay: "1m", metadata });
  await client.submit("order", null, { id: "runs", metadata });
  await pass("1s");
  await flow("f", [job("child", [], LATER), job("waits", ["child"]), job("runs", ["child"])]);
  await pass("1m");
  assert.deepEqual(ran, ["waits"]);
});

Deno.test("a flow can be repeated when its first job needs its ordered key no longer", async () => {
  for (const isMoved of [true, false]) {
    const { client, pass, send } = removalNode({ queues: { q: { perKey: { ordered: true } } } });
    const first = { name: "work", queue: "q", concurrencyKey: "ann", ...LATER };
    const last = { key: "last", job: { name: "work", delay: "9d" }, dependsOn: ["work"] };
    const submit = () =>
      send("http://localhost/flow", {
        method: "POST",
        headers: { "content-type": "application/json", "idempotency-key": "once" },
        body: JSON.stringify({ jobs: [{ job: first }, last] }),
      });
    const { id } = await (await submit()).json();
    await (isMoved ? client.job(`${id}/work`).update({ queue: "other" }) : pass("8d"));
    assert.equal((await submit()).status, 200);
  }
});

Deno.test("a flow is refused if its jobs would wait for each other through other flows", async () => {
  const { client, flow, pass, ran } = removalNode();
  await flow("ab", [job("a", [], LATER), job("b", ["a"])]);
  await flow("bc", [job("b"), job("c", ["b"])]);
  const refusal = { status: 409, message: /wait for each other/ };
  await assert.rejects(flow("ba", [job("b"), job("a", ["b"])]), refusal);
  await assert.rejects(flow("ca", [job("c"), job("x", ["c"]), job("a", ["x"])]), refusal);
  await assert.rejects(flow("cb", [job("c"), { ...job("b", ["c"]), existing: true }]), refusal);
  await flow("ac", [job("a"), job("c", ["a"])]);
  await flow("free", [job("c"), { ...job("a", ["c"]), existing: true }]);
  await assert.rejects(flow("parks", [job("x"), job("a", ["x"])]), refusal);
  await pass("2h");
  assert.deepEqual(ran, ["a", "b", "c"]);
  assert.equal((await client.flows.get("ac")).state, "completed");
});
