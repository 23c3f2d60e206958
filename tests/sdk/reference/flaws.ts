/**
 * Flaws: which mistakes in programs a library can't always notice.
 * @module
 */
import { type Block, has, type Program, type Statement, statementsOf } from "./program.ts";

/** Its flaw is one of those that docs/strict.md lists as looking like correct code. */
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
