/**
 * Modules: records the text of a handler's file and its imports, and gives it to later workers in place of the files.
 *
 * Intuition: Deno asks this worker's hooks for every module. The first worker of a file returns what Deno read, and
 * records it; the others return the recorded texts. URLs stay the same, and so do `import.meta` and stack traces.
 *
 * Not here: packages. They have many files that are not edited, and are read where they are installed.
 * @module
 */
import type { HandlerCode } from "../catalog/handler_code.ts";
import {
  hookModules,
  isOwnFile,
  isPackage,
  type ModuleHooks,
  type ModuleOptions,
} from "./module_hooks.ts";

/** An `import()` with a literal target: a module that handlers load only when they run. */
const LATE_IMPORT = /\bimport\(\s*["'`]([^"'`$]+)["'`]\s*[,)]/g;
/** Deno itself converts CommonJS files. */
const COMMON_JS = /\.c[jt]s$/;

/** One of the handlers' own modules. */
interface Noted {
  /** Null: only Deno can load it. */
  text: string | null;
  /** URLs of its imports that are own modules. */
  readonly own: Set<string>;
  /** Its other imports. */
  readonly packages: Set<string>;
}

/** Records every module that is imported from now on; returns a function that gives the code of one file. */
export function noteModules(options: ModuleOptions): (url: string) => HandlerCode {
  const modules = new Map<string, Noted>();
  const moduleAt = (url: string): Noted => {
    let noted = modules.get(url);
    if (!noted) modules.set(url, noted = { text: null, own: new Set(), packages: new Set() });
    return noted;
  };
  const use = (by: string, specifier: string, url: string) => {
    if (isOwnFile(url, options)) moduleAt(by).own.add(url);
    // A package is found by its name in the project's configuration, or by its place relative to the file.
    else if (isPackage(specifier)) moduleAt(by).packages.add(specifier).add(url);
  };
  const load: ModuleHooks["load"] = (url, read) => {
    const loaded = read(url);
    const noted = moduleAt(url);
    if (noted.text !== null || typeof loaded.source !== "string" || COMMON_JS.test(url)) {
      return loaded;
    }
    noted.text = loaded.source;
    for (const [, target = ""] of noted.text.matchAll(LATE_IMPORT)) {
      if (isPackage(target)) noted.packages.add(target);
      else noteLate(url, new URL(target, url).href, read);
    }
    return loaded;
  };
  const noteLate = (by: string, url: string, read: Parameters<typeof load>[1]) => {
    try {
      load(url, read);
      moduleAt(by).own.add(url);
    } catch {
      // It may never be imported; if it is, that attempt fails with the reason.
    }
  };
  hookModules({ load, uses: use }, options);
  return (url) => codeOf(url, modules);
}

/** The module at `url` with all its direct and indirect imports. */
function codeOf(url: string, modules: ReadonlyMap<string, Noted>): HandlerCode {
  const texts: Record<string, string> = Object.create(null);
  const imports = new Set<string>();
  const seen = new Set([url]);
  for (const one of seen) {
    const { text = null, own = [], packages = [] } = modules.get(one) ?? {};
    if (text === null) imports.add(one);
    else texts[one] = text;
    for (const imported of own) seen.add(imported);
    for (const needed of packages) imports.add(needed);
  }
  return { texts: { ...texts }, imports: [...imports].sort() };
}

/** Makes imports use `texts` in place of the files at their URLs. */
export function serveModules(texts: HandlerCode["texts"], options: ModuleOptions): void {
  const served = new Map(Object.entries(texts));
  hookModules({
    load(url, read) {
      const source = served.get(url);
      return source === undefined ? read(url) : { source, format: undefined, shortCircuit: true };
    },
  }, options);
}
