import assert from "node:assert/strict";
import type { AttemptOutcome } from "../actors/job/attempt/attempt.ts";
import { KEY, setup } from "./testing/dispatch_fixture.ts";

/** The messages that a job gets from an attempt that reports its progress and ends at once. */
function told(outcome: AttemptOutcome): readonly string[] {
  const { attempts, run, sent } = setup();
  run();
  attempts.progress(KEY, 40);
  attempts.ended(KEY, outcome);
  return sent.map(({ message }) => message.kind);
}

Deno.test("progress is sent before an attempt postpones its job, which goes on from there", () => {
  const error = { name: "Postponed", message: "m" };
  assert.deepEqual(told({ kind: "interrupted", error, postponedToMs: 5 }), ["progress", "ended"]);
  assert.deepEqual(told({ kind: "interrupted", error }), ["ended"]);
});

Deno.test("an end with submissions has a kind of its own", () => {
  assert.deepEqual(told({ kind: "ok", result: "7" }), ["ended"]);
  assert.deepEqual(told({ kind: "ok", result: "7", submissions: [] }), ["ended-submitting"]);
});
