/**
 * ProjectSettings: what the nearest `tsconfig.json` and `package.json` say about the files of a folder.
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { getTsconfig } from "./deps.ts";

export interface FolderSettings {
  /** With those of the files that it extends. */
  readonly compilerOptions: Readonly<Record<string, unknown>>;
  /** `"type": "module"`. */
  readonly isModule: boolean;
  /** Tells whether `specifier` names a file of the project through `paths` or `baseUrl`, and so no package. */
  isAlias(specifier: string): boolean;
  /** URLs of the `tsconfig.json` and of the files that it extends. */
  readonly files: readonly string[];
}

/** How get-tsconfig notes a file that it has read. */
const READ_FILE = /^readFileSync:(.+):utf8$/;

/** Throws if `tsconfig.json` extends a file that does not exist. */
export function settingsOf(folder: string): FolderSettings {
  const cache = new Map<string, unknown>();
  const found = getTsconfig(folder, "tsconfig.json", cache);
  const compilerOptions = found?.config.compilerOptions ?? {};
  const { baseUrl, paths = {} } = compilerOptions;
  const isAlias = (specifier: string) =>
    Object.keys(paths).some((pattern) => {
      const [start = "", end] = pattern.split("*");
      return end === undefined ? specifier === start : start !== "" && specifier.startsWith(start);
    }) ||
    found !== null && baseUrl !== undefined &&
      existsSync(resolve(dirname(found.path), baseUrl, specifier.split("/")[0] ?? ""));
  const read = [...cache.keys()].flatMap((key) => READ_FILE.exec(key)?.[1] ?? []);
  const files = read.map((path) => pathToFileURL(path).href);
  return { compilerOptions, isModule: packageTypeOf(folder) === "module", isAlias, files };
}

function packageTypeOf(folder: string): unknown {
  try {
    return JSON.parse(Deno.readTextFileSync(join(folder, "package.json"))).type;
  } catch {
    return folder === dirname(folder) ? undefined : packageTypeOf(dirname(folder));
  }
}
