/**
 * Format: numbers, spans and moments as text.
 * @module
 */
import { el, select } from "./dom.js";

/** @import { FieldEvent } from "./dom.js" */

/** The browser's time zone, in which {@link clock} tells times. */
export const LOCAL_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;

const TIMES = "orrery.times";
/** How moments are shown: "local", "utc", or else by their distance. */
let times = localStorage.getItem(TIMES) ?? "";

const NUMBER = new Intl.NumberFormat("en");
const COMPACT = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });

/**
 * 12,345.
 * @param {number} value
 */
export function count(value) {
  return NUMBER.format(value);
}

/**
 * 1 job, 12,345 jobs.
 * @param {number} value
 * @param {string} word
 */
export function many(value, word) {
  return `${count(value)} ${word}${value === 1 ? "" : "s"}`;
}

/**
 * 12.3K.
 * @param {number} value
 */
export function short(value) {
  return value < 10_000 ? NUMBER.format(Math.round(value * 10) / 10) : COMPACT.format(value);
}

/**
 * A span of ms: 340 ms, 1.2 s, 4 m 10 s, 2 h, 3 d 4 h.
 * @param {number} ms
 */
export function span(ms) {
  const s = Math.abs(ms) / 1_000;
  if (s < 0.9995) return `${Math.round(s * 1_000)} ms`;
  if (s < 59.5) return `${s < 9.95 ? Number(s.toFixed(1)) : Math.round(s)} s`;
  if (s < 3_599.5) return inUnits(Math.round(s), 60, ["m", "s"]);
  if (s < 86_370) return inUnits(Math.round(s / 60), 60, ["h", "m"]);
  return inUnits(Math.round(s / 3_600), 24, ["d", "h"]);
}

/**
 * So many small units as large ones and a rest, where there is one.
 * @param {number} whole
 * @param {number} size
 * @param {[large: string, small: string]} units
 */
function inUnits(whole, size, [large, small]) {
  const rest = whole % size;
  return `${Math.floor(whole / size)} ${large}${rest === 0 ? "" : ` ${rest} ${small}`}`;
}

/**
 * "3 s ago", "in 2 m 10 s".
 * @param {string} iso
 * @param {number} [now]
 */
export function relative(iso, now = Date.now()) {
  const ms = new Date(iso).getTime() - now;
  if (Math.abs(ms) < 1_000) return "now";
  const text = span(Math.abs(ms) < 60_000 ? Math.round(ms / 1_000) * 1_000 : ms);
  return ms > 0 ? `in ${text}` : `${text} ago`;
}

/**
 * Local date and time.
 * @param {string} iso
 */
export function clock(iso) {
  const date = new Date(iso);
  /** @param {number} value */
  const two = (value) => String(value).padStart(2, "0");
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ` +
    `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
}

/**
 * Date and time in a zone, with the zone's short name.
 * @param {string} iso
 * @param {string} timeZone
 */
export function zonedClock(iso, timeZone) {
  try {
    return new Date(iso).toLocaleString("sv", { timeZone, dateStyle: "short", timeStyle: "long" });
  } catch {
    return iso; // The node knows a zone that this browser doesn't.
  }
}

/**
 * A moment as a `time` element: how long ago or as chosen, and exactly when it is pointed at. Null: a dash.
 * @param {string | null | undefined} iso
 */
export function moment(iso) {
  if (iso === null || iso === undefined) return el("span", { class: "muted" }, "–");
  return el("time", { datetime: iso, title: `${clock(iso)} (${iso})` }, momentText(iso));
}

/**
 * @param {string} iso
 * @param {number} [now]
 */
function momentText(iso, now = Date.now()) {
  if (times === "utc") return `${new Date(iso).toISOString().slice(0, 19).replace("T", " ")} UTC`;
  return times === "local" ? clock(iso) : relative(iso, now);
}

/** The choice of how moments are shown, which this browser keeps. */
export function timesSelect() {
  /** @param {FieldEvent} event */
  const onchange = ({ target }) => {
    localStorage.setItem(TIMES, times = target.value);
    refreshMoments();
  };
  const ways = [["", "Relative times"], ["local", "Local times"], ["utc", "Times in UTC"]];
  return select(ways, times, { "aria-label": "Clock", onchange });
}

/**
 * The same, with both shown.
 * @param {string} iso
 * @param {string} [zone]
 */
export function fullMoment(iso, zone = LOCAL_ZONE) {
  const [date, time, name] = zonedClock(iso, zone).split(" ");
  return [`${date} ${time ?? ""}`, el("small", {}, name && `${name} · `, moment(iso))];
}

/**
 * Lets every shown moment tell its distance anew.
 * @param {ParentNode} [root]
 */
export function refreshMoments(root = document) {
  const now = Date.now();
  for (const node of root.querySelectorAll("time[datetime]")) {
    const text = momentText(node.getAttribute("datetime") ?? "", now);
    if (node.textContent !== text) node.textContent = text;
  }
}

/**
 * Many workers have one name, so the start of the id tells them apart.
 * @param {{id: string, name: string | null}} worker
 */
export function workerName({ id, name }) {
  return name === null ? id : `${name} (${id.slice(0, 8)})`;
}
