/**
 * Filter: which jobs' events a webhook is sent.
 * @module
 */
import { fits } from "../alert/rule.ts";
import { DEADLINE_ERROR_NAME } from "../job/deadlines/cancel_after.ts";
import type { JobStateName } from "../job/state.ts";
import type { WebhookEvent } from "./event.ts";

/** A list that is empty asks for nothing; in a pattern `*` stands for any text. */
export interface WebhookFilter {
  readonly states: readonly JobStateName[];
  /** Patterns, any of which the queue is like. */
  readonly queues: readonly string[];
  /** Likewise for the job's name. */
  readonly names: readonly string[];
  /** Likewise for any of its tags. */
  readonly tags: readonly string[];
  /** Whether progress within an attempt is told too. */
  readonly progress: boolean;
}

/** Tells whether `filter` lets `event` through. Cost: O(length of patterns and texts). */
export function matchesFilter(
  { states, queues, names, tags, progress }: WebhookFilter,
  { job, progressOnly }: Pick<WebhookEvent, "job" | "progressOnly">,
): boolean {
  if (progressOnly ? !progress : states.length > 0 && !isOfStates(job, states)) return false;
  return isLikeAny([job.queue], queues) && isLikeAny([job.name], names) &&
    isLikeAny(job.tags, tags);
}

/** A deadline switches off no webhook: one for failures also hears of a job that its `sla.cancelAfter` has cancelled. */
function isOfStates(
  { state, error }: WebhookEvent["job"],
  states: readonly JobStateName[],
): boolean {
  const isLate = state === "cancelled" && error?.name === DEADLINE_ERROR_NAME;
  return states.includes(state) || isLate && states.includes("failed");
}

function isLikeAny(texts: readonly string[], patterns: readonly string[]): boolean {
  return patterns.length === 0 ||
    texts.some((text) => patterns.some((pattern) => fits(text, pattern)));
}
