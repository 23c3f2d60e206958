import assert from "node:assert/strict";
import { PERMIT_UNUSED_MS } from "../../../runtime/limits.ts";
import type { PermitGrant } from "../messages.ts";
import { HeldStarts } from "./held_starts.ts";

function grant(starts: PermitGrant["starts"], nextInMs: number): PermitGrant {
  return { gate: "", held: 0, share: null, starts, nextInMs };
}

Deno.test("an answer without a further start doesn't keep an unused one (limiter.HS3, limiter.HS6)", () => {
  const starts = new HeldStarts({ limit: 2, perMs: 1_000 });
  // Slots wait for three starts in a row, so the node claims ahead.
  let nowMs = 0;
  for (let round = 0; round < 4; round++, nowMs += 500) {
    starts.refused(nowMs);
    starts.claim(nowMs);
    starts.granted(grant([{ inMs: 0, atMs: nowMs, count: 1 }], 500), nowMs);
    starts.admitted(nowMs);
  }
  starts.refused(nowMs);
  starts.granted(grant([{ inMs: 0, atMs: nowMs, count: 1 }], 1_500), nowMs);
  starts.granted(grant([], 1_500), nowMs);
  assert.deepEqual(starts.claim(nowMs + PERMIT_UNUSED_MS).unused, [[nowMs, 1]]);
});
