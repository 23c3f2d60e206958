/** Manual retries of jobs with a unique key. */
import assert from "node:assert/strict";
import { createTestNode } from "../../testing.ts";
import type { BulkResult } from "../../services/jobs/bulk/bulk.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

async function setup(options: Json = {}) {
  const node = await protocolNode();
  const job = { name: "greet", unique: { key: "k", ...options }, retry: { attempts: 1 } };
  const worker = node.workerOf("w");
  const end = async (outcome: Json) => await worker.report(only(await worker.poll()), outcome);
  const send = async (line: string, body?: Json) => {
    const answer = await node.send(line, body);
    return { ...answer.body as { id?: string; detail?: string }, status: answer.status };
  };
  return {
    ...node,
    complete: () => end({ kind: "completed" }),
    failedJob: async () => {
      const { id } = await node.submit(job);
      await end({ kind: "failed", error: { name: "Error", message: "no" } });
      return id;
    },
    submit: () => send("POST /job", job),
    retry: (id: string, body?: Json) => send(`POST /job/${id}/retry`, body),
  };
}

Deno.test("a retry is refused while another job has its key, and then holds the key itself", async () => {
  const { until, failedJob, submit, retry, complete } = await setup();
  const first = await failedJob();
  const second = (await until(submit())).id!;
  const { status, detail } = await until(retry(first));
  assert.deepEqual([status, detail], [
    409,
    `its unique key is held by job ${second}: wait for that job to finish, or cancel it`,
  ]);
  await complete();
  assert.equal((await until(retry(first))).status, 200);
  const third = await until(submit());
  assert.deepEqual([third.status, third.id], [409, first]);
  assert.ok((await until(retry(second, { fromStart: true }))).detail?.includes(first));
  await complete();
  assert.equal((await until(submit())).status, 202);
});

Deno.test("of simultaneous retries and submissions of a key, one succeeds", async () => {
  const { until, ask, failedJob, submit, retry, complete } = await setup();
  const ids = [await failedJob(), await failedJob(), await failedJob(), await failedJob()];
  const answers = await until(Promise.all([...ids.map((id) => retry(id)), submit()]));
  assert.equal(answers.filter(({ status }) => status === 409).length, 4);
  await complete();
  for (const [dryRun, passing] of [[true, 1], [false, 1], [true, 0], [false, 0]] as const) {
    const { matched, refusals } = await ask<BulkResult>("POST /jobs/retry", {
      state: "failed",
      dryRun,
    });
    const { reason, count } = only(refusals);
    assert.deepEqual([reason, matched - count], ["another job holds its unique key", passing]);
  }
});

Deno.test("a retried job keeps its window, and a completed one refuses retries within it", async () => {
  const { until, pass, failedJob, retry, complete } = await setup({ window: "10s" });
  const [first, second] = [await failedJob(), await failedJob()];
  await until(retry(second));
  await complete();
  assert.match(
    (await until(retry(first))).detail!,
    /which has completed: wait for the end of its window/,
  );
  await pass(10_000);
  assert.equal((await until(retry(first))).status, 200);
});

Deno.test("with queue-one, a submission follows the retried job", async () => {
  const { until, job, failedJob, submit, retry, complete } = await setup({
    onConflict: "queue-one",
  });
  const [first] = [await failedJob(), await failedJob()];
  await until(retry(first));
  const next = (await until(submit())).id!;
  assert.equal((await job(next)).waiting?.reason, "concurrency-limit");
  await complete();
  await complete();
  assert.equal((await job(next)).state, "completed");
});

Deno.test("a job whose own id only looks like that of a unique job takes no key", async () => {
  const { client } = createTestNode();
  const unique = { key: "k" };
  const first = await client.submit("absent", null, { unique });
  await first.cancel();
  const id = first.id.replace(/@.*/, `@${"a".repeat(20)}`);
  const other = await client.submit("absent", null, { id });
  await other.cancel();
  await other.retry();
  assert.equal((await first.retry()).state, "pending");
});
