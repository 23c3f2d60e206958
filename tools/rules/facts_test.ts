import assert from "node:assert/strict";
import { factsOf } from "./facts.ts";

const facts = (text: string) => factsOf({ path: "runtime/a.ts", text });

Deno.test("factsOf() finds every form of import, with what is taken", () => {
  const cases: readonly [string, readonly string[] | null][] = [
    [`import { a, b as c } from "./a.ts";`, ["a", "b"]],
    [`import a, { type B } from "./a.ts";`, ["default", "B"]],
    [`import * as a from "./a.ts";`, null],
    [`import "./a.ts";`, []],
    [`import type { B } from "./a.ts";`, ["B"]],
    [`import { type B, type C } from "./a.ts";`, ["B", "C"]],
    [`export { a as c } from "./a.ts";`, ["a"]],
    [`export * from "./a.ts";`, null],
    [`export type { B } from "./a.ts";`, ["B"]],
    [`await import("./a.ts");`, null],
    [`import.meta.resolve("./a.ts");`, null],
    [`let b: import("./a.ts").B;`, null],
  ];
  for (const [text, names] of cases) {
    const found = [{ line: 2, text: "./a.ts", names }];
    assert.deepEqual(facts(`// "./b.ts"\n${text}`).imports, found, text);
  }
});

Deno.test("factsOf() counts overloads as one export", () => {
  const { exports } = facts(
    `/** Doc. */\nexport function a(x: string): void;\nexport function a(x: number): void;\n` +
      `export function a(_x: unknown) {}\n`,
  );
  assert.deepEqual(exports.map(({ name }) => name), ["a"]);
});

Deno.test("factsOf() tells which exports are types", () => {
  const { exports } = facts(
    `/** Says so. */\nexport const a = 1;\nexport interface B {}\n// not a doc comment\n` +
      `export type C = string;\n/** Default. */\nexport default {};\nconst inner = 2;\n` +
      `export { inner };\n`,
  );
  const told = exports.map(({ name, line, isType }) => [name, line, isType]);
  assert.deepEqual(told, [["a", 2, false], ["B", 3, true], ["C", 5, true]]);
});

Deno.test("factsOf() finds comments, whatever strings contain", () => {
  const { comments } = facts(
    `/**\n * Header.\n */\n\nconst a = "/* not a comment */"; // trailing\n` +
      "const b = `\n// text\n`;\n// alone\n",
  );
  assert.deepEqual(comments.map(({ line }) => line), [1, 5, 9]);
});

Deno.test("factsOf() sees comments inside empty blocks and at the end of the file", () => {
  const { comments } = facts(`function a() {\n  // nothing to do\n}\n// the end\n`);
  assert.deepEqual(comments, [
    { line: 2, text: "// nothing to do" },
    { line: 4, text: "// the end" },
  ]);
});

Deno.test("factsOf() finds the type any and not the word", () => {
  const { anys } = facts(`const any = "any";\nlet a: any;\nlet b: Array<any>;\n// any\n`);
  assert.deepEqual(anys.map(({ line }) => line), [2, 3]);
});

Deno.test("factsOf() finds everything impure", () => {
  const impure: readonly [string, string][] = [
    ["async function f() {}", "async"],
    ["await 1;", "await"],
    ["Date.now();", "Date.now"],
    ["new Date();", "new Date()"],
    ["new Date;", "new Date()"],
    ["Math.random();", "Math.random"],
    ["Temporal.Now.instant();", "Temporal.Now"],
    ["setTimeout(f, 1);", "setTimeout"],
    ["queueMicrotask(f);", "queueMicrotask"],
    ["Deno.exit();", "Deno"],
    ["console.log(1);", "console"],
    ["crypto.randomUUID();", "crypto"],
    ["performance.now();", "performance"],
    ["const t = { setTimeout };", "setTimeout"],
  ];
  for (const [text, word] of impure) {
    assert.deepEqual(facts(text).impurities.map((one) => one.text), [word], text);
  }
});

Deno.test("factsOf() takes neither members nor names for impure", () => {
  const pure = [
    "new Date(1);",
    "Math.floor(1);",
    "env.console.log(1);",
    "const a = { crypto: 1, fetch: 2 };",
    "interface A { performance: number; fetch(): void }",
    "Date.parse('2027-01-01');",
    "const p: Promise<void> = q;",
  ];
  for (const text of pure) assert.deepEqual(facts(text).impurities, [], text);
});
