import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { systemClock } from "../runtime/system/system_clock.ts";
import { createExecutor } from "./executor.ts";
import { orderOf } from "./testing/orders.ts";

/** An executor that was given the due orders `tokens` in this turn. */
function ordered(tokens: readonly string[]) {
  const called: string[] = [];
  const ended: string[] = [];
  const unused = () => assert.fail("the handler reports nothing");
  const executor = createExecutor({
    handlersDir: "none",
    permissionsCap: null,
    inlineAllowed: [],
    sandboxes: 1,
    dedicatedSandboxes: 1,
    heapMiB: 64,
    commandAllow: [],
    httpAllowPrivate: false,
    own: new Map([["h", (ctx) => void called.push(ctx.jobId)]]),
    node: "test",
    boot: "b1",
  }, {
    progress: unused,
    news: unused,
    log: unused,
    step: unused,
    wait: unused,
    checkpoint: unused,
    ended: ({ token }, { kind }) => ended.push(`${token}:${kind}`),
  }, { clock: systemClock, log() {} });
  for (const token of tokens) executor.run(orderOf({ key: { jobId: token, attempt: 1, token } }));
  return { executor, called, ended };
}

Deno.test("run() starts the orders of one turn in their order, but not one that was aborted (executor.E2, executor.X2)", async () => {
  const { executor, called, ended } = ordered(["a", "b", "c"]);
  executor.abort("b", "cancelled");
  assert.deepEqual([called, ended], [[], []]);
  await setImmediate();
  await executor.close();
  assert.deepEqual(called, ["a", "c"]);
  assert.deepEqual(ended.sort(), ["a:ok", "b:cancelled", "c:ok"]);
});

Deno.test("close() ends the orders of its turn without starting them (executor.E1)", async () => {
  const { executor, called, ended } = ordered(["a", "b"]);
  await executor.close();
  assert.deepEqual([called, ended], [[], ["a:interrupted", "b:interrupted"]]);
});
