/**
 * Licenses: the licenses of the packages in a bundle, which must be passed on with it.
 * @module
 */
import { readdirSync, readFileSync } from "node:fs";

/** The names, versions and license texts of the packages that `files` belong to. */
export function licensesOf(files: readonly string[]): string {
  const roots = files.flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  return [...new Set(roots)].sort().map((root) => {
    const { name, version, license } = JSON.parse(readFileSync(`${root}/package.json`, "utf8"));
    const texts = readdirSync(root).filter((file) => /^(licen[cs]e|notice)/i.test(file))
      .map((file) => readFileSync(`${root}/${file}`, "utf8"));
    return [`${name} ${version} (${license})`, ...texts].join("\n\n");
  }).join(`\n${"-".repeat(80)}\n`);
}
