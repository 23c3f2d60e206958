import assert from "node:assert/strict";
import { NO_PERMISSIONS } from "../catalog/permissions.ts";
import { describeEntry, handlerEntry } from "./entry.ts";

const SETTINGS = { commonJs: false, cache: "file:///cache/", variables: ["HOME"] };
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
  assert.match(text, /^import\{boot\}from "file:.*\/worker\/boot\.ts";boot\(\[/);
  assert.ok(text.includes(`["quo\\"te",()=>import("${url}")],["b",()=>import("file:///h/b.ts")]`));
  for (const needed of ['npm:\\"x\\"', "file:///h/c.cjs"]) {
    assert.ok(text.includes(`,()=>import("${needed}")`), needed);
  }
});

Deno.test("describeEntry() has an entry of its own", () => {
  const text = textOf(describeEntry(["file:///h/a.ts"], SETTINGS));
  assert.match(
    text,
    /describeFiles\(\[\["file:.*",\(\)=>import\("file:\/\/\/h\/a\.ts"\)\]\],\{.*"HOME".*\}\);/,
  );
});
