/**
 * RecordedModules: records the text of a handler's file and its imports, and gives it to later sandboxes in place of the files.
 *
 * Intuition: Deno asks this sandbox's hooks for every module. The first sandbox of a file returns what Deno read, and
 * records it; the others return the recorded texts. URLs stay the same, and so do `import.meta` and stack traces.
 *
 * Modules that were compiled beforehand (compile/) count as recorded; what they load besides is added.
 *
 * Not here: packages. They have many files that are not edited, and are read where they are installed.
 * @module
 */
import type { HandlerCode } from "../catalog/handler_code.ts";
import { hookModules, isOwnFile, type ModuleHooks, type ModuleOptions } from "./module_hooks.ts";
import { COMMON_JS, isPackage, REQUIRED_FILE } from "./module_kinds.ts";

/** An `import()` with a literal target: a module that handlers load only when they run. */
const LATE_IMPORT = /\bimport\(\s*["'`]([^"'`$]+)["'`]\s*[,)]/g;
/** An import or export statement with its target. */
const STATIC_IMPORT = /\b(?:from|import)\s*["']([^"'\n]+)["']/g;
/** A `require` that is made for another path than its module's own. */
const REQUIRE_ELSEWHERE =
  /\bcreateRequire\)?\((?!\s*(?:import\.meta|__importMeta)\.(?:url|filename)\s*\))/;
/** An `import()` or `require` whose target is computed. */
const COMPUTED_TARGET = /(?<![.\w$])(?:import|require\d*)\((?!\s*(?:["'`][^"'`$]*["'`]\s*[,)]|\)))/;

/** One of the handlers' own modules. */
interface Noted {
  /** Null: only Deno can load it. */
  text: string | null;
  /** Its text, also if only Deno can load it; null: it was not read. */
  source: string | null;
  /** It was only found in the text of another, and has not been loaded. */
  late: boolean;
  /** The targets that it has imported or required, as written. */
  readonly specifiers: Set<string>;
  /** URLs of its imports that are own modules. */
  readonly own: Set<string>;
  /** Its other imports. */
  readonly packages: Set<string>;
}

/** Records every module that is imported from now on; returns a function that gives the code of one file. */
export function noteModules(
  { texts, compiled = {} }: HandlerCode,
  options: ModuleOptions,
): (url: string) => HandlerCode {
  const modules = new Map<string, Noted>();
  const moduleAt = (url: string): Noted => {
    const noted = modules.get(url) ?? {
      text: null,
      source: null,
      late: false,
      specifiers: new Set(),
      own: new Set(),
      packages: new Set(),
    };
    modules.set(url, noted);
    return noted;
  };
  for (const [url, { links, needs }] of Object.entries(compiled)) {
    const noted = moduleAt(url);
    noted.text = noted.source = texts[url] ?? null;
    for (const needed of needs) noted.packages.add(needed);
    for (const [specifier, target] of Object.entries(links)) {
      noted.specifiers.add(specifier);
      if (target in compiled) noted.own.add(target);
    }
  }
  /** Files that were required through a `createRequire` for a path that is no module. */
  const unowned = new Set<string>();
  const use = (by: string, specifier: string, url: string) => {
    const user = moduleAt(by);
    user.specifiers.add(specifier);
    if (!isOwnFile(url, options)) {
      // A package is found by its name in the project's configuration, or by its place relative to the file.
      if (isPackage(specifier)) user.packages.add(specifier).add(url);
      return;
    }
    user.own.add(url);
    if (user.source === null && !COMMON_JS.test(by)) unowned.add(url);
  };
  const load: ModuleHooks["load"] = (url, read) => {
    const loaded = read(url);
    const noted = moduleAt(url);
    if (noted.source !== null) return loaded;
    noted.source = typeof loaded.source === "string" ? loaded.source : textOnDisk(url);
    if (typeof loaded.source !== "string" || COMMON_JS.test(url)) return loaded;
    noted.text = loaded.source;
    const late = [...noted.text.matchAll(LATE_IMPORT)];
    // Deno does not see the imports of a module that it has not loaded.
    if (noted.late) late.push(...noted.text.matchAll(STATIC_IMPORT));
    for (const [found, target = ""] of late) {
      if (!isPackage(target)) noteLate(url, new URL(target, url).href, read);
      else if (found.startsWith("import(")) noted.packages.add(target);
    }
    return loaded;
  };
  const noteLate = (by: string, url: string, read: Parameters<typeof load>[1]) => {
    if (!isOwnFile(url, options)) return;
    try {
      moduleAt(url).late ||= moduleAt(url).source === null;
      load(url, read);
      moduleAt(by).own.add(url);
    } catch {
      // It may never be imported; if it is, that attempt fails with the reason.
    }
  };
  hookModules({ load, uses: use }, options);
  return (url) => {
    const code = codeOf(url, { modules, unowned });
    const used = Object.entries(compiled).filter(([one]) => one in code.texts);
    return used.length === 0 ? code : { ...code, compiled: Object.fromEntries(used) };
  };
}

/** The text of a CommonJS file, which Deno does not give to hooks; null for other files, and without the permission. */
function textOnDisk(url: string): string | null {
  try {
    return /\.c?[jt]s$/.test(url) ? Deno.readTextFileSync(new URL(url)) : null;
  } catch {
    return null;
  }
}

/** The module at `url` with all its direct and indirect imports. */
function codeOf(
  url: string,
  { modules, unowned }: {
    readonly modules: ReadonlyMap<string, Noted>;
    readonly unowned: ReadonlySet<string>;
  },
): HandlerCode {
  const texts: Record<string, string> = Object.create(null);
  const imports = new Set<string>();
  const seen = new Set([url]);
  let open = false;
  for (const one of seen) {
    const noted = modules.get(one);
    const { text = null, own = [], packages = [] } = noted ?? {};
    if (text === null) imports.add(one);
    else texts[one] = text;
    for (const imported of own) seen.add(imported);
    if (REQUIRE_ELSEWHERE.test(text ?? "")) { for (const required of unowned) seen.add(required); }
    for (const needed of packages) imports.add(needed);
    open ||= noted !== undefined && !one.endsWith(".json") && mayLoadMore(one, noted);
  }
  return { texts: { ...texts }, imports: [...imports].sort(), ...(open && { open }) };
}

/** Tells whether the module at `url` may load own files later that were not recorded. */
function mayLoadMore(url: string, { text, source, specifiers }: Noted): boolean {
  if (source === null) return /\.c?[jt]s$/.test(url);
  const later = [...source.matchAll(REQUIRED_FILE)];
  if (text === null) later.push(...source.matchAll(LATE_IMPORT));
  return COMPUTED_TARGET.test(source) ||
    later.some(([, target = ""]) => !isPackage(target) && !specifiers.has(target));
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
