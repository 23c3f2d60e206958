import assert from "node:assert/strict";
import { Stopwatch } from "./stopwatch.ts";

Deno.test("a handler's run time has its own pauses, but not the rest of its batch", async () => {
  let nowMs = 0;
  const stopwatch = new Stopwatch(() => nowMs);
  const measure = (handler: () => unknown) =>
    new Promise((resolve) =>
      stopwatch.start(async (lap) => {
        await handler();
        const outcome = stopwatch.stop(lap, { kind: "ok", result: "1" });
        resolve("runMs" in outcome && outcome.runMs);
      })
    );
  const times = await Promise.all([
    measure(() => new Promise((resolve) => setTimeout(() => resolve(nowMs = 1_000)))),
    measure(() => nowMs += 13),
    measure(async () => await Promise.resolve(nowMs += 2)),
    measure(() => nowMs += 400),
  ]);
  assert.deepEqual(times, [1_000, 13, 2, 400]);
});
