import assert from "node:assert/strict";
import { errorBlock, errorLine } from "./error_text.ts";

const refused = {
  name: "Error",
  message: "connect ECONNREFUSED\nagain",
  code: "ECONNREFUSED",
  details: { port: 5432 },
};
const error = {
  name: "TypeError",
  message: "fetch failed",
  stack: "TypeError: fetch failed\n    at a",
};

Deno.test("errorLine() is one line, with what led to the error unless that is said already", () => {
  assert.equal(errorLine(null), "");
  assert.equal(errorLine(error), "TypeError: fetch failed");
  assert.equal(
    errorLine({ ...error, cause: refused }),
    "TypeError: fetch failed (Error: connect ECONNREFUSED)",
  );
  assert.equal(errorLine({ ...error, cause: { ...error, name: "Inner" } }), errorLine(error));
});

Deno.test("errorBlock() shows stacks, fields, causes and gathered errors", () => {
  assert.equal(errorBlock(undefined), "");
  assert.equal(
    errorBlock({ ...error, cause: refused, errors: [{ name: "A", message: "one" }] }),
    [
      "TypeError: fetch failed",
      "    at a",
      "One of them: A: one",
      "Caused by: Error: connect ECONNREFUSED",
      "again",
      "    code: ECONNREFUSED",
      "    port: 5432",
    ].join("\n"),
  );
});
