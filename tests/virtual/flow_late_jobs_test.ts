/** What a flow and its callback say of jobs that have missed their deadline or expired. */
import assert from "node:assert/strict";
import type { FlowSummary } from "../../actors/flow/callback.ts";
import { deadlineNode, sla } from "../support/deadline_node.ts";

/** No worker has the handler `greet`, so its jobs never start. */
const JOBS = [
  { key: "fine", job: { name: "quick" } },
  { key: "late", job: { name: "waits", sla } },
  { key: "expired", job: { name: "greet", expires: "5s" } },
  { key: "unwanted", job: { name: "waits" } },
  {
    key: "amends",
    job: { name: "states" },
    dependsOn: ["late", "expired"].map((key) => ({ key, onFailure: "compensate" })),
  },
];

async function endedFlow(jobs = JOBS) {
  const node = await deadlineNode([{
    name: "states",
    run: ({ parents }) => [parents["late"]?.state, parents["expired"]?.state],
  }]);
  const { ask, job, pass } = node;
  const endRun = async () => {
    await pass(1_000);
    await ask("DELETE /job/f%2Funwanted");
    await pass(60_000);
  };
  await ask("POST /flow", { id: "f", jobs, callback: { name: "quick" } });
  await endRun();
  const summary = async (key: string) => {
    const { failed, counts } = ((await job(`f/${key}`)).payload as { flow: FlowSummary }).flow;
    return [failed, counts.failed, counts.cancelled];
  };
  return { ...node, endRun, summary };
}

Deno.test("a callback names late and expired jobs, and only the late ones count as failed", async () => {
  const { job, summary } = await endedFlow();
  assert.deepEqual(await summary("~callback"), [["late", "expired"], 1, 2]);
  assert.deepEqual((await job("f/amends")).result, ["failed", "cancelled"]);
});

Deno.test("after a retry of the flow, it doesn't name a job that a person has cancelled since", async () => {
  const { ask, pass, endRun, summary } = await endedFlow(
    JOBS.filter(({ key }) => key !== "amends"),
  );
  await ask("POST /flow/f/retry");
  await pass(1_000);
  await ask("DELETE /job/f%2Fexpired");
  await endRun();
  assert.deepEqual(await summary("~callback-2"), [["late"], 1, 2]);
});

Deno.test("a callback that is rerun with its jobs names them too", async () => {
  const { ask, pass, summary } = await endedFlow();
  await ask("POST /jobs/retry", { ids: ["f/fine", "f/~callback"], fromStart: true });
  await pass(60_000);
  assert.deepEqual(await summary("~callback"), [["late", "expired"], 1, 2]);
});

Deno.test("a callback names an expired job that was the only open one", async () => {
  const { ask, job, pass } = await deadlineNode([]);
  const jobs = JOBS.filter(({ key }) => key === "expired");
  await ask("POST /flow", { id: "f", jobs, callback: { name: "quick" } });
  await pass(10_000);
  const { flow } = (await job("f/~callback")).payload as { flow: FlowSummary };
  assert.deepEqual(flow.failed, ["expired"]);
});
