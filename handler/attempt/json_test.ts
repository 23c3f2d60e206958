import assert from "node:assert/strict";
import { runInNewContext } from "node:vm";
import { encodeJson, encodeResult, fitJson, scheduleAsJson, UnserializableError } from "./json.ts";

const encode = (value: unknown, charsMax = 100) =>
  encodeJson(value, { charsMax, what: "the result" });

Deno.test("encodeJson() writes JSON values as JSON.stringify does, and nothing as null", () => {
  for (const value of [1, "a\n", true, null, [1, [2]], { a: { b: "c" } }, new Date(0)]) {
    assert.equal(encode(value), JSON.stringify(value));
  }
  assert.equal(encode(undefined), "null");
  assert.equal(encode({ a: undefined, b: [undefined, -0] }), '{"b":[null,0]}');
  assert.equal(encode({ toJSON: () => undefined }), "null");
});

Deno.test("encodeJson() refuses values that JSON cannot hold, and names them", () => {
  const ring: unknown[] = [];
  ring.push(ring);
  const trap = new Proxy({}, {
    ownKeys() {
      throw new Error("trap");
    },
  });
  const thrower = {
    toJSON() {
      throw null;
    },
  };
  for (
    const value of [
      ring,
      NaN,
      { n: -Infinity },
      () => 1,
      Symbol(),
      new Uint8Array(3),
      trap,
      thrower,
    ]
  ) {
    assert.throws(() => encode(value), UnserializableError);
  }
  assert.throws(() => encode({ a: [1 / 0] }), /the result contains Infinity at `a\[0\]`/);
  assert.throws(() => encode({ b: new ArrayBuffer(1) }), /binary data/);
});

Deno.test("encodeJson() stops at its bound instead of writing to the end (handler.J1)", () => {
  assert.equal(encode("x".repeat(98)).length, 100);
  let visited = 0;
  const long = Array.from({ length: 100_000 }, () => ({
    get n() {
      visited++;
      return 1;
    },
  }));
  for (const value of ["x".repeat(101), "\n".repeat(90), new Array(1e9), long, { a: long }]) {
    assert.throws(() => encode(value), /longer than 100 characters/);
  }
  assert.ok(visited < 100, `${visited} visited`);
});

Deno.test("fitJson() keeps the part that fits, escapes included", () => {
  assert.equal(fitJson("short", 100), "short");
  const fitted = fitJson("\u0001".repeat(1_000), 100);
  assert.ok(fitted.length >= 10 && JSON.stringify(fitted).length <= 100);
  assert.equal(fitJson("x".repeat(1_000), 100).length, 97);
});

Deno.test("encodeJson() writes maps, sets and errors with their contents, at any depth", () => {
  const cases: [unknown, unknown][] = [
    [new Map([["a", 1], ["b", 2]]), { a: 1, b: 2 }],
    [new Map<unknown, unknown>([[7, { at: new Set(["x"]) }]]), { 7: { at: ["x"] } }],
    [new Map<unknown, unknown>([[1, "a"], ["1", "b"]]), [[1, "a"], ["1", "b"]]],
    [new Map([[{ id: 1 }, "a"]]), [[{ id: 1 }, "a"]]],
    [new Map(), {}],
    [{ tags: new Set([1, 2]), none: new Set() }, { tags: [1, 2], none: [] }],
    [new URLSearchParams("a=1&b=2"), { a: "1", b: "2" }],
    [new URLSearchParams("a=1&a=2"), [["a", "1"], ["a", "2"]]],
    [[new RangeError("far")], [{ name: "RangeError", message: "far" }]],
    [Object.assign(new Error("m", { cause: new Error("c") }), { code: "E1", order: 7 }), {
      name: "Error",
      message: "m",
      code: "E1",
      order: 7,
      cause: { name: "Error", message: "c" },
    }],
    [new URL("http://a/"), "http://a/"],
    [Object.create(null, { a: { value: 1, enumerable: true } }), { a: 1 }],
  ];
  for (const [value, plain] of cases) {
    const lost = (line: string) => assert.fail(line);
    const text = encodeJson(value, { charsMax: 1_000, what: "the result", lost });
    assert.deepEqual(JSON.parse(text), plain);
  }
  assert.throws(() => encode(new Set(Array(1_000).keys())), /longer than 100 characters/);
});

Deno.test("encodeJson() says what it refuses and where, or with `lost` what it has written", () => {
  class Money {
    #cents = 5;
    currency = "EUR";
    cents() {
      return this.#cents;
    }
  }
  const cases: [unknown, string][] = [
    [new Date(NaN), "the result is an invalid date"],
    [{ total: Promise.resolve(1) }, "the result contains a promise at `total`"],
    [new (class Euro extends Money {})(), "the result is an instance of Euro with private fields"],
    [{ age: { [Symbol.for("gt")]: 18 } }, "the result contains the key Symbol(gt) at `age`"],
    [{ [Symbol.for("or")]: [], a: 1 }, "the result has the key Symbol(or)"],
    [{ kind: Symbol() }, "the result contains a symbol at `kind`"],
    [[() => {}], "the result contains a function at `[0]`"],
  ];
  for (const [value, start] of cases) {
    const lines: string[] = [];
    assert.equal(encodeResult(value, {}, (line) => lines.push(line)), JSON.stringify(value));
    assert.deepEqual(lines.map((line) => line.split(", ")[0]), [start]);
    assert.throws(() => encode(value), ({ message }: Error) => message.startsWith(`${start}, `));
  }
});

Deno.test("encodeResult() tells of many losses in one line, and of methods in none", () => {
  const lines: string[] = [];
  encodeResult(Array(8).fill(new Date(NaN)), {}, (line) => lines.push(line));
  assert.match(lines.join("\n"), /^.*`\[0\]`.*`\[4\]`, which is written as null; and 3 more$/);
  const handle = { id: 1, cancel() {}, [Symbol.dispose]() {} };
  assert.equal(encodeResult(handle, {}, assert.fail), '{"id":1}');
  assert.throws(() => encodeResult(() => {}, {}, assert.fail), /the result is a function/);
});

Deno.test("encodeJson() calls the toJSON that an application gives to BigInts", () => {
  try {
    Object.assign(BigInt.prototype, { toJSON: () => "seven" });
    assert.equal(encode({ id: 7n }), '{"id":"seven"}');
  } finally {
    Reflect.deleteProperty(BigInt.prototype, "toJSON");
  }
});

Deno.test("encodeJson() keeps what libraries return: objects with functions, and a response's status", () => {
  class Result {
    rows = [{ id: 1 }];
    parsers = [Number];
    types = { parse: Number };
  }
  assert.equal(encode(new Result()), '{"rows":[{"id":1}],"parsers":[null],"types":{}}');
  assert.equal(encode(new (class Empty {})()), "{}");
  const response = new Response(null, { status: 204 });
  assert.equal(
    encodeResult([response], {}, assert.fail),
    '[{"ok":true,"status":204,"statusText":""}]',
  );
  assert.throws(() => encode(response), /is an instance of Response/);
});

Deno.test("encodeJson() knows the values of another realm, as under Jest", () => {
  const value = runInNewContext('[{}, new Map([["a", new Set([1])]]), new RangeError("far")]');
  assert.equal(encode(value), '[{},{"a":[1]},{"name":"RangeError","message":"far"}]');
  assert.throws(() => encode(runInNewContext("({ f() {} })")), /a function at `f`/);
});

Deno.test("encodeJson() leaves out the stack and the request in an HTTP client's error", () => {
  const headers = { Authorization: "Bearer hush-hush" };
  const error = Object.assign(new Error("m"), {
    toJSON: () => ({ message: "m", stack: "s", config: { headers }, status: 401 }),
  });
  assert.equal(encode({ error }), '{"error":{"message":"m","status":401}}');
  const deployment = { config: { size: 1 }, stack: "production" };
  assert.equal(encode(deployment), JSON.stringify(deployment));
});

Deno.test("encodeJson() writes a BigInt as its digits", () => {
  const value = { id: 1970670598291982290n, list: [-5n] };
  const options = { charsMax: 100, what: "the result" };
  assert.equal(encodeJson(value, options), '{"id":1970670598291982290,"list":[-5]}');
  assert.equal(encodeJson(7n, options), "7");
  for (const long of [10n ** 100n, [10n ** 100n]]) {
    assert.throws(() => encodeJson(long, options), /longer than 100 characters/);
  }
});

Deno.test("scheduleAsJson() refuses an integer that it would round", () => {
  assert.deepEqual(scheduleAsJson({ payload: [7n, 2 ** 60] }), { payload: [7, 2 ** 60] });
  assert.throws(
    () => scheduleAsJson({ payload: { id: 1970670598291982290n } }),
    /schedule contains a bigint at `payload.id`, .* write it as text/,
  );
});
