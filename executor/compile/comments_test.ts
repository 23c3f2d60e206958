import assert from "node:assert/strict";
import { withoutComments } from "./comments.ts";

Deno.test("withoutComments() puts a space in place of each comment", () => {
  assert.equal(withoutComments("#!/bin/class\na/* it's\n` */b// class\nc"), " \na b \nc");
  assert.equal(withoutComments("`${{ a /* class */ }.a}`"), "`${{ a   }.a}`");
});

Deno.test("withoutComments() keeps code that looks like a comment, and finds the one after it", () => {
  const samples = [
    `"https://example.com"; '/*'; "\\"//"`,
    "`\n// text \\` ${a ? `/*` : { b }} //`",
    "/[/*]/.test(a); /\\/*'`/",
    "return /[//]/",
    "if (f(a)) /[/*]/.test(b); class A {}",
    "a / 2",
    "f(a)! / 2",
    "a++ / 2",
  ];
  for (const code of samples) assert.equal(withoutComments(`${code} /* class */`), `${code}  `);
});
