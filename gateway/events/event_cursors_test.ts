import assert from "node:assert/strict";
import { encryptedCursors, PLAIN_CURSORS } from "./event_cursors.ts";

Deno.test("places read back as the numbers that they are", () => {
  for (const places of [PLAIN_CURSORS, encryptedCursors()]) {
    for (const sequence of [0, 1, 4_294_967_296, 999_999_999_999_999]) {
      assert.equal(places.read(places.write(sequence)), sequence);
    }
  }
});

Deno.test("encryptedCursors() takes neither numbers nor another process's places (events.P1)", () => {
  const [places, others] = [encryptedCursors(), encryptedCursors()];
  for (const text of ["5", "", "x".repeat(22), others.write(5)]) {
    assert.equal(places.read(text), undefined, text);
  }
  assert.match(places.write(5), /^[A-Za-z0-9_-]{22}$/);
  assert.notEqual(places.write(5), others.write(5));
});
