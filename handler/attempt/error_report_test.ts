import assert from "node:assert/strict";
import { ERROR_CHARS_MAX } from "../../actors/job/attempt/error.ts";
import { z } from "../../deps.ts";
import { isErrorReport, reportOf } from "./error_report.ts";

Deno.test("reportOf() keeps name, message and stack", () => {
  const { name, message, stack } = reportOf(new RangeError("too far"));
  assert.deepEqual([name, message], ["RangeError", "too far"]);
  assert.match(stack ?? "", /RangeError: too far/);
  const frame = (file: string) => `\n    at f (file:///o/${file}:1:2)`;
  for (
    const caller of [
      "executor/sandbox/runner.ts",
      "executor/modules/compiled_modules.ts",
      "handler/inline_runner.ts",
    ]
  ) {
    assert.ok(Deno.statSync(new URL(`../../${caller}`, import.meta.url)).isFile);
    const stack = `Error: m${frame("h.ts")}${frame(caller)}${frame("x.js")}`;
    const called = Object.assign(new Error("m"), { stack });
    assert.equal(
      reportOf(called).stack,
      `Error: m${frame("h.ts")}`,
      "its callers are not to blame",
    );
  }
});

Deno.test("reportOf() keeps the details of systems, databases and HTTP clients", () => {
  const of = (fields: object) => {
    const { code, details } = reportOf(Object.assign(new Error("m"), fields));
    return [code, details];
  };
  assert.deepEqual(of({ code: "ECONNREFUSED", errno: -111, syscall: "connect", port: 5432 }), [
    "ECONNREFUSED",
    { errno: -111, syscall: "connect", port: 5432 },
  ]);
  const detail = "Key (email)=(a@b.c) already exists.";
  assert.deepEqual(of({ code: "23505", detail, constraint: "users_email_key", table: "users" }), [
    "23505",
    { detail, constraint: "users_email_key", table: "users" },
  ]);
  assert.deepEqual(of({ response: { status: 422, statusText: "Unprocessable" } }), [
    undefined,
    { status: 422, statusText: "Unprocessable" },
  ]);
  assert.deepEqual(of({}), [undefined, undefined]);
  assert.equal(reportOf(new DOMException("stop", "AbortError")).code, undefined);
});

Deno.test("reportOf() includes an error's causes, and the errors of an AggregateError", () => {
  const refused = Object.assign(new Error("connect"), { code: "ECONNREFUSED" });
  const gathered = new AggregateError([refused, new Error("time-out")], "all failed");
  const { cause } = reportOf(new TypeError("fetch failed", { cause: gathered }));
  assert.equal(cause?.message, "all failed");
  assert.deepEqual(cause?.errors?.map(({ message, code }) => [message, code]), [
    ["connect", "ECONNREFUSED"],
    ["time-out", undefined],
  ]);
  assert.equal(reportOf(new Error("m", { cause: "no disk" })).cause?.message, '"no disk"');
  const wrapped = Object.assign(new Error("m"), { original: refused });
  assert.equal(reportOf(wrapped).cause?.code, "ECONNREFUSED");
});

Deno.test("reportOf() stops at circular causes, and bounds them (executor.E4)", () => {
  const ring = new Error("ring");
  ring.cause = new Error("inner", { cause: ring });
  assert.equal(reportOf(ring).cause?.cause, undefined);
  let deep = new Error("x".repeat(100_000));
  for (let at = 0; at < 100; at++) {
    const errors = Array.from({ length: 9 }, () => new Error("y".repeat(10_000)));
    deep = new AggregateError(errors, "x".repeat(100_000), { cause: deep });
  }
  const report = reportOf(deep);
  assert.ok(JSON.stringify(report).length < 4 * ERROR_CHARS_MAX);
  assert.ok(isErrorReport(report));
  assert.ok(!isErrorReport({ name: "n", message: "m", cause: { name: "n" } }));
  assert.ok(!isErrorReport({ name: "n", message: "m", details: { deep: {} } }));
  let endless: object = { name: "n", message: "m" };
  for (let at = 0; at < 50; at++) endless = { name: "n", message: "m", cause: endless };
  assert.ok(!isErrorReport(endless));
});

Deno.test("reportOf() shows no request of an HTTP client, and no secret of a thrown value", () => {
  const headers = { Authorization: "Bearer hush-hush", "x-own": "hush-hush" };
  const request = { config: { headers, auth: { password: "hush-hush" } }, request: { headers } };
  const fields = { ...request, isAxiosError: true, response: { status: 401, ...request } };
  const thrown = [
    Object.assign(new Error("Request failed"), fields),
    { message: "Request failed", ...fields },
    { status: 401, ...request },
    { token: "hush-hush", status: 401 },
    new Error("m", { cause: Object.assign(new Error("n"), fields) }),
  ];
  for (const one of thrown) {
    const text = JSON.stringify(reportOf(one));
    assert.ok(!text.includes("hush"), text);
    assert.match(text, /401/);
  }
});

Deno.test("reportOf() describes things that are not errors", () => {
  const cases: [unknown, RegExp][] = [
    ["text", /threw "text"/],
    [null, /threw null/],
    [undefined, /threw undefined/],
    [42, /threw 42/],
    [Symbol("s"), /threw Symbol\(s\)/],
    [{ code: 7, why: "x", to: ["a"] }, /an object: \{"code":7,"why":"x","to":\["a"\]\}/],
    [new Response(null, { status: 503 }), /threw a Response/],
  ];
  for (const [thrown, message] of cases) {
    const report = reportOf(thrown);
    assert.equal(report.name, "NonError");
    assert.match(report.message, message);
  }
});

Deno.test("reportOf() survives objects that throw when they are read", () => {
  const trap = new Proxy({}, {
    get() {
      throw new Error("trap");
    },
    ownKeys() {
      throw new Error("trap");
    },
  });
  assert.match(reportOf(trap).message, /cannot be read/);
  const hostile = new Proxy(new Error("m"), {
    getPrototypeOf() {
      throw new Error("trap");
    },
  });
  assert.equal(reportOf(hostile).message, "m");
});

Deno.test("reportOf() bounds every text (executor.E4)", () => {
  const error = new Error("m".repeat(1_000_000));
  error.name = "n".repeat(1_000_000);
  error.stack = "s".repeat(1_000_000);
  const report = reportOf(error);
  assert.equal(report.message.length, ERROR_CHARS_MAX);
  assert.match(report.message, /\[1000000 characters, cut\]$/);
  assert.equal(report.stack?.length, ERROR_CHARS_MAX);
  assert.ok(report.name.length <= 200);
  assert.ok(reportOf("t".repeat(1_000_000)).message.length <= ERROR_CHARS_MAX);
});

Deno.test("reportOf() says where to add a missing permission", () => {
  const { message, stack } = reportOf(
    new Deno.errors.NotCapable(
      'Requires net access to "a.example:443", run again with the --allow-net flag',
    ),
  );
  const advice =
    /^Requires net access to "a\.example:443": add `net` to the `permissions` of its handler$/;
  assert.match(message, advice);
  assert.doesNotMatch(stack ?? "", /run again/);
});

Deno.test("reportOf() always returns what isErrorReport() accepts, whatever an error's fields", () => {
  const names = [
    ...["errno", "syscall", "address", "port", "hostname", "path", "dest", "status", "statusCode"],
    ...["statusText", "type", "reason", "param", "requestId", "severity", "detail", "hint"],
    ...["schema", "table", "column", "constraint", "sqlState", "exitCode", "signal", "stderr"],
  ];
  const fields = Object.fromEntries(names.map((name) => [name, 1]));
  const thrown = [
    Object.assign(new Error("m"), fields),
    { message: "m", ...fields, response: { status: 1, statusText: "s" } },
    { message: "m", ["k".repeat(ERROR_CHARS_MAX + 1)]: 1 },
  ];
  for (const one of thrown) assert.ok(isErrorReport(reportOf(one)));
});

Deno.test("reportOf() says of a zod error which fields are wrong, in its first line", () => {
  const order = z.object({ email: z.email(), items: z.array(z.object({ count: z.int().min(1) })) });
  const thrownBy = (value: unknown): Error => {
    try {
      order.parse(value);
    } catch (error) {
      return error as Error;
    }
    assert.fail("it is valid");
  };
  const error = thrownBy({ email: "ann", items: [{ count: 0 }] });
  const { name, message, stack = "" } = reportOf(error);
  assert.equal(name, "ZodError");
  assert.match(message, /^email: Invalid email address; items\[0\]\.count: Too small[^\n]*$/);
  assert.ok(stack.startsWith(`ZodError: ${message}\n    at `), stack);
  const wrapped = reportOf(new Error(`bad order: ${error.message}`, { cause: error }));
  assert.deepEqual([wrapped.message, wrapped.cause?.message], [`bad order: ${message}`, message]);
  const many = thrownBy({ email: "a@example.com", items: Array(30).fill({}) });
  assert.match(reportOf(many).message, /; and 20 more$/);
  const other = JSON.stringify([{ message: "no path" }], null, 2);
  assert.equal(reportOf(new Error(other)).message, other);
});
