/**
 * Code: the modules that programs import, with all their members; and names that only the source contains: log events
 * with their fields, headers, and environment variables.
 * @module
 */
import { fileURLToPath } from "node:url";
import { ts } from "../../tools/rules/deps.ts";
import { readMembers } from "./members.ts";
import { typesOf } from "./program.ts";
import { NOTHING, type Shape, shapeOf } from "./shape.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const IMPORTED = [
  "mod.ts",
  "node.ts",
  "gateway/client.ts",
  "sdk/typescript/worker.ts",
  "testing.ts",
];
const MANIFESTS = ["package.json", "sdk/npm/package.json"];
const FOLDERS = [
  "actors",
  "cli",
  "config",
  "dashboard",
  "dispatch",
  "executor",
  "gateway",
  "handler",
  "node",
  "runtime",
  "sdk",
  "services",
];
const FOR_TESTS = /_test\.ts$|\/testing\//;
/** Only texts with one of these are parsed. */
const SURFACE = /\bevent: "|"ORRERY_|headers/;
const EVENT = /^[a-z]+([.-][a-z]+)*$/;
const VARIABLE = /^ORRERY(_[A-Z0-9]+)+$/;

type Parts = Record<string, Shape>;

/** Every module that users import. */
export function readImports(): Shape {
  const program = typesOf(IMPORTED.map((path) => `${ROOT}${path}`));
  const modules = IMPORTED.flatMap((path) => {
    const source = program.getSourceFile(`${ROOT}${path}`);
    return source === undefined ? [] : [[path, readMembers(program, source)]];
  });
  return shapeOf(["modules"], Object.fromEntries(modules));
}

/** The programs of the npm packages, and the paths that can be imported or required. */
export function readPackages(): Shape {
  const packages = MANIFESTS.map((path) => {
    const { name, bin = {}, exports } = JSON.parse(Deno.readTextFileSync(`${ROOT}${path}`));
    const programs = Object.keys(bin).map((program) => [program, "program"]);
    const paths = Object.entries<string | object>(exports).map(([path, target]) => [
      path,
      shapeOf(typeof target === "string" ? ["file"] : Object.keys(target)),
    ]);
    return [name, shapeOf(["package"], Object.fromEntries([...programs, ...paths]))];
  });
  return shapeOf(["packages"], Object.fromEntries(packages));
}

/** The names in the program's texts. */
export function readNames(): Shape {
  const events: Record<string, Parts> = {};
  const variables: Parts = {};
  const headers: Parts = {};
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteral(node) && VARIABLE.test(node.text)) {
      variables[`(${node.text})`] = shapeOf(["text", NOTHING]);
    }
    if (ts.isObjectLiteralExpression(node)) {
      const event = eventOf(node);
      if (event !== undefined) Object.assign(events[event] ??= {}, partsOf(node, "field"));
    }
    for (const name of headersOf(node)) headers[name] = "header";
    ts.forEachChild(node, visit);
  };
  for (const path of sources()) {
    const text = Deno.readTextFileSync(path);
    if (SURFACE.test(text)) visit(ts.createSourceFile(path, text, ts.ScriptTarget.ESNext, true));
  }
  const lines = Object.entries(events).map(([name, fields]) => [name, shapeOf(["event"], fields)]);
  return shapeOf(["names"], {
    log: shapeOf(["log"], Object.fromEntries(lines)),
    environment: shapeOf(["environment"], variables),
    headers: shapeOf(["headers"], headers),
  });
}

function* sources(): Generator<string> {
  for (const { name, isFile } of Deno.readDirSync(ROOT)) {
    if (isFile && name.endsWith(".ts")) yield `${ROOT}${name}`;
  }
  function* within(folder: string): Generator<string> {
    for (const { name, isDirectory } of Deno.readDirSync(folder)) {
      if (isDirectory) yield* within(`${folder}/${name}`);
      else if (name.endsWith(".ts")) yield `${folder}/${name}`;
    }
  }
  for (const folder of FOLDERS) {
    try {
      for (const path of within(`${ROOT}${folder}`)) if (!FOR_TESTS.test(path)) yield path;
    } catch (error) {
      // Earlier trees have fewer folders.
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }
}

function eventOf(node: ts.ObjectLiteralExpression): string | undefined {
  for (const member of node.properties) {
    if (!ts.isPropertyAssignment(member) || member.name.getText() !== "event") continue;
    if (ts.isStringLiteral(member.initializer) && EVENT.test(member.initializer.text)) {
      return member.initializer.text;
    }
  }
  return undefined;
}

/** The members of an object except `event`. */
function partsOf(node: ts.ObjectLiteralExpression, word: string): Parts {
  const names = node.properties.flatMap(({ name }) => name === undefined ? [] : [name.getText()]);
  return Object.fromEntries(names.filter((name) => name !== "event").map((name) => [name, word]));
}

/** Headers that are set: `{ headers: { "x-a": … } }`, `new Headers({ … })`, `headers.set("x-a", …)`. */
function headersOf(node: ts.Node): string[] {
  const isMember = ts.isPropertyAssignment(node) && node.name.getText() === "headers";
  const made = isMember
    ? node.initializer
    : ts.isNewExpression(node) && node.expression.getText() === "Headers"
    ? node.arguments?.[0]
    : undefined;
  if (made !== undefined && ts.isObjectLiteralExpression(made)) {
    return Object.keys(partsOf(made, "")).map((name) => name.replaceAll('"', "").toLowerCase());
  }
  if (!ts.isCallExpression(node) || !/headers\.(set|append)$/i.test(node.expression.getText())) {
    return [];
  }
  const [name] = node.arguments;
  return name !== undefined && ts.isStringLiteral(name) ? [name.text.toLowerCase()] : [];
}
