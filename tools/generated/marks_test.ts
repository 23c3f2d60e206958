import assert from "node:assert/strict";
import { withPart } from "./marks.ts";

const BEGIN = "<!-- rows: made by `deno task docs` -->";
const END = "<!-- end of rows -->";

Deno.test("withPart() replaces what stands between the marks, and nothing else", () => {
  const page = withPart(`Before.\n\n${BEGIN}\n\nOld.\n\n${END}\n\nAfter.\n`, "rows", "New.");
  assert.deepEqual(page.split("\n\n").filter((part) => !part.includes("deno-fmt")), [
    "Before.",
    BEGIN,
    "New.",
    END,
    "After.\n",
  ]);
});

Deno.test("withPart() refuses a page that has lost a mark", () => {
  for (const page of ["", BEGIN, END, END + BEGIN]) {
    assert.throws(() => withPart(page, "rows", "New."), /the page of rows has lost its marks/);
  }
});
