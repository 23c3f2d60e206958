/**
 * AnswerWarnings: what the answer to one submission warns of, on every route.
 * @module
 */
import type { SubmitOutcome } from "../../../services/jobs/service.ts";

/** `others` are about what was asked for. */
export function answerWarnings(
  outcome: SubmitOutcome,
  others: readonly string[] = [],
): readonly string[] {
  return "warning" in outcome ? [...others, outcome.warning] : others;
}
