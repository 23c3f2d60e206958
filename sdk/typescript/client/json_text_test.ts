import assert from "node:assert/strict";
import { UnsendableError } from "./failures.ts";
import { writeJob, writeJson } from "./json_text.ts";

Deno.test("writeJson() writes BigInts as digits, sets as lists, maps as objects, and the rest as JSON does", () => {
  const shared = { a: [1, null, true] };
  for (const value of [shared, [shared, shared], "x", 1.5, null, { at: new Date(0) }]) {
    assert.equal(writeJson(value), JSON.stringify(value));
  }
  assert.equal(writeJson(undefined), "null");
  assert.equal(writeJson({ a: undefined, id: [-(10n ** 20n)] }), '{"id":[-100000000000000000000]}');
  assert.equal(writeJson([new Set(["a", 1n]), new Map([[7, "x"]])]), '[["a",1],{"7":"x"}]');
  assert.equal(writeJson(new Map<unknown, number>([[1, 2], ["1", 3]])), '[[1,2],["1",3]]');
});

Deno.test("writeJson() writes an error's causes up to a bound, and never its stack or request", () => {
  const cause = Object.assign(new Error("c"), { code: "E1", request: { key: "hush-hush" } });
  const error = Object.assign(new AggregateError([cause], "m", { cause }), {
    config: {},
    order: 7,
  });
  const nested = { name: "Error", message: "c", code: "E1" };
  assert.deepEqual(JSON.parse(writeJson(error)), {
    name: "AggregateError",
    message: "m",
    order: 7,
    cause: nested,
    errors: [nested],
  });
  cause.cause = cause;
  assert.equal(writeJson(cause).match(/"cause"/g)?.length, 5);
});

Deno.test("writeJson() names the place of what JSON cannot hold", () => {
  const ring: Record<string, unknown> = { list: [0, {}] };
  (ring["list"] as unknown[])[1] = { "up there": ring };
  const inSet = new Set<unknown>();
  inSet.add([inSet]);
  const cases: [unknown, RegExp][] = [
    [{ payload: ring }, /^payload\.list\[1\]\["up there"\] contains a circular reference/],
    [{ payload: inSet }, /^payload\[0\]\[0\] contains a circular reference/],
    [{ payload: { on: () => 1 } }, /^payload\.on is a function/],
    [
      { payload: { age: { [Symbol.for("gt")]: 18 } } },
      /^payload\.age contains the key Symbol\(gt\)/,
    ],
    [{ payload: Symbol() }, /^payload is a symbol/],
  ];
  for (const [value, message] of cases) {
    assert.throws(() => writeJson(value), (error) => {
      assert.ok(error instanceof UnsendableError);
      assert.match(error.message, message);
      return true;
    });
  }
  assert.throws(() => writeJob(() => 1, "jobs[2]"), /^UnsendableError: jobs\[2\] is a function/);
});
