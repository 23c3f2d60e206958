import assert from "node:assert/strict";
import { readLedger } from "../support/reconciliation.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

/** A job whose attempts are lost more often fails. */
const KILLS = 3;
const SUBMIT_EVERY_MS = 100;

/** As the machine's out-of-memory killer does: the executor-hosts die, again and again. */
Deno.test("executor-hosts that are killed from outside cost no job, and the pool recovers", async () => {
  await using workspace = await Workspace.create({
    handlers: ["tick", "ledger"],
    config: { executors: { workers: 2 } },
  });
  const { node, client } = await workspace.serve();
  const submitted: Promise<string>[] = [];
  const timer = setInterval(() => {
    const slow = submitted.length % 10 === 0;
    const job = slow ? { name: "ledger", payload: { ms: 300 } } : { name: "tick" };
    submitted.push(client.submit(job).then(({ id }) => id));
  }, SUBMIT_EVERY_MS);
  for (let kill = 0; kill < KILLS; kill++) {
    // This job runs until after the kill.
    const until = `kill-${kill}`;
    const { id } = await client.submit({ name: "ledger", payload: { until }, priority: 9 });
    submitted.push(Promise.resolve(id));
    await eventually(
      async () => readLedger(await workspace.ledger()).find(({ jobId }) => jobId === id),
      { what: "a host at work" },
    );
    for (const host of await node.children()) Deno.kill(host, "SIGKILL");
    await client.until(id, ({ attempts }) => attempts.length > 0, { what: "has lost its attempt" });
    await workspace.open(until);
  }
  clearInterval(timer);
  const outcomes: Record<string, number> = {};
  for (const id of await Promise.all(submitted)) {
    const job = await client.finish(id);
    assert.equal(job.state, "completed", JSON.stringify(job));
    for (const { outcome } of job.attempts) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  }
  console.log(
    `${submitted.length} jobs, ${KILLS} hosts killed; attempts ${JSON.stringify(outcomes)}`,
  );
  assert.equal(outcomes["ok"], submitted.length);
  assert.ok((outcomes["lost"] ?? 0) >= KILLS, "a kill hit no attempt");

  const after = await client.bulk(Array.from({ length: 200 }, () => ({ name: "tick" })));
  for (const { id } of after.body.jobs) {
    const { attempts } = await client.reach(id, "completed");
    assert.equal(attempts.length, 1);
  }
  assert.equal((await client.request("/readyz")).status, 200);
});
