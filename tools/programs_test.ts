import assert from "node:assert/strict";
import { isInstalled, NODE_PROGRAMS, PROGRAMS, skippedParts } from "./programs.ts";

Deno.test("skippedParts() names missing programs, the tests that are skipped, and how to install them", () => {
  assert.deepEqual(skippedParts(() => true), []);
  assert.deepEqual(skippedParts((name) => name !== "promtool", NODE_PROGRAMS), [
    "skipped without promtool: metrics and rules, read by Prometheus",
    "to run them on Debian: apt-get install prometheus",
  ]);
  assert.equal(skippedParts(() => false).length, PROGRAMS.length + 1);
});

Deno.test("isInstalled() looks for the program in every folder of the path", async () => {
  const folder = await Deno.makeTempDir();
  assert.equal(isInstalled("tool", `/nowhere:${folder}`), false);
  await Deno.writeTextFile(`${folder}/tool`, "");
  assert.equal(isInstalled("tool", `/nowhere:${folder}`), true);
  await Deno.remove(folder, { recursive: true });
});
