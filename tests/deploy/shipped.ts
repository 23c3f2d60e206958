/**
 * Shipped: the files of `deploy/`, and running the programs that read them.
 * @module
 */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { type DEPLOY_PROGRAMS, isInstalled } from "../../tools/programs.ts";

/** The repository. */
export const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/** The text of a file of `deploy/`, with the changes that an operator would make; each must find its place. */
export function shipped(path: string, changes: Readonly<Record<string, string>> = {}): string {
  return Object.entries(changes).reduce((text, [from, to]) => {
    assert.ok(text.includes(from), `deploy/${path} has no ${from}`);
    return text.replaceAll(from, to);
  }, Deno.readTextFileSync(`${ROOT}deploy/${path}`));
}

/** Options of a test that is skipped without one of these programs. The runner names those that are missing. */
export function needs(
  ...programs: typeof DEPLOY_PROGRAMS[number]["name"][]
): { readonly ignore: boolean } {
  return { ignore: !programs.every((name) => isInstalled(name)) };
}

/** Runs a program to its end; returns its standard output, or fails with all that it printed. */
export async function run([program = "", ...args]: readonly string[], cwd = ROOT): Promise<string> {
  const env = { NO_COLOR: "1", PATH: `${dirname(Deno.execPath())}:${Deno.env.get("PATH")}` };
  const ended = await new Deno.Command(program, { args, cwd, env, stdin: "null" }).output();
  const [said = "", errors] = [ended.stdout, ended.stderr].map((bytes) =>
    new TextDecoder().decode(bytes)
  );
  assert.ok(ended.success, `${program} ${args.join(" ")}\n${said}\n${errors}`);
  return said;
}

/** A folder that is removed at the end of its scope. */
export async function tempFolder(): Promise<AsyncDisposable & { readonly path: string }> {
  const path = await Deno.makeTempDir({ prefix: "orrery-deploy-" });
  // Some programs run as other users.
  await Deno.chmod(path, 0o755);
  return { path, [Symbol.asyncDispose]: () => Deno.remove(path, { recursive: true }) };
}
