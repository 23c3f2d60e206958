/**
 * Versions: the files that repeat the version in `deno.json`, because npm, pip or a library can't read it there.
 * @module
 */
import { join } from "node:path";

const IN_JSON = /^ {2}"version": "(.*)"/m;
const IN_TOML = /^version = "(.*)"/m;

/** By path; each pattern captures the version. */
export const VERSION_FILES: Readonly<Record<string, RegExp>> = {
  "package.json": IN_JSON,
  "sdk/npm/package.json": IN_JSON,
  "sdk/npm-bullmq/package.json": IN_JSON,
  "sdk/python/pyproject.toml": IN_TOML,
  "sdk/python/src/orrery/_version.py": /^__version__ = "(.*)"/m,
  "sdk/python-server/pyproject.toml": IN_TOML,
  "sdk/go/doc.go": /^const Version = "(.*)"/m,
};

/** A line for each file of the clone at `root` that has another version. */
export function versionMismatches(root: string): string[] {
  const textOf = (path: string) => Deno.readTextFileSync(join(root, path));
  const { version } = JSON.parse(textOf("deno.json"));
  return Object.entries(VERSION_FILES).flatMap(([path, pattern]) => {
    const found = pattern.exec(textOf(path))?.[1] ?? "no version";
    return found === version ? [] : [`${path} has ${found}, but deno.json has ${version}.`];
  });
}
