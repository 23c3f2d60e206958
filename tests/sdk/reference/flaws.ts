/**
 * Flaws: which mistakes in programs a library can't always notice, and where it may have to guess.
 * @module
 */
import {
  type Block,
  has,
  type Loser,
  type Program,
  type Statement,
  statementsOf,
  waitsOf,
} from "./program.ts";

/** Its flaw is one of those that docs/strict.md lists as looking like correct code. */
export function mayGoUnnoticed({ flaw, body, isStrict }: Program): boolean {
  switch (flaw) {
    case undefined:
    case "a missing key":
    case "one key for all rounds":
    case "patched after a checkpoint":
      return false;
    case "an edit without patched":
      return mayHideEdit(body) || !isStrict && addsWait(body);
    default:
      // That holds for any decision: its worker may die before anything of its way is stored.
      return true;
  }
}

/** Without such a ground, a job must be right, and may be neither warned nor held. */
export function hasGroundForDoubt({ isStrict, body }: Program): boolean {
  return !isStrict && statementsOf(body).some((one) => groundOf(one) !== undefined);
}

/** What makes the library of a handler that isn't strict guess. */
export type Ground = "checkpoint" | "edit" | "changed order" | "caught error" | "lost signal";

export function groundOf(one: Statement): Ground | undefined {
  switch (one.op) {
    case "resume":
    case "stages":
      return "checkpoint";
    case "walk":
      return one.by === "checkpoint" ? "checkpoint" : undefined;
    case "edit":
      return one.isPatched ? undefined : "edit";
    case "unordered":
      return "changed order";
    case "try":
      return statementsOf(one.body).some((part) => "fault" in part) ? "caught error" : undefined;
    case "collect":
      return "lost signal";
    case "race": {
      const mayTakeSignal = (loser: Loser) =>
        (one.isWrapped || "of" in loser) && waitsOf(loser).some(({ op }) => op === "signal");
      return one.losers.some(mayTakeSignal) ? "lost signal" : undefined;
    }
  }
}

/** The frozen guesses may miss that in a job whose worker has died before its first suspension. */
function addsWait(body: Block): boolean {
  return has(body.find((one) => one.op === "edit")!.yes, "call", "each", "sleep");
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
