import assert from "node:assert/strict";
import { namespaceKey } from "./jobs.ts";

Deno.test("namespaceKey() keeps keys of different queues from meeting, and leaves other names alone", () => {
  const idempotent = { kind: "idempotent", key: "k" } as const;
  const gate = { mode: "debounce", key: "k", delayMs: 1, maxMs: null } as never;
  assert.notDeepEqual(namespaceKey(idempotent, ["a"]), namespaceKey(idempotent, ["b"]));
  assert.deepEqual(namespaceKey(idempotent, ["b", "a", "b"]), namespaceKey(idempotent, ["a", "b"]));
  const gated = namespaceKey({ kind: "gated", gate }, ["a"]);
  assert.deepEqual(gated, { kind: "gated", gate: { ...gate as object, key: "a\0k" } });
  for (const other of [{ kind: "generated" }, { kind: "own", id: "x" }] as const) {
    assert.equal(namespaceKey(other, ["a"]), other);
  }
});
