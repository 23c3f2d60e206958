import assert from "node:assert/strict";
import { jobIn } from "../../../actors/job/testing/samples.ts";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { textTest } from "./text.ts";
import { meetsAll, parseCondition, storedPartOfValue } from "./where.ts";

/** As a search does it: first the store, then the exact comparison. */
function finds(written: string, payload: string): boolean {
  const condition = parseCondition(written);
  if (typeof condition === "string") assert.fail(`${written}: ${condition}`);
  return payload.toLowerCase().includes(storedPartOfValue(condition) ?? "") &&
    meetsAll(payload, [condition]);
}

Deno.test("a condition matches the whole value of its field, and nothing else", () => {
  const cases: [string, string[], string[]][] = [
    ["a=17", ["17", '"17"', "17.0", "1.7E1"], ["170", "17.5", "-17", '"017"', "[17]", '{"a":17}']],
    ['a="17"', ['"17"'], ["17"]],
    ["a=017", ['"017"'], ["17", "0"]],
    ["a=zero", ['"zero"'], ["0", '"Zero"']],
    ["a=47110", ["4.711e4"], ["4711"]],
    ["a=9007199254740993", ["9007199254740993"], ["9007199254740992"]],
    [" a = Jörg M. ", ['"Jörg M."', '"J\\u00f6rg M."'], ['"Jörg"']],
    ["a=YQ==", ['"YQ=="'], ['"YQ"']],
    ['a=""', ['""'], ["null", "0"]],
    ["a.b=null", ['{"b":null}'], ["{}", "null"]],
    ["a=true", ["true"], ["1"]],
    ["a.1=x", ['["y","x"]'], ['["x"]', '"yx"']],
    ["a[0].b=x", ['[{"b":"x"}]'], ['{"b":"x"}']],
    ["a[*].b=x", ['[{"b":"y"},{"b":"x"}]'], ["[]", '{"c":{"b":"x"}}']],
    ["a.$oid=x", ['{"$oid":"x"}'], ["{}"]],
    ['a."b.c"=1', ['{"b.c":1}'], ['{"b":{"c":1}}']],
    ["a.length=1", ['{"length":1}'], ["[1]", '"1"']],
  ];
  for (const [written, wanted, others] of cases) {
    const found = [...wanted, ...others].filter((value) => finds(written, `{"a":${value}}`));
    assert.deepEqual(found, wanted, written);
  }
});

Deno.test("other comparisons, and a missing value, are refused instead of misread", () => {
  const wrong = ["a", "a=", "=1", "a!=1", "a>=1", "a=>1", "a==1", "a~=1", "a*=1", "a..b=1", ".a=1"];
  for (const written of [...wrong, "$.a=1", "a='1'", 'a="1', "a=[1]", "a={}", "a b=1", '"a":1']) {
    assert.equal(typeof parseCondition(written), "string", written);
  }
});

Deno.test("any field and text can be written in quotes, and no input makes the parser throw", async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a1 .="\\[]*$\n\x7fü') });
  await fc.assert(
    fc.property(text, text, (name, value) => {
      const written = `${JSON.stringify(name)}=${JSON.stringify(value)}`;
      assert.ok(finds(written, JSON.stringify({ [name]: value })));
      assert.ok(!finds(written, JSON.stringify({ [name]: `${value}a` })));
      parseCondition(`${name}=${value}`);
    }),
    { numRuns: 2_000 },
  );
});

Deno.test("a search for a field matches its whole number, and one for an id a whole word of it", () => {
  const job = jobIn("completed");
  const has = (search: string, { id = "x", payload = "null" }) =>
    textTest(search)(id, { ...job, spec: { ...job.spec, payload } });
  for (const search of ['"customer":17', '"customer": 17', 'customer":17']) {
    const found = ["17", "17.0", "170", "1799", "17.05", "17e3", "117"]
      .filter((value) => has(search, { payload: `{"customer":${value}}` }));
    assert.deepEqual(found, ["17", "17.0"]);
  }
  const ids = ["order-4711", "order-47110", "01J4711ABCDEF", "a/~call-3f-4711"];
  const run = { id: "rep@2027-01-10T12:17:00Z" };
  assert.deepEqual(["17", "rep", run.id].map((search) => has(search, run)), [false, true, true]);
  assert.deepEqual(ids.filter((id) => has("4711", { id })), ["order-4711"]);
  assert.deepEqual(ids.filter((id) => has("Order-4711", { id })), ["order-4711"]);
  assert.deepEqual(ids.filter((id) => has("01J4711ABCDEF", { id })), ["01J4711ABCDEF"]);
});

Deno.test("a payload must meet every one of several conditions", () => {
  const conditions = ["a", "b"].map((name) => ({ path: [name], value: "1", isText: false }));
  const payloads = ['{"a":1,"b":1}', '{"a":1,"b":2}', '{"a":2,"b":1}', '{"a":1}'];
  assert.deepEqual(payloads.filter((payload) => meetsAll(payload, conditions)), ['{"a":1,"b":1}']);
});
