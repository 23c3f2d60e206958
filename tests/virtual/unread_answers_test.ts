/** A worker sends heartbeats, but is too busy to read the answer to its poll. Its lease is 4 s. */
import assert from "node:assert/strict";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

async function leaveUnread(seconds: number, options: Json = {}) {
  const { submit, workerOf, job, pass } = await protocolNode();
  const worker = workerOf("busy");
  const { id } = await submit({ delivery: "at-most-once", ...options });
  const attempt = only(await worker.poll());
  for (let at = 0; at < seconds; at++) {
    await pass(1_000);
    await worker.beat([], { finishedPoll: 0 });
  }
  const outcomes = async () => (await job(id)).attempts.map(({ outcome }) => outcome);
  return { worker, attempt, pass, outcomes };
}

Deno.test("an answer that is dropped after more than a lease goes back as never begun (worker.L7)", async () => {
  for (const options of [{}, { timeout: "1s" }]) {
    const { worker, outcomes } = await leaveUnread(15, options);
    await worker.beat([]);
    await worker.report(only(await worker.poll()), { kind: "completed" });
    assert.deepEqual(await outcomes(), ["ok"]);
  }
});

Deno.test("an attempt that starts half a lease late still has a whole lease", async () => {
  const { worker, attempt, pass, outcomes } = await leaveUnread(2);
  await pass(3_000);
  assert.deepEqual(await worker.beat([attempt]), []);
  await worker.report(attempt, { kind: "completed" });
  assert.deepEqual(await outcomes(), ["ok"]);
});

Deno.test("an unread answer is lost when the heartbeats end, or after six leases", async () => {
  const silent = await leaveUnread(2);
  await silent.pass(4_500);
  const endless = await leaveUnread(25);
  assert.deepEqual([await silent.outcomes(), await endless.outcomes()], [["lost"], ["lost"]]);
});
