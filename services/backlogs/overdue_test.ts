import assert from "node:assert/strict";
import { OverdueCounter } from "./overdue.ts";

Deno.test("a count of overdue jobs gives up in time, and is shared unless it failed", async () => {
  let [nowMs, isDown] = [0, true];
  const find = () => {
    nowMs += 1_000;
    return isDown
      ? Promise.reject(new Error("down"))
      : Promise.resolve({ snapshots: [], cursor: "more" });
  };
  const counter = new OverdueCounter({ find }, { wallMs: () => nowMs, monotonicMs: () => nowMs });
  const count = () => counter.count("mail", "scheduled");
  await assert.rejects(count(), /down/);
  isDown = false;
  await Promise.all([count(), count()]);
  assert.deepEqual([(await count()).isPartial, nowMs], [true, 5_000]);
  nowMs = 60_000;
  await count();
  assert.equal(nowMs, 64_000);
});
