/**
 * ReserveQuota: has services ask for room before they make jobs, or make them larger.
 * @module
 */
import type {
  QuotaAccount,
  QuotaCheck,
  QuotaExceeded,
  RequestedJob,
  SizedJob,
} from "../../actors/job/quota/quota_counter.ts";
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
  refuseIfFull(cache.take(jobs));
}

/**
 * Runs `create` if there is room for `jobs`, and gives the room back if it adds none. `exists` tells whether the id that
 * the request names is in use: then `create` can only replay or refuse, for which no room is needed.
 */
export async function createWithinQuota<Outcome extends string | { readonly kind: string }>(
  quotas: QuotaAccount | undefined,
  { jobs, create, exists }: {
    readonly jobs: readonly RequestedJob[];
    readonly create: () => Promise<Outcome>;
    readonly exists?: () => Promise<boolean>;
  },
): Promise<Outcome> {
  try {
    await reserveQuota(quotas, jobs);
  } catch (error) {
    if (error instanceof Refused && await exists?.()) return await create();
    throw error;
  }
  const outcome = await create();
  if (typeof outcome === "string" || outcome.kind !== "accepted") quotas?.giveBack(jobs);
  return outcome;
}

/** Resolves when there is room for a job's new payload or queue; rejects with {@link Refused} when there is none. */
export async function reserveChange(
  quotas: QuotaAccount | undefined,
  { before, after }: { readonly before: SizedJob; readonly after: SizedJob },
): Promise<void> {
  if (!quotas?.holds({ queue: after.queue })) return;
  await quotas.count();
  refuseIfFull(quotas.change(before, after));
}

function refuseIfFull(full: QuotaExceeded | null): void {
  if (full === null) return;
  const { reason, retryAfterS } = REFUSALS[full.quota];
  throw new Refused(reason, full.detail, retryAfterS);
}
