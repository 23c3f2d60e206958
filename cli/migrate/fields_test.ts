import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { simpleName } from "../../gateway/schemas/fields.ts";
import { idOf, libraryCron, nameOf } from "../../sdk/typescript/foreign.ts";
import { priorityOf, ranked } from "./fields.ts";

Deno.test("idOf() and nameOf() make a valid name of any text, and idOf() keeps texts apart", async () => {
  const texts = fc.oneof(
    fc.string({ unit: "grapheme" }),
    fc.string({ minLength: 95 }),
    fc.string(),
  );
  await fc.assert(
    fc.property(texts, (text) => {
      for (const made of [idOf(text), nameOf(text)]) simpleName.parse(made);
      assert.notEqual(idOf(`${text} `), idOf(`${text}/`));
    }),
    { seed: 1 },
  );
});

Deno.test("priorityOf() keeps the order of any number of levels", () => {
  const of = (levels: number[]) =>
    levels.map((level) => priorityOf(level, ranked(levels))).join("");
  assert.equal(of([100, -5, 0]), "201");
  assert.equal(of([...Array(20).keys()]), "00112233445566778899");
});

Deno.test("libraryCron() makes a step a choice of days where both kinds of day are given", () => {
  assert.equal(libraryCron("0 0 */2 * 1"), "0 0 1-31/2 * 1");
  assert.equal(libraryCron("0 0 */2 * *"), "0 0 */2 * *");
});
