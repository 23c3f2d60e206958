import assert from "node:assert/strict";
import type { ModuleHandler } from "./catalog.ts";
import { grantsOf } from "./permissions.ts";
import { placeHandlers, type Placement, PROFILES_MAX } from "./profiles.ts";

/** A handler with the text of its file, and of one that it shares with others. */
function handler(name: string, { text = "1", shared = "s", net = false } = {}): ModuleHandler {
  const url = `file:///h/${name}.ts`;
  return {
    info: { name, kind: "module", isolation: "worker", timeoutMs: null, file: `${name}.ts` },
    url,
    code: { texts: { [url]: text, "file:///h/shared.ts": shared }, imports: [] },
    permissions: grantsOf({ net }),
    reduced: [],
  };
}

/** Places handlers one change after another. */
function places() {
  let id = 0;
  let before: Placement = new Map();
  return (handlers: readonly ModuleHandler[], fresh = false) => {
    before = placeHandlers(handlers, { before, fresh, nextId: () => String(++id) });
    return Object.fromEntries(Array.from(before, ([name, { profile }]) => [name, profile.id]));
  };
}

Deno.test("placeHandlers() lets handlers with equal permissions share sandboxes (executor.O1)", () => {
  const place = places();
  assert.deepEqual(place([handler("a"), handler("b"), handler("c", { net: true })]), {
    a: "1",
    b: "1",
    c: "2",
  });
});

Deno.test("placeHandlers() moves changed handlers, and no others (executor.O2)", () => {
  const place = places();
  const [a, b] = [handler("a"), handler("b")];
  place([a, b]);
  assert.deepEqual(place([a, handler("b", { text: "2" }), handler("c")]), {
    a: "1",
    b: "2",
    c: "2",
  });
  assert.deepEqual(place([a]), { a: "1" });
  assert.deepEqual(place([a, b], true), { a: "3", b: "3" });
});

Deno.test("placeHandlers() separates handlers that were read with different texts of one file (executor.O1)", () => {
  const place = places();
  const placed = place([handler("a"), handler("b", { shared: "changed" }), handler("c")]);
  assert.deepEqual(placed, { a: "1", b: "2", c: "1" });
});

Deno.test("placeHandlers() joins handlers that would have too many sandboxes of their own (executor.O2)", () => {
  const place = places();
  const all = Array.from({ length: PROFILES_MAX }, (_, at) => handler(`h${at}`));
  for (let count = 1; count <= all.length; count++) place(all.slice(0, count));
  assert.equal(new Set(Object.values(place(all))).size, PROFILES_MAX);
  const placed = place([...all, handler("one-more")]);
  assert.equal(new Set(Object.values(placed)).size, 1);
});
