import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { CurrentSteps } from "./current_step.ts";
import { StepScope } from "./scope.ts";

/** The idempotency key that a step sees in a new attempt. */
function keyOf({ job = "order-1", name = "charge", turn = 1, tries = 1 } = {}): string {
  const steps = new CurrentSteps([], {
    idempotencyKey: job,
    stepKeys: [],
    signal: () => new AbortController().signal,
    sha256: (text) => createHash("sha256").update(text).digest("hex"),
    bigint: undefined,
    ask: () => assert.fail("the node was asked"),
    hold: (error) => assert.fail(error),
    late: { noteSignalRead() {}, judgeSaving() {} },
  });
  return steps.of(
    new StepScope({ owner: {}, outer: undefined, name, turn, tries, order: { after: "" } }),
  ).idempotencyKey;
}

Deno.test("a step's idempotency key differs between jobs, names and uses, but not between tries", () => {
  assert.notEqual(keyOf({ job: "order-2" }), keyOf());
  assert.notEqual(keyOf({ name: "refund" }), keyOf());
  assert.notEqual(keyOf({ turn: 2 }), keyOf());
  assert.equal(keyOf({ tries: 2 }), keyOf());
});
