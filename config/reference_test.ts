import assert from "node:assert/strict";
import sample from "../cluster.json" with { type: "json" };
import { fieldReferences, referenceSections } from "./reference.ts";

Deno.test("fieldReferences() documents every field of the sample", () => {
  const documented = new Set(fieldReferences().map((field) => field.path));
  const paths: string[] = [];
  const walk = (value: unknown, path: string) => {
    const leaf = typeof value !== "object" || value === null || Array.isArray(value) ||
      documented.has(path);
    if (leaf) return void paths.push(path);
    for (const [name, inner] of Object.entries(value as object)) {
      walk(inner, path === "" ? name : `${path}.${name === "default" ? "*" : name}`);
    }
  };
  const { $schema: _, ...fields } = sample;
  walk(fields, "");
  assert.ok(paths.length > 25);
  for (const path of paths) assert.ok(documented.has(path), path);
});

Deno.test("fieldReferences() gives type, default, unit and relation", () => {
  const field = fieldReferences().find((one) => one.path === "executors.heapMiB");
  assert.deepEqual(field, {
    path: "executors.heapMiB",
    type: "integer, 64 to 65536",
    fallback: "`512`",
    unit: "MiB",
    about: "Memory limit per sandbox. An attempt that needs more fails.",
  });
});

Deno.test("referenceSections() lists each field once, under the heading of its section", () => {
  const page = referenceSections();
  const listed = page.match(/(?<=^\| `)[^`]+/gm)!;
  assert.deepEqual(listed.sort(), fieldReferences().map(({ path }) => path).sort());
  const section = page.split("\n### ").find((text) => text.includes("| `shards` |"));
  assert.match(section!, /^Store and shards\n\n\| Field /);
});

Deno.test("the reference leaves out the fields that only programs of 0.10.0 have", () => {
  const listed = new Set(fieldReferences().map(({ path }) => path));
  const old = ["defaults", "handlers.strict", "handlers.dropLateResults"];
  assert.deepEqual(old.filter((path) => listed.has(path)), []);
});
