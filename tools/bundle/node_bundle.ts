/**
 * NodeBundle: `main.ts` and what it imports, in a few files, for the nodes of one run of the tests.
 *
 * Intuition: the tests start some 200 nodes, and each would spend much of its life on loading 700 modules. Only the
 * main thread is bundled: `import.meta` stays that of each source file, so hosts, workers and the dashboard come from
 * the source.
 * @module
 */
import { rmSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { esbuild } from "./deps.ts";

/** Packages that nodes load at their start. The others are loaded as usual, when needed. */
const BUNDLED = [
  "@logtape/logtape",
  "@opentelemetry/api",
  "comlink",
  "croner",
  "hono",
  "ioredis",
  "msgpackr",
  "zod",
];
/** For packages in CommonJS. */
const REQUIRE = "const require = (name) => process.getBuiltinModule(name);";

const SOURCE_FILES: esbuild.Plugin = {
  name: "source files",
  setup: (build) =>
    build.onLoad({ filter: /\.ts$/ }, ({ path }) => ({
      loader: "ts",
      contents: Deno.readTextFileSync(path)
        .replace(/(?<=[ (])import\.meta\.url/g, () => JSON.stringify(pathToFileURL(path)))
        .replaceAll("import.meta.dirname", () => JSON.stringify(dirname(path)))
        .replaceAll(' with { type: "text" }', ""),
    })),
};

/** Writes the bundle of the source at `root` to `folder`, in place of what is there; returns the path of its main module. */
export async function bundleNode(folder: string, root = Deno.cwd()): Promise<string> {
  const { imports } = JSON.parse(Deno.readTextFileSync(resolve(root, "deno.json")));
  rmSync(folder, { recursive: true, force: true });
  try {
    await esbuild.build({
      absWorkingDir: root,
      entryPoints: ["main.ts"],
      outdir: folder,
      outExtension: { ".js": ".mjs" },
      bundle: true,
      splitting: true,
      format: "esm",
      platform: "node",
      conditions: ["deno"],
      external: Object.keys(imports).filter((name) => !BUNDLED.includes(name)),
      loader: { ".lua": "text", ".sql": "text" },
      banner: { js: REQUIRE },
      plugins: [SOURCE_FILES],
    });
  } finally {
    await esbuild.stop();
  }
  return resolve(folder, "main.mjs");
}
