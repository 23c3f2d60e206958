/**
 * Postpone: `ctx.postpone`: the attempt ends, and its job runs again later.
 *
 * Intuition: it throws, so that the handler ends there. Other code may catch the error; so the end itself is recorded,
 * and counts however the handler ends. The same applies to an invalid time, which fails the attempt.
 * @module
 */
import { DURATION_FORMS, DURATION_MS_MAX, parseDelay } from "../../runtime/duration.ts";
import { INSTANT_MS_END, parseInstant } from "../../runtime/instant.ts";
import {
  isPauseScope,
  POSTPONED_NAME,
  postponedReport,
  RESTART_AT_MS,
} from "../../actors/job/attempt/postponement.ts";
import { parseRetryAfter } from "../../actors/job/retry_after.ts";
import type { HandlerContext } from "../define.ts";
import type { Attempt } from "./attempt.ts";
import { failureOf } from "./failure.ts";

const DAY_MS = 86_400_000;

/** Thrown by `ctx.postpone`. */
class Postponed extends Error {
  override readonly name = POSTPONED_NAME;
}

/** Thrown by `ctx.postpone` for an invalid argument. Not retried. */
class PostponeRefused extends TypeError {
  override readonly name = "PostponeRefused";
  readonly retryable = false;
}

/** `ctx.postpone`; `now` returns the time from which a duration is counted, ms. */
export function createPostpone(
  attempt: Pick<Attempt, "endWith" | "warnOfUnit" | "coolDown">,
  now: () => number = Date.now,
): HandlerContext["postpone"] {
  const refuse = (message: string): PostponeRefused => {
    const refused = new PostponeRefused(message);
    attempt.endWith(failureOf(refused));
    return refused;
  };
  return (when, options) => {
    const nowMs = now();
    const givenMs = momentOf(when, nowMs);
    const isUsable = givenMs !== undefined && givenMs > nowMs;
    const chosen = isUsable ? when : options?.fallback ?? when;
    const askedMs = momentOf(chosen, nowMs);
    if (askedMs === undefined) {
      throw refuse(
        `ctx.postpone takes a duration of up to ${DURATION_MS_MAX / DAY_MS} days ` +
          `(${DURATION_FORMS}), the text of a Retry-After header, a Date, or a time like "2027-01-01T00:00:00Z"`,
      );
    }
    const pause = options?.pause;
    if (pause !== undefined && !isPauseScope(pause)) {
      throw refuse('the option pause of ctx.postpone must be "queue" or "key"');
    }
    const atMs = askedMs === RESTART_AT_MS ? nowMs : askedMs; // (job.PP1)
    const error = postponedReport(atMs);
    attempt.warnOfUnit("ctx.postpone", chosen);
    if (pause !== undefined) attempt.coolDown(pause, atMs);
    attempt.endWith({ kind: "interrupted", error, postponedToMs: atMs, ...(pause && { pause }) });
    throw new Postponed(error.message);
  };
}

function momentOf(when: unknown, nowMs: number): number | undefined {
  const delayMs = parseDelay(when);
  if (delayMs !== undefined) return nowMs + delayMs;
  if (typeof when === "string") {
    const headerMs = parseDelay(parseRetryAfter(when, nowMs));
    return parseInstant(when) ?? (headerMs === undefined ? undefined : nowMs + headerMs);
  }
  const atMs = when instanceof Date ? when.getTime() : NaN;
  return atMs >= 0 && atMs < INSTANT_MS_END ? atMs : undefined;
}
