/**
 * Prepare: `prepare.ts BUILDER` runs the module that builds an npm package, after installing the packages that it needs.
 *
 * npm installs them before it builds from git, but not before `npm pack` in a clone. So this file imports none.
 * @module
 */
import { existsSync } from "node:fs";

const ROOT = new URL("..", import.meta.url);

// Only npm writes this file. What it has installed stays as it is.
if (!existsSync(new URL("node_modules/.package-lock.json", ROOT))) {
  const { code } = await new Deno.Command(Deno.execPath(), {
    args: ["install", "--quiet", "--frozen"],
    cwd: ROOT,
  }).spawn().status;
  if (code !== 0) Deno.exit(code);
}
await import(new URL(Deno.args[0]!, ROOT).href);
