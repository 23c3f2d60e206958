import assert from "node:assert/strict";
import { isSameCode, joinCode, NO_CODE } from "./handler_code.ts";

const ONE = { texts: { a: "1", shared: "s" }, imports: ["npm:x"] };

Deno.test("isSameCode() compares texts, imports and projects", () => {
  assert.ok(isSameCode(ONE, structuredClone(ONE)));
  const others = [
    NO_CODE,
    { ...ONE, texts: { ...ONE.texts, a: "2" } },
    { ...ONE, texts: { ...ONE.texts, b: "1" } },
    { ...ONE, texts: { a: "1", b: "s" } },
    { ...ONE, imports: ["npm:y"] },
    { ...ONE, imports: ["npm:x", "npm:y"] },
    { ...ONE, project: { dir: "/a", options: [] } },
  ];
  for (const other of others) {
    assert.ok(!isSameCode(ONE, other), JSON.stringify(other));
    assert.ok(!isSameCode(other, ONE), JSON.stringify(other));
  }
  const [found, told] = [[], ["--node-modules-dir=manual"]]
    .map((options) => ({ ...ONE, project: { dir: "/a", options } }));
  assert.ok(found && told && !isSameCode(found, told));
});

Deno.test("joinCode() joins code that agrees on every file", () => {
  const other = { texts: { b: "2", shared: "s" }, imports: ["npm:x", "npm:y"] };
  assert.deepEqual(joinCode(ONE, other), {
    texts: { a: "1", b: "2", shared: "s" },
    imports: ["npm:x", "npm:y"],
  });
  assert.equal(joinCode(ONE, { texts: { shared: "changed" }, imports: [] }), undefined);
});
