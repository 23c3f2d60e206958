/**
 * Discovery: finds the handler files in their folder, and detects changes of them and of their imports.
 *
 * Not here: reading them (describe_files.ts), when they are checked (handler_folder.ts).
 * @module
 */

/** Most handler files of one folder; beyond it the configured folder is probably the wrong one. */
export const FILES_MAX = 2_000;
const HANDLER_FILE = /\.([cm]?[jt]s|[jt]sx)$/;
/** Files that change with the installed packages: those of npm, pnpm, yarn and Deno. */
const PACKAGE_FILES = [
  ...["package.json", "package-lock.json", "pnpm-lock.yaml", "yarn.lock", "tsconfig.json"],
  ...["deno.json", "deno.jsonc", "deno.lock", "node_modules", "node_modules/.package-lock.json"],
];
const IGNORED_NAME =
  /^[_.]|(_test|\.spec|\.e2e-spec|\.test)\.([cm]?[jt]s|[jt]sx)$|\.d\.[cm]?ts$|^node_modules$/;

/** A handler file. */
export interface HandlerFile {
  /** The path within the folder, with `/`. */
  readonly file: string;
  readonly url: string;
}

/** The URL of the handlers folder that contains `file`. */
export function rootOf({ file, url }: HandlerFile): string {
  return new URL("../".repeat(file.split("/").length - 1) || ".", url).href;
}

/** Tells whether a folder or file of this name is searched: not `_…`, `.…`, tests, `*.d.ts`, `node_modules`. */
export function isCandidate(name: string, isFile: boolean): boolean {
  return !IGNORED_NAME.test(name) && (!isFile || HANDLER_FILE.test(name));
}

/** The handler files below `dir`, in the order of their paths. Rejects when `dir` cannot be read. */
export async function listHandlerFiles(
  dir: string,
  warn: (warning: string) => void,
): Promise<HandlerFile[]> {
  const root = await Deno.realPath(dir);
  const files: HandlerFile[] = [];
  const walk = async (folder: string): Promise<void> => {
    for await (const { name, isDirectory, ...entry } of Deno.readDir(`${root}/${folder}`)) {
      // Mounted configuration often consists of links to files; links to folders could be circular.
      const isFile = entry.isFile ||
        (entry.isSymlink && await isFileBehind(`${root}/${folder}${name}`));
      if (!isCandidate(name, isFile) || files.length > FILES_MAX) continue;
      if (isDirectory) await walk(`${folder}${name}/`);
      else if (isFile) files.push({ file: folder + name, url: urlOf(`${root}/${folder}${name}`) });
    }
  };
  await walk("");
  if (files.length > FILES_MAX) {
    const { file } = files.pop()!;
    warn(
      `the handlers folder has more than ${FILES_MAX} files, so the others are ignored, such as ` +
        `${file}. Move files that define no handler into a folder whose name begins with _`,
    );
  }
  return files.sort((a, b) => a.file < b.file ? -1 : 1);
}

/** Tells whether the link at `path` leads to a file; a broken one does not. */
async function isFileBehind(path: string): Promise<boolean> {
  try {
    return (await Deno.stat(path)).isFile;
  } catch {
    return false;
  }
}

/** The state of a file on disk. */
export interface FileStamp {
  /** Changes when the file is written or replaced. */
  readonly text: string;
  /** When it was last written, ms, by the clock of its disk. */
  readonly writtenAtMs: number;
}

/** The stamp of the file at `url`; a deleted one has one, too. */
export async function stampOf(url: string): Promise<FileStamp> {
  try {
    const { mtime, ctime, size, ino } = await Deno.stat(new URL(url));
    const writtenAtMs = Math.max(mtime?.getTime() ?? 0, ctime?.getTime() ?? 0);
    return { text: `${writtenAtMs} ${size} ${ino}`, writtenAtMs };
  } catch {
    return { text: "", writtenAtMs: 0 };
  }
}

/** Changes whenever packages are installed for the handlers in `dir`, or are found in another way. */
export async function packagesStamp(dir: string): Promise<string> {
  const root = await Deno.realPath(dir).catch(() => "");
  const folders = root.split("/").map((_, at, parts) => parts.slice(0, at + 1).join("/"));
  const files = folders.flatMap((folder) =>
    PACKAGE_FILES.map((name) => urlOf(`${folder}/${name}`))
  );
  const stamps = await Promise.all(files.map(stampOf));
  return stamps.map(({ text }) => text).join("|");
}

/** The `file:` URL of an absolute path, with characters escaped that are special in URLs. */
function urlOf(path: string): string {
  return new URL(`file://${path.split("/").map(encodeURIComponent).join("/")}`).href;
}
