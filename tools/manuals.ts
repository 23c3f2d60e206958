/**
 * Manuals: one for each kind of reader, and the pages of each, as its index lists them.
 *
 * Intuition: an index is the only list of its pages. The site's sidebars and `llms.txt` are derived from it.
 * The package is built with this file, so it imports no package.
 * @module
 */
import { dirname, join } from "node:path/posix";
import { type Pages, withoutCodeBlocks } from "./manual_links.ts";

export interface Manual {
  readonly name: string;
  readonly index: string;
  /** How the paths of pages begin that are its own, whichever index links to them first. */
  readonly owns: readonly string[];
  /** Whether its readers need the first manual too. */
  readonly needsServer: boolean;
}

export const SERVER: Manual = {
  name: "Server and TypeScript",
  index: "docs/README.md",
  owns: [],
  needsServer: false,
};

export const MANUALS: readonly Manual[] = [
  SERVER,
  { name: "Python", index: "docs/python/README.md", owns: ["docs/python/"], needsServer: true },
  { name: "Go", index: "docs/go/README.md", owns: ["docs/go/"], needsServer: true },
  { name: "Other languages", index: "docs/other-languages.md", owns: [], needsServer: true },
  {
    name: "Migrating",
    index: "docs/migrating/README.md",
    owns: ["docs/migrating/"],
    needsServer: true,
  },
  { name: "Upgrades", index: "docs/upgrades.md", owns: ["CHANGELOG.md"], needsServer: false },
  { name: "Specification", index: "spec/README.md", owns: ["spec/"], needsServer: false },
  {
    name: "Design",
    index: "design/README.md",
    owns: ["design/", "ARCHITECTURE.md", "CONTRIBUTING.md", "tests/"],
    needsServer: false,
  },
];

export interface IndexLink {
  readonly path: string;
  readonly anchor: string | undefined;
  /** The link's text, and what follows it in its item, up to the next link. */
  readonly label: string;
  /** The heading that it stands under, or "" before the first. */
  readonly group: string;
  /** Whether an item of a list begins with it. */
  readonly leads: boolean;
}

export interface Group {
  readonly heading: string;
  readonly paths: readonly string[];
}

const HEADING_OR_LINK =
  /^## (.+)$|(^- \**)?\[([^\]]+)\]\(([^)#\s]+)(?:#([^)\s]+))?\)((?:[^[\n]|\n {2})*)/gm;

/** The links of a manual's index to other pages, in their order. */
export function indexLinks({ index }: Manual, pages: Pages): IndexLink[] {
  const text = withoutCodeBlocks(pages.get(index) ?? "");
  const links: IndexLink[] = [];
  let group = "";
  for (const match of text.matchAll(HEADING_OR_LINK)) {
    const [, heading, item, words, file = "", anchor, after] = match;
    const path = join(dirname(index), file);
    if (heading !== undefined) group = plainText(heading);
    else if (pages.has(path)) {
      const label = plainText(`${words}${after}`);
      links.push({ path, anchor, label, group, leads: item !== undefined });
    }
  }
  return links;
}

/** The manual of each page: the one that owns it, or else the first that links to it. */
export function manualsOf(pages: Pages): ReadonlyMap<string, Manual> {
  const links = MANUALS.map((manual) => indexLinks(manual, pages).map(({ path }) => path));
  return new Map([...pages.keys()].map((path) => [
    path,
    MANUALS.find(({ index, owns }) => index === path || owns.some((own) => path.startsWith(own))) ??
      MANUALS.find((_, at) => links[at]?.includes(path)) ?? SERVER,
  ]));
}

/**
 * A manual's pages under the headings of its index, with those of other manuals that its lists begin with. Each stands
 * once: where the index links to all of it, or else where it first links to a part.
 */
export function contentsOf(manual: Manual, pages: Pages): Group[] {
  const manuals = manualsOf(pages);
  const links = indexLinks(manual, pages)
    .filter(({ path, leads }) => leads || manuals.get(path) === manual);
  const places = links.filter((link) => {
    const same = links.filter(({ path }) => path === link.path);
    return link === (same.find(({ anchor }) => anchor === undefined) ?? same[0]);
  });
  return [...Map.groupBy(places, ({ group }) => group)]
    .map(([heading, links]) => ({ heading, paths: links.map(({ path }) => path) }));
}

export function titleOf(page: string): string {
  return plainText(/^# (.+)$/m.exec(page)?.[1] ?? "");
}

/** Of the paragraph that follows the title, or "" if there is none, or if it only leads to an example. */
export function firstSentenceOf(page: string): string {
  const paragraph = /^# .+\n\n((?![#|!<]|- |```| {4})[^]+?)(\n\n|$)/.exec(page)?.[1] ?? "";
  const sentence = /^[^]+?([.?!](?=\**\s[^a-z])|$)/.exec(paragraph)?.[0] ?? "";
  return /[.?!]$/.test(sentence) ? plainText(sentence) : "";
}

export function headingsOf(page: string): string[] {
  return [...withoutCodeBlocks(page).matchAll(/^## (.+)$/gm)].map(([, text = ""]) =>
    plainText(text)
  );
}

/** On one line, and without links, bold type and the marks of code. */
function plainText(markdown: string): string {
  return markdown.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, "$1").replaceAll(/\*\*|`/g, "")
    .replaceAll(/\s+/g, " ").trim();
}
