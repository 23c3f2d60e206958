/**
 * Reports: intercepts the ends of attempts before the receiver of the reports.
 * @module
 */
import type { AttemptReports } from "../actors/job/attempt/attempt.ts";

/** Wraps `reports`, with ends passed to `ended` instead. */
export function withEnds(
  reports: AttemptReports,
  ended: AttemptReports["ended"],
): AttemptReports {
  return {
    progress: (key, percent) => reports.progress(key, percent),
    news: (key, news) => reports.news(key, news),
    log: (key, lines) => reports.log(key, lines),
    step: (...step) => reports.step(...step),
    checkpoint: (...checkpoint) => reports.checkpoint(...checkpoint),
    wait: (key, request) => reports.wait(key, request),
    ended,
  };
}
