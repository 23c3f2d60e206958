/**
 * ModuleHooks: makes Deno ask this sandbox for the handlers' own modules, but not for packages.
 *
 * Intuition: modules loaded by `require` bypass the hooks, because with them Deno takes JSON for code. And where
 * `package.json` declares every file as CommonJS, as `npm init` does, Deno does not call the hooks for them; so ES
 * modules get names that mark them as such, `.mts` for `.ts`, and files that really are CommonJS are required under
 * their own names.
 * @module
 */
import Module, { isBuiltin } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { addHooks } from "./hook_registry.ts";
import { type CommonJsLoader, isPackage, type Loaded, NATIVE } from "./module_kinds.ts";
import { ORRERY_URL } from "./orrery_url.ts";

/** A host's settings for the modules that its sandboxes import. */
export interface ModuleOptions {
  /** The project's manifest declares files as CommonJS by default. */
  readonly commonJs: boolean;
  /** URL of Deno's package cache. */
  readonly cache: string;
}

/** The callbacks for modules. */
export interface ModuleHooks {
  /** Returns the code for the handlers' own file at `url`; `read` returns what Deno would load. */
  load(url: string, read: (url: string) => Loaded): Loaded;
  /** Called when their own file `by` imports `specifier`, which is at `url`. */
  uses?(by: string, specifier: string, url: string): void;
}

/** A statement that only ES modules have, at the beginning of a line or behind a comment. */
const MODULE_SYNTAX = /(?:^|\*\/|;)\s*(?:import(?!\s*\()|export)\b/m;

/** A file of the handlers' own, unless it belongs to a package. */
export const isOwnFile = (url: string | undefined, { cache }: ModuleOptions): url is string =>
  url !== undefined && url.startsWith("file:") && !url.includes("/node_modules/") &&
  !url.startsWith(cache);

/** Handles every module that is imported from now on. */
export function hookModules({ load, uses }: ModuleHooks, options: ModuleOptions): void {
  const isOwn = (url: string | undefined): url is string => isOwnFile(url, options);
  /** Files by their replaced names. */
  const files = new Map<string, string>();
  /** Files that Deno could not read or parse: under their own names it reports the reason. */
  const failed = new Set<string>();
  const nameOf = (file: string): string => {
    const name = options.commonJs && file !== ORRERY_URL && !failed.has(file)
      ? file.replace(/\.([jt]s)$/, ".m$1")
      : file;
    if (name !== file) files.set(name, file);
    return name;
  };
  if (uses) {
    watchRequires((by, specifier, url) => isOwn(by) && uses(files.get(by) ?? by, specifier, url));
  }
  addHooks({
    resolve(specifier, context, next) {
      if (specifier === "orrery") return { url: ORRERY_URL, shortCircuit: true };
      const resolved = next(specifier, context);
      const { parentURL: by } = context;
      // With hooks Deno takes a missing package for a file next to the importing one.
      const beside = isPackage(specifier) && isOwn(resolved.url);
      if (beside && URL.parse(specifier, by)?.href === resolved.url) {
        throw new TypeError(`Import "${specifier}" not a dependency`);
      }
      if (isOwn(by)) uses?.(files.get(by) ?? by, specifier, resolved.url);
      if (context.conditions.includes("require")) return resolved;
      return isOwn(resolved.url) ? { ...resolved, url: nameOf(resolved.url) } : resolved;
    },
    load(url, context, next) {
      const file = files.get(url) ?? url;
      const read = (one: string) => next(one, context);
      if (context.conditions.includes("require")) {
        if (isOwn(file)) load(file, read);
        return NATIVE;
      }
      if (!isOwn(file)) return next(url, context);
      const loaded = load(file, read);
      if (file !== url && loaded.source === null) {
        failed.add(file);
        return { ...loaded, source: `export*from${JSON.stringify(file)}` };
      }
      if (file === url || MODULE_SYNTAX.test(String(loaded.source))) return loaded;
      const path = JSON.stringify(fileURLToPath(file));
      const required = `createRequire(import.meta.url)(${path})`;
      const source = `import{createRequire}from"node:module";export default ${required}`;
      return { ...loaded, source };
    },
  });
}

/** Reports every `require` of a file. The hooks miss those of a file that was already required from the same folder. */
function watchRequires(used: NonNullable<ModuleHooks["uses"]>): void {
  const loader = Module as unknown as CommonJsLoader;
  const load = loader._load;
  loader._load = function (specifier, parent, ...rest) {
    const exports = load.call(this, specifier, parent, ...rest);
    if (!parent?.filename || parent.filename.includes("/node_modules/")) return exports;
    if (isBuiltin(specifier) || specifier === "orrery") return exports;
    const file = loader._resolveFilename(specifier, parent);
    used(pathToFileURL(parent.filename).href, specifier, pathToFileURL(file).href);
    return exports;
  };
}
