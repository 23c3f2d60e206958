import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { JsonPart, parseWithParts } from "./part.ts";

const ODD = '{"id":9007199254740993,"n":[1.0,{"payload":"} 1"}]}';

/** The members called payload, wherever they are, as text; everything else parsed. */
function told(text: string): unknown {
  return JSON.parse(
    JSON.stringify(parseWithParts(text, "payload"), function (key, value) {
      const own = (this as Record<string, unknown>)[key];
      return own instanceof JsonPart ? own.text : value;
    }),
  );
}

Deno.test("parseWithParts() keeps the text of members, and parses the rest", () => {
  assert.deepEqual(told(`{"a":1.0,"payload":${ODD},"b":2}`), { a: 1, payload: ODD, b: 2 });
  const jobs =
    `[{"payload":1e400},{"payload" : "1.0" },{"job":{"payload":[ 1.0 , true ]}},"payload"]`;
  assert.deepEqual(told(jobs), [
    ...[{ payload: "1e400" }, { payload: '"1.0"' }, { job: { payload: "[1.0,true]" } }, "payload"],
  ]);
  const blank = `{\n  "payload": {\n    "say \\"payload\\":": "a  b\\u00e9",\n    "n": -0\n  }\n}`;
  assert.deepEqual(told(blank), { payload: '{"say \\"payload\\":":"a  bé","n":-0}' });
});

Deno.test("parseWithParts() refuses what JSON.parse refuses", () => {
  for (
    const text of ['{"payload":1.0', '{"payload":[1.0}', '{"payload":01.0}', '{"payload":1.0,}']
  ) {
    assert.throws(() => parseWithParts(text, "payload"), SyntaxError, text);
  }
});

Deno.test("a part is what JSON.stringify would write, whatever it holds", async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), fc.constantFrom(undefined, 1, 2), (value, indent) => {
      const text = JSON.stringify({ payload: value, odd: 0 }, null, indent).replace(
        /0\s*\}$/,
        "1.0}",
      );
      assert.deepEqual(told(text), { payload: JSON.stringify(value), odd: 1 });
    }),
  );
});

Deno.test("a part that ends up within another value is written all the same", () => {
  const value = parseWithParts('{"pay\\u006coad":{"payload":1.0}}', "payload");
  assert.equal(JSON.stringify(value), '{"payload":{"payload":1.0}}');
});
