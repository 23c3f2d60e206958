/**
 * ManualLinks: the pages of the manual, in the repository or in the installed package, and their broken links.
 * @module
 */
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";

const FOLDERS = ["docs", "design", "spec"];

/** Texts by their paths. */
export type Pages = ReadonlyMap<string, string>;

export function readPages(root: string): Pages {
  const inFolders = FOLDERS.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .map((path) => join(folder, path))
  );
  const paths = [...readdirSync(root), ...inFolders].filter((path) => path.endsWith(".md"));
  return new Map(paths.map((path) => [path, Deno.readTextFileSync(join(root, path))]));
}

/** A line for each link that leads to no file or heading. */
export function brokenLinks(root: string, pages: Pages): string[] {
  const problemsOf = (path: string, link: string): string[] => {
    const [file = "", anchor] = link.split("#");
    const target = file === "" ? path : join(dirname(path), file);
    if (!existsSync(join(root, target))) return [`${path}: ${link} leads to no file`];
    const page = pages.get(target);
    if (anchor === undefined || page === undefined || anchorsOf(page).has(anchor)) return [];
    return [`${path}: ${link} leads to no heading`];
  };
  return [...pages].flatMap(([path, page]) =>
    linksOf(page).flatMap((link) => problemsOf(path, link))
  );
}

/** The paths of the other files and folders that the page at `path` links to. */
export function linkedFiles(path: string, page: string): string[] {
  return linksOf(page).map((link) => link.replace(/\/?(#.*)?$/, "")).filter((file) => file !== "")
    .map((file) => join(dirname(path), file));
}

/** Those within the repository. */
function linksOf(page: string): string[] {
  return [...withoutCodeBlocks(page).replaceAll(/`[^`\n]+`/g, "code").matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, link = ""]) => link).filter((link) => !isExternal(link));
}

export function isExternal(link: string): boolean {
  return /^\w+:/.test(link);
}

export function withoutCodeBlocks(page: string): string {
  return page.replaceAll(/^ *(`{3,})[^]*?^ *\1/gm, "");
}

/** The anchor that GitHub derives from a heading. */
export function slugOf(heading: string): string {
  return heading.toLowerCase().replaceAll(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-");
}

export function anchorsOf(page: string): Set<string> {
  return new Set(
    [...withoutCodeBlocks(page).matchAll(/^#+ (.+)$/gm)].map(([, heading = ""]) => slugOf(heading)),
  );
}
