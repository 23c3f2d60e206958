import assert from "node:assert/strict";
import { readLedger, reconcileJobs } from "../support/reconciliation.ts";
import { Client, type JobView } from "../support/client.ts";
import { eventually, pause } from "../support/eventually.ts";
import { LONG } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";

/** Longer than a session of 3 s: other nodes on the same store could have taken the shards over. */
const PAUSE_MS = 5_000;
const JOBS = LONG ? 300 : 100;

Deno.test("a node that is frozen for longer than its session recovers by itself", async () => {
  await using workspace = await Workspace.create({ handlers: ["ledger"] });
  const node = await workspace.start();
  const client = new Client(() => node.url);
  const accepted = new Map<string, number>();
  for (let index = 0; index < JOBS; index++) {
    // Due before, during and after the pause; some are running when it begins.
    const ms = index % 10 === 0 ? 2_000 : 5;
    const runAt = new Date(Date.now() + (index % 20) * 500).toISOString();
    const { id } = await client.submit({ name: "ledger", payload: { ms }, runAt });
    accepted.set(id, Date.parse(runAt));
  }
  const begun = ({ startedAt }: JobView) => startedAt !== null;
  await client.until([...accepted.keys()][10] ?? "", begun, { what: "has begun" });
  const payload = { until: "frozen" };
  const once = await client.submit({ name: "ledger", payload, delivery: "at-most-once" });
  accepted.set(once.id, 0);
  await eventually(async () => (await workspace.ledger()).join().includes(once.id) || undefined, {
    what: "the start of one that is delivered at most once",
  });

  node.signal("SIGSTOP");
  await workspace.open("frozen");
  const unanswered = fetch(`${node.url}/healthz`);
  await pause(PAUSE_MS);
  node.signal("SIGCONT");
  const resumedMs = performance.now();
  assert.equal((await unanswered).status, 200);
  await unanswered.then((answer) => answer.body?.cancel());
  await eventually(async () => (await client.request("/readyz")).status === 200 || undefined, {
    what: "readiness after the pause",
  });
  const readyAgainMs = performance.now() - resumedMs;

  const late = await client.submit({ name: "ledger", payload: { ms: 0 } });
  accepted.set(late.id, 0);
  await eventually(async () => {
    const { states } = await client.counts();
    return states["completed"] === accepted.size || undefined;
  }, { what: "the end of all jobs" });
  const ledger = readLedger(await workspace.ledger());
  const report = await reconcileJobs({ client, accepted, ledger });
  console.log(
    `ready ${readyAgainMs.toFixed(0)} ms after SIGCONT; attempts ${
      JSON.stringify(report.outcomes)
    }`,
  );
  const { missing, unfinished, notOnce, early, unwitnessed, strangers, repeatedStarts } = report;
  assert.deepEqual(
    { missing, unfinished, notOnce, early, unwitnessed, strangers },
    { missing: [], unfinished: [], notOnce: [], early: [], unwitnessed: [], strangers: [] },
  );
  // No other node could take the shards, so no attempt was lost and nothing ran twice, including at-most-once jobs.
  assert.deepEqual(report.outcomes, { ok: accepted.size });
  assert.equal(repeatedStarts, 0);
});
