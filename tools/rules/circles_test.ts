import assert from "node:assert/strict";
import { checkCircles } from "./circles.ts";
import { factsOf } from "./facts.ts";

const problems = (files: Record<string, string>) =>
  checkCircles(Object.entries(files).map(([path, text]) => factsOf({ path, text })))
    .map(({ path, problem }) => `${path}: ${problem}`);

Deno.test("checkCircles() finds files that import each other, also by others and when needed", () => {
  assert.deepEqual(
    problems({
      "main.ts": `import "./a/a.ts";`,
      "a/a.ts": `import { b } from "../b.ts";`,
      "b.ts": `export * from "./c.ts";`,
      "c.ts": `const a = await import("./a/a.ts");`,
      "self.ts": `import { type A, b } from "./self.ts";`,
    }),
    [
      "a/a.ts: imports itself: a/a.ts → b.ts → c.ts → a/a.ts",
      "self.ts: imports itself: self.ts → self.ts",
    ],
  );
});

Deno.test("checkCircles() counts imports of types", () => {
  assert.deepEqual(
    problems({
      "a.ts": `import { b } from "./b.ts";`,
      "b.ts": `import type { A } from "./a.ts";`,
    }),
    ["a.ts: imports itself: a.ts → b.ts → a.ts"],
  );
});

Deno.test("checkCircles() passes over files that several import", () => {
  assert.deepEqual(
    problems({
      "a.ts": `import { b } from "./b.ts";\nimport { c } from "./c.ts";`,
      "b.ts": `import type { C } from "./c.ts";`,
      "c.ts": ``,
    }),
    [],
  );
});
