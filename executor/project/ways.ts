/**
 * Ways: how the handler files of a project are loaded, in the order in which that is tried.
 *
 * Intuition: files are compiled as `tsx` would, except in Deno's projects, because only Deno applies the import map and
 * the compiler options of `deno.json`. The other compiler comes second, because a file may be written for that one. A
 * file may also be in a project by chance, below a folder that has a `package.json` for other reasons, and import its
 * packages by `npm:` specifiers, which not every project allows. So last it is tried without the project.
 * @module
 */
import type { HandlerFile } from "../catalog/discovery.ts";
import { withoutComments } from "../compile/comments.ts";
import { declaresCommonJs, isDenoProject, NO_PROJECT, type Project } from "./project.ts";

const ORRERY_IMPORT = /\bimport\s[\w\s{},]*from\s*["']orrery["']/g;
/** Imports, CommonJS, and classes, whose fields and decorators depend on `tsconfig.json`. */
const WAYS_DIFFER =
  /\b(import|require|module|exports|__dirname|__filename|class)\b|\bfrom\s*["']|\bexport\s*=/;

/** One way to load files. */
export interface Way {
  readonly project: Project;
  /** Compiled as by `tsx`; otherwise by Deno. */
  readonly compiled: boolean;
}

/** The ways to try for `files`, which are in `project`. */
export async function waysToLoad(
  project: Project,
  files: readonly HandlerFile[],
): Promise<readonly Way[]> {
  const denoFirst = await isDenoProject(project) ||
    !await declaresCommonJs(project) && (await Promise.all(files.map(isPlainFile))).every(Boolean);
  return [
    { project, compiled: !denoFirst },
    { project, compiled: denoFirst },
    ...(project === NO_PROJECT ? [] : [{ project: NO_PROJECT, compiled: false }]),
  ];
}

/** Tells whether both ways give the same for `file`; then the compiler need not be started. */
async function isPlainFile({ url }: HandlerFile): Promise<boolean> {
  const text = await Deno.readTextFile(new URL(url)).catch(() => "");
  return /\.m?[jt]s$/.test(url) &&
    !WAYS_DIFFER.test(withoutComments(text).replace(ORRERY_IMPORT, ""));
}
