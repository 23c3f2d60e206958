/**
 * ProjectWatch: detects that code of a project was saved, or a package was installed.
 *
 * Intuition: handlers import from anywhere in their project, so all of it is watched, except for packages, data and
 * hidden folders, whose number would cost more than all the rest.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";

const PASSED_OVER = /^(\..*|node_modules|data)$/;
const CODE = /\.([cm]?[jt]sx?|jsonc?)$/;
const ENV_FILE = /[\\/]\.env$/;
/** An editor may write a file in several steps, and save several files: changes within this time count as one, ms. */
const TOGETHER_MS = 30;

interface Listeners {
  /** Called after every change, one call after the other. */
  readonly changed: () => Promise<void>;
  /** Called when `.env` is saved or removed. */
  readonly envSaved: () => void;
}

/** Rejects where nothing can be watched. */
export async function watchProject(
  dir: string,
  { clock, changed, envSaved }: Listeners & { readonly clock: Clock },
): Promise<void> {
  let changing = Promise.resolve();
  let asked = false;
  const change = () => {
    if (asked) return;
    asked = true;
    clock.after(TOGETHER_MS, () => {
      changing = changing.then(() => {
        asked = false;
        return changed();
      });
    });
  };
  const root = Deno.watchFs(dir, { recursive: false });
  let folders = foldersIn(dir);
  let inner = watchFolders(folders, change);
  for await (const { kind, paths } of root) {
    if (kind !== "access" && paths.some((path) => CODE.test(path))) change();
    if (kind !== "access" && paths.some((path) => ENV_FILE.test(path))) envSaved();
    const now = foldersIn(dir);
    if (now.join("\n") === folders.join("\n")) continue;
    inner?.close();
    folders = now;
    inner = watchFolders(folders, change);
    change();
  }
}

/** The watched folders of a project, as paths. */
function foldersIn(dir: string): string[] {
  return Array.from(Deno.readDirSync(dir))
    .filter(({ name, isDirectory }) => isDirectory && !PASSED_OVER.test(name))
    .map(({ name }) => `${dir}/${name}`).sort();
}

/** Undefined: there is nothing to watch. */
function watchFolders(folders: readonly string[], change: () => void): Deno.FsWatcher | undefined {
  if (folders.length === 0) return undefined;
  const watcher = Deno.watchFs([...folders]);
  void (async () => {
    for await (const { kind, paths } of watcher) {
      if (kind !== "access" && paths.some((path) => CODE.test(path))) change();
    }
  })();
  return watcher;
}
