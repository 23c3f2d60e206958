import assert from "node:assert/strict";
import { clockOffsetMs, compareClocks } from "./clock_offset.js";

Deno.test("a wrong clock is noticed, and a slow answer isn't taken for one", () => {
  const offsetAfter = (sentMs: number, receivedMs: number) => {
    compareClocks(new Date(200_000).toUTCString(), { sentMs, receivedMs });
    return clockOffsetMs();
  };
  assert.equal(offsetAfter(321_000, 321_010), 120_000);
  assert.equal(offsetAfter(79_990, 80_000), -120_000);
  assert.equal(offsetAfter(170_000, 230_000), 0);
  assert.equal(offsetAfter(202_900, 202_950), 0);
});
