import assert from "node:assert/strict";
import type { ModuleHandler } from "../catalog/catalog.ts";
import { ALL_PERMISSIONS } from "../catalog/permissions.ts";
import { importInline, type InlineModules } from "./inline_modules.ts";

const FOLDER = "file:///virtual/handlers/";
const COUNT = "let count = 0; export const next = () => ++count;";
const handlerText = (by: number) =>
  `import { next } from "./_shared.ts"; export default { run: () => next() * ${by} };`;

/** A handler `name`, made of its own text and of that of a shared module. */
function handler(name: string, text: string, shared = COUNT): ModuleHandler {
  const url = `${FOLDER}${name}.ts`;
  return {
    info: { name, kind: "module", isolation: "inline", timeoutMs: null, file: `${name}.ts` },
    url,
    code: { texts: { [url]: text, [`${FOLDER}_shared.ts`]: shared }, imports: [] },
    permissions: ALL_PERMISSIONS,
    reduced: [],
  };
}

const read = (handlers: readonly ModuleHandler[], before: InlineModules = new Map()) =>
  importInline(handlers, before, (_, error) => assert.fail(String(error)));
const run = (modules: InlineModules, name: string) =>
  modules.get(name)?.run(undefined as never, null, "null");

Deno.test("importInline() gives handlers one instance of a shared module, until it changes", async () => {
  const one = handler("one", handlerText(1));
  const modules = await read([one, handler("two", handlerText(1))]);
  assert.deepEqual([run(modules, "one"), run(modules, "two")], [1, 2]);
  const edited = await read([one, handler("two", handlerText(10))], modules);
  assert.deepEqual([run(edited, "one"), run(edited, "two")], [3, 40]);
  const changed = COUNT.replace("= 0", "= 100");
  const renewed = await read(
    [handler("one", handlerText(1), changed), handler("two", handlerText(10), changed)],
    edited,
  );
  assert.deepEqual([run(renewed, "one"), run(renewed, "two")], [101, 1020]);
  assert.equal(run(edited, "one"), 5, "who began with the former code ends with it");
});

Deno.test("importInline() runs a failed top level again", async () => {
  const text =
    'if (!globalThis.ready) throw new Error("not yet"); export default { run: () => 1 };';
  const late = handler("late", text);
  const failed: unknown[] = [];
  const modules = await importInline([late], new Map(), (_, error) => failed.push(error));
  assert.match(String(failed), /not yet/);
  Object.assign(globalThis, { ready: true });
  assert.equal(run(await read([late], modules), "late"), 1);
});
