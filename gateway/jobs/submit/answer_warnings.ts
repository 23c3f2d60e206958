/**
 * AnswerWarnings: what the answer to one submission warns of, on every route.
 * @module
 */
import { isItem } from "../../../actors/job/collect/list.ts";
import { hasSignal } from "../../../actors/unique/spec.ts";
import type { Submission, SubmitOutcome } from "../../../services/jobs/service.ts";
import { outcomeWarnings } from "../../../services/jobs/submit/other_handler.ts";
import { withRepetitionWarning } from "../../http/retry_age.ts";

/** `others` are about what was asked for. */
export function answerWarnings(
  { spec, naming, isRepetition }: Submission,
  outcome: SubmitOutcome,
  others?: readonly string[],
): readonly string[] {
  const warnings = outcomeWarnings(outcome, others);
  if (!isRepetition || outcome.kind !== "accepted") return warnings;
  // The receipts of items and signals outlast a purge.
  const hasReceipt = isItem(spec) || naming.kind === "gated" && hasSignal(naming.gate);
  return withRepetitionWarning(warnings, { thing: "job", isRepetition: !hasReceipt });
}
