/**
 * RateWindow: the starts that a rate still allows, with their times.
 *
 * Intuition: the starts of the last span are remembered, grouped by a few milliseconds. A start is allowed when fewer
 * than the limit lie within the span before it; and, so that the limit is not used up in one burst, when it follows the
 * others at an even pace, except for a small burst. Starts are granted a little ahead, each with its time, so that
 * their pace does not depend on how often they are claimed.
 *
 * Invariants: limiter.RW1. No span of `perMs`, wherever it begins, has more than `limit` starts granted in it and not
 * returned.
 * limiter.RW2. While starts are claimed as fast as they are granted, `limit` come in a span, less 0.5 % at most.
 * limiter.RW3. In any shorter span there are at most its even share and one burst. limiter.RW4. A window has a bounded
 * size. limiter.RW5. The pace delays a start by at most one interval of the present rate after the last start.
 * Source: generic cell rate algorithm (ITU-T I.371) for the pace, a sliding log for the span.
 * @module
 */
import { RATE_BURST_MIN, RATE_BURST_MS, RATE_QUANTA_MAX } from "../../runtime/limits.ts";
import type { Rate } from "./limits.ts";

/** Starts that are counted together, with the time of the last one. */
export type Starts = readonly [atMs: number, count: number];

/** The remembered starts. */
export interface RateWindow {
  /** Oldest first. */
  readonly starts: readonly Starts[];
  /** The earliest time of the next start at an even pace, ms. */
  readonly evenMs: number;
}

/** No start yet. */
export const EMPTY_WINDOW: RateWindow = { starts: [], evenMs: 0 };

/**
 * A start may always come this much before its even time, ms. Times are whole ms, and rounding each one up would slow a
 * rate with a small burst: 600 a second would become 500 (limiter.RW2).
 */
const SLACK_MS_MIN = 0.99;

/** Starts that may come at once after a pause. */
export function burstOf({ limit, perMs, burst }: Rate): number {
  if (burst !== undefined) return burst;
  const even = Math.ceil(limit * Math.min(RATE_BURST_MS / perMs, 0.2));
  return Math.min(limit, Math.max(RATE_BURST_MIN, even));
}

/** Granted starts: times with counts, and when there may be more. */
export interface RateGrant {
  readonly window: RateWindow;
  readonly starts: readonly Starts[];
  /** The earliest moment of another start, ms. */
  readonly nextMs: number;
}

/**
 * Grants up to `count` starts from `nowMs` to `untilMs` (limiter.RW1–limiter.RW3). Cost: O(quanta), and for each moment
 * granted the quanta that leave the span before it.
 */
export function grantStarts(
  window: RateWindow,
  rate: Rate,
  { nowMs, untilMs, count }: { nowMs: number; untilMs: number; count: number },
): RateGrant {
  const paceMs = rate.perMs / rate.limit;
  const slackMs = Math.max(SLACK_MS_MIN, (burstOf(rate) - 1) * paceMs);
  const log = [...prune(window.starts, nowMs - rate.perMs)];
  const granted: Starts[] = [];
  // The window may stem from a slower rate (limiter.RW5).
  const lastMs = window.starts.at(-1)?.[0] ?? nowMs - rate.perMs;
  let evenMs = Math.min(window.evenMs, lastMs + slackMs + paceMs);
  let left = count;
  // Starts in the log minus the limit. Unless negative, the index of the start that must leave the span first.
  let over = countUntil(log, Infinity) - rate.limit;
  for (;;) {
    const atMs = Math.max(nowMs, Math.ceil(evenMs - slackMs), timeOfStart(log, over) + rate.perMs);
    if (left <= 0 || atMs > untilMs) {
      const unchanged = granted.length === 0 && log.length === window.starts.length;
      return {
        window: unchanged ? window : { starts: log, evenMs: Math.round(evenMs * 1e3) / 1e3 },
        starts: granted,
        nextMs: atMs,
      };
    }
    const even = Math.max(evenMs, atMs);
    const within = Math.floor((atMs + slackMs - even) / paceMs) + 1;
    const room = countUntil(log, atMs - rate.perMs) - over;
    const some = Math.max(1, Math.min(left, within, room));
    evenMs = even + some * paceMs;
    left -= some;
    over += some;
    granted.push([atMs, some]);
    remember(log, [atMs, some], rate);
  }
}

/** Takes back granted starts that were not used. */
export function giveBackStarts(
  window: RateWindow,
  rate: Rate,
  unused: readonly Starts[],
): RateWindow {
  if (unused.length === 0) return window;
  const log = window.starts.map(([atMs, count]): [number, number] => [atMs, count]);
  let evenMs = window.evenMs;
  for (const [atMs, count] of unused) {
    // Grouped starts have the time of their last one.
    const found = log.find(([lastMs]) => lastMs >= atMs);
    if (found === undefined) continue;
    const back = Math.min(count, found[1]);
    found[1] -= back;
    evenMs -= back * rate.perMs / rate.limit;
  }
  const starts = log.filter(([, count]) => count > 0);
  // Another node may hold later starts, whose times must not be granted again (limiter.RW3).
  if (rate.burst !== undefined) evenMs = Math.min(window.evenMs, evenAfterMs(starts, rate));
  return { starts, evenMs: Math.max(0, evenMs) };
}

/** The time of the next start at an even pace after these. Cost: O(quanta). */
function evenAfterMs(starts: readonly Starts[], { limit, perMs }: Rate): number {
  return starts.reduce(
    (evenMs, [atMs, count]) => Math.max(evenMs, atMs) + count * perMs / limit,
    0,
  );
}

/** Number of starts in the span that ends at `nowMs`, without those granted ahead. */
export function startsWithin({ starts }: RateWindow, rate: Rate, nowMs: number): number {
  return countUntil(starts, nowMs) - countUntil(starts, nowMs - rate.perMs);
}

/** The time of the start with this index, the oldest being 0; -Infinity if there is none. */
function timeOfStart(log: readonly Starts[], index: number): number {
  if (index < 0) return -Infinity;
  let sum = 0;
  return log.find((starts) => (sum += starts[1]) > index)?.[0] ?? -Infinity;
}

function countUntil(log: readonly Starts[], untilMs: number): number {
  let sum = 0;
  for (let at = 0; at < log.length && log[at]![0] <= untilMs; at++) sum += log[at]![1];
  return sum;
}

function prune(starts: readonly Starts[], untilMs: number): readonly Starts[] {
  const first = starts.findIndex(([atMs]) => atMs > untilMs);
  return first === 0 ? starts : first < 0 ? [] : starts.slice(first);
}

/** Starts of one quantum are grouped, with the time of the last one (limiter.RW1, limiter.RW4). */
function remember(log: Starts[], [atMs, count]: Starts, { perMs }: Rate): void {
  const quantumMs = perMs / RATE_QUANTA_MAX;
  const last = log.at(-1);
  if (last !== undefined && Math.floor(last[0] / quantumMs) === Math.floor(atMs / quantumMs)) {
    log[log.length - 1] = [Math.max(last[0], atMs), last[1] + count];
    return;
  }
  // Starts that were returned lately may leave a time free before others that were granted.
  let at = log.length;
  while (at > 0 && log[at - 1]![0] > atMs) at--;
  log.splice(at, 0, [atMs, count]);
}
