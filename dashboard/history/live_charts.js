/**
 * LiveCharts: the last two minutes by the second, from the events since the page was opened.
 * @module
 */
import { SECONDS, series } from "../live.js";
import { chart, roundSpan } from "../parts/chart.js";
import { card, el } from "../parts/dom.js";
import { short, span } from "../parts/format.js";

/** Seconds that the numbers beside the names are the mean of. */
const LATELY_S = 5;
/** @type {import("../parts/chart.js").TimeAxis} */
const AXIS = {
  marks: [[0.25, "90 s ago"], [0.5, "60 s"], [0.75, "30 s"], [1, "now"]],
  nameOf: (point) => `${SECONDS - point} s ago`,
};

/**
 * The three charts; `node` is for showing once they are drawn.
 * @returns {{node: HTMLElement, draw(): void}}
 */
export function liveCharts() {
  const flow = chart("Throughput", [
    { name: "submitted", kind: "submitted" },
    { name: "completed", kind: "completed" },
  ], { format: perSecond });
  const bad = chart("Failures", [
    { name: "jobs failed", kind: "failed" },
    { name: "attempts retried", kind: "retrying" },
  ], { format: perSecond });
  const lag = chart("Start lag", [
    { name: "median", kind: "p50" },
    { name: "p99", kind: "p99" },
  ], { format: span, top: roundSpan });
  const node = el(
    "div",
    { class: "columns even charts" },
    card("Throughput", { wide: true }, flow.node),
    card("Failures", {}, bad.node),
    card("Start lag", {}, lag.node),
  );
  const draw = () => {
    const seconds = series();
    flow.draw(dataOf(seconds, ["submitted", "completed"], meanRate));
    bad.draw(dataOf(seconds, ["failed", "retrying"], meanRate));
    lag.draw(dataOf(seconds.map((second) => second?.late), ["median", "p99"], lastSpan));
  };
  return { node, draw };
}

/**
 * @template {string} Field
 * @param {(Record<NoInfer<Field>, number> | null | undefined)[]} seconds
 * @param {Field[]} fields
 * @param {(row: (number | null)[]) => string} summary
 */
function dataOf(seconds, fields, summary) {
  const rows = fields.map((field) => seconds.map((second) => second?.[field] ?? null));
  return { rows, shown: rows.map(summary), axis: AXIS };
}

/** @param {number} value */
function perSecond(value) {
  return `${short(value)}/s`;
}

/** @param {(number | null)[]} row */
function meanRate(row) {
  const known = row.slice(-LATELY_S).filter((value) => value !== null);
  const sum = known.reduce((total, value) => total + value, 0);
  return known.length === 0 ? "–" : perSecond(sum / known.length);
}

/** @param {(number | null)[]} row */
function lastSpan(row) {
  const latest = row.findLast((value) => value !== null);
  return latest === undefined ? "–" : span(latest);
}
