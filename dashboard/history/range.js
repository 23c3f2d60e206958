/**
 * Range: the choice of how far a page looks back, and the history that goes with it.
 * @module
 */
import { get } from "../api.js";
import { areValuesHidden } from "../settings.js";
import { pausedUntil } from "./pace.js";
import { button, el, show, showFailure } from "../parts/dom.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {"live" | "hour" | "day" | "week"} Range */

/**
 * The ranges, and how often each is read again, ms. Beside live charts, tables show the last hour.
 * @type {Map<Range, {label: string, everyMs: number}>}
 */
const RANGES = new Map([
  ["live", { label: "Live", everyMs: 10_000 }],
  ["hour", { label: "Hour", everyMs: 5_000 }],
  ["day", { label: "Day", everyMs: 30_000 }],
  ["week", { label: "Week", everyMs: 60_000 }],
]);
const REMEMBERED = "orrery.range";

/**
 * Keeps the history of the chosen range read. The choice is in the address, and goes along to other pages.
 * @param {import("../app.js").Page} page
 * @param {{query: api.Query<"GET", "/history">, live?: boolean, draw: (history: api.JobHistory, range: Range) =>
 *   unknown}} options `query`: for `GET /history`; `live`: the page has live charts
 * @returns {{picker: HTMLElement, problem: HTMLElement, load: () => Promise<void>}}
 */
export function followHistory(page, { query, live = false, draw }) {
  const offered = [...RANGES].filter(([name]) => live && !areValuesHidden() || name !== "live");
  const wanted = page.query.range ?? sessionStorage.getItem(REMEMBERED);
  let range = offered.find(([name]) => name === wanted)?.[0] ?? "hour";
  let nextMs = 0;
  const problem = el("div", {});
  const load = async () => {
    const asked = range;
    const beganMs = Date.now();
    nextMs = beganMs + (RANGES.get(asked)?.everyMs ?? 0);
    buttons.forEach((one, at) =>
      one.setAttribute("aria-pressed", String(offered[at][0] === asked))
    );
    try {
      const found = await get("/history", { ...query, range: storedRange(asked) }, page.signal);
      if (asked !== range) return;
      nextMs = Math.max(nextMs, pausedUntil(beganMs));
      await draw(found, asked);
      show(problem);
    } catch (error) {
      if (!page.signal.aborted && asked === range) showFailure(problem, error, load);
    }
  };
  /** @param {Range} name */
  const choose = (name) => {
    range = page.query.range = name;
    sessionStorage.setItem(REMEMBERED, name);
    // The page stays as it is, and with it the focus.
    history.replaceState(null, "", `#${page.path}?${new URLSearchParams(page.query)}`);
    return load();
  };
  const buttons = offered.map(([name, { label }]) => button(label, () => choose(name)));
  page.every(1_000, () => Date.now() >= nextMs && load());
  const picker = el(
    "div",
    { class: "segments", role: "group", "aria-label": "Time range" },
    buttons,
  );
  return { picker, problem, load };
}

/**
 * The range of the API for one of the page.
 * @param {Range} range
 */
export function storedRange(range) {
  return range === "live" ? "hour" : range;
}
