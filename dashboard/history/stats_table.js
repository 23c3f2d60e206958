/**
 * StatsTable: handlers or queues side by side, each with its figures.
 * @module
 */
import { sparkline } from "../parts/chart.js";
import { el, link, table } from "../parts/dom.js";
import { count, span } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {Partial<api.HistoryGroup> & {note?: import("../parts/dom.js").Child}} StatsRow */

const COLUMNS = [
  { label: "Activity", kind: "bare full" },
  { label: "Completed", kind: "num" },
  { label: "Failed", kind: "num" },
  { label: "Failure rate", kind: "num" },
  { label: "Run median", kind: "num" },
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
  const rows = groups.map(({ key, note, total, completed = [], failed = [] }) => {
    const href = key ? hrefOf(key) : null;
    const name = el("div", { class: "row" }, href === null ? "All others" : link(href, key), note);
    if (total === undefined) {
      const none = el("span", { class: "muted" }, "no runs");
      return { href, cells: [name, none, ...COLUMNS.slice(1).map(() => null)] };
    }
    const cells = [
      name,
      sparkline({ completed, failed }),
      count(total.completed),
      el("span", { class: total.failed > 0 ? "failures" : "muted" }, count(total.failed)),
      failureRateText(total),
      ...[total.runTime?.p50, total.runTime?.p95, total.lag?.p95].map(spanOrDash),
    ];
    return { href, cells };
  });
  const node = table(`${what}s`, [{ label: what, kind: "lead full" }, ...COLUMNS], rows);
  node.classList.add("stats");
  return node;
}

/**
 * The share of failed jobs among those that completed or failed; only none is 0 %, and only all are 100 %.
 * @param {api.JobStats} stats
 */
export function failureRateText({ completed, failed }) {
  if (failed === 0) return completed === 0 ? "–" : "0 %";
  if (completed === 0) return "100 %";
  const percent = failed / (completed + failed) * 100;
  return percent < 0.1 ? "< 0.1 %" : `${Math.min(99.9, percent).toFixed(1)} %`;
}

/** @param {number | undefined} ms */
export function spanOrDash(ms) {
  return ms === undefined ? "–" : span(ms);
}
