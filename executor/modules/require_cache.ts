/**
 * RequireCache: makes `require` in the node's own process read changed files of inline handlers again.
 * @module
 */
import { builtinModule } from "../../runtime/builtin_module_driver.ts";

/** The precision of file times, ms. */
const WRITE_TIME_MS = 10;

/** When the files were last checked; none was required before the process began. */
let checkedAtMs = performance.timeOrigin;

/** Takes changed files out of the cache, with all that required them; false when there were none. Packages stay. */
export function forgetChangedFiles(): boolean {
  const { cache } = builtinModule("node:module").createRequire(import.meta.url);
  const sinceMs = checkedAtMs - WRITE_TIME_MS;
  checkedAtMs = Date.now();
  const own = Object.keys(cache).filter((path) => !path.includes("/node_modules/"));
  const changed = new Set(own.filter((path) => writtenAtMs(path) >= sinceMs));
  for (const path of changed) {
    for (const other of own) {
      if (cache[other]?.children.some(({ filename }) => filename === path)) changed.add(other);
    }
  }
  for (const path of changed) delete cache[path];
  return changed.size > 0;
}

/** A file that was deleted counts as just written. */
function writtenAtMs(path: string): number {
  try {
    const { mtime, ctime } = Deno.statSync(path);
    return Math.max(mtime?.getTime() ?? 0, ctime?.getTime() ?? 0);
  } catch {
    return Infinity;
  }
}
