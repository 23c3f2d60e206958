/**
 * ProjectFiles: describes each handler file with the packages of its project.
 *
 * Intuition: a file may be in a project by chance, below a folder that has a `package.json` for other reasons, and
 * import its packages by `npm:` specifiers, which not every project allows. So a file that fails in its project is
 * tried without it; if that fails as well, the first error is reported.
 * @module
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { NO_PROJECT, type Project, projectOf } from "./project.ts";
import {
  describeFiles,
  type DescribingOptions,
  type ReadListener,
  type ReadResult,
} from "../catalog/describe_files.ts";
import type { HandlerFile } from "../catalog/discovery.ts";

type Options = Omit<DescribingOptions, "project">;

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
  if (project === NO_PROJECT) return await describeFiles(files, listener, { ...options, project });
  const failed = new Map<HandlerFile, ReadResult>();
  await describeFiles(files, {
    ...listener,
    read(file, result) {
      if (result.kind === "described") {
        listener.read(file, { ...result, code: { ...result.code, project } });
      } else if (result.kind === "late") listener.read(file, result);
      else failed.set(file, result);
    },
  }, { ...options, project });
  if (failed.size === 0) return;
  await describeFiles([...failed.keys()], {
    ...listener,
    read: (file, result) =>
      listener.read(file, result.kind === "described" ? result : failed.get(file) ?? result),
  }, { ...options, project: NO_PROJECT });
}
