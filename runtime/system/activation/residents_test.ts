import assert from "node:assert/strict";
import type { Snapshot } from "../../snapshot.ts";
import { RESIDENT_ACTORS_MAX, RESIDENT_CHARS_MAX, Residents } from "./residents.ts";

const sized = (chars: number) => ({ head: "", body: "x".repeat(chars) }) as Snapshot;

Deno.test("residents are bounded by their number and their size (system.Y6)", () => {
  const residents = new Residents();
  const [first, second, full] = [{}, {}, sized(RESIDENT_CHARS_MAX)];
  assert.ok(residents.admits(first, full, 1) && residents.admits(first, full, 1));
  assert.ok(!residents.admits(second, full, 2));
  assert.ok(residents.admits({}, sized(100), RESIDENT_ACTORS_MAX));
  assert.ok(!residents.admits({}, sized(100), RESIDENT_ACTORS_MAX + 1));
  residents.left(first);
  assert.ok(residents.admits(second, full, 1));
});
