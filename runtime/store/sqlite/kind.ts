/**
 * SQLite as a kind of store: `sqlite:PATH` is one file, whose missing folders are created; `sqlite::memory:` has none.
 * @module
 */
import type { StoreKind } from "../kind.ts";

/** The default store. */
export const SQLITE: StoreKind = {
  title: "SQLite",
  pattern: /^sqlite:[^\0]+$/,
  forms: ["sqlite:PATH"],
  shared: false,
  // It has one due index for all shards.
  prefersIdRuns: false,
  backupAdvice: "orrery backup",
  settings: [],
  *settingProblems({ url }) {
    const message = pathProblem(pathOf(url));
    if (message !== undefined) yield { setting: "url", message };
  },
};

/** Other programs' URLs of SQLite have parts that would here lead to an unexpected file. */
function pathProblem(path: string): string | undefined {
  if (path.startsWith("file:")) {
    return "takes a plain path after sqlite:, so remove file: and any parameters";
  }
  if (/\?\w+=[^/]*$/.test(path)) {
    return "takes no parameters with SQLite: remove them. If a node has used this URL, its files " +
      "have them in their names: rename those in the same way";
  }
  if (/^\/\/[^/]/.test(path)) {
    return `is ambiguous: write sqlite:${path.slice(1)} for the file that nodes have used with ` +
      `this URL, or sqlite:${path.slice(2)} for a relative path`;
  }
  return undefined;
}

/** The file that a URL of SQLite names. */
export function pathOf(url: string): string {
  return url.slice("sqlite:".length);
}
