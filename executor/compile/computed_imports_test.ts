import assert from "node:assert/strict";
import { computedImports } from "./computed_imports.ts";

Deno.test("computedImports() lists what a computed name may stand for, but no packages", () => {
  const dir = Deno.makeTempDirSync();
  using _ = { [Symbol.dispose]: () => Deno.removeSync(dir, { recursive: true }) };
  for (const folder of ["jobs", "node_modules"]) {
    Deno.mkdirSync(`${dir}/${folder}`);
    for (const file of ["a.ts", "b.ts"]) Deno.writeTextFileSync(`${dir}/${folder}/${file}`, "");
  }
  const matchesOf = (code: string) =>
    computedImports(code, dir).matches.map((url) => url.split("/").slice(-2).join("/"));
  assert.deepEqual(matchesOf("import(`./${name}`)"), ["jobs/a.ts", "jobs/b.ts"]);
  assert.deepEqual(matchesOf('require("./jobs/a" + end)'), ["jobs/a.ts"]);
  assert.deepEqual(matchesOf('import("./jobs/a.ts"); import(`./later/${name}`)'), []);
  assert.equal(computedImports("import(`./${name}`)", dir).rest, "computed(`./${name}`)");
});
