/**
 * InlineModules: imports trusted handler files into the node's own process, as they were read.
 *
 * Intuition: a process imports a URL once. So a changed module gets a new URL, by a marker, and so does every module
 * that imports it; running attempts end with the old code. An unchanged module exists once, for all handlers that
 * import it: they may share a cache or a client in it. Changed CommonJS files are taken out of the cache of `require`.
 *
 * Not here: running them (handler/inline_runner.ts), the same for compiled code (compiled_modules.ts).
 * @module
 */
import { builtinModule } from "../../runtime/builtin_module_driver.ts";
import { preventResends } from "../../runtime/http/resends_driver.ts";
import { type Fetches, watchFetches } from "../silent_fetches.ts";
import { AsyncStorage } from "../../handler/attempt/async_storage.ts";
import { checkedRun } from "../../handler/attempt/payload_schema.ts";
import type { RetryWithClasses, Unwind } from "../../handler/define.ts";
import type { ModuleHandler } from "../catalog/catalog.ts";
import { definitionOf, fileExports } from "../catalog/file_exports.ts";
import type { HookedFile } from "../file_hooks.ts";
import type { HandlerCode } from "../catalog/handler_code.ts";
import type { InlineRun } from "../../handler/inline_runner.ts";
import { forgetChangedFiles } from "./require_cache.ts";
import { COMMON_JS, isPackage, NATIVE } from "./module_kinds.ts";
import { ORRERY_URL } from "./orrery_url.ts";

/** Imported code. */
export interface InlineModule {
  readonly code: HandlerCode;
  readonly run: InlineRun;
  /** The handler's option. */
  readonly bigint: boolean | undefined;
  readonly unwind: Unwind | undefined;
  readonly retry: RetryWithClasses | undefined;
  /** Its file's hooks. */
  readonly file: HookedFile;
}

/** Imported code by the names of its handlers. */
export type InlineModules = ReadonlyMap<string, InlineModule>;

/** True in the code of an at-most-once attempt. */
const atMostOnce = new AsyncStorage<true>();
/** Those of the inline attempt whose code is running. */
export const inlineFetches = new AsyncStorage<Fetches>();
let areResendsPrevented = false;

/** Imports the code of `handlers`; unchanged code stays as in `before`; `failed` gets those that cannot be imported. */
export async function importInline(
  handlers: readonly ModuleHandler[],
  before: InlineModules,
  failed: (handler: ModuleHandler, error: unknown) => void,
): Promise<InlineModules> {
  if (handlers.length > 0 && !areResendsPrevented) {
    areResendsPrevented = true;
    preventResends(() => atMostOnce.getStore() === true);
    watchFetches(() => inlineFetches.getStore());
  }
  const modules = new Map<string, InlineModule>();
  const changed = handlers.filter(({ info, code }) => before.get(info.name)?.code !== code);
  for (const file of latest.keys()) {
    if (!handlers.some(({ code }) => file in code.texts)) latest.delete(file);
  }
  if (changed.length > 0) markStale({ open: changed.some(({ code }) => code.open) });
  for (const handler of handlers) {
    const { info: { name }, url, code } = handler;
    const old = before.get(name);
    if (old?.code === code) modules.set(name, old);
    else {
      try {
        const exported = fileExports(await importAsRead(url, code));
        const definition = definitionOf<Definition>(exported, name);
        const { bigint, unwind, retry } = definition;
        modules.set(name, {
          code,
          bigint,
          unwind,
          retry,
          file: { ...exported, url },
          run: notingDelivery(checkedRun(definition)),
        });
      } catch (error) {
        failed(handler, error);
      }
    }
  }
  return modules;
}

function notingDelivery(run: InlineRun): InlineRun {
  return (...call) => call[3]?.isAtMostOnce ? atMostOnce.run(true, run, ...call) : run(...call);
}

interface Definition {
  run: InlineRun;
  readonly bigint?: boolean;
  readonly unwind?: Unwind | undefined;
  readonly retry?: RetryWithClasses;
}

/** One evaluation of a module's text. */
interface Instance {
  readonly file: string;
  /** The file's URL, with a marker. */
  readonly url: string;
  /** Undefined: Deno reads it from the disk. */
  readonly text: string | undefined;
  readonly imports: Set<Instance>;
  /** It must be evaluated again although its text is the same. */
  stale: boolean;
}

/** A module that may import own files while it runs. */
const IMPORTS_LATER = /\bimport\((?!\s*["'][^./])/;

/** The latest instance of each file. */
const instances = new Map<string, Instance>();
/** All instances, by their URLs; the process keeps their code anyway. */
const marked = new Map<string, Instance>();
/** The latest text of each file. */
const latest = new Map<string, string>();
let hooks: { deregister(): void } | undefined;
/** Some handler imports files while it runs, so the hooks have to stay. */
let importsLater = false;

/** Marks the instances that depend on files whose texts are not known here, if those may have changed. */
function markStale({ open }: { readonly open: boolean }): void {
  const requiredChanged = forgetChangedFiles();
  for (const one of instances.values()) {
    const requires = COMMON_JS.test(one.file) || one.text?.includes("createRequire") === true;
    if (requires && requiredChanged) one.stale = true;
    else if (!requires && one.text === undefined && open) one.stale = true;
  }
}

/** Imports the file at `url` and its imports, except those for which an instance with the same texts exists. */
async function importAsRead(url: string, code: HandlerCode): Promise<unknown> {
  const { texts, imports } = code;
  // Only packages that this module graph names are installed for it.
  const packages = imports.map((one) => `()=>import(${JSON.stringify(one)})`);
  await import(`data:text/javascript,${encodeURIComponent(`[${packages}]`)}`);
  // By its name it is only found where a user has installed it.
  await import(ORRERY_URL);
  importsLater ||= Object.values(texts).some((text) => IMPORTS_LATER.test(text));
  if (code.compiled) return await importCompiledInline(url, code);
  for (const [file, text] of Object.entries(texts)) latest.set(file, text);
  const known = marked.size;
  hooks ??= hookInstances();
  try {
    return await import(instanceOf(url).url);
  } catch (error) {
    // A process does not evaluate a URL again that has failed.
    for (const one of marked.values().drop(known)) one.stale = true;
    throw error;
  } finally {
    if (!importsLater) {
      hooks.deregister();
      hooks = undefined;
    }
  }
}

async function importCompiledInline(url: string, code: HandlerCode): Promise<unknown> {
  const modules = await import("./compiled_modules.ts");
  try {
    await modules.useCompiled(code);
    return await modules.importFile([url]);
  } catch (error) {
    modules.forgetCompiled(code);
    throw error;
  } finally {
    if (!importsLater) modules.unhookImports();
  }
}

/** Makes instances import instances. */
function hookInstances(): { deregister(): void } {
  return builtinModule("node:module").registerHooks({
    resolve(specifier, context, next) {
      const by = marked.get(context.parentURL ?? "");
      if (specifier === "orrery") return { url: ORRERY_URL, shortCircuit: true };
      const resolved = next(specifier, context);
      if (by === undefined || context.conditions.includes("require")) return resolved;
      const isOwn = latest.has(resolved.url) ||
        !isPackage(specifier) && /^file:(?!.*\/node_modules\/)[^?]*$/.test(resolved.url);
      if (!isOwn) return resolved;
      const one = instanceOf(resolved.url);
      by.imports.add(one);
      return { ...resolved, url: one.url };
    },
    load(url, context, next) {
      if (context.conditions.includes("require")) return NATIVE;
      const source = marked.get(url)?.text;
      if (source === undefined) return next(url, context);
      return { source, format: undefined, shortCircuit: true };
    },
  });
}

/** The instance of `file` with the latest texts. */
function instanceOf(file: string): Instance {
  const known = instances.get(file);
  if (known && isCurrent(known)) return known;
  const url = `${file}?reading=${marked.size + 1}`;
  const one: Instance = { file, url, text: latest.get(file), imports: new Set(), stale: false };
  instances.set(file, one);
  marked.set(url, one);
  return one;
}

/** Tells whether `instance`, and all its imports, have the latest texts. */
function isCurrent(instance: Instance): boolean {
  const reached = new Set([instance]);
  for (const { file, text, imports, stale } of reached) {
    if (stale || latest.get(file) !== text) return false;
    for (const one of imports) reached.add(one);
  }
  return true;
}
