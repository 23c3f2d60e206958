/** A step whose worker dies before it reports the step keeps its idempotency key, also after undos (waits.K3). */
import assert from "node:assert/strict";
import { type Answer, only, protocolNode } from "../support/protocol_node.ts";

type Attempt = NonNullable<Answer["attempts"]>[number];

const FAILED = { kind: "failed", error: { name: "Error", message: "down" }, retryable: false };

function keyOf(attempt: Attempt, step: string): string {
  const own = attempt.stepKeys?.find(({ name }) => name === step)?.idempotencyKey;
  return own ?? attempt.otherStepsKey ?? attempt.idempotencyKey;
}

async function setup() {
  const node = await protocolNode();
  const worker = node.workerOf("one");
  const { id } = await node.submit();
  const take = async () => only(await worker.poll());
  const store = (attempt: Attempt, name: string, more = {}) =>
    worker.report(attempt, { kind: "step", name, turn: 1, result: "1", ...more });
  const undoable = (attempt: Attempt, name: string, more = {}) => {
    const undo = { kind: "undo", name, turn: 1, request: '{"name":"greet"}', payload: "1" };
    return worker.report(attempt, { ...undo, ...more });
  };
  return {
    ...{ ...node, worker, id, take, store, undoable },
    async book(attempt: Attempt, more = {}) {
      await undoable(attempt, "book", more);
      await store(attempt, "book", more);
    },
    /** The worker says nothing until its attempt is lost. */
    die: () => node.pass(30_000),
    async runUndo() {
      await worker.report(await take(), { kind: "completed" });
      await node.pass(1_000);
    },
  };
}

for (const retry of [{}, { fromStep: "book" }]) {
  Deno.test(`only undone steps get new keys after a lost attempt, in a retry with ${JSON.stringify(retry)}`, async () => {
    const { ask, worker, id, take, book, die, runUndo } = await setup();
    const first = await take();
    await book(first);
    await die();
    await ask(`DELETE /job/${id}`);
    await runUndo();
    await ask(`POST /job/${id}/retry`, retry);
    const second = await take();
    await book(second, "fromStep" in retry ? {} : { try: 2 });
    await worker.report(second, FAILED);
    await runUndo();
    await ask(`POST /job/${id}/retry`, retry);
    const third = await take();
    const count = (of: (one: Attempt) => string) => new Set([first, second, third].map(of)).size;
    assert.equal(count((one) => keyOf(one, "pay")), 1);
    assert.equal(count((one) => keyOf(one, "book")), 3);
    assert.equal(count((one) => one.idempotencyKey), 3);

    await worker.report(third, FAILED);
    await ask(`POST /job/${id}/retry`, { fromStart: true });
    assert.notEqual(keyOf(await take(), "pay"), keyOf(first, "pay"));
  });
}

Deno.test("a step that was undone without being stored gets a new key in a rerun", async () => {
  const { ask, id, take, book, undoable, die, runUndo } = await setup();
  const first = await take();
  await book(first);
  await undoable(first, "seat");
  await die();
  await ask(`DELETE /job/${id}`);
  for (const _ of [1, 2]) await runUndo();
  await ask(`POST /job/${id}/retry`, { fromStep: "book" });
  assert.notEqual(keyOf(await take(), "seat"), keyOf(first, "seat"));
});

Deno.test("a child that has lost an attempt and run undos passes on the keys of its other steps", async () => {
  const { ask, worker, id, take, book, die, runUndo } = await setup();
  const call = async () => {
    const parent = await take();
    await book(parent, parent.idempotencyKey === id ? {} : { try: 2 });
    const begin = [{
      kind: "call",
      name: "greet",
      turn: 1,
      request: '{"name":"greet"}',
      payload: "1",
    }];
    await worker.report(parent, {
      kind: "waiting",
      known: 0,
      begin,
      awaited: ["call:1:greet"],
    });
    return await take();
  };
  const first = await call();
  await book(first);
  await die();
  await ask(`DELETE /job/${id}`);
  for (const _ of [1, 2]) await runUndo();
  await ask(`POST /job/${id}/retry`);
  const second = await call();
  assert.notEqual(second.jobId, first.jobId);
  assert.equal(keyOf(second, "pay"), keyOf(first, "pay"));
  assert.notEqual(keyOf(second, "book"), keyOf(first, "book"));
});
