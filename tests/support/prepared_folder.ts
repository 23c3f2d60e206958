/**
 * PreparedFolder: what several test files need is made once, by the first one that asks for it.
 * @module
 */
import { existsSync, rmSync } from "node:fs";
import { dirname } from "node:path";

/** Calls `prepare` with an empty `folder`, unless that was done before. Returns what it gave then, which must be JSON. */
export async function prepareOnce<Made>(
  folder: string,
  prepare: () => Promise<Made>,
): Promise<Made> {
  // Released tests share Python's environments with these. They look for this name, and leave the file empty.
  const mark = `${folder}/complete`;
  await Deno.mkdir(dirname(folder), { recursive: true });
  using lock = await Deno.open(`${folder}.lock`, { create: true, write: true });
  await lock.lock(true);
  if (!existsSync(mark)) {
    rmSync(folder, { recursive: true, force: true });
    await Deno.mkdir(folder);
    await Deno.writeTextFile(mark, JSON.stringify({ made: await prepare() }));
  }
  return JSON.parse(await Deno.readTextFile(mark) || "{}").made;
}

let ownFolder: string | undefined;

/** A temporary folder that all files of this run of the tests share. A file that `deno test` runs by itself has its own. */
export function folderOfRun(): string {
  const shared = Deno.env.get("TEST_RUN_FOLDER");
  if (shared !== undefined) return shared;
  if (ownFolder === undefined) {
    const folder = ownFolder = Deno.makeTempDirSync({ prefix: "orrery-run-" });
    addEventListener("unload", () => Deno.removeSync(folder, { recursive: true }));
  }
  return ownFolder;
}
