/**
 * HandlerCode: the code of a handler's file and its modules, as it was when the file was read.
 *
 * Intuition: files change while a node runs, sandboxes come and go. So the text of a file and of its modules is read
 * once, when it is known to work, and every sandbox gets that text, whatever the folder contains by then.
 *
 * Not here: reading it (modules/recorded_modules.ts), choosing the code in use (catalog.ts).
 * @module
 */

import { type Project, projectKey } from "../project/project.ts";

/** What there is to know about a compiled module besides its text. */
export interface CompiledModule {
  /** `commonjs`: inside a function that an ES module exports. `script`: CommonJS as it was written. */
  readonly format: "module" | "commonjs" | "script" | "json";
  /** The URLs of its imports, by their specifiers; Deno resolves the others. */
  readonly links: Readonly<Record<string, string>>;
  /** Its packages, the files with its settings, and imported files that were not compiled. */
  readonly needs: readonly string[];
  /** The `line:column` of imports of own files that do not exist, by their specifiers. */
  readonly missing: Readonly<Record<string, string>>;
  /** For CommonJS: the names that it exports, and the specifiers whose exports it passes on. */
  readonly exports?: readonly string[];
  readonly reexports?: readonly string[];
  /** It was written as an ES module, and became CommonJS. */
  readonly wasModule?: true;
}

/** The modules of one handler file, as they were read together. */
export interface HandlerCode {
  /** JavaScript, JSON or text by URL: the file, and the files that it imports. */
  readonly texts: Readonly<Record<string, string>>;
  /** Those of `texts` that Orrery has compiled; Deno has compiled the others. */
  readonly compiled?: Readonly<Record<string, CompiledModule>>;
  /** URLs of modules that only Deno can load: packages, CommonJS and binary files. Each new sandbox reads them. */
  readonly imports: readonly string[];
  /** It may load further own files while it runs, by `require` or by computed names: each reload renews it. */
  readonly open?: true;
  /** Changes with the files that `texts` lacks; absent: there are none. */
  readonly version?: string;
  /** The project with its packages; absent: none of its own. */
  readonly project?: Project;
}

/** No code. */
export const NO_CODE: HandlerCode = { texts: {}, imports: [] };

/** Tells whether it needs packages besides this program's: only a host can load them. */
function bringsPackages({ imports, project }: HandlerCode): boolean {
  return imports.some((one) => one.startsWith("npm:") || project && !/^(file|node):/.test(one));
}

/** Tells whether the node's own process can load it, and load it again when it has changed. */
export function canRunInline(code: HandlerCode): boolean {
  const { texts, compiled, imports, open } = code;
  if (bringsPackages(code)) return false;
  if (compiled === undefined) return true;
  const settings = new Set(Object.values(compiled).flatMap(({ needs }) => needs));
  return !open && Object.keys(texts).every((url) => url in compiled) &&
    imports.every((url) => !url.startsWith("file:") || settings.has(url) && url.endsWith(".json"));
}

/** Tells whether both consist of the same texts, imports and packages. */
export function isSameCode(one: HandlerCode, other: HandlerCode): boolean {
  const urls = Object.keys(one.texts);
  return isSameProject(one, other) && urls.length === Object.keys(other.texts).length &&
    one.version === other.version && one.imports.length === other.imports.length &&
    urls.every((url) => isSameModule(one, other, url)) &&
    one.imports.every((url) => other.imports.includes(url));
}

function isSameModule(one: HandlerCode, other: HandlerCode, url: string): boolean {
  const [module, otherModule] = [one.compiled?.[url], other.compiled?.[url]];
  return one.texts[url] === other.texts[url] &&
    JSON.stringify(module?.links) === JSON.stringify(otherModule?.links);
}

function isSameProject(one: HandlerCode, other: HandlerCode): boolean {
  return projectKey(one.project) === projectKey(other.project);
}

/** Both in one sandbox; undefined when a file changed in between, because a URL can only have one text there. */
export function joinCode(one: HandlerCode, other: HandlerCode): HandlerCode | undefined {
  if (!isSameProject(one, other)) return undefined;
  const differ = Object.keys(other.texts)
    .some((url) => url in one.texts && !isSameModule(one, other, url));
  if (differ) return undefined;
  return {
    ...one,
    texts: { ...one.texts, ...other.texts },
    ...(other.compiled && { compiled: { ...one.compiled, ...other.compiled } }),
    imports: [...new Set([...one.imports, ...other.imports])],
  };
}
