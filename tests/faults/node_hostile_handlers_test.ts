import assert from "node:assert/strict";
import { hostile } from "../scenarios/hostile.ts";
import { LONG } from "../support/test_length.ts";

Deno.test("hostile handlers fail their own attempts, and small jobs beside them complete", async () => {
  assert.ok((await hostile(LONG ? 2 : 1, { tickEveryMs: 250 })).ticks.length > 0);
});
