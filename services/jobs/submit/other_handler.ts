/**
 * OtherHandler: the warning for a submission whose key is held by a job of another handler, which is rarely meant.
 * @module
 */
import type { JobSpec } from "../../../actors/job/spec.ts";
import type { SubmitOutcome } from "../service.ts";

type Named = Pick<JobSpec, "name">;

/** The field `warning` of an outcome; empty if both have the same handler. */
export function otherHandler(
  holder: Named,
  asked: Named,
  how: "kept" | "merged",
): { warning?: string } {
  if (holder.name === asked.name) return {};
  const [stays, goes] = how === "kept" ? [holder, asked] : [asked, holder];
  return {
    warning:
      `a job of another handler had this key, so ${stays.name} runs instead of ${goes.name}. ` +
      "Handlers share keys: put the handler's name into the key",
  };
}

/** `others`, and the outcome's warning if it has one. */
export function outcomeWarnings(
  outcome: SubmitOutcome,
  others: readonly string[] = [],
): readonly string[] {
  return "warning" in outcome ? [...others, outcome.warning] : others;
}
