/**
 * ReleaseBundle: the nodes of an earlier release start from a bundle whenever those of this source do.
 * @module
 */
import { execFile } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

const folderOf = (source: string) => `${source}.cache/node`;
/** This file is written last. It names the source's folder, because a bundle doesn't work after a move. */
const markOf = (source: string) => `${folderOf(source)}/source`;

/** The main module of the bundle from which the nodes of `source` start, if they do. */
export function bundleOfRelease(source: string): string | undefined {
  const isUsable = Deno.env.has("TEST_NODE_BUNDLE") && existsSync(markOf(source)) &&
    Deno.readTextFileSync(markOf(source)) === realpathSync(source);
  return isUsable ? `${folderOf(source)}/main.mjs` : undefined;
}

/** Writes that bundle if this run needs it and it is missing. The caller must have locked the folder. */
export async function bundleRelease(source: string): Promise<void> {
  if (!Deno.env.has("TEST_NODE_BUNDLE") || bundleOfRelease(source) !== undefined) return;
  // The bundler has its own process, because it stops esbuild, which the test may be using.
  const code =
    `import { bundleNode } from "./tools/bundle/node_bundle.ts"; await bundleNode(...Deno.args);`;
  await promisify(execFile)(Deno.execPath(), ["eval", code, folderOf(source), source], {
    cwd: ROOT,
  });
  await Deno.writeTextFile(markOf(source), realpathSync(source));
}
