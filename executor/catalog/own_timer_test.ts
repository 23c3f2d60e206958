import assert from "node:assert/strict";
import { afterOwn, ownMs } from "./own_timer.ts";

Deno.test("ownMs() counts the CPU time of a process, and all time in which it was idle", () => {
  assert.equal(ownMs(200, 200), 200);
  assert.equal(ownMs(200, 390), 200, "two threads need no more of its time than one");
  assert.equal(ownMs(200, 10), 10, "the machine had much else to do");
  assert.equal(ownMs(200, 0.1), 200, "it waited for something");
});

Deno.test("afterOwn() fires once, and never after it was cancelled", async () => {
  const fired: string[] = [];
  const stop = afterOwn(1, () => fired.push("stopped"));
  stop();
  setTimeout(afterOwn(510, () => fired.push("stopped later")), 500);
  await new Promise<void>((resolve) => {
    afterOwn(700, () => {
      fired.push("left");
      resolve();
    });
  });
  assert.deepEqual(fired, ["left"]);
});
