import assert from "node:assert/strict";
import { actorId } from "../../ids.ts";
import { IDLE_CHARS_MAX } from "../../limits.ts";
import { counterSnapshot } from "../../testing/counter.ts";
import { IdleActors } from "./idle_actors.ts";

Deno.test("the latest idle actors are kept for one use, unless they expire (system.L4)", () => {
  const idle = new IdleActors();
  const body = "x".repeat(IDLE_CHARS_MAX / 3);
  for (const id of ["a", "b", "c", "expires"]) {
    const snapshot = counterSnapshot(id, { shards: 1 });
    const index = { ...snapshot.index, expireAtMs: id === "expires" ? 1 : null };
    idle.keep({ snapshot: { ...snapshot, body, index }, state: id });
  }
  const taken = ["a", "b", "c", "c", "expires"].map((id) => idle.take(actorId(id))?.state);
  assert.deepEqual(taken, [undefined, "b", "c", undefined, undefined]);
});
