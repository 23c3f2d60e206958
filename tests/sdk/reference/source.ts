/**
 * Source: what the printers of all languages share.
 * @module
 */
import { type Block, handlerOf, type Keyed, type Program, statementsOf } from "./program.ts";

/** Lines of code. A nested list is indented. */
export type Lines = readonly (string | Lines)[];

/** Where a statement stands. */
export interface Scope {
  /** The name of its program. */
  readonly program: string;
  /** That of its program and its children. */
  readonly handler: string;
  /** The variables of the loops around it. */
  readonly items: readonly string[];
}

export function scopeOf(program: Program): Scope {
  return { program: program.name, handler: handlerOf(program), items: [] };
}

/** Such a function first asks the world for its `facts`, so that it needs no I/O between its steps. */
export function needsFacts(body: Block): boolean {
  return statementsOf(body).some((one) =>
    one.op === "edit" || one.op === "postpone" ||
    one.op === "unordered" && one.over === "turned"
  );
}

/** The value of the option `key`, if there is one. */
export function keyOptionOf({ key }: Keyed, { items }: Scope): string | undefined {
  if (key === undefined) return undefined;
  const word = `"${key.word}"`;
  return key.isConstant || items.length === 0 ? word : `joined(${word}, ${items.join(", ")})`;
}

/** The values of options by their names. One that is undefined or false is left out. */
export type Options = Readonly<Record<string, string | number | false | undefined>>;

export function listOf(options: Options, sign: string): string {
  return Object.entries(options).flatMap(([name, value]) => value ? `${name}${sign}${value}` : [])
    .join(", ");
}

export function textOf(lines: Lines, indent: string, depth = 0): string {
  return lines.map((line) =>
    typeof line === "string" ? `${indent.repeat(depth)}${line}\n` : textOf(line, indent, depth + 1)
  ).join("");
}

/** The variables that tell one round of a statement from another. `at` has those of the job's parent. */
export function keyOf({ items }: Scope): string {
  return ["at", ...items].join(", ");
}

/** The arguments by which the world knows an action. */
export function placeOf(name: string, scope: Scope): string {
  return `"${scope.program}.${name}", ${keyOf(scope)}`;
}

export function inLoop(scope: Scope, item: string): Scope {
  return { ...scope, items: [...scope.items, item] };
}

export function quoted(texts: readonly string[]): string {
  return texts.map((text) => `"${text}"`).join(", ");
}
