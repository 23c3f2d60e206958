/** A job's log says why its timeout isn't retried. */
import assert from "node:assert/strict";
import { defineJob, type JobDefinition, type RetryWithClasses } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

/** The log of a job that fails for good, and the number of its last attempt. */
async function endOf(retry: RetryWithClasses, run: JobDefinition["run"]) {
  const node = createTestNode({
    handlers: [defineJob({ name: "main", timeout: "1s", retry, run })],
    patienceMs: 20,
  });
  try {
    const job = await node.client.submit("main", null);
    await node.pass("1h");
    const { state, attempt } = await job.get();
    assert.equal(state, "failed");
    return { attempt, log: (await job.logs()).lines.map(({ text }) => text).join("\n") };
  } finally {
    await node.stop();
  }
}

const hang = () => new Promise<never>(() => {});

Deno.test("a timeout that `on` doesn't list is explained in the job's log", async () => {
  for (const on of [[Error], ["OSError"]]) {
    const { attempt, log } = await endOf({ attempts: 2, on }, hang);
    assert.equal(attempt, 1);
    assert.match(log, /the attempt timed out, and is not retried.*add TimeoutError/);
  }
});

Deno.test("nothing is logged if the rules name the timeout, or allow no retry anyway", async () => {
  const listed = await endOf({ attempts: 2, on: [Error, "TimeoutError"] }, hang);
  assert.deepEqual(listed, { attempt: 2, log: "" });
  const silent = { attempt: 1, log: "" };
  assert.deepEqual(await endOf({ on: [Error], notOn: ["AttemptTimeoutError"] }, hang), silent);
  assert.deepEqual(await endOf({ attempts: 1, on: [Error] }, hang), silent);
  assert.deepEqual(await endOf({ on: ["OSError"] }, () => Promise.reject(new Error())), silent);
});
