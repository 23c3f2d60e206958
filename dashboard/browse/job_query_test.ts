import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { parseQuery } from "./job_query.js";

Deno.test("terms are read in any order, and other text stays as it was typed", async () => {
  const terms = ["state:failed", 'tag:"a: b"', "flow:x:1", "since:2h"];
  const read = { state: "failed", tag: "a: b", flowId: "x:1", since: "7200" };
  const text = fc.string({ unit: fc.constantFrom(...'a:" \\é$', '"state":', "http://") });
  await fc.assert(
    fc.property(fc.shuffledSubarray(terms, { minLength: 4 }), text, fc.nat(4), (all, text, at) => {
      const line = all.toSpliced(at, 0, text).join(" ");
      assert.deepEqual(parseQuery(line), { ...read, search: text.trim() });
    }),
    { seed: 19 },
  );
  assert.deepEqual(parseQuery('waiting:"sleep:a b"'), { waitingFor: "sleep:a b", search: "" });
  assert.deepEqual(parseQuery("text:state:CA to:2026-03-31"), {
    search: "state:CA",
    to: new Date(2026, 2, 31).toISOString(),
  });
});

Deno.test("a term that would be misread is refused", () => {
  const lines = ["state:CA", "tag:a tag:b", 'tag:"a b', "since:2", "to:2026-02-30", "from:me"];
  for (const line of [...lines, "waiting:approval"]) {
    assert.throws(() => parseQuery(line), SyntaxError, line);
  }
});
