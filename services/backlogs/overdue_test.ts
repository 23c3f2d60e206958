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
  const counter = new OverdueCounter({ find, load: () => Promise.resolve([]) }, {
    wallMs: () => nowMs,
    monotonicMs: () => nowMs,
  });
  const count = () => counter.count("mail", "scheduled");
  await assert.rejects(count(), /down/);
  isDown = false;
  await Promise.all([count(), count()]);
  assert.deepEqual([(await count()).isPartial, nowMs], [true, 5_000]);
  nowMs = 60_000;
  const counting = count();
  assert.equal(counter.latest("mail", "scheduled")?.isPartial, true, "the old count stands in");
  await counting;
  assert.equal(nowMs, 64_000);
});
