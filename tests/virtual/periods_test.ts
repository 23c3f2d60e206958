/** What must happen within a period, or only after it: on a real clock, a busy machine would let the period run out. */
import assert from "node:assert/strict";
import type { JobView } from "../support/client.ts";
import { Receiver } from "../support/receiver.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2027-01-10T12:00:00Z";

Deno.test("a scheduled job that is cancelled does not start when its time comes", async () => {
  const { ask, pass, runs } = virtualNode(NOW);
  for (const id of ["cancelled", "later"]) {
    await ask("POST /job", { id, name: "work", delay: "3s" });
  }
  assert.equal((await ask<JobView>("DELETE /job/cancelled")).state, "cancelled");
  await pass("1m");
  assert.deepEqual(runs.map(({ id }) => id), ["later"]);
  assert.equal((await ask<JobView>("GET /job/cancelled")).state, "cancelled");
});

Deno.test("a throttled job runs at once, and the latest of the others after the period", async () => {
  const { ask, pass, runs } = virtualNode(NOW);
  const throttle = { key: "page-1", every: "5s" };
  const submit = (n: number) =>
    ask<JobView>("POST /job", { name: "work", payload: { n }, throttle });
  const { id } = await submit(1);
  await pass("1s");
  const first = await ask<JobView>(`GET /job/${id}`);
  assert.equal(first.state, "completed");
  const others = [await submit(2), await submit(3), await submit(4)];
  assert.equal(new Set(others.map(({ id }) => id)).size, 1);
  await pass("1m");
  const last = await ask<JobView>(`GET /job/${others[0]!.id}`);
  assert.deepEqual([last.state, last.payload], ["completed", { n: 4 }]);
  assert.equal(Date.parse(last.runAt) - Date.parse(first.startedAt ?? ""), 5_000);
  assert.deepEqual(runs.map(({ id }) => id), [first.id, last.id]);
});

Deno.test("a waiting job records its missed deadline when it passes, and once", async () => {
  const { ask, pass } = virtualNode(NOW);
  await ask("PUT /queue/quiet", { paused: true });
  const sla = { startWithin: "3s", finishWithin: "9s" };
  const { id, version, runAt } = await ask<JobView>("POST /job", {
    name: "work",
    queue: "quiet",
    sla,
  });
  /** The commits since its submission, its state and its breaches. */
  const after = async (ms: number) => {
    await pass(new Date(Date.parse(runAt) + ms));
    const job = await ask<JobView & { sla: { breached: string[] } }>(`GET /job/${id}`);
    return [job.version - version, job.state, ...job.sla.breached];
  };
  assert.deepEqual(await after(2_900), [0, "pending"]);
  assert.deepEqual(await after(3_500), [1, "pending", "start"]);
  assert.deepEqual(await after(8_900), [1, "pending", "start"]);
  assert.deepEqual(await after(9_500), [2, "pending", "start", "finish"]);
  assert.deepEqual(await after(60_000), [2, "pending", "start", "finish"]);
});

Deno.test("the failures within a rule's period are one notice for each group, which counts them all", async () => {
  await using receiver = Receiver.start();
  const { ask, pass, failing } = virtualNode(NOW, {
    alerts: {
      channels: { ops: { type: "webhook", url: receiver.url, allowPrivate: true } },
      rules: [{ on: ["job.failed"], channels: ["ops"], group: "5s" }],
    },
  });
  failing.add("work");
  await ask(
    "POST /jobs",
    ["mail", "web"].flatMap((queue) => Array(20).fill({ name: "work", queue })),
  );
  await pass("1m");
  const told = (await receiver.took(2)).map(({ body }) => {
    const { status, kind, count } = body["data"] as Record<string, unknown>;
    return `${status} ${kind} ${count}`;
  });
  assert.deepEqual(told, ["firing job.failed 20", "firing job.failed 20"]);
});
