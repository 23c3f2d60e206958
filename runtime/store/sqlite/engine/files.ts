/**
 * Files: creates a store's file and its folder, keeps other users out of it, and finds out why the file can't be written.
 *
 * SQLite opens a read-only file, and fails later with an unspecific code ("disk I/O error"). So when opening fails, the
 * file system is asked for the cause. Not before: that would be work at every start. An existing store is never
 * opened here, because closing it would drop the locks that this process holds on it.
 * @module
 */
import { builtinModule } from "../../../builtin_module_driver.ts";
import type { FaultCode } from "../../../fault.ts";

const CODES: ReadonlyMap<string, FaultCode> = new Map([
  ["EROFS", "read-only"],
  ["EACCES", "read-only"],
  ["EPERM", "read-only"],
  ["ENOSPC", "full"],
]);

const OWNER_ONLY = 0o600;

/** Creates the folder of `path`, and its parents. */
export function makeFolder(path: string): void {
  const folder = path.slice(0, path.lastIndexOf("/") + 1);
  if (folder !== "") Deno.mkdirSync(folder, { recursive: true });
}

/**
 * Creates the store's file with mode 0600, or takes all permissions of other users from an existing one and its logs:
 * it holds payloads and the secrets of alert channels. SQLite gives the logs that it creates the mode of the store.
 */
export function makePrivate(path: string): void {
  const { chmodSync, closeSync, existsSync, openSync, realpathSync, statSync } = builtinModule(
    "node:fs",
  );
  if (!existsSync(path)) closeSync(openSync(path, "a", OWNER_ONLY));
  // SQLite keeps its logs beside the file that a link points to.
  const store = realpathSync(path);
  for (const file of ["", "-wal", "-shm", "-journal"].map((suffix) => store + suffix)) {
    try {
      const stats = statSync(file);
      if (stats.isFile() && (stats.mode & 0o077) !== 0) chmodSync(file, stats.mode & OWNER_ONLY);
    } catch {
      // There is no such log, or the file is another user's, who has shared it on purpose.
    }
  }
}

/** Why no store can be written at `path`; undefined when the file system has no objection. */
export function fileProblem(path: string): { code: FaultCode; message: string } | undefined {
  const { accessSync, closeSync, constants, existsSync, openSync, rmSync } = builtinModule(
    "node:fs",
  );
  const probe = `${path}-probe`;
  try {
    makeFolder(path);
    if (existsSync(path)) accessSync(path, constants.W_OK);
    closeSync(openSync(probe, "w"));
    rmSync(probe);
    return undefined;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return { code: CODES.get(code ?? "") ?? "unavailable", message };
  }
}
