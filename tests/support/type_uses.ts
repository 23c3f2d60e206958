/**
 * TypeUses: a user's program in two versions: one as it should be, and one with mistakes that the compiler must find.
 * @module
 */
import assert from "node:assert/strict";

export interface TypeUses {
  readonly declarations: string;
  /** `«right|wrong»` marks the difference. A line without one is right in both. */
  readonly lines: readonly string[];
}

const CHOICE = /«(.*)\|(.*)»/;

/** The two versions by the names of their files. */
export function programsOf({ declarations, lines }: TypeUses): Record<string, string> {
  const program = (choice: string) =>
    [...lines.map((line) => `async () => { ${line.replace(CHOICE, choice)} };`), declarations].join(
      "\n",
    );
  return { "right.ts": program("$1"), "wrong.ts": program("$2") };
}

/** `output` is the compiler's. */
export function assertOnlyWrongUsesFail({ lines }: TypeUses, output: string): void {
  const errors = output.split(/\n(?=\S)/).filter((error) => error.includes("error TS"));
  const lineOf = (error: string) => lines[Number(/wrong\.ts\((\d+),/.exec(error)?.[1]) - 1] ?? "";
  const failed = errors.map(lineOf);
  assert.deepEqual({
    refused: errors.filter((error) => !CHOICE.test(lineOf(error))),
    accepted: lines.filter((line) => CHOICE.test(line) && !failed.includes(line)),
  }, { refused: [], accepted: [] });
}
