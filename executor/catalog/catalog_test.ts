import assert from "node:assert/strict";
import { buildCatalog, type Catalog, type CatalogRules, type FoundModule } from "./catalog.ts";
import { type HandlerCode, NO_CODE } from "./handler_code.ts";
import { isCandidate } from "./discovery.ts";
import { grantsOf } from "./permissions.ts";

const RULES: CatalogRules = {
  builtinNames: new Set(["noop"]),
  cap: null,
  inlineAllowed: new Set(),
  workingDir: "/srv",
};

const found = (
  file: string,
  fields: Record<string, unknown>,
  code: HandlerCode = NO_CODE,
): FoundModule => ({
  file,
  url: `file:///h/${file}`,
  outcome: {
    kind: "described",
    raw: [{ exportType: "object", runType: "function", fields }],
    code,
  },
});
const NO_EXPORT: FoundModule["outcome"] = {
  kind: "described",
  raw: [],
  code: NO_CODE,
};
const broken = (file: string, names: readonly string[] = []): FoundModule => ({
  file,
  url: `file:///h/${file}`,
  outcome: { kind: "failed", problem: "broken", names },
});
/** Each name with its file. */
const holders = ({ modules }: Catalog) =>
  Array.from(modules, ([name, { info }]) => `${name}: ${info.file}`);

Deno.test("buildCatalog() gives each good file a handler, whatever the others' problems", () => {
  const { modules, problems } = buildCatalog([
    found("b.ts", { name: "b", timeout: 5, grace: 0, permissions: { read: ["in"] } }),
    broken("c.ts", ["c"]),
    found("a.ts", { name: 1 }),
  ], RULES);
  assert.deepEqual([...modules.keys()], ["b"]);
  assert.deepEqual(modules.get("b")?.info, {
    name: "b",
    kind: "module",
    isolation: "worker",
    timeoutMs: 5,
    graceMs: 0,
    file: "b.ts",
    warnings: ['timeout: 5 is 5 milliseconds; "5s" is 5 seconds'],
  });
  assert.deepEqual(modules.get("b")?.permissions.read, ["/srv/in"]);
  assert.deepEqual(problems, [
    { file: "a.ts", problem: "`name` must be a string", handler: null, names: [] },
    { file: "c.ts", problem: "broken", handler: null, names: ["c"] },
  ]);
});

Deno.test("buildCatalog() gives a name to the first path, and never a built-in name (executor.K1, executor.K2)", () => {
  const { modules, problems } = buildCatalog([
    found("z.ts", { name: "x" }),
    found("a.ts", { name: "x" }),
    found("n.ts", { name: "noop" }),
  ], RULES);
  assert.equal(modules.get("x")?.info.file, "a.ts");
  assert.deepEqual(problems.map(({ file, problem }) => `${file}: ${problem}`), [
    "n.ts: the name `noop` is built in",
    "z.ts: the name `x` is already used by a.ts",
  ]);
});

Deno.test("buildCatalog() refuses inline files under a cap unless they are named (executor.K3)", () => {
  const inline = [found("i.ts", { name: "i", isolation: "inline" })];
  const capped = { ...RULES, cap: grantsOf({}) };
  assert.equal(buildCatalog(inline, RULES).modules.size, 1);
  assert.match(buildCatalog(inline, capped).problems[0]?.problem ?? "", /handlers\.inline/);
  const named = { ...capped, inlineAllowed: new Set(["i"]) };
  assert.equal(buildCatalog(inline, named).modules.size, 1);
});

Deno.test("buildCatalog() cuts permissions to the cap, and reports it", () => {
  const { modules } = buildCatalog([
    found("a.ts", { name: "a", permissions: { net: true } }),
    found("b.ts", { name: "b" }),
  ], { ...RULES, cap: grantsOf({}) });
  assert.deepEqual(modules.get("a")?.reduced, ["net"]);
  assert.deepEqual(modules.get("b")?.reduced, []);
  assert.deepEqual(modules.get("a")?.permissions, modules.get("b")?.permissions);
});

Deno.test("buildCatalog() keeps a broken file's handler, and drops it with its file (executor.K4)", () => {
  const before = buildCatalog([found("a.ts", { name: "a" }), found("b.ts", { name: "b" })], RULES);
  for (const useless of [broken("a.ts"), found("a.ts", { name: "a", timeout: -1 })]) {
    const after = buildCatalog([useless, found("b.ts", { name: "b" })], RULES, before);
    assert.equal(after.modules.get("a"), before.modules.get("a"));
    assert.deepEqual(after.problems.map(({ handler }) => handler), ["a"]);
  }
  assert.deepEqual(holders(buildCatalog([found("b.ts", { name: "b" })], RULES, before)), [
    "b: b.ts",
  ]);
});

Deno.test("buildCatalog() leaves a name with the file that has it (executor.K1)", () => {
  const before = buildCatalog([found("z.ts", { name: "x" })], RULES);
  const both = [found("a.ts", { name: "x" }), found("z.ts", { name: "x" })];
  assert.deepEqual(holders(buildCatalog(both, RULES, before)), ["x: z.ts"]);
  const alone = buildCatalog([found("a.ts", { name: "x" }), broken("z.ts")], RULES, before);
  assert.deepEqual(holders(alone), ["x: a.ts"]);
  assert.deepEqual(alone.problems.map(({ handler }) => handler), [null]);
});

Deno.test("buildCatalog() follows handlers that are renamed, also when they swap names", () => {
  const before = buildCatalog([found("a.ts", { name: "x" }), found("b.ts", { name: "y" })], RULES);
  const of = (a: string, b: string) =>
    buildCatalog([found("a.ts", { name: a }), found("b.ts", { name: b })], RULES, before);
  assert.deepEqual(holders(of("new", "y")), ["new: a.ts", "y: b.ts"]);
  assert.deepEqual(holders(of("y", "x")), ["y: a.ts", "x: b.ts"]);
  const taken = of("y", "y");
  assert.deepEqual(holders(taken), ["x: a.ts", "y: b.ts"]);
  assert.match(taken.problems[0]?.problem ?? "", /`y` is already used by b\.ts/);
});

Deno.test("buildCatalog() treats a file without a handler as part of the one that imports it", () => {
  const part = { ...found("part.ts", {}), outcome: NO_EXPORT };
  const whole = found("a.ts", { name: "a" }, { texts: { [part.url]: "1" }, imports: [] });
  assert.deepEqual(buildCatalog([part, whole], RULES).problems, []);
  assert.match(buildCatalog([part], RULES).problems[0]?.problem ?? "", /no default export/);
  const before = buildCatalog([found("part.ts", { name: "p" })], RULES);
  assert.deepEqual(holders(buildCatalog([part, whole], RULES, before)), ["a: a.ts", "p: part.ts"]);
});

/** A file with handlers of these names, as named exports. */
const several = (file: string, names: readonly string[], code = NO_CODE): FoundModule => {
  const raw = names.map((name, at) => (
    { exportType: "object", runType: "function", fields: { name }, exportedAs: `job${at}` }
  ));
  return { file, url: `file:///h/${file}`, outcome: { kind: "described", raw, code } };
};

Deno.test("buildCatalog() uses a file with several handlers whole or not at all", () => {
  const before = buildCatalog([several("a.ts", ["x", "y"])], RULES);
  assert.deepEqual(holders(before), ["x: a.ts", "y: a.ts"]);
  const after = buildCatalog([several("a.ts", ["z", "noop", "z"])], RULES, before);
  assert.deepEqual(holders(after), ["x: a.ts", "y: a.ts"]);
  assert.deepEqual(after.problems.map(({ problem }) => problem), [
    "export `job1`: the name `noop` is built in; two of its handlers are called `z`",
  ]);
  assert.deepEqual(holders(buildCatalog([several("a.ts", ["y"])], RULES, before)), ["y: a.ts"]);
});

Deno.test("buildCatalog() counts a handler once that another file exports again", () => {
  const importing = (file: string) => ({ texts: { [`file:///h/${file}`]: "" }, imports: [] });
  const { problems, ...catalog } = buildCatalog([
    several("index.ts", ["x", "y"], importing("mail.ts")),
    several("mail.ts", ["x", "y"]),
    found("y.ts", { name: "y" }, importing("mail.ts")),
    several("z.ts", ["x"]),
  ], RULES);
  assert.deepEqual(holders({ ...catalog, problems }), ["x: mail.ts", "y: y.ts"]);
  assert.deepEqual(problems.map(({ file }) => file), ["z.ts"]);
});

Deno.test("isCandidate() leaves out files that are no handlers", () => {
  for (const name of ["a.ts", "a.js", "a.mjs", "a-b.ts", "a.tsx", "a.cjs", "a.mts", "spec.ts"]) {
    assert.ok(isCandidate(name, true), name);
  }
  for (
    const name of [
      "_a.ts",
      ".a.ts",
      "a_test.ts",
      "a_test.mjs",
      "a.d.ts",
      "a.d.mts",
      "a.json",
      "a.spec.ts",
      "a.test.js",
      "ts",
    ]
  ) assert.ok(!isCandidate(name, true), name);
  assert.ok(isCandidate("sub", false));
  for (const name of ["_sub", ".git", "node_modules"]) assert.ok(!isCandidate(name, false), name);
});
