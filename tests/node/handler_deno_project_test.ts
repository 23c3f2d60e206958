/**
 * Handlers in a project with a `deno.json` mean what they mean to Deno. Each of these files also loads when it is
 * compiled as by `tsx`, and then gives another result.
 * @module
 */
import assert from "node:assert/strict";
import { withExecutor } from "../support/executor_harness.ts";

const CONFIG = {
  imports: { "./_db.ts": "./_lib/db.ts", "@/": "./_lib/", "tags/jsx-runtime": "./_lib/tags.ts" },
  compilerOptions: { jsx: "react-jsx", jsxImportSource: "tags", experimentalDecorators: true },
};

const MODULES: Readonly<Record<string, string>> = {
  "deno.json": JSON.stringify(CONFIG),
  "_db.ts": 'export const db = "unmapped";',
  "_lib/db.ts": 'export const db = "mapped";',
  "_lib/cache.ts": "export const cache = new Map();",
  "_lib/tags.ts": "export const jsx = (tag: string) => `<${tag}>`;",
};

/** A handler's file, its top level, the expression that it returns, and the result. */
const CASES: readonly (readonly [file: string, top: string, returns: string, result: unknown])[] = [
  ["remapped.ts", 'import { db } from "./_db.ts";', "db", "mapped"],
  [
    "aliased.ts",
    'import { cache } from "@/cache.ts"; import { cache as same } from "./_lib/cache.ts";',
    "cache === same",
    true,
  ],
  ["markup.tsx", "", "<p />", "<p>"],
  [
    "decorated.ts",
    "let key; const note = (_, second) => { key = second; }; class Shop { @note open() {} }",
    "key",
    "open",
  ],
  ["format.ts", 'import "node:path";', "typeof require", "undefined"],
];

Deno.test("the import map and the compiler options of deno.json apply to handlers", async () => {
  const dir = await Deno.makeTempDir({ prefix: "orrery-deno-project-" });
  try {
    await Deno.mkdir(`${dir}/_lib`);
    for (const [path, text] of Object.entries(MODULES)) {
      await Deno.writeTextFile(`${dir}/${path}`, text);
    }
    for (const [file, top, returns] of CASES) {
      const text = `${top}\nexport default { name: "${file}", run: () => ${returns} };`;
      await Deno.writeTextFile(`${dir}/${file}`, text);
    }
    await withExecutor({ handlersDir: dir }, async ({ run }) => {
      for (const [file, , , result] of CASES) {
        assert.deepEqual(
          await run(file, null),
          { kind: "ok", result: JSON.stringify(result) },
          file,
        );
      }
    });
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
