/**
 * CompiledModules: makes `import` and `require` in this thread use the compiled code of handlers (compile/).
 *
 * Intuition: imports were resolved when the code was compiled, so nothing is read here and no permission is needed. ES
 * modules are given to Deno by hooks, under a name that marks them as such. CommonJS is run by `require`; an ES module
 * imports it through a small generated one.
 *
 * A thread imports a URL once. So when inline handlers are reloaded, a changed module gets a new number in its name,
 * and so does every module that imports it. An unchanged module exists once, for all handlers that import it.
 *
 * Not here: packages, and files that were not compiled (module_hooks.ts).
 * @module
 */
import Module, { createRequire, isBuiltin } from "node:module";
import { dirname } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { CompiledModule, HandlerCode } from "../catalog/handler_code.ts";
import { addHooks, type Registration, withoutHooks } from "./hook_registry.ts";
import { type CommonJsLoader, type CommonJsModule, isPackage, NATIVE } from "./module_kinds.ts";
import { ORRERY_URL } from "./orrery_url.ts";

/** A handler file's URL, and its import if it is not compiled. */
export type FileImport = readonly [url: string, load?: () => Promise<unknown>];

/** The function around compiled CommonJS. */
type Wrapper = (...variables: unknown[]) => (this: unknown) => void;

/** One version of a file. */
interface Instance extends CompiledModule {
  readonly url: string;
  readonly text: string;
  /** The URL that ES modules import. */
  readonly name: string;
  wrapper?: Wrapper | undefined;
  /** Set when `require` begins to run it. */
  module?: CommonJsModule | undefined;
}

/** What a computed name may leave out. */
const ENDINGS = ["", ".ts", ".tsx", ".js", ".jsx", ".json", "/index.ts", "/index.js"];
/** After an instance's name: the module with its wrapper, and its JSON as it is. */
const WRAPPER = "&wrapper";
const AS_JSON = "&json";

const loader = Module as unknown as CommonJsLoader;
/** The latest instance of each file. */
const latest = new Map<string, Instance>();
/** All instances by their names; the thread keeps their code anyway. */
const named = new Map<string, Instance>();
let orrery: unknown;
let hooks: Registration | undefined;

/** Puts the compiled modules of `code` into use. Call it after other hooks are registered, and not twice at once. */
export async function useCompiled({ texts, compiled = {} }: HandlerCode): Promise<void> {
  if (Object.keys(compiled).length === 0) return;
  if (orrery === undefined) {
    orrery = await import(ORRERY_URL);
    hookRequire();
  }
  hooks ??= hookImports();
  const changed = new Map<string, CompiledModule & { readonly text: string }>();
  for (const [url, module] of Object.entries(compiled)) {
    const [old, text = ""] = [latest.get(url), texts[url]];
    const isSame = old?.text === text && JSON.stringify(old.links) === JSON.stringify(module.links);
    if (!isSame) changed.set(url, { ...module, text });
  }
  for (const url of changed.keys()) {
    for (const one of latest.has(url) ? latest.values() : []) {
      if (!changed.has(one.url) && Object.values(one.links).includes(url)) {
        changed.set(one.url, one);
      }
    }
  }
  const added = Array.from(changed, ([url, module]) => {
    const name = `${url}.mjs?${named.size}`;
    const one: Instance = { ...module, url, name, wrapper: undefined, module: undefined };
    latest.set(url, one);
    named.set(name, one);
    return one;
  });
  await Promise.all(
    added.filter(({ format }) => format === "commonjs").map(async (one) => {
      one.wrapper = await import(one.name + WRAPPER).then(
        (module) => module.default,
        (error) => () => {
          throw error;
        },
      );
    }),
  );
}

/** The exports of a handler file. For CommonJS that is not marked `__esModule`, they are also the default export. */
export async function importFile([url, load]: FileImport): Promise<unknown> {
  const one = latest.get(url);
  if (one === undefined) return await load?.();
  if (one.format === "module") return await import(one.name);
  const exports = run(one) as { readonly __esModule?: unknown } | null | undefined;
  return exports?.__esModule ? exports : { ...exports, default: exports };
}

/** Has the modules of `code` evaluated again when they are next used: a thread does not retry one that has failed. */
export function forgetCompiled({ compiled = {} }: HandlerCode): void {
  for (const url of Object.keys(compiled)) {
    const one = latest.get(url);
    if (one?.format === "module") latest.set(url, { ...one, text: "" });
  }
}

/** Removes the hooks until the next `useCompiled`; `require` goes on working. */
export function unhookImports(): void {
  hooks?.deregister();
  hooks = undefined;
}

/** For the generated modules through which ES modules import CommonJS. */
export function exportsOf(name: string): unknown {
  const one = named.get(name);
  return one && run(one);
}

/** The URL that `specifier` means in the file at `by`, if that is known without reading the disk. */
function targetOf(specifier: string, by: string | undefined): string | undefined {
  const links = latest.get(by ?? "")?.links ?? {};
  if (Object.hasOwn(links, specifier)) return links[specifier];
  if (isPackage(specifier)) return undefined;
  const url = URL.parse(specifier, by)?.href;
  return ENDINGS.map((ending) => url + ending).find((one) => latest.has(one));
}

/** Deno would ask for a permission to look for the file, or take an alias for a package. */
function refuseIfMissing(specifier: string, by = ""): void {
  const { missing = {} } = latest.get(by) ?? {};
  if (!Object.hasOwn(missing, specifier)) return;
  const file = isPackage(specifier) ? specifier : new URL(specifier, by).href;
  const error = new Error(`Module not found "${file}".\n    at ${by}:${missing[specifier]}`);
  throw Object.assign(error, { code: "MODULE_NOT_FOUND" });
}

function hookImports(): Registration {
  const instanceAt = (url = "") => named.get(url.replace(/&(wrapper|json)$/, ""));
  return addHooks({
    resolve(specifier, context, next) {
      if (specifier === "orrery") return { url: ORRERY_URL, shortCircuit: true };
      if (context.conditions.includes("require")) return next(specifier, context);
      if (instanceAt(specifier) || specifier === import.meta.url) {
        return { url: specifier, shortCircuit: true };
      }
      const parentURL = instanceAt(context.parentURL)?.url ?? context.parentURL;
      const target = targetOf(specifier, parentURL);
      if (target === undefined) refuseIfMissing(specifier, parentURL);
      const one = latest.get(target ?? "");
      const type = context.importAttributes?.type;
      if (one === undefined || type !== undefined && type !== "json") {
        return next(target ?? specifier, { ...context, parentURL });
      }
      return { url: one.name + (type === "json" ? AS_JSON : ""), shortCircuit: true };
    },
    load(url, context, next) {
      const one = instanceAt(url);
      if (one === undefined) {
        const isPackageFile = context.conditions.includes("require") &&
          url.includes("/node_modules/");
        return isPackageFile ? NATIVE : next(url, context);
      }
      const isText = one.format === "module" || url !== one.name;
      return { source: isText ? one.text : facadeOf(one), format: undefined, shortCircuit: true };
    },
  });
}

/** An ES module with the exports of CommonJS or JSON. */
function facadeOf(
  { name, format, text, exports = [], reexports = [], wasModule }: Instance,
): string {
  const value = format === "json" ? JSON.parse(text) : null;
  const names = value?.constructor === Object ? Object.keys(value) : exports;
  const quote = JSON.stringify;
  return [
    `import { exportsOf } from ${quote(import.meta.url)};`,
    ...reexports.map((specifier) => `export * from ${quote(specifier)};`),
    `const all = exportsOf(${quote(name)});`,
    `export default ${wasModule ? "all.default" : "all"};`,
    ...names.filter((one) => one !== "default" && one.isWellFormed()).map((one, at) =>
      `const e${at} = all[${quote(one)}]; export { e${at} as ${quote(one)} };`
    ),
  ].join("\n");
}

function hookRequire(): void {
  const { _load: load, _resolveFilename: resolve } = loader;
  const urlOf = (module?: CommonJsModule) =>
    module?.filename ? pathToFileURL(module.filename).href : undefined;
  loader._resolveFilename = function (specifier, parent, ...rest) {
    const target = targetOf(specifier, urlOf(parent));
    return target ? fileURLToPath(target) : resolve.call(this, specifier, parent, ...rest);
  };
  loader._load = function (specifier, parent, ...rest) {
    if (specifier === "orrery") return orrery;
    const target = targetOf(specifier, urlOf(parent));
    const one = latest.get(target ?? "");
    if (one !== undefined && one.format !== "module") return run(one);
    if (target === undefined) refuseIfMissing(specifier, urlOf(parent));
    const native = () =>
      load.call(this, target ? fileURLToPath(target) : specifier, parent, ...rest);
    const isInstalled = target ? target.includes("/node_modules/") : isPackage(specifier);
    return isInstalled && !isBuiltin(specifier) ? withoutHooks(native) : native();
  };
}

/** Runs CommonJS once, and returns its exports. */
function run(one: Instance): unknown {
  if (one.module) return one.module.exports;
  const filename = fileURLToPath(one.url);
  const module = new loader(filename);
  module.filename = filename;
  module.paths = loader._nodeModulePaths(dirname(filename));
  one.module = module;
  try {
    if (one.format === "json") module.exports = JSON.parse(one.text);
    else if (one.wrapper === undefined) module._compile(one.text, filename, "commonjs");
    else {
      const { exports } = module;
      one.wrapper(exports, createRequire(filename), module, filename, dirname(filename)).call(
        exports,
      );
    }
  } catch (error) {
    one.module = undefined;
    throw error;
  }
  module.loaded = true;
  return module.exports;
}
