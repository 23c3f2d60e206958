/** The manual: its links and the paths that it names exist. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const FOLDERS = ["", "docs", "docs/adr"];
/** The folders of source files: a path in the manual begins with one of them. */
const SOURCE =
  /^(actors|bench|bin|cli|config|dashboard|deploy|docs|examples|executor|gateway|node|runtime|sdk|services|sim|tests|tools)\//;

const pages = new Map(
  FOLDERS.flatMap((folder) =>
    [...Deno.readDirSync(join(ROOT, folder))].filter(({ name }) => name.endsWith(".md"))
      .map(({ name }) => join(folder, name))
  ).map((path) => [path, Deno.readTextFileSync(join(ROOT, path))]),
);

/** The anchors of a page, as GitHub derives them from its headings. */
function anchorsOf(page: string): Set<string> {
  const text = page.replaceAll(/^```[^]*?^```/gm, "");
  return new Set(
    [...text.matchAll(/^#+ (.+)$/gm)].map(([, heading = ""]) =>
      heading.toLowerCase().replaceAll(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-")
    ),
  );
}

/** The problem of a link on the page at `path`; undefined: none. */
function problemOf(path: string, link: string): string | undefined {
  const [file = "", anchor] = link.split("#");
  const target = file === "" ? path : join(dirname(path), file);
  if (!existsSync(join(ROOT, target))) return `${path}: ${link} leads to no file`;
  const page = pages.get(target);
  if (anchor === undefined || page === undefined || anchorsOf(page).has(anchor)) return undefined;
  return `${path}: ${link} leads to no heading`;
}

Deno.test("links in the manual lead to files and headings that exist", () => {
  const problems = [...pages].flatMap(([path, page]) =>
    [...page.replaceAll(/`[^`\n]+`/g, "code").matchAll(/\]\(([^)\s]+)\)/g)].map(([, link = ""]) =>
      link
    )
      .filter((link) => !/^\w+:/.test(link))
      .map((link) => problemOf(path, link))
  );
  assert.deepEqual(problems.filter((problem) => problem !== undefined), []);
});

Deno.test("the README links to every page", () => {
  const readme = pages.get("README.md") ?? "";
  const lost = [...pages.keys()].filter((path) => dirname(path) === "docs")
    .filter((path) => !readme.includes(`](${path})`));
  assert.deepEqual(lost, []);
});

Deno.test("source files that the manual names exist", () => {
  const missing = [...pages].flatMap(([path, page]) =>
    [...page.matchAll(/`([\w./-]+)`/g)].map(([, named = ""]) => named)
      .filter((named) => SOURCE.test(named) && !existsSync(join(ROOT, named)))
      .map((named) => `${path}: ${named}`)
  );
  assert.deepEqual(missing, []);
});
