/** What a worker gets after a rerun from a step, also if its library reports no times. */
import assert from "node:assert/strict";
import { only, protocolNode } from "../support/protocol_node.ts";

const DOWN = { name: "HttpError", message: "503" };
const step = (name: string, more = {}) => ({ kind: "step", name, turn: 1, result: "1", ...more });

async function setup() {
  const node = await protocolNode();
  const worker = node.workerOf("one", { leaseMs: 60_000 });
  const { id } = await node.submit();
  return { ...node, worker, id, attempt: only(await worker.poll()) };
}

Deno.test("an attempt after a rerun has the history before the step, numbered anew", async () => {
  const { worker, ask, id, attempt } = await setup();
  const signal = (name: string, known: number) => ({
    kind: "wait",
    known,
    begin: [{ kind: "signal", name, signal: name, turn: 1 }],
    awaited: [`signal:1:${name}`],
  });
  for (const name of ["order", "approval"]) await ask(`POST /job/${id}/signal/${name}`, name);
  await worker.report(attempt, signal("order", 0));
  await worker.report(attempt, step("charge", { position: 1 }));
  await worker.report(attempt, step("tax", { position: 2 }));
  await worker.report(attempt, signal("approval", 1));
  await worker.report(attempt, step("ship", { position: 4 }));
  await worker.report(attempt, { kind: "completed" });

  await ask(`POST /job/${id}/retry`, { fromStep: "tax" });
  const next = only(await worker.poll());
  assert.equal(next.idempotencyKey, attempt.idempotencyKey);
  assert.deepEqual(next.steps?.map(({ name }) => name), ["charge"]);
  assert.deepEqual(next.waits, {
    ended: [{ id: "signal:1:order", result: '"order"', position: 0, signalKey: "" }],
    open: [],
    signals: 1,
    isLoose: true,
  });
  assert.deepEqual(
    next.stepKeys,
    ["tax", "ship"].map((name) => ({ name, turn: 1, idempotencyKey: `${id}#2` })),
  );
  const { ended } = only(await worker.report(next, signal("approval", 1)));
  assert.deepEqual(ended, [{ id: "signal:1:approval", result: '"approval"', signalKey: "" }]);
});

Deno.test("a step that has failed without being stored keeps its key after an undo", async () => {
  const { worker, ask, id, attempt } = await setup();
  const undo = { kind: "undo", name: "book", turn: 1, request: '{"name":"greet"}', payload: "1" };
  await worker.report(attempt, undo);
  await worker.report(attempt, step("book"));
  const steps = [{ name: "pay", turn: 1, runMs: 5, agoMs: 0, error: DOWN }];
  const failed = { kind: "failed", error: DOWN, retryable: false };
  await worker.report(attempt, { kind: "begun", steps }, failed);
  await worker.report(only(await worker.poll()), { kind: "completed" });
  await worker.poll();
  await ask(`POST /job/${id}/retry`);
  const next = only(await worker.poll());
  assert.notEqual(next.idempotencyKey, attempt.idempotencyKey);
  assert.deepEqual(next.stepKeys, [{
    name: "pay",
    turn: 1,
    idempotencyKey: attempt.idempotencyKey,
  }]);
});

for (const isRecorded of [false, true]) {
  Deno.test(`a rerun ${isRecorded ? "goes by the recorded order, not by times" : "says that an unrecorded order is uncertain"}`, async () => {
    const { worker, ask, id, attempt } = await setup();
    await worker.report(attempt, step("tax", { runMs: 1, ...(isRecorded && { after: "" }) }));
    await worker.report(
      attempt,
      step("ship", { runMs: 9_000, ...(isRecorded && { after: "step:1:tax" }) }),
    );
    await worker.report(attempt, { kind: "completed" });
    const answer = await ask("POST /jobs/retry", { ids: [id], fromStep: "tax", dryRun: true });
    const has = (text: string) => JSON.stringify(answer).includes(text);
    assert.deepEqual([has('"ship"'), has("is uncertain")], [isRecorded, !isRecorded]);
  });
}

Deno.test("an older library's inner step without an owner goes with the step that has resumed", async () => {
  const { worker, ask, id, attempt } = await setup();
  await worker.report(attempt, step("page", { nested: true }));
  await worker.report(attempt, step("import"));
  await worker.report(attempt, { kind: "completed" });
  const answer = await ask("POST /jobs/retry", { ids: [id], fromStep: "page" });
  assert.match(JSON.stringify(answer), /perhaps \\"import\\": rerun from that step/);
  await ask(`POST /job/${id}/retry`, { fromStep: "import" });
  assert.deepEqual(only(await worker.poll()).steps ?? [], []);
});

Deno.test("a failed inner step, which has no line, counts as run when its outer step was", async () => {
  const { worker, ask, id, attempt } = await setup();
  await worker.report(attempt, step("price", { runMs: 1, inner: [["tax", 1]] }));
  await worker.report(attempt, { kind: "completed" });
  const answer = await ask("POST /jobs/retry", {
    ids: [id],
    fromStep: "tax",
    stepBefore: "2001-01-01T00:00:00Z",
  });
  assert.match(JSON.stringify(answer), /"outsidePeriod":1/);
});

/** As 0.10.0 leaves a job whose fallback has failed: it wants the steps before that to run again. */
async function afterFallback(before: readonly (readonly [name: string, hasFailed: boolean])[]) {
  const node = await setup();
  const { worker, attempt } = node;
  let after = "";
  for (const [position, [name, hasFailed]] of before.entries()) {
    const outcome = hasFailed && { result: "null", error: DOWN, retryable: true };
    await worker.report(attempt, step(name, { position, after, ...outcome }));
    after = `step:1:${name}`;
  }
  const steps = [{ name: "invoice", turn: 1, runMs: 5, agoMs: 0, error: DOWN, after }];
  const rerun = before.flatMap(([name, hasFailed]) => hasFailed ? [[name, 1, 1]] : []);
  const failed = { kind: "failed", error: DOWN, retryable: false, rerun };
  await worker.report(attempt, { kind: "begun", steps }, failed);
  const from = { fromStep: "invoice" };
  return {
    refusal: async () =>
      JSON.stringify((await node.until(node.send(`POST /job/${node.id}/retry`))).body),
    preview: async () => {
      const { preview } = await node.ask<{ preview: { rerun: { name: string }[] } }>(
        "POST /jobs/retry",
        { ids: [node.id], dryRun: true, ...from },
      );
      return preview.rerun.map(({ name }) => name).sort();
    },
    runsAgain: async () => {
      await node.ask(`POST /job/${node.id}/retry`, from);
      const { steps = [] } = only(await worker.poll());
      return steps.filter((one) => "again" in one).map(({ name }) => name);
    },
  };
}

Deno.test("a rerun from a failed fallback keeps the errors that led to it", async () => {
  const { refusal, preview, runsAgain } = await afterFallback([["card", true], ["debit", true]]);
  const said = await refusal();
  assert.deepEqual(await preview(), ["invoice"]);
  assert.deepEqual(await runsAgain(), []);
  assert.match(said, /--from-step \\"invoice\\", which keeps the error of \\"card\\"/);
});

Deno.test("a dry run names the earlier failed steps that a rerun runs again", async () => {
  // Another branch has completed `pack`, so `invoice` may be its sequel.
  const { refusal, preview, runsAgain } = await afterFallback([["mail", true], ["pack", false]]);
  assert.doesNotMatch(await refusal(), /keeps the error/);
  const previewed = await preview();
  assert.deepEqual(await runsAgain(), ["mail"]);
  assert.deepEqual(previewed, ["invoice", "mail"]);
});

Deno.test("a rerun from a fallback with another key keeps an error that 0.10.0 took back", async () => {
  const { workerOf, submit, ask } = await protocolNode();
  const worker = workerOf("one", { leaseMs: 60_000, sdk: "orrery-js/0.10.0" });
  const { id } = await submit();
  const attempt = only(await worker.poll());
  const [first, second] = ["pay [key 1]", "pay [key 2]"];
  const error = { result: "null", error: DOWN, retryable: true };
  await worker.report(attempt, step(first, { after: "", ...error }));
  const steps = [{ name: second, turn: 1, runMs: 5, error: DOWN, after: `step:1:${first}` }];
  const failed = { kind: "failed", error: DOWN, retryable: false, rerun: [[first, 1, 1]] };
  await worker.report(attempt, { kind: "begun", steps }, failed);
  await ask(`POST /job/${id}/retry`, { fromStep: second });
  const next = only(await workerOf("two").poll());
  assert.deepEqual(next.steps?.map((one) => [one.name, "again" in one]), [[first, false]]);
});
