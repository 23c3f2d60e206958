/** Workers that take the jobs of their queues whatever their names. */
import assert from "node:assert/strict";
import { takes, type WorkerInfo } from "../../dispatch/workers/protocol.ts";
import { only, protocolNode, type Workers } from "../support/protocol_node.ts";

const ANY_NAME = { handlers: [], fallback: true, queues: ["mail"] };

Deno.test("a worker with a fallback gets every name of its queues, and no other queue's", async () => {
  const node = await protocolNode();
  await node.submit({ name: "early", queue: "mail" });
  await node.submit({ name: "greet", queue: "other" });
  const worker = node.workerOf("any", ANY_NAME);
  assert.equal(only(await worker.poll(5)).name, "early");
  await node.submit({ name: "late", queue: "mail" });
  const { workers, unserved } = await node.ask<Workers>("GET /workers");
  assert.deepEqual([only(workers).fallback, only(unserved).queue], [true, "other"]);
  assert.equal(only(await worker.poll(5)).name, "late");
  assert.deepEqual(await worker.poll(5), []);
});

Deno.test("a fallback doesn't extend to a worker with the same handlers and queues", async () => {
  const node = await protocolNode();
  const named = node.workerOf("named", { queues: ["mail"] });
  const any = node.workerOf("any", { queues: ["mail"], fallback: true });
  for (const worker of [any, named]) await worker.beat([]);
  await node.submit({ name: "other", queue: "mail" });
  assert.deepEqual(await named.poll(), []);
  assert.equal(only(await any.poll()).name, "other");
});

Deno.test("a fallback needs queues, and a worker without one needs a handler", async () => {
  const node = await protocolNode();
  for (
    const [path, change] of [["queues", { queues: undefined }], ["handlers", {
      fallback: false,
    }]] as const
  ) {
    const worker = { id: "a", ...ANY_NAME, ...change };
    const { status, body } = await node.until(node.send("POST /work", { worker }));
    assert.equal(status, 400);
    assert.match(JSON.stringify(body), RegExp(`"path":"worker.${path}"`));
  }
});

Deno.test("a fallback takes only the names and namespaces of its key", () => {
  const key = { name: "shop", namespaces: ["shop"], handlers: ["greet"] };
  const worker = { ...ANY_NAME, queues: ["shop", "mail"], key } as unknown as WorkerInfo;
  const kinds = [["greet", "shop"], ["other", "shop"], ["greet", "mail"]] as const;
  assert.deepEqual(kinds.map(([name, queue]) => takes(worker, { name, queue })), [
    true,
    false,
    false,
  ]);
});
