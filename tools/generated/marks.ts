/**
 * Marks: the two comments in a page of the manual between which a generated part stands.
 * @module
 */

/** The page with `text` as its part of this name. Throws if the page lacks the marks. */
export function withPart(page: string, name: string, text: string): string {
  const begin = `<!-- ${name}: made by \`deno task docs\` -->`;
  const end = `<!-- end of ${name} -->`;
  const from = page.indexOf(begin);
  const to = page.indexOf(end);
  if (from === -1 || to < from) {
    throw new Error(`the page of ${name} has lost its marks: restore ${begin} and ${end}`);
  }
  // The formatter would pad the tables' cells.
  const kept = ["<!-- deno-fmt-ignore-start -->", text, "<!-- deno-fmt-ignore-end -->"];
  return [page.slice(0, from) + begin, ...kept, page.slice(to)].join("\n\n");
}
