/**
 * SourceFiles: the files of the repository, as the gate's checkers read them, and their facts.
 *
 * Intuition: to parse everything takes seconds, and most files are as they were at the last run. Their facts are kept
 * under the hash of their text; those that another version of the gate found count for nothing.
 * @module
 */
import { createHash } from "node:crypto";
import { ts } from "./deps.ts";
import { factsOf, type FileFacts, type SourceFile } from "./facts.ts";

const FOLDERS_SKIPPED: ReadonlySet<string> = new Set(["node_modules", "data", "dist", "coverage"]);
/** Projects with packages of their own, which this program has not. */
const OTHER_PROJECTS: readonly string[] = ["bench/packages/handlers", "examples/nestjs"];
/** What finds facts. */
const FINDERS = ["facts.ts", "impurity.ts"].map((name) => new URL(name, import.meta.url));

/**
 * Reads every file below `root` whose name ends in one of `endings`, hidden folders and packages left out, in the order
 * of their paths.
 */
export function readSourceFiles(root: string, endings: readonly string[] = [".ts"]): SourceFile[] {
  const files: SourceFile[] = [];
  const walk = (folder: string): void => {
    for (const entry of Deno.readDirSync(`${root}/${folder}`)) {
      const path = folder === "" ? entry.name : `${folder}/${entry.name}`;
      if (entry.name.startsWith(".")) continue;
      if (OTHER_PROJECTS.includes(path)) continue;
      if (entry.isDirectory && !FOLDERS_SKIPPED.has(entry.name)) walk(path);
      if (entry.isFile && endings.some((ending) => entry.name.endsWith(ending))) {
        files.push({ path, text: Deno.readTextFileSync(`${root}/${path}`) });
      }
    }
  };
  walk("");
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** The facts of `files`, in their order; `kept` is the file, if any yet, that holds those of the last run. */
export function readFacts(files: readonly SourceFile[], kept: string): FileFacts[] {
  const finders = FINDERS.map((url) => Deno.readTextFileSync(url)).join();
  const known = keptFacts(kept);
  const now = new Map(files.map((file) => {
    const key = createHash("sha1").update(`${ts.version}\n${finders}\n${file.path}\n${file.text}`)
      .digest("base64");
    return [key, known.get(key) ?? factsOf(file)];
  }));
  Deno.mkdirSync(kept.slice(0, kept.lastIndexOf("/")), { recursive: true });
  Deno.writeTextFileSync(kept, JSON.stringify([...now]));
  return [...now.values()];
}

function keptFacts(path: string): ReadonlyMap<string, FileFacts> {
  try {
    return new Map(JSON.parse(Deno.readTextFileSync(path)));
  } catch { // There is none yet, or a run that was ended left half of it.
    return new Map();
  }
}
