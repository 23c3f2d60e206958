/**
 * Cooldown: `rateLimit`, which holds back all workers of a queue for a while.
 *
 * Intuition: setting a queue's cooldown takes the scope `admin`. Without it, the time is only noted in this process,
 * until a processor throws a `RateLimitError`: a postponed job may pause its own queue.
 * @module
 */
import { warnOnce } from "./differences.ts";
import { globalIn, limitOf } from "./limiter.ts";
import type { Link } from "./link.ts";

const COOLDOWN_MS_MAX = 86_400_000;
/** What Redis says of the time to live of a missing key. */
const NO_KEY = -2;

export async function rateLimit(link: Link, ms: number): Promise<void> {
  const forMs = Math.min(Math.max(Math.ceil(ms) || 0, 0), COOLDOWN_MS_MAX);
  if (ms > COOLDOWN_MS_MAX) warnOnce("limiter");
  // A processor may throw without awaiting this call.
  const untilMs = link.limitedUntilMs = Date.now() + forMs;
  // An error here would cost its job an attempt.
  const isStored = await link.client.queues.cooldown(link.queue, { for: forMs }).catch(() => false);
  if (!isStored) warnOnce("limiter");
  else if (link.limitedUntilMs === untilMs) link.limitedUntilMs = 0;
}

/** Resolves with 1 if there was a cooldown. */
export async function removeRateLimit(link: Link): Promise<number> {
  const wasNoted = link.limitedUntilMs > Date.now();
  link.limitedUntilMs = 0;
  const { cooldownUntil } = await link.client.queues.get(link.queue);
  if (cooldownUntil === undefined) return Number(wasNoted);
  await link.client.queues.cooldown(link.queue, { for: 0 });
  return 1;
}

/** For a rate that is used up, this is the longest that it can take. */
export async function rateLimitTtl(link: Link, maxJobs: number | undefined): Promise<number> {
  const settings = await link.client.queues.get(link.queue);
  const { cooldownUntil, rate, inUse } = settings;
  const untilMs = Math.max(cooldownUntil ? Date.parse(cooldownUntil) : 0, link.limitedUntilMs);
  const leftMs = untilMs - Date.now();
  if (leftMs > 0) return leftMs;
  const limit = limitOf(rate, settings);
  const max = maxJobs || limitOf(globalIn(settings), settings)?.max;
  if (limit !== null && (inUse.starts ?? 0) >= (max ?? 1)) return limit.duration;
  return max ? 0 : NO_KEY;
}
