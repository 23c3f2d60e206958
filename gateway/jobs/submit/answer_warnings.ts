/**
 * AnswerWarnings: what the answer to one submission warns of, on every route.
 * @module
 */
import type { Submission, SubmitOutcome } from "../../../services/jobs/service.ts";
import { ONLY_REPEATED } from "../../../services/jobs/submit/repeated_signal.ts";

/** `others` are about what was asked for. */
export function answerWarnings(
  { isRepetition }: Submission,
  outcome: SubmitOutcome,
  others: readonly string[] = [],
): readonly string[] {
  const warnings = "warning" in outcome ? [...others, outcome.warning] : others;
  // A client that repeats a signal by itself expects to find the earlier try.
  return isRepetition ? warnings.filter((one) => one !== ONLY_REPEATED) : warnings;
}
