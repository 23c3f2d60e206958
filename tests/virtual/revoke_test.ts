/** `POST /job/{id}/revoke` cancels only a job that has never started. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

Deno.test("revoking cancels a job before its start, and leaves it alone afterwards", async () => {
  const { world, until, submit, workerOf, send } = await protocolNode();
  const client = createClient({
    url: "http://localhost",
    fetch: (input, init) => Promise.resolve(world.gateway.fetch(new Request(input, init))),
  });
  const revoke = async (id: string) => (await until(client.job(id).revoke())).state;
  const worker = workerOf("one", { leaseMs: 3_600_000 });
  await submit({ id: "later", delay: "1h" });
  await submit({ id: "due" });
  for (const id of ["later", "due", "due"]) assert.equal(await revoke(id), "cancelled");

  await submit({ id: "begun", retry: { base: "10s" } });
  const first = only(await worker.poll(3));
  assert.equal(await revoke("begun"), "running");
  await worker.report(first, { kind: "failed", error: { name: "Error", message: "no" } });
  assert.equal(await revoke("begun"), "retrying");
  await worker.report(only(await worker.poll(3, 20_000)), { kind: "completed", result: "1" });
  assert.equal(await revoke("begun"), "completed");
  assert.equal((await until(send("POST /job/unknown/revoke"))).status, 404);
});
