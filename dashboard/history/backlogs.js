/**
 * Backlogs: whether each queue keeps up.
 * @module
 */
import { get } from "../api.js";
import { forPage } from "../parts/advice.js";
import { badge, card, el, empty, refresh, select, show, table } from "../parts/dom.js";
import { count, span } from "../parts/format.js";
import { paced } from "./pace.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 5_000;
const TARGETS = [["5m", "5 minutes"], ["15m", "15 minutes"], ["1h", "1 hour"], ["8h", "8 hours"]];
const COLUMNS = [
  { label: "Queue", kind: "lead" },
  { label: "Trend", kind: "bare" },
  { label: "Oldest due", kind: "num" },
  { label: "In / min", kind: "num" },
  { label: "Out / min", kind: "num" },
  { label: "Completed / min", kind: "num" },
  { label: "Outlook", kind: "full bare" },
];
/** @type {Partial<Record<api.Backlog["trend"], string>>} */
const TONES = { stalled: "bad", growing: "bad", "keeping-up": "active" };

/**
 * The card, with the queues that have due jobs or traffic. `follow` reads it again when other queues are paused.
 * @param {import("../app.js").Page} page
 */
export function backlogsCard(page) {
  const list = el("div", {});
  const load = async () => {
    try {
      const { queues } = await get("/backlogs", { within: within.value }, page.signal);
      const rows = queues.filter(({ due, perMinute }) => due > 0 || perMinute?.departed).map(row);
      node.hidden = rows.length === 0;
      refresh(list, table("Backlogs", COLUMNS, rows));
    } catch {
      if (page.signal.aborted) return;
      node.hidden = false;
      // The page itself says why a node does not answer, and offers to sign in.
      show(list, empty("The backlogs could not be read", "They are read again shortly."));
    }
  };
  const within = select(
    TARGETS.map(([value, text]) => [value, `Workers to end it in ${text}`]),
    "15m",
    {
      "aria-label": "Time to end a backlog",
      onchange: load,
    },
  );
  const node = el(
    "div",
    { hidden: true },
    card("Backlogs", { aside: el("span", {}, within) }, list),
  );
  page.live(EVERY_MS, paced(load));
  let paused = "";
  /** @param {readonly api.Queue[]} queues */
  const follow = (queues) => {
    const before = paused;
    paused = queues.filter((one) => one.paused || one.pausedBy || one.cooldownUntil).map((
      { name },
    ) => name).join();
    if (paused !== before) void load();
  };
  return { node, follow };
}

/** @param {api.Backlog} backlog */
function row({ queue, trend, cooldownUntil, due, partial, oldestAgeMs, perMinute, outlook }) {
  const rates = [perMinute?.arrived, perMinute?.departed, perMinute?.completed];
  return {
    cells: [
      el("span", { class: "queue-name" }, queue),
      badge(cooldownUntil ? "cooldown" : trend.replace("-", " "), TONES[trend] ?? "warning"),
      oldestAgeMs === null ? "–" : span(oldestAgeMs),
      ...rates.map((rate) => rate === undefined ? "–" : count(rate)),
      [due > 0 && `${count(due)}${partial ? " or more" : ""} due. `, forPage(outlook)],
    ],
  };
}
