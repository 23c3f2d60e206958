import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { decimalOf, parseAsWritten, parseExact } from "./numbers.ts";

const NUMBERS = [
  ...["9007199254740993", "-1970670598291982290", "1e400", "-1E-400", "1.0", "12.50", "1e3", "-0"],
  ...["0.1234567890123456789", "0.0000001", "123456789012345678901234567890", "-0.0", "1E+2"],
];

/** Any number that JSON can express. */
const spelled = fc.tuple(
  fc.constantFrom("", "-"),
  fc.oneof(fc.constant("0"), fc.bigInt({ min: 1n, max: 10n ** 24n }).map(String)),
  fc.option(fc.array(fc.integer({ min: 0, max: 9 }), { minLength: 1, maxLength: 20 })),
  fc.option(fc.tuple(fc.constantFrom("e", "E", "e+", "e-"), fc.integer({ min: 0, max: 999 }))),
).map(([sign, whole, decimals, power]) =>
  sign + whole + (decimals === null ? "" : `.${decimals.join("")}`) + (power?.join("") ?? "")
);

Deno.test("parseAsWritten() keeps every number as it was written", async () => {
  await fc.assert(
    fc.property(fc.oneof(spelled, fc.constantFrom(...NUMBERS)), (number) => {
      for (
        const text of [number, `[${number}]`, `{"a":${number},"b":[1,${number}]}`, `"${number}"`]
      ) {
        assert.equal(JSON.stringify(parseAsWritten(text)), text);
      }
      const spaced = `{ "a" :${number}, "b" : [\n${number}\n] }`;
      assert.equal(JSON.stringify(parseAsWritten(spaced)), `{"a":${number},"b":[${number}]}`);
    }),
    { numRuns: 2_000 },
  );
});

Deno.test("parseAsWritten() gives plain numbers where JavaScript writes them alike", () => {
  const text = '{"a":[1,-2.5,999999999999999,1970670598291982300],"b":"12.50","__proto__":{"c":1}}';
  assert.deepEqual(parseAsWritten(text), JSON.parse(text));
  assert.throws(() => parseAsWritten('{"a":1.0'), SyntaxError);
});

Deno.test("parseExact() may lose a number's form, never a digit", () => {
  assert.deepEqual(parseExact("[1.0,1e3,-0,12.50]"), [1, 1_000, -0, 12.5]);
  const text = "[9007199254740993,1e400,1e-400,0.1000000000000000055,2]";
  assert.equal(JSON.stringify(parseExact(text)), text);
  assert.equal(
    JSON.stringify(parseExact("[9007199254740993,1.0,1e3]")),
    "[9007199254740993,1,1000]",
  );
});

Deno.test("decimalOf() writes equal values alike, however long", () => {
  for (const text of ["120", "1.2e2", "0.0120E4", "120.000"]) assert.equal(decimalOf(text), "12e1");
  for (const text of ["0", "-0.00", "0e9"]) assert.equal(decimalOf(text), "0");
  assert.notEqual(decimalOf("9007199254740993"), decimalOf("9007199254740992"));
  assert.equal(decimalOf(`1${"0".repeat(500_000)}1`).length, 500_004);
});
