/**
 * FlowGraph: a flow's jobs in layers, each to the right of all that it waits for.
 *
 * Jobs of a layer are ordered by the middle of their parents, which leaves few crossings. Large flows
 * are not drawn: nobody can read a graph of 500 boxes, and the table below it lists them all.
 * A line that passes a layer has a place of its own there, so that no box hides it.
 * @module
 */
import { part } from "../api.js";
import { shorten } from "./cut.js";
import { el, empty, svg } from "./dom.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {Omit<api.FlowJob, "state"> & {state: string}} DrawnJob */
/** @typedef {{from: Place, onFailure: api.FlowPolicy}} Line */
/**
 * The box of a job or, without one, where a line passes a layer.
 * @typedef {{job?: DrawnJob, depth: number, x: number, y: number, height: number, parents: Line[]}} Place
 */

const BOX = { width: 168, height: 46 };
const GAP = { x: 64, y: 18 };
const JOBS_MAX = 300;
const KEY_CHARS = 20;
/** The height that a line takes where it passes a layer. */
const LANE = 4;
/** What a dependency's `onFailure` means. */
export const WAYS = {
  fail: "only if it completes",
  ignore: "whatever the outcome",
  compensate: "only if it fails",
};

/**
 * The drawing of `jobs`, as `GET /flow/{id}` tells them.
 * @param {readonly DrawnJob[]} jobs
 */
export function graph(jobs) {
  if (jobs.length > JOBS_MAX) {
    return empty("Too many jobs to draw", "They are all in the list below.");
  }
  const layers = layersOf(jobs);
  if (layers === null) return empty("These jobs have a dependency cycle");
  const { width, height } = arrange(layers);
  const places = layers.flat();
  const edges = places.flatMap((to) =>
    to.parents.map(({ from, onFailure }) => edge(from, to, onFailure))
  );
  const head = svg("marker", {
    id: "arrow",
    viewBox: "0 0 8 8",
    refX: 8,
    refY: 4,
    markerWidth: 7,
    markerHeight: 7,
    orient: "auto",
  }, svg("path", { d: "M0,0L8,4L0,8Z" }));
  return svg(
    "svg",
    {
      width,
      height,
      viewBox: `0 0 ${width} ${height}`,
      role: "group",
      "aria-label": `Graph of ${jobs.length} jobs`,
    },
    svg("defs", {}, head),
    edges,
    places.map((place) => place.job && box(place.job, place)),
  );
}

/**
 * The class of a state's colour. An active job need not be running.
 * @param {string} state
 */
export function colourOf(state) {
  return { active: "pending", held: "retrying" }[state] ?? state;
}

/**
 * What the kinds of lines mean that are drawn.
 * @param {readonly DrawnJob[]} jobs
 */
export function legend(jobs) {
  const kinds = new Set(
    jobs.flatMap(({ dependsOn }) => dependsOn.map(({ onFailure }) => onFailure)),
  );
  const names = /** @type {api.FlowPolicy[]} */ (Object.keys(WAYS)).filter((kind) =>
    kinds.has(kind)
  );
  return el(
    "div",
    { class: "keys row" },
    names.map((kind) => {
      const swatch = svg("svg", { class: "swatch", viewBox: "0 0 26 8", "aria-hidden": "true" });
      swatch.append(svg("path", { class: kind, d: "M0,4H26" }));
      return el("span", { class: "key muted" }, swatch, WAYS[kind]);
    }),
  );
}

/**
 * The places of each layer: of jobs, and, without a job, of lines that pass. Null: there is a circle.
 * @param {readonly DrawnJob[]} jobs
 */
function layersOf(jobs) {
  /** @type {Place[][]} */
  const layers = [];
  /** @type {Record<string, Place>} */
  const places = Object.create(null);
  /**
   * Where the line from the job `key` leaves the layer `depth`.
   * @param {number} depth
   * @param {DrawnJob["dependsOn"][number]} parent
   * @returns {Line}
   */
  const lineAt = (depth, { key, onFailure }) => {
    if (places[key].depth === depth) return { from: places[key], onFailure };
    const name = `${key} ${onFailure} ${depth}`;
    if (!(name in places)) {
      const parents = [lineAt(depth - 1, { key, onFailure })];
      places[name] = { depth, x: 0, y: 0, height: LANE, parents };
      layers[depth].push(places[name]);
    }
    return { from: places[name], onFailure };
  };
  for (let left = jobs; left.length > 0; left = left.filter(({ key }) => !(key in places))) {
    const depth = layers.length;
    const layer = left.filter(({ dependsOn }) => dependsOn.every(({ key }) => key in places))
      .map((job) => {
        const parents = job.dependsOn.map((parent) => lineAt(depth - 1, parent));
        return { job, depth, x: 0, y: 0, height: BOX.height, parents };
      });
    if (layer.length === 0) return null;
    for (const place of layer) places[place.job.key] = place;
    layers.push(layer);
  }
  return layers;
}

/**
 * Gives every place its `x` and `y`; returns the size of all.
 * @param {Place[][]} layers
 */
function arrange(layers) {
  /** @param {Place[]} layer */
  const heightOf = (layer) => layer.reduce((sum, { height }) => sum + height + GAP.y, -GAP.y);
  const tallest = Math.max(...layers.map(heightOf));
  /** @param {Place} place */
  const middle = ({ parents }) =>
    parents.reduce((sum, { from }) => sum + from.y, 0) / Math.max(1, parents.length);
  layers.forEach((layer, column) => {
    let y = 4 + (tallest - heightOf(layer)) / 2;
    for (const place of layer.sort((a, b) => middle(a) - middle(b))) {
      Object.assign(place, { x: 4 + column * (BOX.width + GAP.x), y });
      y += place.height + GAP.y;
    }
  });
  return { width: layers.length * (BOX.width + GAP.x) - GAP.x + 8, height: tallest + 8 };
}

/**
 * @param {Place} from
 * @param {Place} to
 * @param {api.FlowPolicy} onFailure
 */
function edge(from, to, onFailure) {
  const [x1, y1] = [from.x + BOX.width, from.y + from.height / 2];
  const [x2, y2] = [to.x - 2, to.y + to.height / 2];
  const bend = (x2 - x1) / 2;
  const onward = to.job ? "" : `H${to.x + BOX.width}`;
  return svg("path", {
    class: onFailure,
    d: `M${x1},${y1}C${x1 + bend},${y1} ${x2 - bend},${y2} ${x2},${y2}${onward}`,
    "marker-end": to.job && "url(#arrow)",
  });
}

/**
 * @param {DrawnJob} job
 * @param {Place} place
 */
function box(job, { x, y }) {
  /** @param {string} text */
  const cut = (text) => shorten(text, KEY_CHARS);
  const shapes = [
    svg("title", {}, `${job.key}: ${job.name}, ${job.state}`),
    svg("rect", { width: BOX.width, height: BOX.height, rx: 8 }),
    svg("circle", { class: "dot", cx: 16, cy: 17, r: 4 }),
    svg("text", { x: 28, y: 21 }, cut(job.key)),
    svg("text", { class: "sub", x: 28, y: 37 }, cut(`${job.state} · ${job.name}`)),
  ];
  const group = { class: colourOf(job.state), transform: `translate(${x},${y})` };
  return job.jobId === null ? svg("g", group, shapes) : svg("a", {
    ...group,
    href: `#/jobs/${part(job.jobId)}`,
  }, shapes);
}
