import assert from "node:assert/strict";
import { loadProblem } from "./load_problem.ts";

const URL_OF = "file:///srv/my%20handlers/send.ts";
const FILE = { file: "send.ts", url: URL_OF };
const AT = `\n    at \u001b[36m${URL_OF}\u001b[0m:\u001b[33m3\u001b[0m:\u001b[33m8\u001b[0m`;

/** An import error in Deno's words, and its translation. */
const CASES: readonly (readonly [name: string, message: string, said: string])[] = [
  [
    "TypeError",
    `SyntaxError: Expected ',', got '}'\n  |\n2 | run( { } }\n  |      ~\n    at ${URL_OF}:2:38`,
    "syntax error: Expected ',', got '}' (send.ts, line 2, column 38)",
  ],
  [
    "SyntaxError",
    `Identifier 'x' has already been declared at ${URL_OF}:2:5`,
    "syntax error: Identifier 'x' has already been declared (send.ts, line 2, column 5)",
  ],
  [
    "TypeError",
    `Import "dayjs/plugin/utc" not a dependency and not in import map from "${URL_OF}"\n  hint: If you want${AT}`,
    "the package `dayjs` is not installed: run `npm install dayjs` in the folder of the handlers (send.ts, line 3, column 8)",
  ],
  [
    "TypeError",
    `Could not resolve "@acme/pay", but found it in a package.json. Deno expects the node_modules/ directory${AT}`,
    "the package `@acme/pay` is not installed: run `npm install @acme/pay` in the folder of the handlers (send.ts, line 3, column 8)",
  ],
  [
    "TypeError",
    `Could not find a matching package for 'npm:@acme/pay@4' in the node_modules directory. Ensure${AT}`,
    "the package `@acme/pay` is not installed: run `npm install @acme/pay` in the folder of the handlers (send.ts, line 3, column 8)",
  ],
  [
    "TypeError",
    `Import "orrery/client" not a dependency and not in import map from "${URL_OF}"${AT}`,
    "the package `orrery` is not installed: install it in the folder of the handlers from Orrery's repository or a tarball, not by its name, which on npm is not ours (send.ts, line 3, column 8)",
  ],
  [
    "TypeError",
    `npm package 'dajs' does not exist.${AT}`,
    "there is no package named `dajs`: correct the import (send.ts, line 3, column 8)",
  ],
  [
    "TypeError",
    `Could not find npm package 'dayjs' matching '99'.${AT}`,
    "the package `dayjs` has no version 99 (send.ts, line 3, column 8)",
  ],
  [
    "TypeError",
    `Module not found "file:///srv/my%20handlers/sub/nothere.ts".${AT}`,
    "it imports sub/nothere.ts, which does not exist (send.ts, line 3, column 8)",
  ],
  [
    "SyntaxError",
    `The requested module './_lib.ts' does not provide an export named 'nope' at ${URL_OF}:1:10`,
    "./_lib.ts has no export named `nope` (send.ts, line 1, column 10)",
  ],
  [
    "SyntaxError",
    `The requested module './plans.json' does not provide an export named 'default' at ${URL_OF}:1:8`,
    'it imports ./plans.json without `with { type: "json" }` (send.ts, line 1, column 8)',
  ],
  [
    "NotCapable",
    'Requires env access to "API_KEY", run again with the --allow-env flag',
    "its top-level code reads `API_KEY` from the environment (NotCapable): add `env` to its " +
    "`permissions`, or move the code into `run` if only jobs need it",
  ],
  [
    "NotCapable",
    "Requires env access, run again with the --allow-env flag",
    "its top-level code reads the environment (NotCapable): add `env` to its `permissions`, " +
    "or move the code into `run` if only jobs need it",
  ],
  [
    "NotCapable",
    'Requires net access to "db:5432", run again with the --allow-net flag',
    'its top-level code uses `net` on "db:5432" (NotCapable): add `net` to its ' +
    "`permissions`, or move the code into `run` if only jobs need it",
  ],
  ["RangeError", "no such plan", "importing it failed: RangeError: no such plan"],
];

Deno.test("loadProblem() names the problem, its place and the remedy", () => {
  for (const [name, message, said] of CASES) {
    assert.equal(loadProblem({ name, message }, FILE), said);
  }
});

Deno.test("loadProblem() finds the place in the stack where the message has none", () => {
  const stack =
    `TypeError: x is null\n    at f (file:///srv/my%20handlers/_lib.ts:7:2)\n    at ${URL_OF}:1:1`;
  assert.equal(
    loadProblem({ name: "TypeError", message: "x is null", stack }, FILE),
    "importing it failed: TypeError: x is null (_lib.ts, line 7, column 2)",
  );
  const decoded = { name: "TypeError", message: "x is null", stack: decodeURI(stack) };
  assert.match(loadProblem(decoded, FILE), / \(_lib\.ts, line 7, column 2\)$/);
});

Deno.test("loadProblem() names no place in the code that imports handlers", () => {
  const own = ["../../handler/attempt/json.ts", "../sandbox/describe.ts"]
    .map((path) => `\n    at ${new URL(path, import.meta.url)}:66:32`);
  const error = {
    name: "TypeError",
    message: "x is null",
    stack: `TypeError${own.join("")}`,
  };
  assert.equal(loadProblem(error, FILE), "importing it failed: TypeError: x is null");
  const deeper = { ...error, stack: `${error.stack}\n    at ${URL_OF}:3:1` };
  assert.match(loadProblem(deeper, FILE), /\(send\.ts, line 3, column 1\)$/);
});

Deno.test("loadProblem() names files by their path in the handlers folder, also from a subfolder", () => {
  const error = { name: "TypeError", message: `Module not found "file:///srv/h/lib/b.ts".` };
  const file = { file: "sub/deep/a.ts", url: "file:///srv/h/sub/deep/a.ts" };
  assert.equal(loadProblem(error, file), "it imports lib/b.ts, which does not exist");
});
