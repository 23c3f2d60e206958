import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { anyText } from "../../../runtime/testing/any_text.ts";
import { decodeLine, encodeStep } from "./step_journal.ts";

function decodeStep(text: string) {
  const line = decodeLine(text);
  assert.ok("step" in line);
  return line.step;
}

Deno.test("decodeLine() reverses encodeStep(), whatever the name and the result", async () => {
  await fc.assert(fc.property(anyText(), fc.jsonValue(), (name, value) => {
    const result = JSON.stringify(value);
    const [decodedName, decodedResult] = decodeStep(encodeStep({ name, result }));
    assert.equal(decodedName, name);
    assert.deepEqual(JSON.parse(decodedResult), JSON.parse(result));
  }));
});

Deno.test("encodeStep() writes one readable line", () => {
  assert.equal(encodeStep({ name: "charge", result: '{"id":7}' }), '["charge",{"id":7}]');
  assert.equal(encodeStep({ name: "send", result: "1", turn: 2 }), '["send",1,2]');
  assert.deepEqual(decodeStep('["send",1,2]'), ["send", "1", 2]);
  assert.ok(!encodeStep({ name: "a\nb", result: '"c\\nd"' }).includes("\n"));
});

Deno.test("a step's effects follow the fields that version 0.2.0 reads", () => {
  const effects = { submitted: [], inner: [["in", 2]] } as const;
  const line = encodeStep({ name: "out", result: "1.0", effects });
  assert.equal(line, '["out",1.0,1,{"submitted":[],"inner":[["in",2]]}]');
  assert.deepEqual(decodeStep(line), ["out", "1.0", 1, effects]);
});

Deno.test("decodeLine() throws on a line that encodeStep() did not write", () => {
  for (const line of ["", "{}", "[", "7"]) assert.throws(() => decodeStep(line), line);
});

Deno.test("decodeLine() returns a result as it was written, with its keys in their order", () => {
  const results = [
    '{"907":30,"15":20,"402":10}',
    '[{"b":{"2":"],\\"","1":[]}}]',
    '"\\u00fc"',
    "1e3",
  ];
  for (const result of results) {
    for (const more of [{}, { turn: 2, atMs: 5 }]) {
      assert.equal(decodeStep(encodeStep({ name: 'a",[', result, ...more }))[1], result);
    }
  }
});

Deno.test("decodeLine() keeps every digit", () => {
  const result = '{"id":1970670598291982290,"price":12.50}';
  assert.deepEqual(decodeStep(`["charge",${result}]`), ["charge", result]);
});
