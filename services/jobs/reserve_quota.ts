/**
 * ReserveQuota: has services ask for room before they make jobs.
 * @module
 */
import type { QuotaCheck, RequestedJob } from "../../actors/quota/quota_counter.ts";
import { Refused } from "../refused.ts";

/** What is told to whoever finds a quota full: with when it may be worth to try again, s. */
const REFUSALS = {
  waiting: { reason: "too-many-waiting", retryAfterS: 1 },
  storage: { reason: "storage-full", retryAfterS: 60 },
} as const;

/** Resolves when there is room for these jobs, which come together; rejects with {@link Refused} when there is none. */
export async function reserveQuota(
  cache: QuotaCheck | undefined,
  jobs: readonly RequestedJob[],
): Promise<void> {
  if (cache === undefined || !jobs.some((job) => cache.holds(job))) return;
  await cache.count();
  const full = cache.take(jobs);
  if (full === null) return;
  const { reason, retryAfterS } = REFUSALS[full.quota];
  throw new Refused(reason, full.detail, retryAfterS);
}
