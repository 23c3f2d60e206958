/**
 * A reload gives the new code to every handler that uses a changed file, however the file is loaded.
 * @module
 */
import assert from "node:assert/strict";
import { allLoaded, withExecutor } from "../support/executor_harness.ts";

const REQUIRE =
  'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);';

/** One way to reach a value: a handler's first lines and expression, and the files behind it, with `V` for the value. */
interface Way {
  readonly top?: string;
  readonly value: string;
  readonly files: Readonly<Record<string, string>>;
}

const COMMON_JS = {
  "_shared.cjs": 'exports.value = require("./_deep.cjs").value;',
  "_deep.cjs": "exports.value = V;",
};
const MODULES = {
  "_shared.ts": 'export { value } from "./_deep.ts";',
  "_deep.ts": "export const value = V;",
};
const WAYS: Readonly<Record<string, Way>> = {
  "require": {
    top: `${REQUIRE} const { value } = require("./_shared.cjs");`,
    value: "value",
    files: COMMON_JS,
  },
  "require-js": {
    top: `${REQUIRE} const { value } = require("./_shared.js");`,
    value: "value",
    files: {
      "_shared.js": 'exports.value = require("./_deep").value;',
      "_deep.js": "exports.value = V;",
    },
  },
  "require-json": {
    top: `${REQUIRE} const { value } = require("./_data.json");`,
    value: "value",
    files: { "_data.json": '{"value": V}' },
  },
  "require-in-run": { top: REQUIRE, value: 'require("./_shared.cjs").value', files: COMMON_JS },
  "require-elsewhere": {
    top: `import { createRequire } from "node:module";
      const { value } = createRequire(new URL("./package.json", import.meta.url))("./_shared.cjs");`,
    value: "value",
    files: COMMON_JS,
  },
  "import-cjs": {
    top: 'import shared from "./_shared.cjs";',
    value: "shared.value",
    files: COMMON_JS,
  },
  "import-json": {
    top: 'import data from "./_data.json" with { type: "json" };',
    value: "data.value",
    files: { "_data.json": '{"value": V}' },
  },
  "import-in-run": { value: '(await import("./_shared.ts")).value', files: MODULES },
  "computed-import": {
    top: 'const file = "shared";',
    value: "(await import(`./_${file}.ts`)).value",
    files: MODULES,
  },
};

Deno.test("a reload gives every handler the new code of a shared file", async () => {
  const dir = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(dir, { recursive: true }) };
  const names: string[] = [];
  for (const [way, { top = "", value, files }] of Object.entries(WAYS)) {
    await Deno.mkdir(`${dir}/${way}`);
    for (const [file, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${dir}/${way}/${file}`, text.replace("V", "1"));
    }
    for (const handler of ["worker-a", "worker-b", "inline-a", "inline-b"]) {
      const name = `${way}.${handler}`;
      const fields = `name: "${name}", isolation: "${handler.slice(0, -2)}"`;
      await Deno.writeTextFile(
        `${dir}/${way}/${handler}.ts`,
        `${top}\nexport default { ${fields}, permissions: { read: true }, run: async () => ${value} };`,
      );
      names.push(name);
    }
  }
  // It keeps its sandbox, and so its count.
  await Deno.writeTextFile(`${dir}/_count.cjs`, "exports.runs = 0;");
  const counter = `${REQUIRE} const count = require("./_count.cjs");
    export default { name: "unchanged", permissions: { read: true }, run: () => ++count.runs };`;
  await Deno.writeTextFile(`${dir}/unchanged.ts`, counter);
  await withExecutor({ handlersDir: dir }, async ({ run, executor, problems }) => {
    assert.deepEqual(problems, []);
    const expectAll = async (value: string) => {
      const wrong: string[] = [];
      for (const name of [...names, "unchanged"]) {
        const outcome = await run(name, null);
        if (outcome.kind !== "ok" || outcome.result !== value) {
          wrong.push(`${name}: ${JSON.stringify(outcome).slice(0, 200)}`);
        }
      }
      assert.deepEqual(wrong, []);
    };
    await expectAll("1");
    for (const [way, { files }] of Object.entries(WAYS)) {
      for (const [file, text] of Object.entries(files).filter(([, text]) => text.includes("V"))) {
        await Deno.writeTextFile(`${dir}/${way}/${file}`, text.replace("V", "2"));
      }
    }
    assert.deepEqual((await allLoaded(executor)).problems, []);
    await expectAll("2");
  });
});
