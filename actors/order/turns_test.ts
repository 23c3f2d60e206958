import assert from "node:assert/strict";
import { isWatched, WATCHED_MS } from "./turns.ts";

Deno.test("a job isn't watched again when the clock is set back (order.T5)", () => {
  const takenAtMs = 100_000;
  const turn = { ticket: "t", isHeld: false, watchedToMs: takenAtMs + WATCHED_MS };
  const watched = [-20_000, 0, WATCHED_MS - 1, WATCHED_MS]
    .map((afterMs) => isWatched({ turn }, takenAtMs + afterMs));
  assert.deepEqual(watched, [false, true, true, false]);
});
