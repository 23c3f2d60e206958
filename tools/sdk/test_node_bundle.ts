/**
 * TestNodeBundle: the test node of `orrery/testing` as one file with all its packages, for `orrery-sdk`.
 *
 * Intuition: applications install that package for production, so their tests should add no dependency to it. The
 * node's part is CommonJS, which both kinds of modules can load; only the small entry exists twice.
 * @module
 */
import type { esbuild } from "../bundle/deps.ts";
import { licensesIn } from "../bundle/licenses.ts";
import { COMPACT, SMALL_ZOD } from "../bundle/packages.ts";
import { bundle } from "./bundle.ts";
import { ENTRIES, NODE_IN_COMMON_JS } from "./entries.ts";

const NODE = "node/test_node/test_node.ts";
const NODE_FILE = "test_node.cjs";

/** A node loads these when they are first needed. They would be two fifths of the file. */
const LEFT_OUT: esbuild.Plugin = {
  name: "left out",
  setup: (build) =>
    build.onLoad(
      { filter: /[\\/](graphql[\\/](deps|engine)|alert[\\/]delivery[\\/]deps)\.ts$/ },
      () => ({
        contents:
          'throw new Error("the test node of orrery-sdk has no GraphQL and sends no e-mail");',
      }),
    ),
};

/** Writes the node and the two entries below `folder`, which has the client already. */
export async function writeTestNode(folder: string): Promise<void> {
  const { metafile } = await bundle({
    ...NODE_IN_COMMON_JS,
    ...COMPACT,
    entryPoints: [NODE],
    outfile: `${folder}/${NODE_FILE}`,
    format: "cjs",
    plugins: [LEFT_OUT, SMALL_ZOD],
    metafile: true,
  });
  Deno.writeTextFileSync(`${folder}/test_node.LICENSES.txt`, licensesIn(metafile!));
  for (const [format, below, up] of [["esm", "", "."], ["cjs", "/cjs", ".."]] as const) {
    // It uses the package's client, so that `instanceof` works for its errors.
    const outside = new Map([
      [`./${NODE}`, `${up}/${NODE_FILE}`],
      [`./${ENTRIES.client}`, `./${ENTRIES.client.replace(/ts$/, "js")}`],
    ]);
    const setup: esbuild.Plugin["setup"] = (build) =>
      build.onResolve(
        { filter: /^\.\/(node|sdk)\// },
        ({ path }) => outside.has(path) ? { path: outside.get(path)!, external: true } : undefined,
      );
    await bundle({
      entryPoints: [ENTRIES.testing],
      outdir: folder + below,
      format,
      plugins: [{ name: "shared files", setup }],
    });
  }
}
