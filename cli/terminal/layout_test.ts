import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { stringWidth } from "./deps.ts";
import { fittedTable } from "./layout.ts";
import { coloured, printable } from "./styles.ts";

const widthOf = (await stringWidth()).default;

function fitted(columns: number, [header, ...rows]: string[][]): string[] {
  return fittedTable(rows, { header, screen: { columns, widthOf, year: 2027 } });
}

Deno.test("fittedTable() shortens times, then wraps the last column, then moves it below", () => {
  const rows = [
    ["ID", "AT", "ERROR"],
    ["请求", "2027-01-02T03:04:05.678Z", "the card was declined by the bank that issued it"],
  ];
  assert.equal(fitted(80, rows)[1], rows[1]!.join("  "));
  assert.deepEqual(fitted(56, rows), [
    "ID    AT               ERROR",
    "请求  01-02 03:04:05Z  the card was declined by the bank",
    "                       that issued it",
  ]);
  assert.deepEqual(fitted(40, rows), [
    "ID    AT",
    "请求  01-02 03:04:05Z",
    "    error: the card was declined by the",
    "    bank that issued it",
  ]);
});

Deno.test("fittedTable() stays within the terminal, and loses no word", async () => {
  const word = fc.string({ unit: fc.constantFrom("a", "b", "请", "🎉"), maxLength: 9 });
  const cell = fc.array(word, { maxLength: 5 }).map((words) => words.join(" ").trim());
  const tables = fc.array(fc.tuple(word, cell, cell, cell), { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(tables, fc.integer({ min: 30, max: 120 }), (rows, columns) => {
      const lines = fitted(columns, [["W", "X", "Y", "Z"], ...rows]);
      for (const line of lines) assert.ok(widthOf(line) <= columns, line);
      const words = (texts: string[]) => texts.join(" ").match(/[ab请🎉]+/gu);
      assert.deepEqual(words(lines), words(rows.flat()));
    }),
    { seed: 1 },
  );
});

Deno.test("printable() lets no text steer the terminal, and coloured() marks only whole cells", () => {
  assert.equal(printable("\x1b[31ma\x1b[2J\r\u202e\n"), "a\\u001b[2J\\u000d\\u202e\n");
  assert.equal(coloured("j  failed  it failed"), "j  \x1b[31mfailed\x1b[0m  it failed");
});
