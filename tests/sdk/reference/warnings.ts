/**
 * Warnings: which differences a `ReplayWarning` excuses.
 *
 * A warning is about one kind of guess. It excuses nothing unless the program has a ground for that guess, nothing that
 * comes before this ground, and nothing that no guess leads to.
 * @module
 */
import { type Ground, groundOf } from "./flaws.ts";
import type { Runs } from "./judge.ts";
import { type Statement, statementsOf } from "./program.ts";

const ANOTHER_WAY: readonly Ground[] = ["checkpoint", "edit", "changed order", "caught error"];

const GROUNDS: readonly (readonly [warning: RegExp, grounds: readonly Ground[]])[] = [
  [/stored before the checkpoint|in a loop with checkpoints/, ["checkpoint"]],
  [/also called before the checkpoint|a submitted job is lost/, ["checkpoint"]],
  [/never came to it|is new, although|comes later than when/, ANOTHER_WAY],
  [/got the result of the next use|A retry runs .* again/, ["caught error"]],
  [/stored error of|a copy without|was taken for that of/, ["caught error"]],
  [/had lost its race/, ["lost signal"]],
];

/** The kinds of differences that no guess leads to. */
const NEVER_GUESSED = /^(blocked limiter|not retried|undone without a failure|not undone):/;

export function isWarnedOf(difference: string, { program, warnings }: Runs): boolean {
  if (NEVER_GUESSED.test(difference)) return false;
  const grounds = GROUNDS.flatMap(([warning, some]) =>
    warnings.some((text) => warning.test(text)) ? some : []
  );
  const first = (fits: (one: Statement) => boolean) =>
    program.body.findIndex((one) => statementsOf([one]).some(fits));
  const groundAt = first((one) => grounds.includes(groundOf(one)!));
  if (/^(not )?patched/.test(difference)) {
    return groundAt !== -1 && groundAt < first(({ op }) => op === "edit");
  }
  // A difference such as a wrong result has no place.
  const name = /^[^:]+: ([a-z]+\d+)\b/.exec(difference)?.[1];
  const at = first((one) => "name" in one && one.name === name);
  return groundAt !== -1 && (name === undefined || at >= groundAt);
}
