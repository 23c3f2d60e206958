/**
 * InlineModules: imports trusted handler files into the node's own process, as they were read.
 *
 * Intuition: a process imports a URL once. So a changed module gets a new URL, by a marker, and so does every module
 * that imports it; running attempts end with the old code. An unchanged module exists once, for all handlers that
 * import it: they may share a cache or a client in it.
 *
 * Not here: running them (inline.ts).
 * @module
 */
import { builtinModule } from "../../runtime/builtin_module_driver.ts";
import type { ModuleHandler } from "./catalog/catalog.ts";
import type { HandlerCode } from "./catalog/handler_code.ts";
import type { InlineRun } from "./inline.ts";
import { ORRERY_URL } from "./worker/orrery_url.ts";

/** Imported code. */
export interface InlineModule {
  readonly code: HandlerCode;
  readonly run: InlineRun;
  /** Whether long whole numbers are passed as BigInt; absent: the handler does not declare it. */
  readonly bigint: boolean | undefined;
}

/** Imported code by the names of its handlers. */
export type InlineModules = ReadonlyMap<string, InlineModule>;

let readings = 0;

/** Imports the code of `handlers`; unchanged code stays as in `before`; `failed` gets those that cannot be imported. */
export async function importInline(
  handlers: readonly ModuleHandler[],
  before: InlineModules,
  failed: (handler: ModuleHandler, error: unknown) => void,
): Promise<InlineModules> {
  const modules = new Map<string, InlineModule>();
  for (const handler of handlers) {
    const { info: { name }, url, code } = handler;
    const old = before.get(name);
    if (old?.code === code) modules.set(name, old);
    else {
      try {
        const { default: definition } = await importAsRead(url, code) as { default: Definition };
        const { bigint } = definition;
        modules.set(name, {
          code,
          bigint,
          run: (ctx, payload, text) => definition.run(ctx, payload, text),
        });
      } catch (error) {
        failed(handler, error);
      }
    }
  }
  return modules;
}

interface Definition {
  run: InlineRun;
  readonly bigint?: boolean;
}

/** One evaluation of a module's text. */
interface Instance {
  readonly file: string;
  /** The file's URL, with the marker of the reading. */
  readonly url: string;
  /** Undefined: only Deno can load it. */
  readonly text: string | undefined;
  readonly imports: Set<Instance>;
}

/** The latest instance of each file. */
const instances = new Map<string, Instance>();

/** Imports the file at `url` and its imports, except those for which an instance with the same texts exists. */
async function importAsRead(url: string, { texts, imports }: HandlerCode): Promise<unknown> {
  const mark = `?reading=${++readings}`;
  // Only packages that this module graph names are installed for it.
  const packages = imports.map((one) => `()=>import(${JSON.stringify(one)})`);
  await import(`data:text/javascript,${encodeURIComponent(`[${packages}]`)}`);
  // By its name it is only found where a user has installed it.
  await import(ORRERY_URL);
  const made = new Map<string, Instance>();
  const instanceOf = (file: string): Instance => {
    const known = instances.get(file);
    let one = made.get(file) ?? (known && isCurrent(known, texts) ? known : undefined);
    if (one === undefined) {
      one = { file, url: file + mark, text: texts[file], imports: new Set() };
      made.set(file, one);
    }
    return one;
  };
  const madeAt = (marked = "") =>
    marked.endsWith(mark) ? made.get(marked.slice(0, -mark.length)) : undefined;
  const hooks = builtinModule("node:module").registerHooks({
    resolve(specifier, context, next) {
      if (specifier === "orrery") return { url: ORRERY_URL, shortCircuit: true };
      const resolved = next(specifier, context);
      const by = madeAt(context.parentURL);
      if (by === undefined || !(resolved.url in texts)) return resolved;
      const one = instanceOf(resolved.url);
      by.imports.add(one);
      return { ...resolved, url: one.url };
    },
    load(marked, context, next) {
      const source = madeAt(marked)?.text;
      if (source === undefined) return next(marked, context);
      return { source, format: undefined, shortCircuit: true };
    },
  });
  try {
    const module = await import(instanceOf(url).url);
    for (const [file, one] of made) instances.set(file, one);
    return module;
  } finally {
    hooks.deregister();
  }
}

/** Tells whether `instance`, and all its imports, have these texts. */
function isCurrent(instance: Instance, texts: HandlerCode["texts"]): boolean {
  const reached = new Set([instance]);
  for (const { file, text, imports } of reached) {
    if (text === undefined || texts[file] !== text) return false;
    for (const one of imports) reached.add(one);
  }
  return true;
}
