import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { JOB_STATES } from "../actors/job/state.ts";
import { llmsTxt } from "./llms_txt.ts";
import { readPages } from "./manual_links.ts";
import { contentsOf, firstSentenceOf, manualsOf, SERVER } from "./manuals.ts";

const PAGES = new Map(Object.entries({
  "docs/README.md": `# The manual

See also [Go](go/README.md).

## Tasks

- [Retry](retries.md#backoff), or [look up a
  field](reference/retries.md#fields)
- [Upgrade](upgrades.md), after the [changelog](../CHANGELOG.md)

## Reference

- Jobs: [retries](reference/retries.md), [the schema](schema.json)
`,
  "docs/retries.md": "# Retry a `failed` job\n\nA job has **three**\n[attempts](a.md). More.\n",
  "docs/reference/retries.md":
    "# Retries reference\n\n[The guide](../retries.md) has examples.\n\n## Fields\n\n## Delays\n",
  "docs/go/README.md": "# For Go\n\n- [Workflows](workflows.md)\n- [Retries](../retries.md)\n",
  "docs/go/workflows.md": "# Go workflows\n\nStart one with:\n\n```go\n```\n\n## Steps\n",
  "docs/upgrades.md":
    "# Upgrades\n\nSee [retries](retries.md) and [the platforms](reference/platforms.md).\n",
  "docs/reference/platforms.md": "# Platforms\n",
  "CHANGELOG.md": "# Changelog\n",
}));

Deno.test("a page belongs to the manual that owns it, or else to the first that links to it", () => {
  const manuals = manualsOf(PAGES);
  assert.deepEqual(
    ["docs/retries.md", "docs/go/workflows.md", "docs/reference/platforms.md", "CHANGELOG.md"]
      .map((path) => manuals.get(path)?.name),
    [SERVER.name, "Go", "Upgrades", "Upgrades"],
  );
});

Deno.test("contents have each page once, and another manual's only if an item begins with it", () => {
  assert.deepEqual(contentsOf(SERVER, PAGES), [
    { heading: "Tasks", paths: ["docs/retries.md", "docs/upgrades.md"] },
    { heading: "Reference", paths: ["docs/reference/retries.md"] },
  ]);
});

Deno.test("a first sentence doesn't end within a name or a number", () => {
  const page = "# Title\n\nNext.js 15.1 calls `ctx.step` once. `run` then returns.";
  assert.equal(firstSentenceOf(page), "Next.js 15.1 calls ctx.step once.");
  assert.equal(firstSentenceOf("# Title\n\n## Fields\n\nAll are optional.\n"), "");
});

Deno.test("llms.txt lists each page once, with its first sentence if that is whole, or else with its sections", () => {
  const text = llmsTxt(PAGES);
  assert.match(text, /^# Orrery\n\n> /);
  assert.ok(
    text.includes(`
## Tasks

- [Retry a failed job](docs/retries.md): A job has three attempts.

## Reference

- [Retries reference](docs/reference/retries.md): Its sections are "Fields" and "Delays".
`),
    text,
  );
  assert.ok(
    text.includes(`
## Go

- [For Go](docs/go/README.md)
- [Go workflows](docs/go/workflows.md): Its section is "Steps".
`),
    text,
  );
  assert.match(text, /\n## Optional\n\n- \[Upgrades\]\(docs\/upgrades\.md\)/);
});

Deno.test("llms.txt describes every page of the manual in a whole sentence", () => {
  const pages = readPages(fileURLToPath(new URL("..", import.meta.url)));
  const wordsOf = (text: string) => text.replaceAll(/\]\([^)]*\)|[^\w.?!]/g, "");
  const broken = [...llmsTxt(pages).matchAll(/^- \[.+?\]\((\S+?)\)(?:: (.*))?$/gm)]
    .filter(([, path = "", description = ""]) =>
      !/[.?!]$/.test(description) ||
      !(description.startsWith("Its section") ||
        wordsOf(pages.get(path)!).includes(wordsOf(description)))
    ).map(([line]) => line);
  assert.deepEqual(broken, []);
});

Deno.test("the guide to job states and its picture have exactly the states of a job", () => {
  const named = (file: string, pattern: RegExp) =>
    [...Deno.readTextFileSync(new URL(`../docs/${file}`, import.meta.url)).matchAll(pattern)]
      .map(([, state]) => state).sort();
  assert.deepEqual(named("job-states.md", /^\| `(\w+)`/gm), JOB_STATES.toSorted());
  assert.deepEqual(named("job-states.svg", /class="name"[^>]*>\s*(\w+)/g), JOB_STATES.toSorted());
});
