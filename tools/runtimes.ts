/**
 * Runtimes: the versions of Node.js, Bun and Python on which the installed packages are tested.
 *
 * `runtimes_test.ts` compares them with docs/reference/platforms.md, the packages' manifests and `.ci/run`.
 * @module
 */

export interface Runtime {
  readonly title: string;
  readonly command: "node" | "bun" | "python";
  /** The leading numbers: "26" stands for every 26.x.y. */
  readonly version: string;
}

/** The oldest version of each comes first. */
export const RUNTIMES: readonly Runtime[] = [
  { title: "Node.js", command: "node", version: "26" },
  { title: "Bun", command: "bun", version: "1.4" },
  { title: "Python", command: "python", version: "3.15" },
];

/** Its name where several versions are installed, such as `node26` or `python3.15`. */
export function programOf({ command, version }: Runtime): string {
  return command + version;
}

/**
 * The first file on the path that is this runtime, with or without the version in its name. Each one is asked for its
 * version, because pyenv also has shims for versions that it refuses to start.
 */
export function findRuntime(
  runtime: Runtime,
  path = Deno.env.get("PATH") ?? "",
): string | undefined {
  return [programOf(runtime), runtime.command]
    .flatMap((name) => path.split(":").map((folder) => `${folder}/${name}`))
    .find((file) => versionOf(file)?.startsWith(`${runtime.version}.`));
}

function versionOf(file: string): string | undefined {
  try {
    const { success, stdout } = new Deno.Command(file, { args: ["--version"] }).outputSync();
    return success ? /\d[\d.]+/.exec(new TextDecoder().decode(stdout))?.[0] : undefined;
  } catch {
    return undefined;
  }
}
