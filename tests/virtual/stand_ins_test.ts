/** No handler stores a value that was read with the scope observe. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

const COPY = { order: ["(hidden from the scope observe)"] };

Deno.test("a page of items is refused if any of them has a stand-in", async () => {
  const { workerOf, submit } = await protocolNode();
  const worker = workerOf("w");
  await submit({});
  const attempt = only(await worker.poll());
  const each = { kind: "items", name: "all", turn: 1, request: '{"name":"noop"}' };
  const send = async (page: number, item: unknown) =>
    only(await worker.report(attempt, { ...each, page, payloads: ["1", JSON.stringify(item)] }));
  assert.equal((await send(0, "It said (hidden from the scope observe).")).verdict, "ok");
  const answer = await send(1, COPY);
  assert.equal(answer.verdict, "refused");
  assert.match(JSON.stringify(answer), /payload: was read with the scope observe/);
});

Deno.test("a worker's report is refused if one of its values has a stand-in", async () => {
  const { workerOf, submit } = await protocolNode();
  const worker = workerOf("w");
  await submit({});
  const attempt = only(await worker.poll());
  const value = JSON.stringify(COPY);
  const step = { name: "a", turn: 1 };
  const reports = [
    ["payload", { kind: "continued", payload: value }],
    ["result", { kind: "completed", result: value }],
    ["result", { kind: "step", ...step, result: value }],
    ["status", { kind: "step", ...step, result: "1", status: value }],
    ["status", { kind: "status", value }],
    ["checkpoint", { kind: "checkpoint", value }],
    ["cursor", { kind: "cursor", ...step, value }],
    ["chunk", { kind: "emit", first: 1, entries: [{ ...step, value }] }],
  ] as const;
  for (const [what, report] of reports) {
    const answer = only(await worker.report(attempt, report));
    assert.equal(answer.verdict, "refused");
    assert.match(JSON.stringify(answer), new RegExp(`the ${what} was read with the scope observe`));
  }
});

Deno.test("a handler can log a stand-in, but can't store it", async () => {
  const ways: Record<string, (ctx: HandlerContext) => unknown> = {
    continues: (ctx) => ctx.continueAsNew(COPY),
    returns: () => COPY,
    step: (ctx) => ctx.step("a", () => COPY).then(() => 1),
    checkpoint: (ctx) => ctx.checkpoint(COPY),
    status: (ctx) => (ctx.log(COPY), ctx.status(COPY)),
  };
  const handlers = Object.entries(ways).map(([name, run]) => ({ name, run }));
  const { client } = createTestNode({ handlers });
  const refusal = /was read with the scope observe/;
  for (const name of ["continues", "returns", "step", "checkpoint"]) {
    const { state, error } = await (await client.submit(name, null)).ended();
    assert.equal(state, "failed", name);
    assert.match(error!.message, refusal);
  }
  const job = await client.submit("status", null);
  assert.equal((await job.ended()).status ?? null, null);
  const log = JSON.stringify(await job.logs());
  assert.match(log, /hidden from the scope observe.*the status is ignored: it was read with/);
});
