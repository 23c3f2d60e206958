/**
 * ComputedImports: finds the files that an import such as `` import(`./languages/${name}.ts`) `` may stand for.
 *
 * Intuition: esbuild does that, too, but searches `node_modules` and has no limit. So these imports are hidden from it.
 * @module
 */
import { pathToFileURL } from "node:url";
import { resolve } from "node:path";

/** In esbuild's output: an `import()` or `require` whose computed name begins with a relative path, and that path. */
const COMPUTED = /\b(?:import|require)(\(\s*["`](\.{1,2}\/[^"`$]*)(?:\$\{|"\s*\+))/g;
/** A name that may stand for more files than this is left to Deno. */
const MATCHES_MAX = 200;

/** `code` without its computed imports, and the URLs of the files that they may stand for. `folder` is that of its file. */
export function computedImports(code: string, folder: string): { rest: string; matches: string[] } {
  const matches = Array.from(code.matchAll(COMPUTED), ([, , start = ""]) => {
    const cut = start.lastIndexOf("/") + 1;
    const found = filesIn(resolve(folder, start.slice(0, cut)), start.slice(cut));
    try {
      const files = found.take(MATCHES_MAX + 1).toArray();
      return files.length > MATCHES_MAX ? [] : files;
    } catch {
      return []; // The folder may be created later.
    }
  });
  return { rest: code.replace(COMPUTED, "computed$1"), matches: matches.flat().sort() };
}

/** The files in and below `folder` whose path in it begins with `start`, except packages and hidden ones. */
function* filesIn(folder: string, start = ""): Generator<string> {
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    if (!name.startsWith(start) || name.startsWith(".") || name === "node_modules") continue;
    if (isDirectory) yield* filesIn(resolve(folder, name));
    else yield pathToFileURL(resolve(folder, name)).href;
  }
}
