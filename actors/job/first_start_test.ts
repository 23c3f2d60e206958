import assert from "node:assert/strict";
import { firstStartOf } from "./first_start.ts";
import { decodeHead, encodeHead } from "./stored/head.ts";
import { jobIn } from "./testing/samples.ts";
import { NO_WAITS } from "./waits/state.ts";

Deno.test("a replay that an older version has recorded is not taken for the first start", () => {
  const times = { startedAtMs: 7, finishedAtMs: 8 };
  const job = jobIn("completed", {
    attempts: [{ number: 1, node: "a", outcome: "ok", error: null, ...times }],
  });
  assert.equal(firstStartOf(job), 7);
  assert.equal(firstStartOf({ ...job, waits: { ...NO_WAITS, begun: 1 } }), 7);
  assert.equal(firstStartOf({ ...job, waits: { ...NO_WAITS, begun: 1, ended: 1 } }), null);
  assert.equal(firstStartOf({ ...job, run: 2 }), null);
  for (const firstStartedAtMs of [3, null]) {
    const stored = decodeHead(encodeHead({ ...job, firstStartedAtMs }), job);
    assert.equal(firstStartOf(stored), firstStartedAtMs);
  }
});
