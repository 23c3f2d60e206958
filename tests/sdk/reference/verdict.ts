/**
 * Verdict: whether what became of a program is allowed.
 *
 * A program must not differ from the reference, and may be held only if it has a flaw.
 * @module
 */
import { differencesOf, mismatchOf, retryAdviceOf, type Runs } from "./judge.ts";

export interface Judged extends Runs {
  /** What is not allowed. Each begins with its kind and a colon. */
  readonly violations: readonly string[];
  readonly standing: "right" | "held" | "wrong";
  /** What the job was told about a retry. */
  readonly advice: string | undefined;
}

export function judge(runs: Runs): Judged {
  const { real } = runs;
  const differences = differencesOf(runs);
  const wasHeld = "heldBy" in real.ending || real.rolledBackFor !== undefined;
  return {
    ...runs,
    violations: [...differences, ...needlessHolds(runs), ...needlessWarnings(runs)],
    standing: differences.length > 0 ? "wrong" : wasHeld ? "held" : "right",
    advice: retryAdviceOf(real),
  };
}

function needlessWarnings({ program, warnings }: Runs): string[] {
  if (program.flaw?.startsWith("a decision")) return [];
  return warnings.map((text) => `needless warning: ${text}`);
}

function needlessHolds(runs: Runs): string[] {
  const { program, real: { ending, rolledBackFor } } = runs;
  const message = mismatchOf(runs);
  if (message === undefined) return [];
  if (program.flaw === undefined) return [`held without a flaw: ${message}`];
  const isRolledBack = rolledBackFor !== undefined;
  return isRolledBack && "heldBy" in ending ? [`held after a rollback: ${message}`] : [];
}
