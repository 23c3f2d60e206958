import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

Deno.test("a test node takes whole handler files and lists, and runs the hooks", async () => {
  const calls: string[] = [];
  const mayStart = Promise.withResolvers<void>();
  const file = {
    send: defineJob({ name: "send", run: () => calls.push("send") }),
    unmarked: { name: "unmarked", run() {} },
    onStart: () => mayStart.promise.then(() => calls.push("start")),
    onStop: () => calls.push("stop"),
  };
  const list = [{ name: "listed", run: () => calls.push("listed") }];
  const node = createTestNode({ handlers: [file, list], patienceMs: 1 });
  const sent = node.client.submit("send", null).then((job) => job.result());
  // A node without hooks runs a later job to its end meanwhile.
  await (await createTestNode().client.submit("noop", null)).result();
  mayStart.resolve();
  await sent;
  await (await node.client.submit("listed", null)).result();
  await node.stop();
  assert.deepEqual(calls, ["start", "send", "listed", "stop"]);
});

Deno.test("a test node's calls fail with the errors of hooks", async () => {
  const fail = () => Promise.reject(new Error("no database"));
  const handler = { name: "a", run() {} };
  const starting = createTestNode({ handlers: [{ default: handler, onStart: fail }] });
  await assert.rejects(starting.pass("1s"), /no database/);
  await assert.rejects(starting.client.submit("a", null), /no database/);
  const stopping = createTestNode({ handlers: [{ default: handler, onStop: fail }] });
  await assert.rejects(stopping.stop(), /no database/);
});
