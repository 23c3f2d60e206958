/**
 * Site: `deno task site [--out FOLDER]` builds the manual as a site with search, and prints its address.
 * design/site.md gives the reasons.
 * @module
 */
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { addressOf } from "./addresses.ts";
import { bundle, Eleventy, type EleventyConfig, MERMAID, stopBundler } from "./deps.ts";
import { markdown } from "./markdown.ts";
import { navigator } from "./navigation.ts";
import { searchDataOf } from "./search_data.ts";
import { readSources, type Sources } from "./sources.ts";

const USAGE = "Usage: deno task site [--out FOLDER]";
const HERE = "tools/site";
const SEARCH_DATA = "assets/search-data.js";

function configure(config: EleventyConfig, { pages, pictures }: Sources): void {
  const navigationOf = navigator(pages);
  config.setUseGitIgnore(false);
  config.setTemplateFormats(["md"]);
  config.setLibrary("md", markdown);
  // Eleventy turns indented code off when it takes the library.
  config.amendLibrary("md", (library) => library.enable("code"));
  config.addTemplate("_includes/layout.njk", Deno.readTextFileSync(`${HERE}/layout.njk`));
  for (const [at, [path, page]] of [...pages].entries()) {
    config.addTemplate(`${at}.md`, page, {
      ...navigationOf(path),
      layout: "layout.njk",
      permalink: addressOf(path),
      // Only Markdown, so that `{{ }}` stays text.
      templateEngineOverride: "md",
    });
  }
  config.addPassthroughCopy({
    ...Object.fromEntries(pictures.map((path) => [path, path])),
    [`${HERE}/browser/site.css`]: "assets/site.css",
    "dashboard/icon.svg": "assets/icon.svg",
  });
}

/** Pages that were opened from a disk can neither import modules nor fetch files, so all are plain scripts. */
async function writeScripts(out: string, { pages }: Sources): Promise<void> {
  const data = JSON.stringify(searchDataOf(pages));
  Deno.writeTextFileSync(join(out, SEARCH_DATA), `globalThis.searchData = ${data};\n`);
  Deno.copyFileSync(new URL(MERMAID), join(out, "assets/mermaid.js"));
  await bundle({
    entryPoints: [`${HERE}/browser/page.js`],
    outfile: join(out, "assets/page.js"),
    bundle: true,
    minify: true,
    format: "iife",
  }).finally(stopBundler);
}

/** Hidden files stay, such as the `.git` of a folder from which the site is published. */
function removeEarlierSite(out: string): void {
  const names = existsSync(out) ? readdirSync(out).filter((name) => !name.startsWith(".")) : [];
  if (names.length > 0 && !existsSync(join(out, SEARCH_DATA))) {
    throw new Error(
      `${out} has files, and is no complete site. Delete it, or name another folder.`,
    );
  }
  for (const name of names) rmSync(join(out, name), { recursive: true });
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    args: Deno.args,
    options: { out: { type: "string" }, help: { type: "boolean" } },
  });
  if (values.help) return console.log(USAGE);
  Deno.chdir(fileURLToPath(new URL("../..", import.meta.url)));
  const out = resolve(values.out ?? "artefacts/site");
  const sources = readSources();
  removeEarlierSite(out);
  await new Eleventy(HERE, relative(".", out), {
    quietMode: true,
    configPath: false,
    config: (config) => configure(config, sources),
  }).write();
  await writeScripts(out, sources);
  console.log(`Open ${pathToFileURL(join(out, "docs/index.html"))}`);
}

await main().catch((error: Error) => {
  console.error(error.message);
  Deno.exit(1);
});
