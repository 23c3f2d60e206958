/**
 * Started: commands, flags, tasks and fields of `cluster.json`; and the documented metrics.
 * @module
 */
import { FLAGS, variableOf } from "../../config/flags.ts";
import { configJsonSchema } from "../../config/schema.ts";
import { EXIT, operandRange } from "../../cli/command.ts";
import { COMMANDS } from "../../cli/commands.ts";
import { GLOBAL_OPTIONS, type OptionForm, OPTIONS } from "../../cli/options.ts";
import { type Json, shapeOfSchema } from "./json_schema.ts";
import { NOTHING, type Shape, shapeOf } from "./shape.ts";

const ROOT = new URL("../../", import.meta.url);

/** Every command with its arguments, and the exit codes. */
export function readCommands(): Shape {
  const commands = Object.entries(COMMANDS).map(([name, command]) => {
    const taken = [...GLOBAL_OPTIONS, ...command.options ?? []].map((option) => [
      `(--${option})`,
      optionShape(OPTIONS[option]),
    ]);
    const [least, most] = operandRange(command);
    const parts = { ...Object.fromEntries(taken), "(operands)": `operands ${least}..${most}` };
    return [name, shapeOf(["command"], parts)];
  });
  const exit = shapeOf(Object.values(EXIT).map(String));
  return shapeOf(["program"], { ...Object.fromEntries(commands), "exit code": exit });
}

function optionShape({ type, multiple, takes = "" }: OptionForm): Shape {
  const words = takes.split("|");
  const choices = words.length > 1 && words.every((word) => /^[a-z-]+$/.test(word));
  const word = multiple ? "texts" : type === "boolean" ? "switch" : "text";
  return shapeOf([NOTHING, ...choices ? words.map((one) => JSON.stringify(one)) : [word]]);
}

/** The node's own flags and variables, and the tasks of `deno.json`. */
export async function readStart(): Promise<Shape> {
  const flags = FLAGS.flatMap(({ name, form }) => [
    [`(--${name})`, shapeOf([form, NOTHING])],
    [`(${variableOf(name)})`, shapeOf([form, NOTHING])],
  ]);
  const { tasks } = JSON.parse(await Deno.readTextFile(new URL("deno.json", ROOT)));
  return shapeOf(["program"], {
    ...Object.fromEntries(flags),
    ...Object.fromEntries(Object.keys(tasks).map((name) => [`deno task ${name}`, "task"])),
  });
}

/** The fields of `cluster.json`, with their defaults. */
export function readConfiguration(): Shape {
  const schema: Json = configJsonSchema();
  const defs = (schema["$defs"] ?? {}) as Readonly<Record<string, Json>>;
  const resolve = (reference: string) => defs[reference.split("/").at(-1)!] ?? {};
  return shapeOf(["files"], { "(cluster.json)": shapeOfSchema(schema, resolve) });
}

/** Every metric in its documentation, which another test compares with the program. */
export async function readMetrics(): Promise<Shape> {
  const page = await Deno.readTextFile(new URL("docs/reference/metrics.md", ROOT));
  const rows = page.matchAll(/^\| `(\w+)` *\| (\w+) *\| ([^|]*)\|/gm);
  const metrics = [...rows].map(([, name, type = "", labels = ""]) => {
    const names = [...labels.matchAll(/`(\w+)`/g)].map(([, label]) => [label, "label"]);
    return [name, shapeOf([type], Object.fromEntries(names))];
  });
  return shapeOf(["metrics"], Object.fromEntries(metrics));
}
