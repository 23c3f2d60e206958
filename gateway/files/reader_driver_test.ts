import assert from "node:assert/strict";
import type { Clock } from "../../runtime/clock.ts";
import { readInProcess } from "./reader_driver.ts";

/** YAML takes its parser hundreds of bytes for each of its own. */
const COSTLY = { kind: "jobs", content: btoa(`payload: [${"[],".repeat(80_000)}]`) } as const;

/** A clock whose timers fire at once, or never. */
function clockOf({ isLate }: { isLate: boolean }): Clock {
  const after: Clock["after"] = (_ms, run) => {
    if (isLate) run();
    return { cancel() {} };
  };
  return { wallMs: () => 0, monotonicMs: () => 0, after };
}

Deno.test("readInProcess() ends a reader that takes too long or too much memory", async () => {
  const late = await readInProcess(COSTLY, clockOf({ isLate: true }));
  assert.match(JSON.stringify(late), /takes too long to read/);
  const large = await readInProcess(COSTLY, clockOf({ isLate: false }), 24);
  assert.match(JSON.stringify(large), /takes too much memory to read/);
});
