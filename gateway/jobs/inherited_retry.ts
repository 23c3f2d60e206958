/**
 * InheritedRetry: lets a new job take the retry rules that it leaves out from its handler.
 * @module
 */
import type { JobRules } from "../../actors/job/retry_policy.ts";

/** Every release of `orrery/bullmq` gives this metadata to its jobs with options, such as attempts or a deduplication. */
export function isOfBullmq(metadata: unknown): boolean {
  return Object.hasOwn(metadata ?? {}, "bullmq.opts");
}

/** A job with one attempt has no use for further rules, and one of `orrery/bullmq` follows those of BullMQ. */
export function inheritingByDefault(rules: JobRules, metadata: unknown): JobRules {
  const keepsOwn = rules.inherit !== undefined || rules.attempts === 1 ||
    isOfBullmq(metadata);
  return keepsOwn ? rules : { ...rules, inherit: true };
}
