/**
 * An npm workspace as people write them for `tsc` or `tsx`, with a handler for each way to import and compile.
 * @module
 */

/** A handler's first lines, the expression that it returns, and the value of that. */
export type Row = readonly [top: string, expression: string, expected: unknown];

const json = JSON.stringify;

const SHARED: Readonly<Record<string, string>> = {
  "package.json": json({ workspaces: ["apps/*", "packages/*"] }),
  "tsconfig.base.json": `{ // with a comment
    "compilerOptions": { "target": "ES2021", "experimentalDecorators": true, "emitDecoratorMetadata": true,
      "jsx": "react", "jsxFactory": "h", } }`,
  // Its exports can't be found without running it, like those of lodash.
  "node_modules/toolbox/package.json": json({ name: "toolbox", main: "main.js" }),
  "node_modules/toolbox/main.js": 'for (const name of ["twice"]) exports[name] = (n) => 2 * n;',
  "node_modules/toolbox/half.js": "module.exports = (n) => n / 2;",
  "node_modules/built/package.json": json({ name: "built" }),
  "node_modules/built/index.js": 'exports.__esModule = true; exports.default = "inner";',
  "node_modules/named/package.json": json({ name: "named" }),
  "node_modules/named/index.js": "exports.__esModule = true; exports.one = 1;",
  "node_modules/modern/package.json": json({ name: "modern", type: "module", exports: "./m.js" }),
  "node_modules/modern/m.js":
    'import half from "toolbox/half.js"; export default "modern"; export const id = half(14);',
  "node_modules/import-only/package.json": json({ exports: { import: "./m.mjs" } }),
  "node_modules/import-only/m.mjs": 'export const only = "import";',
  "node_modules/awaits/package.json": json({ type: "module", exports: "./m.js" }),
  "node_modules/awaits/m.js": 'export const late = await "late";',
  "packages/money/package.json": json({ name: "@shop/money", main: "dist/index.js" }),
  "packages/money/dist/index.js":
    'Object.defineProperty(exports, "__esModule", { value: true }); exports.cents = require("./cents").cents;',
  "packages/money/dist/cents.js": "exports.cents = (euros) => euros * 100;",
  "packages/source/package.json": json({ name: "@shop/source", main: "src/index.ts" }),
  "packages/source/src/index.ts": 'export { tax } from "./tax";',
  "packages/source/src/tax.ts": "export const tax: number = 19;",
};

/** The files of both applications. */
const APP: Readonly<Record<string, string>> = {
  "tsconfig.json": json({
    extends: "../../tsconfig.base.json",
    compilerOptions: { baseUrl: ".", paths: { "@/*": ["_src/*"] } },
  }),
  "_src/a.ts": 'export const a: string = "a";',
  "_src/folder/index.ts": 'export const folder = "folder";',
  "_src/plans.json": json({ basic: 5 }),
  "_src/types.ts": "export interface Order { id: number } export class Mailer {}",
  "_src/only_types.d.ts": "export interface Invoice { id: number }",
  "_src/barrel.ts": 'export { Order, Mailer } from "./types";',
  "_src/legacy.cjs": "undeclared = 3; exports.old = undeclared; delete globalThis.undeclared;",
  "_src/state.ts": "export let count = 0; export const raise = () => ++count;",
  "_src/view.tsx":
    "const h = (tag: string, _: unknown, text: string) => tag + text; export const view = <b>!</b>;",
  "_src/throws.ts":
    'interface Unused {}\n\nexport function fail(): never {\n  throw new Error("no");\n}',
  "_src/meta.ts": `export const types: Record<string, unknown> = {};
    export const note = (..._: unknown[]) => {};
    Object.assign(Reflect, { metadata: (key: string, value: any) => (_: unknown, member: string) => {
      types[member + " " + key] = Array.isArray(value) ? value.map((type) => type.name) : value?.name;
    } });`,
  "_src/user.ts": `import { note } from "./meta"; import { Post } from "./post";
    export class User { @note post!: Post; first = () => Post.name; }`,
  "_src/post.ts": `import { note } from "./meta"; import { User } from "./user";
    export class Post { @note user!: User; first = () => User.name; }`,
  "_src/languages/de.ts": 'export { a as word } from "../a";',
};

const DECORATED =
  `import { note, types } from "../_src/meta"; import { Mailer, Order } from "../_src/types";
  import { Invoice } from "../_src/only_types";
  class Service { @note send(order: Order, mailer: Mailer, invoice: Invoice, to: string) { return 1; } }`;

/** Rows for both kinds of project. */
const BOTH: Readonly<Record<string, Row>> = {
  "no-extension": ['import { a } from "../_src/a";', "a", "a"],
  "folder": ['import { folder } from "../_src/folder";', "folder", "folder"],
  "js-for-ts": ['import { a } from "../_src/a.js";', "a", "a"],
  "paths": ['import { a } from "@/a";', "a", "a"],
  "base-url": ['import { a } from "_src/a";', "a", "a"],
  "json": ['import plans, { basic } from "../_src/plans.json";', "[plans, basic]", [
    { basic: 5 },
    5,
  ]],
  "json-attribute": ['import plans from "@/plans.json" with { type: "json" };', "plans.basic", 5],
  "own-commonjs": ['import { old } from "../_src/legacy.cjs";', "old", 3],
  "built-workspace": ['import { cents } from "@shop/money";', "cents(2)", 200],
  "source-workspace": ['import { tax } from "@shop/source";', "tax", 19],
  "package-file": ['import half from "toolbox/half";', "half(8)", 4],
  "module-package": ['import name, { id } from "modern";', "[name, id]", ["modern", 7]],
  "decorated": [DECORATED, "new Service().send()", 1],
  "metadata": [
    DECORATED,
    'types["send design:paramtypes"]',
    ["Object", "Mailer", "Object", "String"],
  ],
  "circular": ['import { User } from "../_src/user";', "new User().first()", "Post"],
  "bare-field": [
    "class Base { constructor() { Object.assign(this, { id: 4 }); } } class Row extends Base { id!: number; }",
    "new Row().id",
    4,
  ],
  "jsx": ['import { view } from "../_src/view";', "view", "b!"],
  "variable": ['import { count, raise } from "../_src/state";', "raise() === count", true],
  "late-import": ["", '(await import("@/a")).a', "a"],
  "computed-import": [
    'const language = "de";',
    "(await import(`../_src/languages/${language}.ts`)).word",
    "a",
  ],
  "import-meta": ["", 'import.meta.url.split("/").at(-1)', "import-meta.ts"],
  "stack": [
    'import { fail } from "../_src/throws"; const stack = () => { try { fail(); } catch (e) { return e.stack; } };',
    "/[\\w.?]+:\\d+(?=:)/.exec(stack())[0]",
    "throws.ts:4",
  ],
};

/** The rows by the folder of their application. */
export const ROWS: Readonly<Record<string, Readonly<Record<string, Row>>>> = {
  commonjs: {
    ...BOTH,
    "hidden-exports": ['import { twice } from "toolbox";', "twice(2)", 4],
    "both-packages": [
      'import { twice } from "toolbox"; import { id } from "modern";',
      "twice(id)",
      14,
    ],
    "reexported-interface": ['import { Mailer } from "../_src/barrel";', "Mailer.name", "Mailer"],
    "exports-default": ['import inner from "built";', "inner", "inner"],
    "dirname": ["", '[__dirname, __filename].map((path) => path.split("/").at(-1))', [
      "handlers",
      "dirname.ts",
    ]],
    "require": ["", '[require("../_src/a").a, require("toolbox").twice(1)]', ["a", 2]],
    // `tsx` can't run these, but Node.js and Deno can.
    "whole-package": ['import all from "named";', "all.one", 1],
    "top-level-await": ['import { a } from "@/a"; const b = await a;', "b", "a"],
    "import-only": ['import { only } from "import-only";', "only", "import"],
    "awaiting-package": ['import { late } from "awaits";', "late", "late"],
  },
  module: BOTH,
};

/** Handler files of other kinds in the CommonJS application. Each returns its name. */
export const OTHER_FILES: Readonly<Record<string, string>> = {
  "by-tsc.js": `"use strict"; Object.defineProperty(exports, "__esModule", { value: true });
    const orrery_1 = require("orrery");
    exports.default = (0, orrery_1.defineJob)({ name: "by-tsc", run: () => "by-tsc" });`,
  "cjs.cjs": 'module.exports = { name: "cjs", run: () => "cjs" };',
  "cts.cts": 'export = { name: "cts", run: (): string => "cts" };',
  "mts.mts": 'import "../_src/a"; export default { name: "mts", run: (): string => "mts" };',
  "tsx.tsx": 'const h = (tag: string) => tag; export default { name: "tsx", run: () => <tsx /> };',
  "inline.ts": `import { createRequire } from "node:module"; import { cents } from "@shop/money";
    const require = createRequire(import.meta.url);
    const { old } = require("../_src/legacy.cjs");
    export default { name: "inline", isolation: "inline", run: () => cents(old) && "inline" };`,
};

/** Writes the workspace; `apps` is the handlers folder, in which `_src` is not searched. */
export function writeOrdinaryProject(dir: string): void {
  const write = (folder: string, files: Readonly<Record<string, string>>) => {
    for (const [file, text] of Object.entries(files)) {
      const path = `${dir}/${folder}/${file}`;
      Deno.mkdirSync(path.slice(0, path.lastIndexOf("/")), { recursive: true });
      Deno.writeTextFileSync(path, text);
    }
  };
  write(".", SHARED);
  for (const [type, rows] of Object.entries(ROWS)) {
    write(`apps/${type}`, { ...APP, "package.json": json({ name: type, type }) });
    for (const [name, [top, expression]] of Object.entries(rows)) {
      const definition = `{ name: "${type}.${name}", run: async () => ${expression} }`;
      write(`apps/${type}/handlers`, { [`${name}.ts`]: `${top}\nexport default ${definition};` });
    }
  }
  const test = 'describe("a test", () => {});';
  write("apps/commonjs/handlers", { ...OTHER_FILES, "a.spec.ts": test, "a.test.ts": test });
  Deno.mkdirSync(`${dir}/node_modules/@shop`);
  for (const name of ["money", "source"]) {
    Deno.symlinkSync(`../../packages/${name}`, `${dir}/node_modules/@shop/${name}`);
  }
}
