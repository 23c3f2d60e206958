/**
 * Handlers with the packages of their own projects, however these were installed.
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { withExecutor } from "../support/executor_harness.ts";

const ORRERY = fileURLToPath(new URL("../../", import.meta.url));

/** Files by their paths. A package `greet` returns the name of its installer. */
const greet = (folder: string, by: string) => ({
  [`${folder}/greet/package.json`]: '{"name": "greet", "version": "1.0.0"}',
  [`${folder}/greet/index.js`]:
    `const data = require("./data.json"); exports.greet = () => data.by + require("fs").readFileSync(__dirname + "/mark.txt", "utf8");`,
  [`${folder}/greet/data.json`]: `{"by": "${by}"}`,
  [`${folder}/greet/mark.txt`]: "!",
});
const handler = (name: string) =>
  `import { defineJob } from "orrery";
   import { greet } from "greet";
   import { part } from "./_part.ts";
   export default defineJob({ name: "${name}", run: () => greet() + part });`;
const PART = "export const part: string = '';";

const FILES: Readonly<Record<string, string>> = {
  // `npm init` declares every file as CommonJS by default.
  "npm/package.json": '{"type": "commonjs", "dependencies": {"greet": "1.0.0"}}',
  "npm/tsconfig.json": '{"compilerOptions": {"paths": {"@/*": ["./src/*"]}}}',
  ...greet("npm/node_modules", "npm"),
  "npm/handlers/npm.ts": handler("npm"),
  "npm/handlers/_part.ts": PART,
  "npm/handlers/com mon.js":
    'const { greet } = require("greet"); module.exports = { name: "common", run: () => greet() };',
  // Trusted, but this process does not have its packages.
  "npm/handlers/trusted.ts": `import { greet } from "greet";
     export default { name: "trusted", isolation: "inline", run: () => greet() };`,
  "pnpm/package.json": '{"dependencies": {"greet": "1.0.0"}}',
  ...greet("pnpm/node_modules/.pnpm/greet@1.0.0/node_modules", "pnpm"),
  "pnpm/pnpm.ts": handler("pnpm"),
  "pnpm/_part.ts": PART,
  "deno/deno.jsonc": '{ // with a comment\n "imports": {"greet": "./_lib/greet.ts"} }',
  "deno/_lib/greet.ts": 'export const greet = () => "deno!";',
  "deno/handlers/deno.ts": handler("deno"),
  "deno/handlers/_part.ts": PART,
  ...greet("unnamed/node_modules", "nobody"),
  "unnamed/unnamed.ts": handler("unnamed"),
  "unnamed/_part.ts": PART,
  "none/none.ts": `import { defineJob } from "orrery";
    import { trace } from "@opentelemetry/api";
    export default defineJob({ name: "none", run: () => typeof trace });`,
};
/** Files that can't be used where `npm init` declared all as CommonJS, and their problems. */
const BROKEN: readonly (readonly [file: string, text: string, problem: string])[] = [
  [
    "broken.js",
    'export default { name: "broken", run: () => 1 x };',
    "syntax error: Expected ',', got 'x' (npm/handlers/broken.js, line 1, column 47)",
  ],
  [
    "lacking.ts",
    'import { x } from "./_nothere.ts"; export default { name: "lacking", run: () => x };',
    "it imports npm/handlers/_nothere.ts, which does not exist (npm/handlers/lacking.ts, line 1, column 19)",
  ],
  [
    "misspelled.ts",
    'import { part } from "./_part";\nimport { x } from "@/nothere"; export default { name: "x", run: () => x + part };',
    "it imports @/nothere, which does not exist (npm/handlers/misspelled.ts, line 2, column 19)",
  ],
];
const RESULTS: Readonly<Record<string, string>> = {
  npm: "npm!",
  common: "npm!",
  trusted: "npm!",
  pnpm: "pnpm!",
  deno: "deno!",
  unnamed: "nobody!",
  none: "object",
};

/**
 * Orrery's own files and packages. Other programs may change files in this checkout, and Deno keeps its own files
 * beside the packages while it waits for a lock.
 */
function ownFiles(): string[] {
  const packages = ["node_modules", "node_modules/.deno"].flatMap((folder) =>
    Array.from(Deno.readDirSync(ORRERY + folder))
      .filter(({ isFile }) => !isFile)
      .map(({ name }) => `${folder}/${name}`)
  );
  const texts = ["deno.json", "deno.lock"].map((name) => Deno.readTextFileSync(ORRERY + name));
  return [...texts, ...packages.sort()];
}

Deno.test("handlers import the packages of their project, and Orrery's own stay unchanged", async () => {
  const dir = await Deno.makeTempDir({ prefix: "orrery-projects-" });
  const own = ownFiles();
  try {
    const broken = BROKEN.map(([file, text]) => [`npm/handlers/${file}`, text] as const);
    for (const [path, text] of [...Object.entries(FILES), ...broken]) {
      await Deno.mkdir(`${dir}/${path.slice(0, path.lastIndexOf("/"))}`, { recursive: true });
      await Deno.writeTextFile(`${dir}/${path}`, text);
    }
    await Deno.symlink(".pnpm/greet@1.0.0/node_modules/greet", `${dir}/pnpm/node_modules/greet`);
    await withExecutor({ handlersDir: dir, sandboxes: 1 }, async ({ executor, run }) => {
      assert.deepEqual(
        executor.status().problems.map(({ file, problem }) => [file, problem]),
        BROKEN.map(([file, , problem]) => [`npm/handlers/${file}`, problem]),
      );
      for (const [name, result] of Object.entries(RESULTS)) {
        assert.deepEqual(
          await run(name, null),
          { kind: "ok", result: JSON.stringify(result) },
          name,
        );
      }
    });
    assert.deepEqual(ownFiles(), own);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});

const DECLARING: Readonly<Record<string, string>> = {
  // A literal declaration is found before the file runs.
  "written.ts": `const atLoad = [process.env.SHOP_KEY, Deno.env.get("SHOP_KEY")];
    export default {
      name: "written",
      permissions: { env: ["SHOP_KEY"] },
      run() {
        process.env.SHOP_MODE = "test";
        const { ORRERY_SECRET, SHOP_NAME, SHOP_MODE } = process.env;
        return { atLoad, ORRERY_SECRET, SHOP_NAME, SHOP_MODE, names: Object.keys(process.env) };
      },
    };`,
  // A computed one is known after the file has run.
  "computed.ts": `const permissions = { env: ["SHOP_KEY"] };
    let atLoad = "refused";
    try { atLoad = Deno.env.get("SHOP_KEY"); } catch {}
    export default { name: "computed", permissions, run: () => atLoad };`,
  // It declares other permissions each time it runs.
  "changing.ts": `const read = ["/tmp/" + crypto.randomUUID()];
    export default { name: "changing", permissions: { read }, run: () => "ran" };`,
  "undeclared.ts": `Deno.env.get("SHOP_KEY"); export default { name: "undeclared", run() {} };`,
};

Deno.test("a file's top level has the permissions that its handler declares; process.env has nothing else", async () => {
  const dir = await Deno.makeTempDir({ prefix: "orrery-declaring-" });
  const variables = { SHOP_KEY: "7", SHOP_NAME: "Ann's", ORRERY_SECRET: "s" };
  for (const [name, value] of Object.entries(variables)) Deno.env.set(name, value);
  try {
    for (const [file, text] of Object.entries(DECLARING)) {
      await Deno.writeTextFile(`${dir}/${file}`, text);
    }
    await withExecutor({ handlersDir: dir, sandboxes: 1 }, async ({ executor, run }) => {
      const [problem, ...more] = executor.status().problems;
      assert.deepEqual([problem?.file, more], ["undeclared.ts", []]);
      assert.match(problem?.problem ?? "", /`env`.*`permissions`/);
      const told = await run("written", null);
      assert.deepEqual(told.kind === "ok" && JSON.parse(told.result), {
        atLoad: ["7", "7"],
        SHOP_MODE: "test",
        names: ["SHOP_KEY", "SHOP_MODE"],
      });
      assert.deepEqual(await run("computed", null), { kind: "ok", result: '"7"' });
      assert.deepEqual(await run("changing", null), { kind: "ok", result: '"ran"' });
    });
  } finally {
    for (const name of Object.keys(variables)) Deno.env.delete(name);
    await Deno.remove(dir, { recursive: true });
  }
});
