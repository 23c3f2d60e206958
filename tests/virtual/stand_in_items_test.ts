/** A fan-out takes no item that was read with the scope observe. */
import assert from "node:assert/strict";
import { only, protocolNode } from "../support/protocol_node.ts";

Deno.test("a page of items is refused if any of them has a stand-in", async () => {
  const { workerOf, submit } = await protocolNode();
  const worker = workerOf("w");
  await submit({});
  const attempt = only(await worker.poll());
  const each = { kind: "items", name: "all", turn: 1, request: '{"name":"noop"}' };
  const send = async (page: number, item: unknown) =>
    only(await worker.report(attempt, { ...each, page, payloads: ["1", JSON.stringify(item)] }));
  assert.equal((await send(0, "It said (hidden from the scope observe).")).verdict, "ok");
  const answer = await send(1, { order: ["(hidden from the scope observe)"] });
  assert.equal(answer.verdict, "refused");
  assert.match(JSON.stringify(answer), /payload: was read with the scope observe/);
});
