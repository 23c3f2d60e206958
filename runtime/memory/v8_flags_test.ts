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

Deno.test("every task that runs a node in its own process has those flags", async () => {
  const read = (path: string) => Deno.readTextFile(new URL(`../../${path}`, import.meta.url));
  const tasks: Record<string, string> = JSON.parse(await read("deno.json")).tasks;
  for (const [name, command] of Object.entries(tasks)) {
    const program = command.split(" ").find((word) => word.endsWith(".ts"));
    if (program === undefined) continue;
    if (program === "main.ts" || (await read(program)).includes("runDevNode")) {
      assert.ok(command.includes(V8_FLAGS), name);
    }
  }
});
