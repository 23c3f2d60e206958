/**
 * Entry: the text of a sandbox's entry module.
 *
 * Intuition: a module may import literal names without a read permission, and Deno installs packages among them,
 * because they belong to the module graph. So the entry is generated, as a `data:` URL, and names the modules that its
 * sandbox needs in separate `import()`s, so that a failure affects no other.
 * @module
 */
import type { HandlerCode } from "../catalog/handler_code.ts";
import { ORRERY_URL } from "../modules/orrery_url.ts";
import type { Profile } from "../pool/protocol.ts";

/** The entry of a sandbox that runs the handlers of `profile`; their code comes with its first message. */
export function handlerEntry({ modules, code }: Profile): string {
  const uncompiled = Object.keys(code.texts).filter((url) => !code.compiled?.[url]);
  const urls = modules.map(({ url }) => url);
  return entry({ module: "../sandbox/boot.ts", start: "boot", urls, code, more: uncompiled });
}

/** The entry of a sandbox that describes the files at `urls`; `code`, as far as they are compiled, comes with its first message. */
export function describeEntry(urls: readonly string[], code: HandlerCode): string {
  const reached = new Set(urls);
  const needs = new Set<string>();
  for (const url of reached) {
    for (const target of Object.values(code.compiled?.[url]?.links ?? {})) reached.add(target);
    for (const needed of code.compiled?.[url]?.needs ?? []) needs.add(needed);
  }
  const own = { ...code, imports: [...needs] };
  return entry({
    module: "../sandbox/describe.ts",
    start: "describeFiles",
    urls,
    code: own,
    more: [],
  });
}

/** `start` gets the URL of each file, and its import unless it is compiled. */
function entry({ module, start, urls, code, more }: {
  readonly module: string;
  readonly start: string;
  readonly urls: readonly string[];
  readonly code: HandlerCode;
  readonly more: readonly string[];
}): string {
  const importOf = (url: string) => `()=>import(${JSON.stringify(url)})`;
  const files = Array.from(
    new Set(urls),
    (url) => `[${JSON.stringify(url)},${code.compiled?.[url] ? "" : importOf(url)}]`,
  );
  const needed = [ORRERY_URL, ...more, ...code.imports].map(importOf);
  const url = JSON.stringify(new URL(module, import.meta.url).href);
  const text = `import{${start}}from ${url};${start}([${files}]);[${needed}];`;
  return `data:text/javascript,${encodeURIComponent(text)}`;
}
