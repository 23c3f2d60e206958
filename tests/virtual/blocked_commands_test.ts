/** Commands on jobs that wait for others. `deno task commands NAME` shows what a named case does. */
import assert from "node:assert/strict";
import { draftOfOrderedKey } from "../../actors/order/behaviour.ts";
import { orderedKeyId } from "../../actors/order/ids.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { Search } from "../faults/commands/search.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { job, removalNode } from "../support/removal_node.ts";

const CASES = {
  "a retried flow doesn't block its ordered key":
    "parent + turn: cancel its blocker, cancel it, retry it",
  "a moved dependent doesn't block its ordered key": "parent + turn: move away it, move back it",
  "a delayed job still waits for its parent": "parent: delay it",
  "a job that runs before its parent says so": "parent: run it",
  "an edited job doesn't expire while it waits for its parent": "parent: edit it",
  "a restarted dependent keeps a time": "parent: delay it, cancel it, restart on time by id",
  "a replaced unique job still waits for its parent": "failed parent + unique key: submit again",
  "a sleeping job waits for its new parent": "failed parent + sleep",
  "a job isn't moved behind the next one of its unique key":
    "turn + unique key: move away its blocker, move back its blocker",
  "a child isn't moved behind its caller": "turn + child: move back its blocker",
};

for (const [title, name] of Object.entries(CASES)) {
  Deno.test(title, async () => {
    const search = new Search({ makeWorld });
    await search.run(name);
    assert.deepEqual(search.report(), []);
  });
}

Deno.test("a unique job that is older than the order doesn't queue behind its successor", async () => {
  const { submit, workerOf, world, until } = await protocolNode();
  const worker = workerOf("w");
  const job = { concurrencyKey: "k", unique: { key: "u", onConflict: "queue-one" } };
  await submit({ id: "first", ...job });
  const attempt = only(await worker.poll());
  // As a new configuration does it.
  const settings = await until(world.jobs.queue("default"));
  await until(world.jobs.setQueue({ ...settings, perKey: { ...settings.perKey, ordered: true } }));
  await submit({ id: "next", ...job });
  await worker.report(attempt, { kind: "failed", error: { name: "Error", message: "down" } });
  for (const id of ["first", "next"]) {
    const next = only(await worker.poll(1, 10_000));
    assert.equal(next.jobId, id);
    await worker.report(next, { kind: "completed" });
  }
});

Deno.test("an unreadable ordered key holds back no other job of a flow", async () => {
  const { world, flow, pass, ran } = removalNode({
    queues: { default: { perKey: { ordered: true } } },
  });
  const key = draftOfOrderedKey(orderedKeyId("default", "k"), world.clock.wallMs() + 3_600_000);
  await Promise.all([world.system.create({ ...key, head: "{}" }), pass("1s")]);
  const keyed = Array.from({ length: 64 }, (_, at) => job(`k${at}`, [], { concurrencyKey: "k" }));
  await flow("f", [...keyed, job("other")]);
  await pass("20s");
  assert.deepEqual(ran, ["other"]);
});
