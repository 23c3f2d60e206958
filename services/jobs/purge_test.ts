import assert from "node:assert/strict";
import { plainFlowBehaviour } from "../../actors/flow/testing/wiring.ts";
import { decodeFlow, draftOfFlow, encodeFlow } from "../../actors/flow/codec.ts";
import { flowActorId, flowJobId } from "../../actors/flow/ids.ts";
import type { FlowMessage, FlowReply } from "../../actors/flow/messages.ts";
import { parentsText } from "../../actors/flow/parents.ts";
import type { FlowStateName } from "../../actors/flow/state.ts";
import { jobPlan, planOf } from "../../actors/flow/testing/samples.ts";
import { draftOfState } from "../../actors/job/codec.ts";
import { jobIn, NOW_MS, specOf } from "../../actors/job/testing/samples.ts";
import { actorId } from "../../runtime/ids.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { purgeJob, purgeJobs } from "./purge.ts";
import { plainJobBehaviour } from "../../actors/job/testing/wiring.ts";

const SECRET = "max.example";

function setup() {
  const system = new FakeSystem(NOW_MS).host(plainJobBehaviour()).host(plainFlowBehaviour);
  const plant = (id: string, job = jobIn("completed")) =>
    void system.insert(draftOfState(job, actorId(id)));
  return { system, plant };
}

/** A flow of a → b, a → c that has ended; every job of it holds the secret. */
function withFlow(state: FlowStateName = "failed") {
  const { system, plant } = setup();
  const payload = JSON.stringify(SECRET);
  const shape = planOf({ a: [], b: ["a"], c: ["a"] });
  const nodes = shape.nodes.map((node) => ({ ...node, job: { ...node.job, payload } }));
  const plan = { ...shape, nodes, callback: jobPlan({ payload: `{"to":${payload}}` }) };
  const planted = system.insert(
    draftOfFlow(plan, { id: "f", nowMs: jobIn("completed").createdAtMs }),
  );
  const flow = decodeFlow(planted);
  const ended = state === "running" ? {} : { endedAtMs: NOW_MS, wakeAtMs: null };
  system.insert({ ...planted, ...encodeFlow({ ...flow, state, nodes: "cfc", ...ended }) });
  const parents = parentsText([{ key: "a", end: "c", result: payload, error: null }]);
  for (const key of ["a", "b", "c", "~callback"]) {
    const spec = specOf({ flowId: "f", ...(key !== "a" && { parents }) });
    const job = jobIn(key === "b" ? "failed" : "completed", { spec });
    plant(flowJobId("f", key), job);
  }
  const textOf = async (id: string) => JSON.stringify(await system.read(actorId(id)));
  const retry = () =>
    system.ref<FlowMessage, FlowReply>("flow", flowActorId("f")).ask({ kind: "retry" });
  return { system, textOf, retry };
}

Deno.test("purgeJob() leaves neither job nor journals, and its id is free (services.PG1)", async () => {
  const { system, plant } = setup();
  plant("job-1");
  plant("job-2");
  const id = actorId("job-1");
  for (const stream of ["log", "step", "step-2"]) {
    await system.append({ id, stream, lines: [SECRET] });
  }
  assert.deepEqual(await purgeJob(system, id), { kind: "purged" });
  assert.equal(await system.read(id), undefined);
  for (const stream of ["log", "step", "step-2"]) {
    assert.deepEqual(await system.journal({ id, stream, after: 0, limit: 9 }), []);
  }
  assert.ok(await system.read(actorId("job-2")) !== undefined, "others stay");
  assert.deepEqual(await purgeJob(system, id), { kind: "missing" });
});

Deno.test("purgeJobs() tells each one's fate, and lets what is not over be", async () => {
  const { system, plant } = setup();
  plant("done");
  plant("open", jobIn("running"));
  const ids = ["open", "none", "done"].map(actorId);
  assert.deepEqual((await purgeJobs(system, ids)).map(({ kind }) => kind), [
    ...["refused", "missing", "purged"],
  ]);
  assert.ok(await system.read(actorId("open")) !== undefined);
});

Deno.test("a purged job's flow forgets its payload, and its children what it left", async () => {
  const { system, textOf } = withFlow();
  assert.equal((await purgeJob(system, "f/a")).kind, "purged");
  for (const child of ["f/b", "f/c"]) {
    assert.ok(!(await textOf(child)).includes(SECRET), child);
    assert.ok((await textOf(child)).includes("omitted"));
  }
  assert.equal((await textOf("f@flow")).split(SECRET).length - 1, 3, "b, c and the callback");
  await purgeJobs(system, ["f/b", "f/c", "f/~callback"].map(actorId));
  assert.ok(!(await textOf("f@flow")).includes(SECRET));
});

Deno.test("a flow is retried without its purged jobs if they completed, and else not at all", async () => {
  const kept = withFlow();
  await purgeJob(kept.system, "f/a");
  const outcome = await kept.retry();
  assert.equal(outcome.kind === "replied" && outcome.reply.kind, "done");
  const gone = withFlow();
  await purgeJob(gone.system, "f/b");
  const refused = await gone.retry();
  const reply = refused.kind === "replied" ? refused.reply : assert.fail();
  assert.match(
    reply.kind === "refused" ? reply.why : "",
    /the flow's job b was permanently deleted/,
  );
});

Deno.test("a flow that has not ended keeps its jobs, and says why", async () => {
  const { system } = withFlow("running");
  const outcome = await purgeJob(system, "f/a");
  assert.match(outcome.kind === "refused" ? outcome.why : "", /the flow f: .* cancel it first/);
  assert.ok(await system.read(actorId("f/a")) !== undefined);
});

Deno.test("a purge whose flow does not answer can be repeated: the job is still there", async () => {
  const { system } = withFlow();
  for (const [trouble, kind] of [["busy", "busy"], ["deadline", "unknown"]] as const) {
    system.nextAskOutcomes.push(trouble);
    assert.deepEqual(await purgeJob(system, "f/a"), { kind });
    assert.ok(await system.read(actorId("f/a")) !== undefined);
  }
  assert.equal((await purgeJob(system, "f/a")).kind, "purged");
});
