import assert from "node:assert/strict";
import * as dashboard from "../dashboard/parts/cut.js";
import { firstChars, lastChars, shorten, shortenWithLength } from "./cut.ts";

const TEXT = "a😀😀b";
const LIMITS = [0, 1, 2, 3, 4, 5, 6, 7];

Deno.test("a cut leaves out the character that it would split (text.C1)", () => {
  for (const cut of [{ firstChars, shorten }, dashboard]) {
    assert.deepEqual(
      LIMITS.map((max) => cut.firstChars(TEXT, max)),
      ["", "a", "a", "a😀", "a😀", "a😀😀", TEXT, TEXT],
    );
    assert.deepEqual(
      LIMITS.slice(1).map((max) => cut.shorten(TEXT, max)),
      ["…", "a…", "a…", "a😀…", "a😀…", TEXT, TEXT],
    );
  }
  assert.deepEqual(
    LIMITS.map((max) => lastChars(TEXT, max)),
    ["", "b", "b", "😀b", "😀b", "😀😀b", TEXT, TEXT],
  );
  assert.equal(firstChars(TEXT, 2.5), "a");
  assert.equal(firstChars(TEXT, -1), "");
});

Deno.test("shortenWithLength() says how long the text was", () => {
  assert.equal(shortenWithLength("abc", 3), "abc");
  assert.equal(shortenWithLength("😀".repeat(50), 28), "😀😀… [100 characters, cut]");
  assert.equal(shortenWithLength("x".repeat(101), 100).length, 100);
});
