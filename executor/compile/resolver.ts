/**
 * Resolver: finds the file that an import names, with esbuild: extensions, folders, `paths`, `baseUrl` and packages.
 * @module
 */
import { isBuiltin } from "node:module";
import { dirname } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { isPackage } from "../modules/module_kinds.ts";
import { esbuild } from "./deps.ts";

/** Packages may have different files for the two. */
export type ImportKind = "import-statement" | "require-call";

/** Gives the URL of what the file at `by` imports; null: it is not found, or only Deno can find it. */
export type Resolve = (by: string, specifier: string, kind: ImportKind) => Promise<string | null>;

/** A file of the project or of its workspace, not of an installed package. */
export const isSource = (url: string): boolean =>
  url.startsWith("file:") && !url.includes("/node_modules/");

/** Provided by the platform or by Orrery. */
export const isProvided = (specifier: string): boolean =>
  specifier === "orrery" || isBuiltin(specifier);

/** Outside a project, packages come from Deno's cache and not from a `node_modules` that happens to be near. */
export async function startResolver(
  { inProject }: { readonly inProject: boolean },
): Promise<Resolve> {
  const started = Promise.withResolvers<esbuild.PluginBuild>();
  await esbuild.context({
    platform: "node",
    conditions: [],
    mainFields: ["main"],
    resolveExtensions: [".ts", ".tsx", ".js", ".jsx", ".json", ".node"],
    logLevel: "silent",
    plugins: [{ name: "resolver", setup: started.resolve }],
  });
  const build = await started.promise;
  const known = new Map<string, Promise<string | null>>();
  const find = async (resolveDir: string, specifier: string, kind: ImportKind) => {
    const wanted = specifier.startsWith("file:") ? fileURLToPath(specifier) : specifier;
    const found = await build.resolve(wanted, { resolveDir, kind });
    // With a query, it is another instance of the module.
    if (found.external || found.namespace !== "file" || found.suffix !== "") return null;
    const url = pathToFileURL(found.path).href;
    return inProject || isSource(url) ? url : null;
  };
  return (by, specifier, kind) => {
    const folder = dirname(fileURLToPath(by));
    const key = JSON.stringify([folder, specifier, isPackage(specifier) && kind]);
    return known.getOrInsertComputed(
      key,
      () => find(folder, specifier, kind).catch(() => null),
    );
  };
}
