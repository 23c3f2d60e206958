/**
 * Runs the test node's own tests in Node.js, against an installed package instead of the source.
 * @module
 */
import assert from "node:assert/strict";
import { globSync } from "node:fs";
import type { esbuild } from "../../tools/bundle/deps.ts";
import { bundle } from "../../tools/sdk/bundle.ts";

const TESTS = "node/test_node/*_test.ts";
/** These look inside the node, which a package doesn't allow. */
const OF_INTERNALS = ["node/test_node/blocked_jobs_test.ts"];

/** The package `name` is installed in `dir`. `node` runs Node.js there, and rejects if that fails. */
export async function checkTestNode({ dir, name, node }: {
  readonly dir: string;
  readonly name: string;
  readonly node: (...args: string[]) => Promise<string>;
}): Promise<void> {
  const files = globSync(TESTS).filter((file) => !OF_INTERNALS.includes(file));
  const setup: esbuild.Plugin["setup"] = (build) =>
    build.onResolve({ filter: /^\.\.\/\.\.\/(mod|testing)\.ts$/ }, ({ path }) => (
      { path: path.endsWith("mod.ts") ? name : `${name}/testing`, external: true }
    ));
  const { metafile } = await bundle({
    stdin: {
      contents: files.map((file) => `import "./${file}";`).join("\n"),
      resolveDir: Deno.cwd(),
    },
    outfile: `${dir}/own_checks.mjs`,
    format: "esm",
    banner: { js: 'import { test as nodeTest } from "node:test";' },
    define: { "Deno.test": "nodeTest" },
    plugins: [{ name: "installed package", setup }],
    metafile: true,
  });
  assert.ok(
    !("node/test_node/test_node.ts" in metafile!.inputs),
    "a test imports the node's source: use testing.ts, or add it to OF_INTERNALS",
  );
  const report = await node("--test-reporter=tap", "own_checks.mjs");
  assert.ok(Number(/^# pass (\d+)/m.exec(report)?.[1]) > files.length, report);
}
