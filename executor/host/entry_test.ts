import assert from "node:assert/strict";
import { NO_PERMISSIONS } from "../catalog/permissions.ts";
import { describeEntry, handlerEntry } from "./entry.ts";

const textOf = (url: string) => decodeURIComponent(url.replace("data:text/javascript,", ""));

Deno.test("handlerEntry() names each file, and each module that Deno has to load, in separate imports", () => {
  const url = "file:///h/a%22%27%3B.ts";
  const profile = {
    id: "p",
    permissions: NO_PERMISSIONS,
    modules: [{ name: 'quo"te', url }, { name: "b", url: "file:///h/b.ts" }],
    code: { texts: { [url]: "export default 1" }, imports: ['npm:"x"', "file:///h/c.cjs"] },
  };
  const text = textOf(handlerEntry(profile));
  assert.match(text, /^import\{boot\}from "file:.*\/sandbox\/boot\.ts";boot\(\[/);
  const b = '"file:///h/b.ts"';
  assert.ok(text.includes(`["${url}",()=>import("${url}")],[${b},()=>import(${b})]`));
  for (const needed of ['npm:\\"x\\"', "file:///h/c.cjs"]) {
    assert.ok(text.includes(`,()=>import("${needed}")`), needed);
  }
});

Deno.test("describeEntry() names the packages of compiled files, but not the files", () => {
  const module = (
    needs: string[],
  ) => ({ format: "module", links: {}, needs, missing: {} } as const);
  const compiled = { "file:///h/b.ts": module(["npm:b"]), "file:///h/c.ts": module(["npm:c"]) };
  const code = { texts: {}, compiled, imports: ["npm:b", "npm:c"] };
  const text = textOf(describeEntry(["file:///h/a.ts", "file:///h/b.ts"], code));
  assert.ok(text.includes('[["file:///h/a.ts",()=>import("file:///h/a.ts")],["file:///h/b.ts",]]'));
  assert.deepEqual(text.match(/npm:\w/g), ["npm:b"]);
});
