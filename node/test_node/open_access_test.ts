import assert from "node:assert/strict";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { createTestNode } from "../../testing.ts";

Deno.test("a test node says once that it ignores keys, and works without one", async () => {
  const keys = [{ name: "support", sha256: hashOfKey("support"), scopes: ["observe"] }];
  const { warn } = console;
  const lines: string[] = [];
  console.warn = (line) => lines.push(line);
  try {
    createTestNode({ config: { security: { keys: [] } } });
    assert.equal(lines.length, 0);
    for (const _ of [1, 2]) {
      const { client } = createTestNode({ config: { security: { keys } } });
      assert.equal(await (await client.submit("echo", 7)).result(), 7);
    }
  } finally {
    console.warn = warn;
  }
  assert.equal(lines.length, 1);
  assert.match(lines[0]!, /ignores security\.keys.*start a real node/);
});
