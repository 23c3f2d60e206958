import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { newJob } from "../codec.ts";
import { SPEC_DEFAULTS } from "../spec.ts";
import { FAILURE_ID, failureOf, locationOf } from "./group.ts";

function groupOf(message: string, details = {}): string | null {
  const job = newJob({ ...SPEC_DEFAULTS, name: "bill", runAtMs: 0 }, 0);
  return failureOf({ ...job, state: "failed", error: { name: "Error", message, details } });
}

Deno.test("failureOf() leaves out what differs from job to job, and nothing else", () => {
  const groups = [
    ["card of c-17 declined", "card of cus_9xAb declined", "card of ann@example.com declined"],
    ['no customer "Ann Lee"', "no customer 'Bo'"],
    ["can't bill, won't retry"],
    ["can't ship, won't retry"],
    ["HTTP 500 from https://a.example/x", "HTTP 500 from https://a.example/y\n<html>"],
    ["HTTP 404 from https://a.example/x"],
    ["Cannot read properties of undefined (reading 'id')"],
    ["Cannot read properties of undefined (reading 'total')"],
    ["订单17不存在", "订单18不存在"],
    ["订单17已取消"],
    ["convert: exit 1"],
    ["convert: exit 137"],
    ["the server responded with 401"],
    ["the server responded with 503"],
  ].map((messages) => [...new Set(messages.map((message) => groupOf(message)))]);
  assert.deepEqual(groups.map(({ length }) => length), groups.map(() => 1));
  assert.equal(new Set(groups.flat()).size, groups.length);
});

Deno.test("failureOf() separates errors by their HTTP status and exit code", () => {
  const groups = [401, 404, 503].flatMap((code) => [
    groupOf(`expected 2xx, got ${code}`, { status: code }),
    groupOf("request failed", { statusCode: code }),
    groupOf("command failed", { exitCode: code % 256 }),
  ]);
  assert.equal(new Set(groups).size, groups.length);
  assert.equal(groupOf("HTTP 404", { status: 404, requestId: "r1" }), groupOf("HTTP 404"));
});

Deno.test("failureOf() gives a valid id for any text, whatever id comes before it", async () => {
  // The same as the unit "binary", for which the library first builds a table of all code points.
  const unit = fc.nat(0x10ffff).map((code) => String.fromCodePoint(code).toWellFormed());
  await fc.assert(
    fc.property(fc.string({ unit }), fc.uuid(), fc.nat(), (text, id, number) => {
      assert.match(groupOf(text) ?? "", FAILURE_ID);
      assert.equal(groupOf(`${id} ${text}`), groupOf(`${number} ${text}`));
    }),
    { seed: 1 },
  );
});

Deno.test("locationOf() names the handler's line, not a package's", () => {
  const stack = "Error: at a.ts:1:1\n    at q (file:///app/node_modules/pg/a.js:9:1)\n" +
    "    at use (file:///orrery/handler/waits/waits.ts:140:12)\n" +
    "    at x (node:net:4:2)\n    at async run (file:///app/handlers/bill.ts?v=3:12:7)";
  assert.equal(locationOf({ name: "Error", message: "", stack }), "bill.ts:12");
  assert.equal(locationOf({ name: "TimeoutError", message: "" }), null);
});
