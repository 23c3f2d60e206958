/**
 * Licenses: the licenses of the packages in a bundle, which must be passed on with it.
 * @module
 */
import { readdirSync, readFileSync } from "node:fs";
import type { esbuild } from "./deps.ts";

/** The names, versions and license texts of the packages that have code in the outputs of these builds. */
export function licensesIn(...builds: readonly esbuild.Metafile[]): string {
  const files = builds.flatMap(({ outputs }) => Object.values(outputs))
    .flatMap(({ inputs }) => Object.keys(inputs).filter((file) => inputs[file]!.bytesInOutput > 0));
  const roots = files.flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  // The wheel's program is itself below `node_modules`.
  return [...new Set(roots)].filter((root) => !root.endsWith("/orrery")).sort().map((root) => {
    const { name, version, license } = JSON.parse(readFileSync(`${root}/package.json`, "utf8"));
    const texts = readdirSync(root).filter((file) => /^(licen[cs]e|notice)/i.test(file))
      .map((file) => readFileSync(`${root}/${file}`, "utf8"));
    return [`${name} ${version} (${license})`, ...texts].join("\n\n");
  }).join(`\n${"-".repeat(80)}\n`);
}
