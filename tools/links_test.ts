/** The manual: its links and the paths that it names exist. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { brokenLinks, readPages } from "./manual_links.ts";
import { indexLinks, MANUALS, SERVER } from "./manuals.ts";
import { readSourceFiles } from "./rules/source_files.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
/** The folders of source files: a path in the manual begins with one of them. */
const SOURCE =
  /^(actors|bench|bin|cli|config|dashboard|deploy|design|docs|examples|executor|gateway|node|runtime|sdk|services|sim|spec|tests|tools)\//;

const pages = readPages(ROOT);

Deno.test("links in the manual lead to files and headings that exist", () => {
  // The NestJS example is a project of its own, which the first call leaves out.
  const all = ["", "examples/nestjs"].flatMap((folder) =>
    readSourceFiles(join(ROOT, folder), [".md"])
      .map(({ path, text }) => [join(folder, path), text] as const)
  );
  assert.deepEqual(brokenLinks(ROOT, new Map(all)), []);
});

Deno.test("an index links to every page, and the README to the first index", () => {
  const linked = new Set(
    MANUALS.flatMap((manual) => indexLinks(manual, pages)).map(({ path }) => path),
  );
  const lost = [...pages.keys()]
    .filter((path) => dirname(path) !== "." && path !== SERVER.index && !linked.has(path));
  assert.deepEqual(lost, []);
  assert.ok(pages.get("README.md")?.includes(`](${SERVER.index})`));
});

Deno.test("pages that messages and comments name exist", () => {
  const missing = readSourceFiles(ROOT, [".ts", ".js", ".py", ".go", ".sql", ".yaml", ".conf"])
    .flatMap(({ path, text }) =>
      (text.match(/\b(docs|design|spec)\/[\w/-]+\.md/g) ?? []).filter((named) => !pages.has(named))
        .map((named) => `${path}: ${named}`)
    );
  assert.deepEqual(missing, []);
});

Deno.test("source files that the manual names exist", () => {
  const missing = [...pages].flatMap(([path, page]) =>
    [...page.matchAll(/`([\w./-]+)`/g)].map(([, named = ""]) => named)
      .filter((named) => SOURCE.test(named) && !existsSync(join(ROOT, named)))
      .map((named) => `${path}: ${named}`)
  );
  assert.deepEqual(missing, []);
});

Deno.test("source files that comments cite exist", () => {
  const files = readSourceFiles(ROOT, [".ts", ".js", ".go", ".lua"]);
  // A citation is any ending of a path. Names in quotes are left out, because they may be examples.
  const missing = files.flatMap(({ path, text }) =>
    (text.match(/^\s*(\/\/|\/?\*|--).*/gm) ?? [])
      .flatMap((comment) => comment.match(/(?<=[\s(])\w[\w/]*\.(ts|go|lua)\b/g) ?? [])
      .filter((cited) => !files.some((file) => `/${file.path}`.endsWith(`/${cited}`)))
      .map((cited) => `${path}: ${cited}`)
  );
  assert.deepEqual(missing, []);
});
