/**
 * SearchData: cuts the pages into what the search finds: sections, and the rows of tables.
 * @module
 */
import type { Pages } from "../manual_links.ts";
import { indexLinks, MANUALS, manualsOf, SERVER, titleOf } from "../manuals.ts";
import { addressOf } from "./addresses.ts";
import type { Passage, SearchData, SearchPage } from "./browser/search.ts";
import { markdown, textOf } from "./markdown.ts";

export function searchDataOf(pages: Pages): SearchData {
  const manuals = manualsOf(pages);
  const links = MANUALS.map((manual) => indexLinks(manual, pages));
  const pageOf = (path: string, page: string): SearchPage => {
    const manual = manuals.get(path) ?? SERVER;
    const own = links[MANUALS.indexOf(manual)]?.filter((link) => link.path === path) ?? [];
    return {
      address: addressOf(path),
      title: titleOf(page),
      manual: manual.name,
      kind: kindOf(path),
      listedBy: MANUALS.filter((_, at) => links[at]?.some((link) => link.path === path))
        .map(({ name }) => name),
      passages: passagesOf(page).map((passage) => ({
        ...passage,
        labels: own.filter(({ anchor = "" }) => anchor === passage.anchor)
          .map(({ label }) => label).join(". "),
      })),
    };
  };
  return {
    needs: Object.fromEntries(
      MANUALS.filter(({ needsServer }) => needsServer).map(({ name }) => [name, SERVER.name]),
    ),
    pages: [...pages].filter(([path]) => path.endsWith(".md"))
      .map(([path, page]) => pageOf(path, page)),
  };
}

function kindOf(path: string): SearchPage["kind"] {
  if (path.includes("/reference/") || path.startsWith("spec/")) return "reference";
  return /^(docs|design)\//.test(path) && !path.endsWith("README.md") ? "guide" : "overview";
}

function passagesOf(page: string): Omit<Passage, "labels">[] {
  const begin = (anchor: string, heading: string) => ({
    anchor,
    heading,
    name: "",
    text: "",
    code: "",
  });
  const tokens = markdown.parse(page, {});
  let section = begin("", "");
  let row: typeof section | undefined;
  const passages = [section];
  for (const [at, token] of tokens.entries()) {
    const before = tokens[at - 1]?.type;
    if (token.type === "heading_open" && token.tag !== "h1") {
      passages.push(section = begin(token.attrGet("id") ?? "", textOf(tokens[at + 1])));
    } else if (token.type === "tr_open" && before !== "thead_open") {
      passages.push(row = begin(token.attrGet("id") ?? "", section.heading));
    } else if (token.type === "tr_close") row = undefined;
    else if (token.type === "fence" || token.type === "code_block") section.code += token.content;
    else if (token.type !== "inline" || before === "heading_open" || before === "th_open") continue;
    else if (row === undefined) section.text += `${textOf(token)} `;
    else if (row.name === "") row.name = textOf(token);
    else row.text += `${row.text && " · "}${textOf(token)}`;
  }
  return passages;
}
