/**
 * Limiter: a worker's `limiter` and the global rate limit, as the queue's one rate.
 *
 * Intuition: the global limit wins while it is set, and the limiter applies again after it, whichever processes set
 * them. So each is noted in the queue's settings, as the rate of a concurrency key that no job has, and whoever changes
 * a note makes the queue's rate follow.
 * @module
 */
import { NotSupportedError, warnOnce } from "./differences.ts";
import { rateOf } from "./job_fields.ts";
import { type Link, TRIES_MAX } from "./link.ts";
import type { RateLimiterOptions } from "./options.ts";

const NOTES = { global: "bullmq.global", worker: "bullmq.limiter" } as const;
const SPANS_MS = { second: 1_000, minute: 60_000, hour: 3_600_000, day: 86_400_000 };
const LIMIT_MAX = 1_000_000;

type Settings = Awaited<ReturnType<Link["client"]["queues"]["get"]>>;
export type Rate = NonNullable<Settings["rate"]>;

/** Null: it limits nothing. Throws if no rate keeps to it. */
export function rateFor(limiter: RateLimiterOptions | null | undefined): Rate | null {
  if (!limiter) return null;
  const max = Math.max(1, Math.ceil(parseFloat(String(limiter.max))));
  const durationMs = Math.floor(Math.abs(limiter.duration));
  if (!Number.isFinite(max) || durationMs === 0) return null;
  if (Number.isNaN(durationMs)) {
    throw new Error(
      `the \`duration\` of a rate limit must be a number, but is ${limiter.duration}`,
    );
  }
  warnOnce("limiter");
  const whole = rateOf(max, durationMs);
  const parts = Math.ceil(Math.max(whole.per / SPANS_MS.day, whole.limit / LIMIT_MAX));
  const limit = Math.floor(whole.limit / parts);
  if (!(limit >= 1)) throw new NotSupportedError("repeat", "a rate of less than one job a day");
  const per = Math.max(SPANS_MS.second, Math.ceil(whole.per / parts));
  return { limit, per, burst: Math.min(max, limit) };
}

/**
 * Tells whether there was a global limit. It changes nothing if the queue is configured with that rate, so that a key
 * without the scope `admin` can ask for it.
 */
export async function setRate(
  link: Link,
  whose: "global" | "worker",
  rate: Rate | null,
): Promise<boolean> {
  const before = await link.client.queues.get(link.queue);
  const isNoted = wantedIn(before) !== null;
  if (isSame(isNoted ? noteIn(before, whose) : before.rate, rate)) {
    if (isNoted) await follow(link, before);
  } else {
    const keys = { [NOTES[whose]]: rate && { rate } };
    await follow(link, await link.client.queues.put(link.queue, { keys }));
  }
  return globalIn(before) !== null;
}

/** Removes only what `setGlobalRateLimit` has noted: a rate without a note may be a running worker's. */
export async function dropGlobalNote(link: Link): Promise<void> {
  const settings = await link.client.queues.get(link.queue);
  if (noteIn(settings, "global") !== null) await setRate(link, "global", null);
}

export async function globalLimit(link: Link): Promise<RateLimiterOptions | null> {
  const settings = await link.client.queues.get(link.queue);
  return limitOf(globalIn(settings), settings);
}

/** A rate of these settings as the program gave it. */
export function limitOf(rate: Rate | null, settings: Settings): RateLimiterOptions | null {
  if (rate === null) return null;
  // A short duration was multiplied, but not the burst.
  const max = wantedIn(settings) === null ? rate.limit : rate.burst ?? rate.limit;
  return { max, duration: spanMsOf(rate) * max / rate.limit };
}

function spanMsOf({ per }: Rate): number {
  return typeof per === "number" ? per : SPANS_MS[per];
}

/** Each answer shows the notes that others have changed meanwhile. */
async function follow({ client, queue }: Link, settings: Settings): Promise<void> {
  for (let tries = 0; tries < TRIES_MAX && !isSame(settings.rate, wantedIn(settings)); tries++) {
    settings = await client.queues.put(queue, { rate: wantedIn(settings) });
  }
}

function noteIn({ keys }: Settings, whose: keyof typeof NOTES): Rate | null {
  return keys?.[NOTES[whose]]?.rate ?? null;
}

function wantedIn(settings: Settings): Rate | null {
  return noteIn(settings, "global") ?? noteIn(settings, "worker");
}

/** Without notes, it is the rate that an operator or an earlier version has set. */
export function globalIn(settings: Settings): Rate | null {
  return wantedIn(settings) === null ? settings.rate : noteIn(settings, "global");
}

function isSame(one: Rate | null, other: Rate | null): boolean {
  if (one === null || other === null) return one === other;
  return one.limit === other.limit && spanMsOf(one) === spanMsOf(other);
}
