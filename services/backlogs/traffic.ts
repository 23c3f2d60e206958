/**
 * Traffic: how many jobs have lately come into each queue and left it, by the history.
 * @module
 */
import { JobStats } from "../../actors/history/job_stats.ts";
import { MINUTE_MS, stepStartMs } from "../../actors/history/ranges.ts";
import { OTHER } from "../../actors/history/series_table.ts";
import type { HistoryService } from "../history/history_service.ts";

/** Rates are of so much time, and of the rest of the minute in which it begins, ms. */
const PERIOD_MS = { min: 30_000, max: 15 * MINUTE_MS };
/** Slow jobs and rate limits make jobs leave in waves. A period should have so many of them. */
const WAVES = 5;

/** The jobs of a queue from `fromMs` until now. */
export interface Traffic extends Pick<JobStats, "arrived" | "departed" | "completed"> {
  readonly fromMs: number;
}

/** `oldestMs`: since when its oldest job is due. `ratePerMs`: the interval of its rate limit, or 0. Null: unknown. */
export type TrafficOf = (
  queue: string,
  terms: { readonly oldestMs: number; readonly ratePerMs: number },
) => Traffic | null;

export async function readTraffic(
  history: Pick<HistoryService, "visit">,
  nowMs: number,
): Promise<TrafficOf> {
  const firstMs = stepStartMs("hour", nowMs - PERIOD_MS.max);
  const queues = new Map<string, JobStats[]>();
  await history.visit("hour", { fromMs: firstMs, toMs: nowMs }, (step) => ({ queue, stats }) => {
    const minutes = queues.get(queue) ?? [];
    (minutes[step] ??= new JobStats()).add(stats);
    queues.set(queue, minutes);
  });
  const since = (queue: string, fromMs: number) => {
    const sum = new JobStats();
    queues.get(queue)?.slice((fromMs - firstMs) / MINUTE_MS).forEach((stats) => sum.add(stats));
    return sum;
  };
  return (queue, { oldestMs, ratePerMs }) => {
    const waveMs = Math.max(ratePerMs, since(queue, firstMs).runTime.quantile(0.5));
    // The time before a backlog says nothing of how fast the queue can go.
    const wantedMs = Math.min(WAVES * waveMs, PERIOD_MS.max, nowMs - oldestMs - MINUTE_MS);
    const fromMs = stepStartMs("hour", nowMs - Math.max(PERIOD_MS.min, wantedMs));
    const { arrived, departed, completed } = since(queue, fromMs);
    // Versions up to 0.4.0 count only completions, and a full record drops the names of quiet queues.
    const isLost = departed < completed || departed === 0 && since(OTHER, fromMs).departed > 0;
    return isLost ? null : { fromMs, arrived, departed, completed };
  };
}
