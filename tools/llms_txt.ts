/**
 * LlmsTxt: the manual's index for coding assistants, in the format of llmstxt.org. It is written into each package
 * when that is built, and its paths lead to the pages beside it.
 * @module
 */
import type { Pages } from "./manual_links.ts";
import {
  contentsOf,
  firstSentenceOf,
  headingsOf,
  type Manual,
  MANUALS,
  manualsOf,
  SERVER,
  titleOf,
} from "./manuals.ts";

const INTRODUCTION = `# Orrery

> Orrery is a job queue, a cron service and a workflow engine in one server. Applications in TypeScript, Python or Go submit jobs over HTTP, and run them as ordinary functions.

These pages describe the installed version, and their paths are relative to this file. The packages named \`orrery\` on npm and PyPI are other projects, so don't install those or rely on what you know of them. Begin with a guide: its reference has all options, defaults and limits.`;

const LIST = new Intl.ListFormat("en-GB");

/** A sentence that names them, or "" if the page has none. */
function sectionsOf(page: string): string {
  const names = headingsOf(page).map((heading) => `"${heading}"`);
  if (names.length === 0) return "";
  return `Its ${names.length === 1 ? "section is" : "sections are"} ${LIST.format(names)}.`;
}

export function llmsTxt(pages: Pages): string {
  const manuals = manualsOf(pages);
  const lineOf = (path: string) => {
    const page = pages.get(path) ?? "";
    // A reference begins by pointing to its guide, so its headings say more.
    const sentence = path.includes("/reference/") ? "" : firstSentenceOf(page);
    const notes = sentence || sectionsOf(page);
    return `- [${titleOf(page)}](${path})${notes && `: ${notes}`}`;
  };
  const section = (heading: string, paths: readonly string[]) =>
    paths.length === 0 ? [] : [`## ${heading}`, paths.map(lineOf).join("\n")];
  const groupsOf = (manual: Manual) =>
    contentsOf(manual, pages).map(({ heading, paths }) => ({
      heading,
      paths: paths.filter((path) => manuals.get(path) === manual),
    }));
  const others = MANUALS.filter((manual) => manual !== SERVER);
  return [
    INTRODUCTION,
    ...groupsOf(SERVER).flatMap(({ heading, paths }) => section(heading || SERVER.name, paths)),
    ...others.filter(({ needsServer }) => needsServer).flatMap((manual) =>
      section(manual.name, [manual.index, ...groupsOf(manual).flatMap(({ paths }) => paths)])
    ),
    // The format's name for what a reader may skip.
    ...section(
      "Optional",
      others.filter(({ needsServer }) => !needsServer).map(({ index }) => index),
    ),
  ].join("\n\n") + "\n";
}
