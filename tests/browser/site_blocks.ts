/**
 * Compares the site's code blocks, tables and diagrams with what another renderer makes of the same Markdown.
 * @module
 */
import { readFileSync } from "node:fs";
import type { Pages } from "../../tools/manual_links.ts";
import { addressOf } from "../../tools/site/addresses.ts";
import { marked, type Page } from "./deps.ts";

/** Runs in the browser. Returns the text of each block in a page's HTML, with its kind before it. */
const READ_BLOCKS = `(html) => {
  const page = new DOMParser().parseFromString(html, "text/html");
  const cells = (row) => [...row.cells].map((cell) => cell.textContent.trim()).join(" | ");
  return [...page.querySelectorAll("pre, table")].map((block) =>
    block.rows
      ? "table: " + [...block.rows].map(cells).join("\\n")
      : (block.querySelector(".language-mermaid") ? "diagram: " : "code: ") +
        block.textContent.trimEnd()
  );
}`;

/** Returns a line for each page that differs. */
export async function differencesFromMarkdown(
  page: Page,
  site: URL,
  pages: Pages,
): Promise<string[]> {
  const blocksIn = (html: string) =>
    page.evaluate<string[]>(`(${READ_BLOCKS})(${JSON.stringify(html)})`);
  const differences: string[] = [];
  for (const [path, markdown] of pages) {
    const address = new URL(addressOf(path), site);
    const expected = await blocksIn(await marked.parse(markdown));
    const shown = await blocksIn(readFileSync(address, "utf8"));
    const at = [...expected, undefined].findIndex((block, at) => block !== shown[at]);
    if (at >= 0) differences.push(`${path} has ${shown[at]} in place of ${expected[at]}`);
    const diagrams = expected.filter((block) => block.startsWith("diagram: "));
    if (diagrams.length === 0) continue;
    await page.goto(address.href);
    for (const label of await labelsNotDrawn(page, diagrams)) {
      differences.push(`${path} has no diagram with "${label}"`);
    }
  }
  return differences;
}

async function labelsNotDrawn(page: Page, diagrams: readonly string[]): Promise<string[]> {
  await page.locator(".diagram[aria-busy]").first().waitFor({ state: "detached" });
  const drawn = await page.locator(".diagram svg").allTextContents();
  // A label that wraps may get a hyphen.
  const letters = (text: string) => text.replaceAll(/[\s-]/g, "");
  return diagrams.flatMap((source, at) =>
    // A label stands behind a colon or the word "as".
    [...source.matchAll(/^ .*?(?:: | as )(.+)$/gm)].map(([, label = ""]) => label)
      .filter((label) => !letters(drawn[at] ?? "").includes(letters(label)))
  );
}
