/**
 * Stage: a folder with the product of one version, and the tests, examples and manual of a release.
 *
 * None of the release's own product is there, so no test can pass by running it.
 * @module
 */
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { dirname, relative } from "node:path";
import { matchesAny } from "../../tools/rules/layers.ts";
import { run } from "../sdk/conformance/languages.ts";
import { ROOT } from "../support/node_process.ts";
import { COMMITS, folderOfRelease, type Release, RELEASES } from "../support/previous_release.ts";

/** What comes from the release. Its tests run the programs of its manual. */
export const TEST_SIDE: readonly string[] = [
  ...[
    "**/*_test.ts",
    "tests/**",
    "bench/**",
    "cli/testing/fake_world.ts",
    "sdk/typescript/*/testing/**",
  ],
  ...["sdk/python/tests/**", "sdk/go/internal/conformance/**", "sdk/go/internal/workflows/**"],
  ...["docs/**", "examples/**", "README.md"],
];
/** Installed packages stay for the next run. */
const KEPT = ["node_modules", ".cache"];

export interface Stage extends Disposable {
  /** With a slash at the end. */
  readonly folder: string;
  /** Those from the release. */
  readonly files: readonly string[];
}

/** `against`: the commit of the product; undefined: the working tree. Waits while another run has that stage. */
export async function stageOf(release: Release, against: string | undefined): Promise<Stage> {
  const name = `${ROOT}.cache/releases/tests-${release}-${against ? "commit" : "tree"}`;
  const folder = `${name}/`;
  await Deno.mkdir(folder, { recursive: true });
  const lock = await Deno.open(`${name}.lock`, { create: true, write: true });
  await lock.lock(true);
  for (const entry of readdirSync(folder).filter((one) => !KEPT.includes(one))) {
    rmSync(folder + entry, { recursive: true });
  }
  await copy(against, folder, (path) => !matchesAny(path, TEST_SIDE));
  const files = await copy(COMMITS[release], folder, (path) => matchesAny(path, TEST_SIDE));
  await raiseGoVersions(folder, files);
  await raiseBilliard(folder, files);
  await run([Deno.execPath(), "install", "--quiet", "--frozen"], { cwd: folder });
  return { folder, files, [Symbol.dispose]: () => lock.close() };
}

/**
 * Gives the release's Go modules the `go` line of the product's library. Go refuses a module whose line is lower than
 * a dependency's, and a user's `go mod tidy` raises it in the same way.
 */
async function raiseGoVersions(folder: string, files: readonly string[]): Promise<void> {
  const goLine = /^go \S+$/m;
  const [wanted] = goLine.exec(await Deno.readTextFile(`${folder}sdk/go/go.mod`))!;
  for (const path of files.filter((one) => one.endsWith("/go.mod"))) {
    const text = await Deno.readTextFile(folder + path);
    const isLower = goLine.exec(text)![0].localeCompare(wanted, "en", { numeric: true }) < 0;
    if (isLower) await Deno.writeTextFile(folder + path, text.replace(goLine, wanted));
  }
}

/** With billiard 4.1, Celery starts no worker on Python 3.15, whatever its broker. Users have to raise it too. */
async function raiseBilliard(folder: string, files: readonly string[]): Promise<void> {
  const [path, pin] = ["sdk/python/tests/with_celery/oldest.txt", /^billiard==.*$/m];
  if (!files.includes(path)) return;
  const [wanted] = pin.exec(await Deno.readTextFile(ROOT + path))!;
  await Deno.writeTextFile(
    folder + path,
    (await Deno.readTextFile(folder + path)).replace(pin, wanted),
  );
}

/** Some tests of `release` run earlier releases, but can't get them from git on a stage. */
export async function linkReleasesBefore(release: Release, stage: Stage): Promise<void> {
  for (const before of RELEASES.slice(RELEASES.indexOf(release) + 1)) {
    shareFolder(await folderOfRelease(before), stage);
  }
}

/** Links a folder of the working tree to the same place on the stage. */
export function shareFolder(path: string, { folder }: Stage): void {
  const link = folder + relative(ROOT, path);
  mkdirSync(dirname(link), { recursive: true });
  rmSync(link, { recursive: true, force: true });
  symlinkSync(path, link);
}

/** Copies some files of a commit or of the working tree, and returns their paths. */
async function copy(
  commit: string | undefined,
  folder: string,
  isWanted: (path: string) => boolean,
): Promise<string[]> {
  const listing = commit
    ? ["ls-tree", "-rz", "--name-only", commit]
    : ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const paths = (await run(["git", ...listing])).split("\0").slice(0, -1).filter(isWanted);
  if (commit) {
    await run(["git", "archive", `--output=${folder}source.tar`, commit, ...paths]);
    await run(["tar", "-xf", "source.tar"], { cwd: folder });
    rmSync(`${folder}source.tar`);
  } else {
    for (const path of paths) if (existsSync(ROOT + path)) cpSync(ROOT + path, folder + path);
  }
  return paths;
}
