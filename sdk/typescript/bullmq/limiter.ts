/**
 * Limiter: a worker's `limiter` and the global rate limit, as the queue's one rate.
 *
 * Intuition: the global limit wins while it is set, and the limiter applies again after it, whichever processes set
 * them. So each is noted in the queue's settings, as the rate of a concurrency key that no job has, and whoever changes
 * a note makes the queue's rate follow. When the program removes the limits, a limiter's note stays only if a worker still
 * has a limiter. A rate that the notes don't explain is an operator's. An unchanged worker keeps it if it is lower, because
 * the program's limit then holds too.
 * @module
 */
import process from "node:process";
import { NotSupportedError, warnOnce } from "./differences.ts";
import { rateOf } from "./job_fields.ts";
import { limitersInUse, type Rate, type Settings } from "./limited_workers.ts";
import { type Link, TRIES_MAX } from "./link.ts";
import type { RateLimiterOptions } from "./options.ts";
import { unless } from "./unless.ts";

const NOTES = { global: "bullmq.global", worker: "bullmq.limiter" } as const;
const SPANS_MS = { second: 1_000, minute: 60_000, hour: 3_600_000, day: 86_400_000 };
const LIMIT_MAX = 1_000_000;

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

/** Tells whether there was a global limit. A key without the scope `admin` can ask for the rate that the queue has. */
export async function setRate(
  link: Link,
  whose: "global" | "worker",
  rate: Rate | null,
): Promise<boolean> {
  if (rate === null) return await removeRate(link);
  const before = await link.client.queues.get(link.queue);
  const isNoted = isSame(noteIn(before, whose), rate);
  const wanted = wantedIn(before);
  const isOperators = wanted !== null && isOverridden(before);
  if (isSame(before.rate, rate)) {
    if (wanted !== null && !isNoted) {
      await unless(
        403,
        isOperators ? putNote(link, whose, rate) : apply(link, before, whose, rate),
      );
    }
  } else if (isOperators && isNoted && whose === "worker" && isLower(before.rate, wanted)) {
    warnOfOperator(
      link,
      `its rate of ${textOf(before.rate)} stays, because it is below the program's ${
        textOf(wanted)
      }. To end that, remove the queue's rate and restart a worker`,
    );
  } else if (isOperators || !isNoted) {
    const after = await apply(link, before, whose, rate);
    const wasNotOurs = wanted === null ? before.rate !== null : isOperators;
    if (wasNotOurs && !isSame(after.rate, before.rate)) {
      const option = whose === "worker" && noteIn(before, "global") === null
        ? "limiter"
        : "setGlobalRateLimit";
      warnOfReplaced(link, { before: before.rate, after: after.rate }, option);
    }
  }
  return globalIn(before) !== null;
}

/** Changes the note together with the rate, which others would otherwise take for an operator's in between. */
async function apply(
  link: Link,
  before: Settings,
  whose: keyof typeof NOTES,
  rate: Rate,
): Promise<Settings> {
  const wanted = whose === "worker" ? noteIn(before, "global") ?? rate : rate;
  const update = { rate: wanted, keys: { [NOTES[whose]]: { rate } } };
  return await follow(link, await link.client.queues.put(link.queue, update));
}

function warnOfReplaced(
  link: Link,
  rates: Record<"before" | "after", Rate | null>,
  by: string,
): void {
  warnOfOperator(
    link,
    `the program has replaced ${textOf(rates.before)} with ${textOf(rates.after)}. ` +
      `To keep the operator's choice, change \`${by}\` in the program`,
  );
}

function warnOfOperator({ queue }: Link, outcome: string): void {
  const text = `orrery/bullmq: an operator has set the rate of the queue ${queue}, and ${outcome}.`;
  process.emitWarning(text, "OrreryWarning", "operator-rate");
}

function textOf(rate: Rate | null): string {
  return rate === null ? "an unlimited rate" : `${rate.limit} in ${spanMsOf(rate) / 1_000} s`;
}

function isLower(rate: Rate | null, other: Rate): boolean {
  return rate !== null && rate.limit / spanMsOf(rate) < other.limit / spanMsOf(other);
}

/** Removes the queue's rate, but not a limiter that a worker still has. Tells whether there was a global limit. */
export async function removeRate(link: Link): Promise<boolean> {
  const before = await link.client.queues.get(link.queue);
  const hasGlobal = globalIn(before) !== null;
  const settings = hasGlobal ? await putNote(link, "global", null) : before;
  const after = await withoutUnusedLimiter(link, settings);
  // A limit that an operator has lifted must not come back.
  const { rate } = before.rate === null ? before : await follow(link, after);
  if (wantedIn(before) !== null && isOverridden(before) && !isSame(rate, before.rate)) {
    warnOfReplaced(link, { before: before.rate, after: rate }, "removeGlobalRateLimit");
  }
  return hasGlobal;
}

/** The same for `obliterate`, which leaves a rate that no note explains: it may be an operator's. */
export async function dropNotes(link: Link): Promise<void> {
  const settings = await link.client.queues.get(link.queue);
  const isOurs = noteIn(settings, "global") !== null || !isOverridden(settings);
  await (isOurs ? removeRate(link) : withoutUnusedLimiter(link, settings));
}

/** Tells whether a worker's limiter was removed as unused, which another process can do while the worker isn't connected. */
export async function isLimiterGone(link: Link, rate: Rate): Promise<boolean> {
  const settings = await link.client.queues.get(link.queue);
  return noteIn(settings, "worker") === null && !isSame(settings.rate, rate);
}

/** Makes the note that of a limiter in use, or deletes it. After a change it looks again, for a worker that has just come. */
async function withoutUnusedLimiter(link: Link, settings: Settings): Promise<Settings> {
  if (noteIn(settings, "worker") === null) return settings;
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const [noted, inUse] = [noteIn(settings, "worker"), await limitersInUse(link)];
    const wanted = inUse.find((one) => isSame(one, noted)) ?? inUse.at(-1) ?? null;
    if (isSame(wanted, noted)) break;
    // A rate without its note would look like an operator's to a worker that starts right now.
    const rate = isSame(settings.rate, noted) && noted !== null ? { rate: wanted } : {};
    const update = { ...rate, keys: { [NOTES.worker]: wanted && { rate: wanted } } };
    // Programs without the scope `admin` may remove a global limit that isn't there, and must get no error.
    const changed = await unless(403, link.client.queues.put(link.queue, update));
    if (changed === undefined) return warnOnce("limiter"), settings;
    settings = changed;
  }
  return settings;
}

function putNote(
  { client, queue }: Link,
  whose: keyof typeof NOTES,
  rate: Rate | null,
): Promise<Settings> {
  return client.queues.put(queue, { keys: { [NOTES[whose]]: rate && { rate } } });
}

/** An operator has set the rate. */
function isOverridden(settings: Settings): boolean {
  return !isSame(settings.rate, wantedIn(settings));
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
async function follow({ client, queue }: Link, settings: Settings): Promise<Settings> {
  for (let tries = 0; tries < TRIES_MAX && isOverridden(settings); tries++) {
    settings = await client.queues.put(queue, { rate: wantedIn(settings) });
  }
  return settings;
}

function noteIn({ keys }: Settings, whose: keyof typeof NOTES): Rate | null {
  return keys?.[NOTES[whose]]?.rate ?? null;
}

function wantedIn(settings: Settings): Rate | null {
  return noteIn(settings, "global") ?? noteIn(settings, "worker");
}

/** Without notes, it is the rate that an operator has set, or that a library before 0.7.0 has stored. */
export function globalIn(settings: Settings): Rate | null {
  return wantedIn(settings) === null ? settings.rate : noteIn(settings, "global");
}

function isSame(one: Rate | null, other: Rate | null): boolean {
  if (one === null || other === null) return one === other;
  return one.limit === other.limit && spanMsOf(one) === spanMsOf(other);
}
