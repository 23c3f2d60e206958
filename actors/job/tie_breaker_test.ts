import assert from "node:assert/strict";
import { TieBreaker } from "./tie_breaker.ts";

Deno.test("a list's places don't depend on how busy other queues are (place.KP7)", () => {
  const [quiet, busy] = [0, 10_000].map((between) => {
    const ties = new TieBreaker();
    let otherMs = 1_000;
    return Array.from({ length: 10 }, () => {
      for (let at = 0; at < between; at++) ties.take(otherMs++, "other");
      return ties.take(100, "list");
    });
  });
  assert.ok(new Set(quiet).size > 5);
  assert.deepEqual(busy, quiet);
});
