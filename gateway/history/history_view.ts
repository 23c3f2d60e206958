/**
 * HistoryView: the history as the API shows it.
 * @module
 */
import type { Histogram } from "../../actors/history/histogram.ts";
import type { JobStats } from "../../actors/history/job_stats.ts";
import { OTHER } from "../../actors/history/series_table.ts";
import { z } from "../../deps.ts";
import { GROUPS_MAX, type History } from "../../services/history/history_service.ts";
import { runTimeChange } from "../../services/history/run_time_change.ts";

const durationsSchema = z.object({
  count: z.number(),
  mean: z.number(),
  p50: z.number(),
  p95: z.number(),
  p99: z.number(),
  max: z.number(),
}).meta({
  id: "Durations",
  description: "Durations of `count` attempts, in ms. Percentiles are estimates.",
});

const statsShape = {
  completed: z.number(),
  failed: z.number().describe("Jobs that failed with no retries left."),
  cancelled: z.number(),
  retried: z.number().describe("Attempts and steps that failed or were lost, and are retried."),
  lag: durationsSchema.nullable().describe("Time from due to started; null if nothing started."),
  runTime: durationsSchema.nullable().describe(
    "The handler's own run time, in attempts that returned, threw or timed out.",
  ),
};
const statsSchema = z.object(statsShape).meta({ id: "JobStats" });

const pointSchema = z.object({
  at: z.iso.datetime().describe("The start of the interval."),
  ...statsShape,
}).meta({ id: "HistoryPoint" });

const changeSchema = z.object({
  since: z.iso.datetime().describe("When the median last changed; if it hasn't, about halfway."),
  recent: durationsSchema,
  before: durationsSchema,
  slower: z.boolean().describe("The median has grown by half or more, and by at least 5 ms."),
}).meta({ id: "RunTimeChange" });

const groupSchema = z.object({
  key: z.string().nullable().describe(
    "The handler or queue; null for all others combined.",
  ),
  total: statsSchema,
  completed: z.array(z.number()).describe("One value per point."),
  failed: z.array(z.number()).describe("One value per point."),
  runTimeChange: changeSchema.optional().describe(
    "The latest run times and those before; absent if too few points have attempts.",
  ),
}).meta({ id: "HistoryGroup" });

/** The answer of `GET /history`. */
export const historyResponseSchema = z.object({
  from: z.iso.datetime(),
  to: z.iso.datetime(),
  step: z.int().describe("The interval between points, in ms."),
  total: statsSchema,
  points: z.array(pointSchema).describe("Oldest first. The last interval is still in progress."),
  groups: z.array(groupSchema).describe(`With \`by\`: busiest first, ${GROUPS_MAX} names at most.`),
}).meta({ id: "JobHistory" });

/** `history` as JSON. */
export function historyView(history: History): z.output<typeof historyResponseSchema> {
  const { fromMs, toMs, stepMs, total, steps, groups } = history;
  const iso = (ms: number) => new Date(ms).toISOString();
  return {
    from: iso(fromMs),
    to: iso(toMs),
    step: stepMs,
    total: statsView(total),
    points: steps.map((stats, at) => ({ at: iso(fromMs + at * stepMs), ...statsView(stats) })),
    groups: [...groups].sort(([, a], [, b]) => b.total.events - a.total.events).map((
      [key, { total, completed, failed, runTimes }],
    ) => {
      const change = key === OTHER ? null : runTimeChange(runTimes);
      return {
        key: key === OTHER ? null : key,
        total: statsView(total),
        completed,
        failed,
        ...(change && {
          runTimeChange: {
            since: iso(fromMs + change.step * stepMs),
            recent: durationsView(change.recent)!,
            before: durationsView(change.before)!,
            slower: change.isSlower,
          },
        }),
      };
    }),
  };
}

function statsView(stats: JobStats): z.output<typeof statsSchema> {
  const { completed, failed, cancelled, retried } = stats;
  const [lag, runTime] = [durationsView(stats.lag), durationsView(stats.runTime)];
  return { completed, failed, cancelled, retried, lag, runTime };
}

function durationsView(histogram: Histogram): z.output<typeof durationsSchema> | null {
  const { count, sumMs, maxMs } = histogram;
  if (count === 0) return null;
  return {
    count,
    mean: Math.round(sumMs / count * 10) / 10,
    p50: histogram.quantile(0.5),
    p95: histogram.quantile(0.95),
    p99: histogram.quantile(0.99),
    max: maxMs,
  };
}
