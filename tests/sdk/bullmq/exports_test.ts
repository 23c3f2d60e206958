/** A program's imports from BullMQ must resolve in `orrery/bullmq`, except for the names that are listed here. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { ts } from "../../../tools/rules/deps.ts";
import { bullmq5, bullmq6 } from "./deps.ts";

/** By the reason. */
const LEFT_OUT: Readonly<Record<string, string>> = {};

/** Values and types. */
function exportsOf(url: URL): string[] {
  const path = fileURLToPath(url);
  const options = { noLib: true, types: [], moduleResolution: ts.ModuleResolutionKind.Bundler };
  const program = ts.createProgram([path], options);
  const checker = program.getTypeChecker();
  const module = checker.getSymbolAtLocation(program.getSourceFile(path)!)!;
  return checker.getExportsOfModule(module).map(({ name }) => name);
}

Deno.test("orrery/bullmq exports the values and types of BullMQ", () => {
  const ours = new Set(exportsOf(new URL("../../../sdk/typescript/bullmq.ts", import.meta.url)));
  const theirs = ["bullmq-5", "bullmq"].flatMap((name) => exportsOf(new URL("../esm/index.d.ts", import.meta.resolve(name))));
  const missing = [...new Set(theirs)].filter((name) => !ours.has(name));
  console.log(missing.join(" "));
  assert.deepEqual(missing.sort(), Object.values(LEFT_OUT).join(" ").split(/\s+/).sort());

  for (const [name, value] of [bullmq5, bullmq6].flatMap((real) => Object.entries(real))) {
    if (!ours.has(name)) continue;
    const own = Reflect.get(layer, name);
    if (typeof value === "function") assert.equal(typeof own, "function", name);
    else assert.deepEqual({ [name]: own }, { [name]: value });
  }
});

Deno.test("Backoffs calculates as BullMQ's does", () => {
  for (const type of ["fixed", "exponential", "own"]) {
    const args = [{ type, delay: 30 }, 3, new Error(), {} as never, (made: number) => made] as const;
    assert.equal(layer.Backoffs.calculate(...args), bullmq5.Backoffs.calculate(...args));
  }
});
