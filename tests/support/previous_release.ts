/**
 * PreviousRelease: the sources of earlier releases, from git, with their packages.
 * @module
 */
import { fileURLToPath } from "node:url";
import { bundleRelease } from "./release_bundle.ts";

/** The commit of each released version, the latest first. */
export const COMMITS = {
  "0.10.0": "ffd7592a",
  "0.9.0": "2ef98fb9",
  "0.8.0": "45522953",
  "0.7.0": "a8e027d4",
  "0.6.0": "8a22b1af",
  "0.5.0": "10e00131",
  "0.4.0": "462a343b",
  "0.3.0": "3ccafdcf",
  "0.2.0": "9041338e",
  // It calls itself 0.1.0, but has a format of its own. This number only orders it.
  "0.1.5": "ba3f5575",
  "0.1.0": "09baf3a",
} as const;

export type Release = keyof typeof COMMITS;

export const RELEASES = Object.keys(COMMITS) as Release[];

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/** False in a shallow clone, and without git. */
export function hasRelease(version: Release): Promise<boolean> {
  return run("git", ["cat-file", "-e", `${COMMITS[version]}^{commit}`], ROOT).then(
    () => true,
    () => false,
  );
}

/** Its folder, with a slash at the end. Unpacked and installed once. */
export async function folderOfRelease(version: Release): Promise<string> {
  const commit = COMMITS[version];
  const folder = `${ROOT}.cache/releases/${commit}/`;
  const installed = `${folder}installed`;
  await Deno.mkdir(folder, { recursive: true });
  // Other test files may want it at the same time.
  using lock = await Deno.open(`${folder}lock`, { create: true, write: true });
  await lock.lock(true);
  if (!await Deno.stat(installed).catch(() => false)) {
    await run("git", ["archive", `--output=${folder}source.tar`, commit], ROOT);
    await run("tar", ["-xf", "source.tar", "--exclude=*_test.ts", "--exclude=*.md"], folder);
    await run(Deno.execPath(), ["install", "--quiet", "--frozen"], folder);
    await Deno.writeTextFile(installed, "");
  }
  await bundleRelease(folder);
  return folder;
}

async function run(program: string, args: string[], cwd: string): Promise<void> {
  const { success, stderr } = await new Deno.Command(program, { args, cwd }).output();
  if (!success) throw new Error(`${program} ${args[0]}: ${new TextDecoder().decode(stderr)}`);
}
