/**
 * What runs under `tsx` runs unchanged in the handlers folder, without permissions.
 * @module
 */
import assert from "node:assert/strict";
import { allLoaded, withExecutor } from "../support/executor_harness.ts";
import { OTHER_FILES, ROWS, writeOrdinaryProject } from "../support/ordinary_project.ts";

Deno.test("an ordinary project loads unchanged", async (test) => {
  const dir = await Deno.makeTempDir({ prefix: "orrery ordinary " });
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(dir, { recursive: true }) };
  writeOrdinaryProject(dir);
  await withExecutor({ handlersDir: `${dir}/apps` }, async ({ executor, problems, run }) => {
    const resultOf = async (name: string) => {
      const outcome = await run(name, null);
      return outcome.kind === "ok" ? JSON.parse(outcome.result) : outcome;
    };
    await test.step("every file is a handler, except the tests", () => {
      assert.deepEqual(problems, []);
    });
    await test.step("imports and compiler options work as under tsx", async () => {
      const expected: Record<string, unknown> = {};
      for (const [type, rows] of Object.entries(ROWS)) {
        for (const [name, [, , value]] of Object.entries(rows)) expected[`${type}.${name}`] = value;
      }
      for (const [name = ""] of Object.keys(OTHER_FILES).map((file) => file.split("."))) {
        expected[name] = name;
      }
      const results: Record<string, unknown> = {};
      for (const name in expected) results[name] = await resultOf(name);
      assert.deepEqual(results, expected);
    });
    await test.step("a reload follows an extended tsconfig and a workspace package", async () => {
      for (const name of ["commonjs", "module"]) {
        for await (const { name: file } of Deno.readDir(`${dir}/apps/${name}/handlers`)) {
          const isKept = name === "commonjs" && /^(bare-field|built-workspace)/.test(file);
          if (!isKept) await Deno.remove(`${dir}/apps/${name}/handlers/${file}`);
        }
      }
      await Deno.writeTextFile(
        `${dir}/tsconfig.base.json`,
        '{"compilerOptions": {"target": "ES2022"}}',
      );
      await Deno.writeTextFile(`${dir}/packages/money/dist/cents.js`, "exports.cents = () => 0;");
      assert.deepEqual((await allLoaded(executor)).problems, []);
      assert.equal(await resultOf("commonjs.bare-field"), null);
      assert.equal(await resultOf("commonjs.built-workspace"), 0);
    });
  });
});
