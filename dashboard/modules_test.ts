/** The dashboard's modules, which nothing compiles, held against their own types. */
import assert from "node:assert/strict";
import { checkProject } from "../tools/compiler/type_check.ts";

Deno.test("the dashboard's modules are what their JSDoc says, as browsers see it", async () => {
  const { passed, detail } = await checkProject({
    compilerOptions: {
      allowJs: true,
      checkJs: true,
      types: [],
      lib: ["esnext", "dom"],
      strict: true,
      noImplicitAny: false,
      useUnknownInCatchVariables: false,
      target: "esnext",
      module: "esnext",
      moduleResolution: "bundler",
    },
    files: [`${import.meta.dirname}/app.js`],
  });
  assert.ok(passed, detail);
});
