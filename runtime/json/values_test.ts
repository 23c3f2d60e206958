import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { markedDigits, parseValue, parseWithDigitsAsText, stringifyValue } from "./values.ts";

const long = fc.bigInt({ min: -(10n ** 25n), max: 10n ** 25n });
/** Those with zeros at their end are often what a number prints. */
const integers = fc.oneof(long, fc.maxSafeInteger().map((start) => BigInt(start) * 1_000n));
const placesOf = (json: string) => [json, ` ${json}\n`, `[0,${json}]`, `{"a": ${json}}`];
const numberIn = (value: unknown) =>
  typeof value === "object" ? Object.values(value!).at(-1) : value;

Deno.test("parseValue() gives an integer its digits, and a BigInt only where a number has others", async () => {
  await fc.assert(fc.property(integers, (integer) => {
    const number = Number(integer);
    const isSafe = Number.isSafeInteger(number);
    for (const text of placesOf(`${integer}`)) {
      assert.equal(numberIn(parseValue(text)), `${number}` === `${integer}` ? number : integer);
      assert.equal(numberIn(parseValue(text, true)), isSafe ? number : integer);
      assert.equal(numberIn(parseValue(text, false)), number);
    }
    for (const text of placesOf(markedDigits(integer))) {
      assert.equal(numberIn(parseValue(text)), isSafe ? number : integer);
    }
  }));
});

Deno.test("parseValue() gives back every number that JavaScript wrote", async () => {
  const numbers = fc.oneof(fc.double(), integers.map(Number), fc.constantFrom(NaN, -Infinity));
  await fc.assert(fc.property(numbers, (number) => {
    for (const text of placesOf(stringifyValue(number))) {
      assert.equal(numberIn(parseValue(text)), number + 0);
    }
  }));
});

Deno.test("parseValue() leaves texts, decimals and similar objects alone", () => {
  const id = 1970670598291982290n;
  const alike = [`${id}`, `id ${id}`, '{"NaN":0e0}', { NaN: 0 }, { NaN: Infinity }, 0.1 + 0.2];
  for (const value of [alike, [...alike, id, NaN]]) {
    assert.deepEqual(parseValue(stringifyValue(value)), value);
  }
  assert.deepEqual(parseValue(`[${id}.5,${id}e1]`), [Number(id), Number(id * 10n)]);
  assert.throws(() => parseValue(`[${id}`), SyntaxError);
});

Deno.test("parseWithDigitsAsText() gives text where parseValue() gives a BigInt", () => {
  const text = "[-1970670598291982290,1000000000000000000,1.0]";
  assert.deepEqual(parseWithDigitsAsText(text), ["-1970670598291982290", 1e18, 1]);
});
