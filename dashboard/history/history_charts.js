/**
 * HistoryCharts: throughput, failures, run time and start lag of the last hour, day or week.
 * @module
 */
import { chart, roundSpan } from "../parts/chart.js";
import { card, el } from "../parts/dom.js";
import { count, span } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

const MINUTE_MS = 60_000;
const DAY_MINUTES = 1_440;
const TIME = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" });
const DAY = new Intl.DateTimeFormat("en-GB", { weekday: "short", day: "numeric" });
const WEEKDAY = new Intl.DateTimeFormat("en-GB", { weekday: "short" });

/** @typedef {import("../parts/chart.js").Series & {of: (stats: api.JobStats) => number | null}} Series */

/**
 * @param {string} name
 * @param {string} kind
 * @param {"completed" | "failed" | "cancelled" | "retried"} field
 * @returns {Series}
 */
const counted = (name, kind, field) => ({ name, kind, of: (stats) => stats[field] });
/**
 * @param {"runTime" | "lag"} field
 * @returns {Series[]}
 */
const percentiles = (field) => [
  { name: "median", kind: "p50", of: (stats) => stats[field]?.p50 ?? null },
  { name: "p95", kind: "p95", of: (stats) => stats[field]?.p95 ?? null },
  { name: "p99", kind: "p99", of: (stats) => stats[field]?.p99 ?? null },
];

/** Those without `about` are counts. */
const CHARTS = [
  {
    title: "Throughput",
    series: /** @type {const} */ (["completed", "failed", "cancelled"]).map((state) =>
      counted(state, state, state)
    ),
  },
  {
    title: "Failures",
    series: [
      counted("jobs failed", "failed", "failed"),
      counted("attempts retried", "retrying", "retried"),
    ],
  },
  { title: "Run time", about: "of one attempt", series: percentiles("runTime") },
  { title: "Start lag", about: "from due to started", series: percentiles("lag") },
];

/**
 * The four charts; `node` is for showing once they are drawn.
 * @returns {{node: HTMLElement, draw(history: api.JobHistory): void}}
 */
export function historyCharts() {
  const charts = CHARTS.map((one) => ({
    ...one,
    ...chart(one.title, one.series, one.about ? { format: span, top: roundSpan } : { bars: true }),
    aside: el("span", {}),
  }));
  const cards = charts.map(({ title, aside, node }) => card(title, { aside }, node));
  return {
    node: el("div", { class: "columns even charts" }, cards),
    draw(history) {
      const axis = axisOf(history);
      for (const { series, about, aside, draw } of charts) {
        aside.textContent = about ?? `per ${stepText(history.step / MINUTE_MS)}`;
        const totals = series.map(({ of }) => of(history.total));
        const shown = totals.map((total) => total === null ? "–" : (about ? span : count)(total));
        draw({ rows: series.map(({ of }) => history.points.map(of)), shown, axis });
      }
    },
  };
}

/** @param {number} minutes */
function stepText(minutes) {
  if (minutes === 1) return "minute";
  return minutes < 60 ? `${minutes} minutes` : `${minutes / 60} hours`;
}

/**
 * Labels at round times of the local clock, which may change within the range.
 * @param {api.JobHistory} history
 * @returns {import("../parts/chart.js").TimeAxis}
 */
function axisOf({ from, step, points }) {
  const [fromMs, spanMs] = [Date.parse(from), step * points.length];
  const every = [15, 360].find((minutes) => spanMs / MINUTE_MS / minutes < 6) ?? DAY_MINUTES;
  /** @type {[number, string][]} */
  const marks = [];
  for (let ms = fromMs; ms < fromMs + spanMs; ms += Math.min(step, 15 * MINUTE_MS)) {
    const date = new Date(ms);
    if ((date.getHours() * 60 + date.getMinutes()) % every !== 0) continue;
    marks.push([(ms - fromMs) / spanMs, (every === DAY_MINUTES ? WEEKDAY : TIME).format(ms)]);
  }
  /** @param {number} point */
  const nameOf = (point) => {
    const ms = fromMs + point * step;
    const until = point === points.length - 1 ? "now" : TIME.format(ms + step);
    return `${DAY.format(ms)}, ${TIME.format(ms)} – ${until}`;
  };
  return { marks, nameOf };
}
