/** What reads long JSON agrees with what reads short JSON. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Pacer } from "../pacer.ts";
import { SlowClock } from "../testing/slow_clock.ts";
import { parseExact, withShortestNumbers } from "./numbers.ts";
import { pacedCanonicalJson, pacedJson, parseInPieces } from "./paced_driver.ts";
import { itemTexts, JsonPart } from "./part.ts";
import { PIECE_CHARS, piecesOf } from "./pieces.ts";
import { assertJson, checkingJson } from "./syntax.ts";
import { canonicalJson } from "./text.ts";

const LONG = " ".repeat(PIECE_CHARS + 1);
const TOKENS = [...'[]{},:"\\ \n\t-.e01a\u001f\ud800', '"a"', '"a":', "null", "\\u00e9", "\\u0"];
/** Valid JSON with a slip somewhere, which may leave it valid. */
const nearlyJson = (tokens: readonly string[]) =>
  fc.tuple(fc.json({ maxDepth: 3 }), fc.nat(), fc.nat(1), fc.constantFrom("", ...tokens)).map((
    [text, place, removed, added],
  ) => text.slice(0, place %= text.length + 1) + added + text.slice(place + removed));

function passes(read: () => unknown): boolean {
  try {
    read();
    return true;
  } catch (error) {
    assert.ok(error instanceof SyntaxError);
    return false;
  }
}

Deno.test("assertJson() refuses what JSON.parse refuses", () => {
  fc.assert(
    fc.property(
      nearlyJson(TOKENS),
      (text) => passes(() => assertJson(text + LONG)) === passes(() => JSON.parse(text)),
    ),
    { numRuns: 5_000, seed: 1 },
  );
});

Deno.test("tables of rows are checked and cut as JSON.parse reads them, with any slip at any place", () => {
  const rows =
    '{"a":-1.5e3,"b]": "x,}", "c":true},[0,"[",null], 7,"\\"{",{"d":[1,2],"e":{"f":0},"g":1},{}';
  for (
    const whole of [
      `[[${rows}],2]`,
      `[${rows}]`,
      `[{"payload":{"h":"i", "j":[1],"k":[${rows}]}},2]`,
    ]
  ) {
    for (let at = 0; at < whole.length; at++) {
      for (
        const [removed, added] of TOKENS.flatMap((one) => [[0, one], [1, one], [1, ""]] as const)
      ) {
        const text = whole.slice(0, at) + added + whole.slice(at + removed);
        const isValid = passes(() => JSON.parse(text));
        assert.equal(passes(() => Array.from(checkingJson(text))), isValid, text);
        if (!isValid) continue;
        assert.deepEqual(itemTexts(text).map((item) => JSON.parse(item)), JSON.parse(text));
        const long = text.replace("[", `[${LONG}`);
        assert.deepEqual(JSON.parse([...piecesOf(long)][0]!.long!), JSON.parse(text)[0]);
      }
    }
  }
});

Deno.test("an array is valid if all its pieces are", () => {
  const item = fc.oneof(nearlyJson([...TOKENS, LONG]), fc.constantFrom("1", `1${LONG}`, LONG, ""));
  const ends = fc.constantFrom("]", "]", "] ", "}", "]]", "");
  fc.assert(
    fc.property(fc.array(item, { minLength: 2, maxLength: 3 }), ends, (items, end) => {
      const text = `[${items}${end}`;
      const read = () => [...piecesOf(text)].flatMap((piece) => JSON.parse(piece.text));
      if (!passes(() => JSON.parse(text))) return assert.ok(!passes(read));
      assert.deepEqual(read(), JSON.parse(text));
    }),
    { numRuns: 1_000, seed: 1 },
  );
});

Deno.test("JSON that is read and written in pieces has the same value and canonical form", async () => {
  const members = Array.from({ length: 9_000 }, (_, at) => `"${(at * 7) % 8_000}é":[${at}.50,{}]`);
  const wide = `{${members}, "__proto__" : {"a":1e400},"b:":"],\\""}`;
  const text = ` [1,${wide},[${LONG}],{"__proto__":${wide},"a:" : "${LONG}"},12345678901234567890]`;
  const pacer = new Pacer(new SlowClock());
  const value = await parseInPieces(text, { parse: parseExact, pacer });
  assert.equal(JSON.stringify(value), JSON.stringify(parseExact(text)));
  const sparse = { value, none: undefined, list: [undefined] };
  const bytesMax = new TextEncoder().encode(JSON.stringify(sparse)).length;
  assert.equal(await pacedJson(sparse, { pacer, bytesMax }), JSON.stringify(sparse));
  assert.equal(await pacedJson(sparse, { pacer, bytesMax: bytesMax - 1 }), undefined);
  const [part, spelling] = [new JsonPart(text), { parse: parseExact, number: JSON.stringify }];
  assert.equal(await pacedCanonicalJson(part, spelling, pacer), canonicalJson(part, spelling));
});

Deno.test("withShortestNumbers() changes no value, and no text", () => {
  assert.equal(
    withShortestNumbers(
      '[1.000,-2.50e1,"\\"1.0",1e400,0.10000000000000000001,12345678901234567890]',
    ),
    '[1,-25,"\\"1.0",1e400,0.10000000000000000001,12345678901234567890]',
  );
});
