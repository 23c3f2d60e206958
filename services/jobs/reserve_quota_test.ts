import assert from "node:assert/strict";
import type { QuotaExceeded } from "../../actors/job/quota/quota_counter.ts";
import { specOf } from "../../actors/job/testing/samples.ts";
import { Refused } from "../refused.ts";
import { reserveQuota } from "./reserve_quota.ts";

function bookOf(full: QuotaExceeded | null, holds = true) {
  const done: string[] = [];
  return {
    done,
    holds: () => holds,
    count: () => (done.push("count"), Promise.resolve()),
    take: () => (done.push("take"), full),
  };
}

Deno.test("reserveQuota() counts before it decides, and nothing for who is held to nothing", async () => {
  const free = bookOf(null, false);
  await reserveQuota(free, [specOf()]);
  await reserveQuota(undefined, [specOf()]);
  assert.deepEqual(free.done, []);
  const held = bookOf(null);
  await reserveQuota(held, [specOf()]);
  assert.deepEqual(held.done, ["count", "take"]);
});

Deno.test("reserveQuota() refuses with the quota, and when to try again", async () => {
  const cases = [
    ["waiting", "too-many-waiting", 1],
    ["storage", "storage-full", 60],
  ] as const;
  for (const [quota, expected, retryAfter] of cases) {
    const refused = await reserveQuota(bookOf({ quota, detail: "so full" }), [specOf()])
      .then(() => assert.fail("there was room"), (error) => error);
    assert.ok(refused instanceof Refused);
    const { reason, message, retryAfterS } = refused;
    assert.deepEqual([reason, message, retryAfterS], [expected, "so full", retryAfter]);
  }
});
