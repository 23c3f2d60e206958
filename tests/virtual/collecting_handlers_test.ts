/** Handlers that declare `collect`: what they may declare, and that they always get a list. */
import assert from "node:assert/strict";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

const collect = { wait: "5m", size: 2 };

Deno.test("a worker's handler declares collect, and its attempts say whether they have a list", async () => {
  const { submit, workerOf } = await protocolNode();
  await submit({ payload: ["from before"] });
  const worker = workerOf("w", { handlers: [{ name: "greet", collect }], leaseMs: 60_000 });
  const next = async () => {
    const { payload, isList } = only(await worker.poll());
    return [payload, isList];
  };
  assert.deepEqual(await next(), ['["from before"]', undefined]);
  for (const payload of [1, 2]) await submit({ payload });
  assert.deepEqual(await next(), ["[1,2]", true]);
  await submit({ payload: [3, 4, 5], collect: false });
  assert.deepEqual(await next(), ["[3,4,5]", true]);
});

const MISTAKES: [Json, string, RegExp][] = [
  [{ collect: { ...collect, key: "k" } }, "collect.key", /can't be declared: give it with each/],
  [{ collect: false }, "collect", /must be an object such as .* leave it out/],
  [{ collect: { size: 2 } }, "collect.wait", /duration|required/],
  [{ collect: { ...collect, sise: 2 } }, "collect.sise", /unknown field.*size/],
  [{ collect, schedule: { every: "1h" } }, "schedule.collect", /with collect: false/],
  [{ schedule: { every: "1h", collect } }, "schedule.collect", /can only be false/],
  [{ collect, schedule: { every: "1h", collect: false } }, "schedule.collect", /must be a list/],
];

Deno.test("a worker's wrong declaration of collect is refused, with what to do", async () => {
  const { send, until } = await protocolNode();
  for (const [declared, path, message] of MISTAKES) {
    const worker = { id: "w", handlers: [{ name: "greet", ...declared }] };
    const { status, body } = await until(send("POST /work", { worker }));
    assert.equal(status, 400, path);
    const error = only((body as unknown as { errors: Json[] }).errors);
    assert.equal(error.path, `worker.handlers[0].${path}`);
    assert.match(`${error.message}`, message);
  }
});

Deno.test("the schedule of a handler that collects runs it with a whole list", async () => {
  const { workerOf, pass } = await protocolNode();
  const schedule = { every: "1m", collect: false, payload: [1, 2, 3] };
  const handlers = [{ name: "greet", collect, schedule }];
  const worker = workerOf("w", { handlers, leaseMs: 600_000 });
  await worker.work({});
  await pass(70_000);
  const { payload, isList } = only(await worker.poll());
  assert.deepEqual([payload, isList], ["[1,2,3]", true]);
});
