/**
 * Nasty values: texts, numbers, dates and durations on which writers and readers tend to disagree.
 * @module
 */
import { fc } from "../../runtime/testing/fast_check.ts";
import { anyText } from "../../runtime/testing/any_text.ts";

/** Mostly one of `usual`, so that most requests are accepted; now and then one of `odd`. */
export function mostly<Value>(usual: readonly Value[], odd: readonly Value[]): fc.Arbitrary<Value> {
  return fc.oneof(
    { weight: 9, arbitrary: fc.constantFrom(...usual) },
    { weight: 1, arbitrary: fc.constantFrom(...odd) },
  );
}

const PIECES = [
  ...["\ud800", "\udfff", "\0", "__proto__", "constructor", "\ufeff", "\u2028", "\ufffd", "\x7f"],
  ...['"', "\\", "'", "\n", "%", "%2F", "/", ",", "@", "=", "null", "😀", "ü", "İ", "${x}", "a"],
];

export const text: fc.Arbitrary<string> = fc
  .array(fc.oneof({ weight: 5, arbitrary: fc.constantFrom(...PIECES) }, anyText(3)), {
    minLength: 1,
    maxLength: 4,
  })
  .map((pieces) => pieces.join(""));

/** A name of a queue, a handler or a tag. */
export const name: fc.Arbitrary<string> = mostly(
  ["a", "__proto__", "constructor", "toString", "null", "0", "-1", "1e3", "a.b", "x".repeat(100)],
  ["a/b", "a:b", "a@b", "a=b", "a~b", "a%2Fb", "ü", "\ud800", "a\0", ".", ".."],
);

export const count: fc.Arbitrary<number> = mostly(
  [1, 2, 9, 100],
  [0, -1, 1.5, 1e5, 1e6, 2 ** 31, 2 ** 53, 1e308],
);

export const duration: fc.Arbitrary<string | number> = mostly<string | number>(
  ["1s", "1001ms", 1_000, 1_000.5, "1.5h", "1d", "PT1M"],
  [0, 1, -1, 5e-324, 1e21, 2 ** 53, "0s", "3650d", "3651d", "1e3s", "0.0001s", "99999999999w"],
);

export const date: fc.Arbitrary<string> = mostly(
  ["2027-12-25", "2028-02-29", "1970-01-01", "2199-12-31"],
  [
    "0000-01-01",
    "0001-01-01",
    "0099-12-31",
    "0100-01-01",
    "1582-10-10",
    "1969-12-31",
    "9999-12-31",
  ],
);

export const instant: fc.Arbitrary<string> = fc.tuple(
  mostly(["2100-02-28", "2128-02-29", "2199-12-30"], ["0001-01-01", "0099-12-31", "9999-12-31"]),
  mostly(["00:00:00Z", "23:59:59.999Z", "12:00:00+14:00"], [
    "23:59:60Z",
    "24:00:00Z",
    "00:00-23:59",
  ]),
).map(([day, time]) => `${day}T${time}`);

const number = fc.constantFrom(
  0,
  -1,
  0.1,
  5e-324,
  1e21,
  2 ** 53,
  Number.MAX_VALUE,
  -Number.MAX_VALUE,
);

export const json: fc.Arbitrary<unknown> = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(text, number, fc.constantFrom(null, true)),
    fc.array(tie("value"), { maxLength: 3 }),
    // `fromEntries` makes `__proto__` an own field.
    fc.array(fc.tuple(fc.oneof(text, name), tie("value")), { maxLength: 3 }).map(
      Object.fromEntries,
    ),
  ),
})).value;

/** An object with the `required` fields, and with each `optional` one in a third of the cases. */
export function object(
  required: Readonly<Record<string, fc.Arbitrary<unknown>>>,
  optional: Readonly<Record<string, fc.Arbitrary<unknown>>> = {},
): fc.Arbitrary<Record<string, unknown>> {
  const absent = { weight: 2, arbitrary: fc.constant(undefined) };
  const seldom = Object.entries(optional).map(([key, one]) => [key, fc.oneof(absent, one)]);
  return fc.record({ ...required, ...Object.fromEntries(seldom) })
    .map((fields) => JSON.parse(JSON.stringify(fields)));
}

export function listOf<Item>(item: fc.Arbitrary<Item>): fc.Arbitrary<Item[]> {
  return fc.uniqueArray(item, { minLength: 1, maxLength: 2 });
}
