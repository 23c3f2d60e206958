/**
 * ProjectFiles: describes each handler file with the packages of its project.
 *
 * Intuition: files are compiled as `tsx` would, except in Deno's projects, where Deno compiles them. A file that fails in
 * one way is tried in the other, because it may be written for that one. It may also be in a project by chance, below a
 * folder that has a `package.json` for other reasons, and import its packages by `npm:` specifiers, which not every
 * project allows. So last it is tried without the project. If all fails, the first error is reported.
 * @module
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { reportOf } from "../../handler/attempt/error_report.ts";
import { NO_CODE } from "../catalog/handler_code.ts";
import { type Compilation, compile } from "../compile/compiler.ts";
import { declaresCommonJs, isDenoProject, NO_PROJECT, type Project, projectOf } from "./project.ts";
import {
  describeFiles,
  type DescribingOptions,
  type ReadListener,
  type ReadResult,
} from "../catalog/describe_files.ts";
import type { HandlerFile } from "../catalog/discovery.ts";

type Options = Omit<DescribingOptions, "project" | "code">;

/** Describes `files`; resolves when each was read. */
export async function describeInProjects(
  files: readonly HandlerFile[],
  listener: ReadListener,
  options: Options,
): Promise<void> {
  const folders = Map.groupBy(files, ({ url }) => dirname(fileURLToPath(url)));
  const projects = new Map<string, { readonly project: Project; readonly files: HandlerFile[] }>();
  for (const [folder, members] of folders) {
    const project = await projectOf(folder);
    const known = projects.get(project.dir)?.files;
    if (known) known.push(...members);
    else projects.set(project.dir, { project, files: members });
  }
  await Promise.all(
    Array.from(projects.values(), (one) => describeProject(one, listener, options)),
  );
}

const ORRERY_IMPORT = /\bimport\s[\w\s{},]*from\s*["']orrery["']/g;
/** Imports, CommonJS, and classes, whose fields and decorators depend on `tsconfig.json`. */
const WAYS_DIFFER =
  /\b(import|require|module|exports|__dirname|__filename|class)\b|\bfrom\s*["']|\bexport\s*=/;

/** One way to load files. */
interface Way {
  readonly project: Project;
  /** Compiled as by `tsx`; otherwise by Deno. */
  readonly compiled: boolean;
}

async function describeProject(
  { project, files }: { readonly project: Project; readonly files: readonly HandlerFile[] },
  listener: ReadListener,
  options: Options,
): Promise<void> {
  const ways: Way[] = [{ project, compiled: true }, { project, compiled: false }];
  const isPlain = (await Promise.all(files.map(isPlainFile))).every(Boolean) &&
    !await declaresCommonJs(project);
  if (isPlain || await isDenoProject(project)) ways.reverse();
  if (project !== NO_PROJECT) ways.push({ project: NO_PROJECT, compiled: false });
  /** The files that no way has loaded so far, with their first errors. */
  const failed = new Map<HandlerFile, ReadResult>();
  for (const way of ways) {
    const isFirst = way === ways[0];
    const left = isFirst ? files : [...failed.keys()];
    if (left.length === 0) return;
    const read = (file: HandlerFile, result: ReadResult) => {
      if (result.kind === "described") {
        failed.delete(file);
        const code = way.project === NO_PROJECT ? result.code : { ...result.code, project };
        return listener.read(file, { ...result, code });
      }
      const first = failed.get(file) ?? result;
      failed.set(file, first);
      if (way !== ways.at(-1) && !(isFirst && result.kind === "late")) return;
      failed.delete(file);
      listener.read(file, first);
    };
    const describe = way.compiled ? describeCompiled : describeFiles;
    await describe(left, { ...listener, read }, {
      ...options,
      project: way.project,
      code: NO_CODE,
    });
  }
}

/** Tells whether both ways give the same for `file`; then the compiler need not be started. */
async function isPlainFile({ url }: HandlerFile): Promise<boolean> {
  const text = await Deno.readTextFile(new URL(url)).catch(() => "");
  return /\.m?[jt]s$/.test(url) && !WAYS_DIFFER.test(text.replace(ORRERY_IMPORT, ""));
}

async function describeCompiled(
  files: readonly HandlerFile[],
  listener: ReadListener,
  options: DescribingOptions,
): Promise<void> {
  let compilation: Compilation;
  try {
    const inProject = options.project !== NO_PROJECT;
    compilation = await compile({ urls: files.map(({ url }) => url), inProject });
  } catch (thrown) {
    const error = { name: "CompileError", message: reportOf(thrown).message };
    for (const file of files) listener.read(file, { kind: "failed", error, code: NO_CODE });
    return;
  }
  // What counts is when the compiler read the files, not when they are run.
  const begun = (file: HandlerFile) => listener.begun(file, compilation.begunAtMs);
  await Promise.all(compilation.groups.map(({ urls, code }) => {
    const members = files.filter(({ url }) => urls.includes(url));
    return describeFiles(members, { ...listener, begun }, { ...options, code });
  }));
}
