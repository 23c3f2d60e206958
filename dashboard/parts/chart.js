/**
 * Chart: lines or stacked bars over time, drawn as SVG.
 *
 * A drawing is two attributes per series, whatever the number of points: 120 of them cost well under a ms.
 * @module
 */
import { el, show, svg } from "./dom.js";
import { short } from "./format.js";

const WIDTH = 600;
const HEIGHT = 148;
const TICKS = [1, 0.5, 0];
/** The height of the smallest bar: one failure among a million jobs is still seen. */
const BAR_MIN = 1.5;
/**
 * How many points a key moves the cursor.
 * @type {Record<string, number>}
 */
const MOVES = { ArrowLeft: -1, ArrowRight: 1, Home: -Infinity, End: Infinity };

/**
 * A series: its name, and the class of its colour.
 * @typedef {{name: string, kind: string}} Series
 */

/**
 * The time axis: its labels with their places from 0 to 1, and what each point is called.
 * @typedef {{marks: [place: number, label: string][], nameOf: (point: number) => string}} TimeAxis
 */

/**
 * One row of numbers per series, all of the same length, the latest last (null: a gap); the text beside each name.
 * @typedef {{rows: (number | null)[][], shown: string[], axis: TimeAxis}} ChartData
 */

/**
 * A chart. The pointer and the arrow keys show the values of one moment.
 * @param {string} title
 * @param {Series[]} series
 * @param {{format?: (value: number) => string, top?: (peak: number) => number, bars?: boolean}} [options] `format`
 *   makes text of a number, `top` the end of the scale of the highest one
 * @returns {{node: HTMLElement, draw(data: ChartData): void}}
 */
export function chart(title, series, { format = short, top = roundTop, bars = false } = {}) {
  const paths = series.map(({ kind }) => ({
    area: svg("path", { class: `${bars ? "bars" : "area"} ${kind}` }),
    line: svg("path", { class: `line ${kind}` }),
  }));
  const drawing = svg(
    "svg",
    { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img", tabindex: "0" },
    TICKS.map((part) => svg("line", { class: "grid", x2: WIDTH, y1: yOf(part), y2: yOf(part) })),
    paths.map(({ area, line }) => [area, line]),
  );
  const keys = el("div", { class: "keys" });
  const scale = el("div", { class: "scale", "aria-hidden": "true" });
  const marks = el("div", { class: "axis", "aria-hidden": "true" });
  const cursor = cursorOn(drawing, { series, format });
  /** @param {ChartData} data */
  const draw = (data) => {
    const { rows, shown, axis } = data;
    const peak = top(Math.max(...(bars ? sumsOf(rows) : rows.flat().map(Number))));
    const shapes = bars ? barShapes(rows, peak) : rows.map((row) => lineShape(row, peak));
    shapes.forEach(({ area, line }, at) => {
      paths[at].area.setAttribute("d", area);
      paths[at].line.setAttribute("d", line);
    });
    show(scale, TICKS.map((part) => placed(format(peak * part), "top", yOf(part) / HEIGHT)));
    show(marks, axis.marks.map(([place, label]) => placed(label, "left", place)));
    show(keys, legend(series, shown));
    const told = series.map(({ name }, at) => `${name} ${shown[at]}`).join(", ");
    drawing.setAttribute("aria-label", `${title}: ${told}`);
    cursor.update(data);
  };
  const plot = el("div", { class: "plot" }, drawing, scale, cursor.node);
  return { node: el("div", { class: "chart" }, keys, plot, marks), draw };
}

/**
 * Stacked bars as small as a word, beside the numbers that they are made of.
 * @param {Record<string, readonly number[]>} rows by the class of their colour
 */
export function sparkline(rows) {
  const shapes = barShapes(Object.values(rows), Math.max(1, ...sumsOf(Object.values(rows))));
  return svg(
    "svg",
    {
      class: "spark",
      viewBox: `0 0 ${WIDTH} ${HEIGHT}`,
      preserveAspectRatio: "none",
      "aria-hidden": "true",
    },
    Object.keys(rows).map((kind, at) => svg("path", { class: `bars ${kind}`, d: shapes[at].area })),
  );
}

/**
 * The end of a scale of ms: round in the unit in which it is shown.
 * @param {number} ms
 */
export function roundSpan(ms) {
  const unit = [86_400_000, 3_600_000, 60_000].find((unit) => ms > unit) ?? 1;
  return roundTop(Math.max(10, ms) / unit) * unit;
}

/**
 * The next round number whose half is whole.
 * @param {number} value
 */
function roundTop(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  const tops = [1, 1.2, 1.6, 2, 3, 4, 6, 8, 10].map((step) => step * power);
  return tops.find((top) => top >= value && top % 2 === 0) ?? value;
}

/**
 * @param {Series[]} series
 * @param {string[]} texts
 */
function legend(series, texts) {
  return series.map(({ name, kind }, at) =>
    el("span", { class: "key" }, el("i", { class: kind }), name, " ", el("b", {}, texts[at]))
  );
}

/**
 * @param {string} text
 * @param {"top" | "left"} side
 * @param {number} part
 */
function placed(text, side, part) {
  const node = el("span", {}, text);
  node.style[side] = `${part * 100}%`;
  return node;
}

/**
 * A line at the point that is asked about, with its time and values.
 * @param {SVGSVGElement} drawing
 * @param {{series: Series[], format: (value: number) => string}} options
 */
function cursorOn(drawing, { series, format }) {
  const tip = el("div", { class: "tip", role: "status" });
  const node = el("div", { class: "cursor" }, tip);
  /** @type {ChartData} */
  let data;
  /** @type {number | null} */
  let point = null;
  /** @param {number | null} to */
  const moveTo = (to) => {
    const points = data.rows[0].length;
    const at = point = to === null ? null : Math.max(0, Math.min(points - 1, to));
    if (at === null) return show(tip);
    node.style.left = `${(at + 0.5) / points * 100}%`;
    tip.style.translate = `${-at / points * 100}% 0`;
    const values = data.rows.map((row) => row[at]).map((value) =>
      value === null ? "–" : format(value)
    );
    show(tip, el("b", {}, data.axis.nameOf(at)), legend(series, values));
  };
  drawing.addEventListener("pointermove", ({ clientX }) => {
    const { left, width } = drawing.getBoundingClientRect();
    moveTo(Math.floor((clientX - left) / width * data.rows[0].length));
  });
  drawing.addEventListener("keydown", (event) => {
    if (event.key === "Escape") moveTo(null);
    if (!(event.key in MOVES) || event.altKey || event.metaKey) return;
    event.preventDefault();
    moveTo((point ?? data.rows[0].length) + MOVES[event.key]);
  });
  for (const gone of ["pointerleave", "blur"]) drawing.addEventListener(gone, () => moveTo(null));
  /** @param {ChartData} next */
  const update = (next) => {
    data = next;
    moveTo(point);
  };
  return { node, update };
}

/** @param {number} part */
function yOf(part) {
  return HEIGHT - 2 - part * (HEIGHT - 6);
}

/** @param {(readonly (number | null)[])[]} rows */
function sumsOf(rows) {
  return rows[0].map((_, at) => rows.reduce((sum, row) => sum + (row[at] ?? 0), 0));
}

/**
 * @param {(readonly (number | null)[])[]} rows
 * @param {number} peak
 */
function barShapes(rows, peak) {
  const step = WIDTH / rows[0].length;
  const tops = rows[0].map(() => yOf(0));
  /** @param {number | null} value @param {number} at */
  const bar = (value, at) => {
    if (!value) return "";
    const height = Math.max(BAR_MIN, yOf(0) - yOf(value / peak));
    tops[at] -= height;
    return `M${(at + 0.12) * step},${tops[at]}h${step * 0.76}v${height}h${-step * 0.76}Z`;
  };
  return rows.map((row) => ({ area: row.map(bar).join(""), line: "" }));
}

/**
 * One line and the area under it; a gap begins a new stretch, and a stretch of one moment is a dash.
 * @param {(number | null)[]} row
 * @param {number} peak
 */
function lineShape(row, peak) {
  const step = WIDTH / row.length;
  const shape = { area: "", line: "" };
  row.forEach((value, at) => {
    if (value === null) return;
    const [begins, ends] = [at - 1, at + 1].map((other) => (row[other] ?? null) === null);
    const y = yOf(value / peak).toFixed(1);
    const [from, to] = (begins && ends ? [0.12, 0.88] : [0.5, 0.5]).map((x) => (at + x) * step);
    shape.line += begins ? `M${from},${y}H${to}` : `L${to},${y}`;
    shape.area += begins ? `M${from},${yOf(0)}V${y}H${to}` : `L${to},${y}`;
    if (ends) shape.area += `V${yOf(0)}Z`;
  });
  return shape;
}
