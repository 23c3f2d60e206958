import assert from "node:assert/strict";
import { shellWord } from "./shell_word.ts";

Deno.test("a text is one word of a shell, and is quoted only if it has to be", () => {
  assert.deepEqual(
    ["shop.mail", "user:7/a", "two words", "$(date)", "it's", ""].map(shellWord),
    ["shop.mail", "user:7/a", "'two words'", "'$(date)'", `'it'\\''s'`, "''"],
  );
});
