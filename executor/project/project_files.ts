/**
 * ProjectFiles: describes each handler file with the packages of its project.
 *
 * Intuition: a file that fails in one way is tried in the next. If all fail, the first error is reported.
 *
 * Not here: the ways and their order (ways.ts).
 * @module
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { reportOf } from "../../handler/attempt/error_report.ts";
import { NO_CODE } from "../catalog/handler_code.ts";
import { type Compilation, compile } from "../compile/compiler.ts";
import { NO_PROJECT, type Project, projectOf } from "./project.ts";
import {
  describeFiles,
  type DescribingOptions,
  type ReadListener,
  type ReadResult,
} from "../catalog/describe_files.ts";
import type { HandlerFile } from "../catalog/discovery.ts";
import { waysToLoad } from "./ways.ts";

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

async function describeProject(
  { project, files }: { readonly project: Project; readonly files: readonly HandlerFile[] },
  listener: ReadListener,
  options: Options,
): Promise<void> {
  const ways = await waysToLoad(project, files);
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
