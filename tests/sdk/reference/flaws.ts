/**
 * Flaws: which mistakes in programs a library can't always notice, and where it may have to guess.
 * @module
 */
import { type Block, has, type Program, type Statement, statementsOf, waitsOf } from "./program.ts";

/** Its flaw is one of those that docs/reference/strict.md lists as looking like correct code. */
export function mayGoUnnoticed({ flaw, body }: Program): boolean {
  switch (flaw) {
    case undefined:
    case "a missing key":
    case "one key for all rounds":
    case "patched after a checkpoint":
      return false;
    case "an edit without patched":
      return mayHideEdit(body);
    default:
      // That holds for any decision: its worker may die before anything of its way is stored.
      return true;
  }
}

/** Without such a ground, a job must be right, and may be neither warned nor held. */
export function hasGroundForDoubt({ isStrict, body }: Program): boolean {
  if (isStrict) return false;
  return has(body, "resume", "stages", "walk", "edit", "unordered", "collect") ||
    statementsOf(body).some((one) =>
      one.op === "try" && statementsOf(one.body).some((part) => "fault" in part) ||
      one.op === "race" && one.losers.some((loser) =>
          (one.isWrapped || "of" in loser) &&
          waitsOf(loser).some(({ op }) => op === "signal")
        )
    );
}

function mayHideEdit(body: Block): boolean {
  const { yes, no } = body.find((one) => one.op === "edit")!;
  const changed = [...yes, ...no];
  const isKeyed = (one: Statement) => "key" in one;
  const hasNewKey = (one: Statement) => one.op === "call" && !one.isNamed && isKeyed(one);
  // Its error may leave a loop, so a replay need not come to other keys afterwards.
  const mayThrow = (one: Statement) =>
    statementsOf([one]).some((part) => "fault" in part || part.op === "time-out");
  if (statementsOf(body).filter(isKeyed).some(mayThrow)) return true;
  return changed.some((one) => one.op === "sleep" && one.name === undefined) ||
    yes.some(hasNewKey) || has(body, "resume") && changed.some(isKeyed);
}
