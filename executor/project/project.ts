/**
 * Project: the packages that handlers import: those of the project that contains their file, or of Deno's cache.
 *
 * Intuition: a host is a program of that project. It is started in the project's folder, where Deno finds `deno.json`
 * or `package.json`, `node_modules` and the lock file, as for any program. Files without a project run with Orrery's
 * own configuration, read-only: it names what can be imported without a project.
 *
 * Invariant: executor.V1. Orrery's own folder is never a handler's project: no import installs or locks anything there.
 * @module
 */
import { dirname, join, resolve } from "node:path";

/** The packages of some handlers. */
export interface Project {
  /** Its folder; "" for files without one. */
  readonly dir: string;
  /** The options that Deno is started with. */
  readonly options: readonly string[];
}

const ORRERY = resolve(import.meta.dirname ?? "", "../..");
const MANIFESTS = ["deno.json", "deno.jsonc", "package.json"];

/** Packages come from Deno's cache, by `npm:` specifiers. */
export const NO_PROJECT: Project = {
  dir: "",
  options: [`--config=${ORRERY}/deno.json`, "--no-lock", "--node-modules-dir=none"],
};

/** Equal for projects with the same packages, found in the same way. */
export function projectKey({ dir, options }: Project = NO_PROJECT): string {
  return JSON.stringify([dir, options]);
}

/**
 * The project of the files in `folder`, an absolute path: the nearest one at or above it; none if the folder is
 * missing.
 */
export async function projectOf(folder: string): Promise<Project> {
  const orrery = await Deno.realPath(ORRERY);
  const beginning = await Deno.realPath(folder).catch(() => orrery);
  for (let dir = beginning; dir !== orrery; dir = dirname(dir)) { // (executor.V1)
    const has = (name: string) => exists(join(dir, name));
    if ((await Promise.all(MANIFESTS.map(has))).includes(true)) return { dir, options: [] };
    // Packages without a manifest: Deno uses them only with an option.
    if (await has("node_modules")) return { dir, options: ["--node-modules-dir=manual"] };
    if (dir === dirname(dir)) break;
  }
  return NO_PROJECT;
}

/** Tells whether `project` is configured for Deno. */
export async function isDenoProject({ dir }: Project): Promise<boolean> {
  return dir !== "" &&
    (await exists(join(dir, "deno.json")) || await exists(join(dir, "deno.jsonc")));
}

/** Tells whether the manifest of `project` has `"type": "commonjs"`, where files that Deno compiles get other names. */
export async function declaresCommonJs({ dir }: Project): Promise<boolean> {
  const manifest = dir && await Deno.readTextFile(join(dir, "package.json")).catch(() => "");
  return /"type"\s*:\s*"commonjs"/.test(manifest);
}

async function exists(path: string): Promise<boolean> {
  try {
    await Deno.stat(path);
    return true;
  } catch {
    return false; // An inaccessible folder can't be used.
  }
}
