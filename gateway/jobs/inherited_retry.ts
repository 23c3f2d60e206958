/**
 * InheritedRetry: lets a new job take the retry rules that it leaves out from its handler.
 * @module
 */
import { isOfBullmq } from "../../actors/job/bullmq.ts";
import type { JobRules } from "../../actors/job/retry_policy.ts";

/** A job with one attempt has no use for further rules, and one of `orrery/bullmq` follows those of BullMQ. */
export function inheritingByDefault(rules: JobRules, metadata: unknown): JobRules {
  const keepsOwn = rules.inherit !== undefined || rules.attempts === 1 ||
    isOfBullmq(metadata);
  return keepsOwn ? rules : { ...rules, inherit: true };
}
