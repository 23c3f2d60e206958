/** The manual: its links and the paths that it names exist. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { brokenLinks, readPages } from "./manual_links.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
/** The folders of source files: a path in the manual begins with one of them. */
const SOURCE =
  /^(actors|bench|bin|cli|config|dashboard|deploy|docs|examples|executor|gateway|node|runtime|sdk|services|sim|tests|tools)\//;

const pages = readPages(ROOT);

Deno.test("links in the manual lead to files and headings that exist", () => {
  assert.deepEqual(brokenLinks(ROOT, pages), []);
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
