/**
 * HostEnvironment: facts about a host's project, read from the project's folder when the host starts.
 *
 * The host leaves that folder before it starts sandboxes, so they are read once, with the module.
 * @module
 */
import { dirname, join, resolve, sep } from "node:path";
import { pathToFileURL } from "node:url";
import type { ModuleOptions } from "../modules/module_hooks.ts";

const BEGINNING = Deno.cwd();

const CACHE = join(denoFolder(), "npm");

/** Folders of packages: `node_modules` here and above, and Deno's cache. */
export const PACKAGE_FOLDERS: readonly string[] = [
  CACHE,
  ...foldersAbove(BEGINNING).map((folder) => join(folder, "node_modules")),
];

/** Settings for sandboxes' modules. `npm init` declares files as CommonJS. */
export const MODULES: ModuleOptions = {
  commonJs: typeOf(join(BEGINNING, "package.json")) === "commonjs",
  cache: pathToFileURL(CACHE + sep).href,
};

/** `folder` and all its parents. */
function foldersAbove(folder: string): string[] {
  const above = dirname(folder);
  return above === folder ? [folder] : [folder, ...foldersAbove(above)];
}

/** Deno's cache folder. */
function denoFolder(): string {
  const { DENO_DIR, XDG_CACHE_HOME, HOME = "", LOCALAPPDATA = "" } = Deno.env.toObject();
  if (DENO_DIR) return resolve(BEGINNING, DENO_DIR);
  if (Deno.build.os === "windows") return join(LOCALAPPDATA, "deno");
  if (Deno.build.os === "darwin") return join(HOME, "Library/Caches/deno");
  return join(XDG_CACHE_HOME || join(HOME, ".cache"), "deno");
}

/** The `type` that a manifest gives its files; undefined when there is none. */
function typeOf(manifest: string): unknown {
  try {
    return JSON.parse(Deno.readTextFileSync(manifest)).type;
  } catch {
    return undefined; // Deno itself reports a broken one.
  }
}
