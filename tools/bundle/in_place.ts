/**
 * InPlace: replaces a module of the built program with a bundle of it and its imports.
 *
 * Intuition: a short program spends most of its life on finding and reading its modules. What it imports only on demand
 * stays in files of its own, beside the bundle.
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";
import { esbuild } from "./deps.ts";
import { licensesIn } from "./licenses.ts";
import { COMPACT, onlyPackages, SMALL_ZOD } from "./packages.ts";

export interface InPlaceOptions {
  /** The packages that go into the bundle. All others stay dependencies. */
  readonly packages: readonly string[];
  /** Modules that a program may load beside the bundle. They and their imports stay outside, so they exist once. */
  readonly beside?: readonly string[];
}

const FOR_NODE = { bundle: true, format: "esm", platform: "node", metafile: true } as const;

/** The path by which a module in `folder` imports `file`. */
function pathFrom(folder: string, file: string): string {
  return `./${relative(folder, file).replaceAll("\\", "/")}`;
}

/** `entries` and the program's files that they import, as absolute paths. */
async function filesOf(entries: readonly string[]): Promise<Set<string>> {
  const { metafile } = await esbuild.build({
    ...FOR_NODE,
    absWorkingDir: Deno.cwd(),
    entryPoints: entries.map((entry) => resolve(entry)),
    packages: "external",
    outdir: ".",
    write: false,
    allowOverwrite: true,
  });
  return new Set(Object.keys(metafile.inputs).map((file) => resolve(file)));
}

/** Imports the files `outside` from where they are. */
function sharedFiles(folder: string, outside: ReadonlySet<string>): esbuild.Plugin {
  return {
    name: "shared files",
    setup: (build) =>
      build.onResolve({ filter: /^\./ }, ({ path, resolveDir }) => {
        const file = resolve(resolveDir, path);
        return outside.has(file) ? { path: pathFrom(folder, file), external: true } : undefined;
      }),
  };
}

/** Each module keeps its own URL, by which it finds other files. */
function ownUrls(folder: string): esbuild.Plugin {
  return {
    name: "own URLs",
    setup: (build) =>
      build.onLoad({ filter: /\.js$/ }, ({ path }) => {
        const text = readFileSync(path, "utf8");
        if (!text.includes("import.meta.url")) return undefined;
        const url = `new URL(${JSON.stringify(pathFrom(folder, path))}, import.meta.url).href`;
        return { contents: text.replaceAll("import.meta.url", () => url) };
      }),
  };
}

/** Bundles the file `entry`, and writes the licenses of its packages beside it. */
export async function bundleInPlace(
  entry: string,
  { packages, beside = [] }: InPlaceOptions,
): Promise<void> {
  const [folder, name] = [resolve(dirname(entry)), basename(entry, ".js")];
  try {
    const { metafile } = await esbuild.build({
      ...FOR_NODE,
      ...COMPACT,
      absWorkingDir: Deno.cwd(),
      entryPoints: [resolve(entry)],
      outdir: folder,
      allowOverwrite: true,
      splitting: true,
      chunkNames: `${name}-[hash]`,
      plugins: [
        onlyPackages(packages),
        sharedFiles(folder, await filesOf(beside)),
        SMALL_ZOD,
        ownUrls(folder),
      ],
      logLevel: "warning",
    });
    writeFileSync(`${folder}/${name}.LICENSES.txt`, licensesIn(metafile));
  } finally {
    await esbuild.stop();
  }
}
