/**
 * StatsTable: handlers or queues side by side, each with its figures.
 * @module
 */
import { sparkline } from "../parts/chart.js";
import { badge, el, link, table } from "../parts/dom.js";
import { count, moment, span } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {Partial<api.HistoryGroup> & {note?: import("../parts/dom.js").Child}} StatsRow */

const COLUMNS = [
  { label: "Activity", kind: "bare full" },
  { label: "Completed", kind: "num" },
  { label: "Failed", kind: "num" },
  { label: "Retried", kind: "num" },
  { label: "Failure rate", kind: "num" },
  { label: "Median before", kind: "num" },
  { label: "Median now", kind: "num" },
  { label: "Run p95", kind: "num minor" },
  { label: "Lag p95", kind: "num minor" },
];

/**
 * The table. A row without `total` had no work; `note` stands beside its name.
 * @param {"Handler" | "Queue"} what
 * @param {readonly StatsRow[]} groups
 * @param {(key: string) => string} hrefOf
 */
export function statsTable(what, groups, hrefOf) {
  const rows = groups.map(
    ({ key, note, total, runTimeChange: change, completed = [], failed = [] }) => {
      const href = key ? hrefOf(key) : null;
      const name = el(
        "div",
        { class: "row" },
        href === null ? "All others" : link(href, key),
        note,
        slowerNote(change),
      );
      if (total === undefined) {
        const none = el("span", { class: "muted" }, "no runs");
        return { href, cells: [name, none, ...COLUMNS.slice(1).map(() => null)] };
      }
      const cells = [
        name,
        sparkline({ completed, failed }),
        count(total.completed),
        ...[total.failed, total.retried].map((jobs) =>
          el("span", { class: jobs > 0 ? "failures" : "muted" }, count(jobs))
        ),
        failureRateText(total),
        ...[
          change?.before.p50,
          (change?.recent ?? total.runTime)?.p50,
          total.runTime?.p95,
          total.lag?.p95,
        ].map(spanOrDash),
      ];
      return { href, cells };
    },
  );
  const node = table(`${what}s`, [{ label: what, kind: "lead full" }, ...COLUMNS], rows);
  node.classList.add("stats");
  return node;
}

/**
 * By what factor the median run time has grown; 0: it is not slower.
 * @param {api.RunTimeChange | undefined} change
 */
export function slowdown(change) {
  return change?.slower ? change.recent.p50 / Math.max(1, change.before.p50) : 0;
}

/** @param {api.RunTimeChange | undefined} change */
function slowerNote(change) {
  return change?.slower &&
    [badge("got slower", "bad"), el("span", { class: "muted" }, moment(change.since))];
}

/**
 * The share of attempts that failed, whether they are retried or not.
 * @param {api.JobStats} stats
 */
export function failureRate({ completed, failed, retried }) {
  return (failed + retried) / (completed + failed + retried || 1);
}

/**
 * Only none is 0 %, and only all are 100 %.
 * @param {api.JobStats} stats
 */
export function failureRateText(stats) {
  const percent = failureRate(stats) * 100;
  if (percent === 0) return stats.completed === 0 ? "–" : "0 %";
  if (stats.completed === 0) return "100 %";
  return percent < 0.1 ? "< 0.1 %" : `${Math.min(99.9, percent).toFixed(1)} %`;
}

/** @param {number | undefined} ms */
export function spanOrDash(ms) {
  return ms === undefined ? "–" : span(ms);
}
