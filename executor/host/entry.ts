/**
 * Entry: the text of a worker's entry module.
 *
 * Intuition: a module may import literal names without a read permission, and Deno installs packages among them,
 * because they belong to the module graph. So the entry is generated, as a `data:` URL, and names the modules that its
 * worker needs in separate `import()`s, so that a failure affects no other.
 * @module
 */
import type { DescribeSettings } from "../worker/describe.ts";
import { ORRERY_URL } from "../worker/orrery_url.ts";
import type { Profile } from "../pool/protocol.ts";

/** The entry of a worker that runs the handlers of `profile`; their code comes with its first message. */
export function handlerEntry({ modules, code }: Profile): string {
  const files = modules.map(({ name, url }) => importOf(name, url));
  return entry({
    module: "../worker/boot.ts",
    start: "boot",
    given: `[${files}]`,
    imports: [
      ...Object.keys(code.texts),
      ...code.imports,
    ],
  });
}

/** The entry of a worker that describes the files at `urls`. */
export function describeEntry(urls: readonly string[], settings: DescribeSettings): string {
  const given = `[${urls.map((url) => importOf(url, url))}],${JSON.stringify(settings)}`;
  return entry({ module: "../worker/describe.ts", start: "describeFiles", given, imports: [] });
}

function importOf(key: string, url: string): string {
  return `[${JSON.stringify(key)},()=>import(${JSON.stringify(url)})]`;
}

function entry({ module, start, given, imports }: {
  readonly module: string;
  readonly start: string;
  readonly given: string;
  readonly imports: readonly string[];
}): string {
  const url = new URL(module, import.meta.url).href;
  const needed = [ORRERY_URL, ...imports].map((one) => `()=>import(${JSON.stringify(one)})`);
  const text = `import{${start}}from ${JSON.stringify(url)};${start}(${given});[${needed}];`;
  return `data:text/javascript,${encodeURIComponent(text)}`;
}
