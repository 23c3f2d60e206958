import assert from "node:assert/strict";
import { V8_FLAGS } from "./v8_flags.ts";

const LAUNCHERS = [
  "bin/orrery.cjs",
  "deno.json",
  "deploy/container/orrery",
  "sdk/python-server/src/orrery_server/__main__.py",
];

Deno.test("every program that starts a node gives V8 the same flags", async () => {
  for (const path of LAUNCHERS) {
    const text = await Deno.readTextFile(new URL(`../../${path}`, import.meta.url));
    assert.deepEqual([...new Set(text.match(/--v8-flags=--expose-gc[^"\s]*/g))], [V8_FLAGS], path);
  }
});
