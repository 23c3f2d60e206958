/**
 * PreviousRelease: the source of the release before this one, from git, with its packages.
 * @module
 */
import { fileURLToPath } from "node:url";

/** Its version, and the commit of that. */
export const PREVIOUS_VERSION = "0.1.0";
const COMMIT = "09baf3a";
const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/** False in a shallow clone, and without git. */
export function hasPreviousRelease(): Promise<boolean> {
  return run("git", ["cat-file", "-e", `${COMMIT}^{commit}`], ROOT).then(() => true, () => false);
}

/** Its folder, with a slash at the end. Unpacked and installed once. */
export async function previousRelease(): Promise<string> {
  const folder = `${ROOT}.cache/releases/${COMMIT}/`;
  const installed = `${folder}installed`;
  if (await Deno.stat(installed).catch(() => false)) return folder;
  await Deno.mkdir(folder, { recursive: true });
  await run("git", ["archive", `--output=${folder}source.tar`, COMMIT], ROOT);
  await run("tar", ["-xf", "source.tar", "--exclude=*_test.ts", "--exclude=*.md"], folder);
  await run(Deno.execPath(), ["install", "--quiet", "--frozen"], folder);
  await Deno.writeTextFile(installed, "");
  return folder;
}

async function run(program: string, args: string[], cwd: string): Promise<void> {
  const { success, stderr } = await new Deno.Command(program, { args, cwd }).output();
  if (!success) throw new Error(`${program} ${args[0]}: ${new TextDecoder().decode(stderr)}`);
}
