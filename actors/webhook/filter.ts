/**
 * Filter: which jobs' events a webhook is sent.
 * @module
 */
import { fits } from "../alert/rule.ts";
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
  if (progressOnly ? !progress : states.length > 0 && !states.includes(job.state)) return false;
  return isLikeAny([job.queue], queues) && isLikeAny([job.name], names) &&
    isLikeAny(job.tags, tags);
}

function isLikeAny(texts: readonly string[], patterns: readonly string[]): boolean {
  return patterns.length === 0 ||
    texts.some((text) => patterns.some((pattern) => fits(text, pattern)));
}
