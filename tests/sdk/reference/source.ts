/**
 * Source: what the printers of all languages share.
 * @module
 */

/** Lines of code. A nested list is indented. */
export type Lines = readonly (string | Lines)[];

/** Where a statement stands. */
export interface Scope {
  /** The name of its program. */
  readonly program: string;
  /** The variables of the loops around it. */
  readonly items: readonly string[];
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
