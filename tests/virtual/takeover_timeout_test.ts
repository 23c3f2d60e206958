/** A worker's attempt that times out because its node has died uses up no attempt (dispatch.AW3). */
import assert from "node:assert/strict";
import type { InstanceId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

/** How an attempt ends whose worker sends these reports and a timeout, so many `seconds` after a takeover. */
async function outcomeOf(limit: Json, reports: Json[], seconds = 0): Promise<string | undefined> {
  let life = 0;
  // Its clock moves far enough for the dead node's session to end.
  const store = new MemoryStore({ wallMs: () => life * 3_600_000 }, { shards: 1 });
  const boot = () => protocolNode({}, [], { store, boot: `life-${++life}` as InstanceId });
  const dying = await boot();
  const { id } = await dying.submit({ ...limit, retry: { attempts: 1 } });
  const attempt = only(await dying.workerOf("w").poll());
  const { workerOf, pass, job } = await boot();
  const worker = workerOf("w");
  for (let at = 0; at <= seconds; at++) await worker.beat([attempt]), await pass(1_000);
  for (const report of [...reports, { kind: "timeout" }]) {
    assert.equal(only(await worker.report(attempt, report)).verdict, "ok");
  }
  return (await job(id)).attempts[0]?.outcome;
}

const CHECKPOINT = { kind: "checkpoint", value: "1" };
const WRITES = [
  CHECKPOINT,
  { kind: "step", name: "page", turn: 1, result: "1" },
  { kind: "cursor", name: "page", turn: 1, value: "1" },
];

Deno.test("a timeout uses no attempt if a write had to wait for the takeover", async () => {
  for (const limit of [{ idleTimeout: "3s" }, { timeout: "3s" }]) {
    for (const write of WRITES) assert.equal(await outcomeOf(limit, [write]), "interrupted");
  }
});

Deno.test("a timeout after a takeover counts if nothing has waited for that", async () => {
  const limit = { idleTimeout: "1m" };
  assert.equal(await outcomeOf(limit, [{ kind: "progress", percent: 1 }]), "timeout");
  assert.equal(await outcomeOf(limit, [CHECKPOINT], 15), "timeout");
});
