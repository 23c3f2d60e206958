/**
 * Returns: a job that keeps coming back before its handler is called. That uses no attempt, so nothing else would show
 * it or slow it down. A few returns are usual, and the job keeps its place through them.
 * @module
 */
import type { JobPatch } from "./step.ts";

/** From so many returns in a row, the job's log gets a line whenever their number has doubled. */
const LOGGED_FROM = 4;
/** From so many, the job waits before it is handed out again. */
const DELAYED_FROM = 8;
const DELAY_MS = { first: 1_000, max: 60_000 } as const;

/** The job after so many returns in a row. */
export function afterReturns(returns: number, nowMs: number): JobPatch {
  if (returns < DELAYED_FROM) return { returns };
  const delayMs = Math.min(DELAY_MS.max, DELAY_MS.first * 2 ** (returns - DELAYED_FROM));
  return { returns, state: "scheduled", runAtMs: nowMs + delayMs };
}

/** The line for its log, if one is due. `why`: the reason for the latest return. */
export function returnsLine(returns: number, why: string, nowMs: number): string | undefined {
  if (returns < LOGGED_FROM || !Number.isInteger(Math.log2(returns))) return undefined;
  const delay = returns < DELAYED_FROM ? "" : ", so it waits up to a minute between tries";
  return `${new Date(nowMs).toISOString()} the job came back ${returns} times in a row ` +
    `before its handler was called${delay}. Last reason: ${why}`;
}
