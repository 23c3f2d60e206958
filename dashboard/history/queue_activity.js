/**
 * QueueActivity: the last hour of each queue, as small as a table's cell.
 * @module
 */
import { get, part } from "../api.js";
import { sparkline } from "../parts/chart.js";
import { link } from "../parts/dom.js";
import { count } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 30_000;

/**
 * Returns what draws a queue's cell, a link to its charts. `changed` is called whenever the history was read.
 * @param {import("../app.js").Page} page
 * @param {() => unknown} changed
 * @returns {(queue: string) => HTMLElement}
 */
export function queueActivity(page, changed) {
  /** @type {readonly api.HistoryGroup[]} */
  let groups = [];
  page.every(EVERY_MS, async () => {
    // The page says so itself when the node does not answer.
    ({ groups } = await get("/history", { by: "queue" }, page.signal).catch(() => ({ groups })));
    changed();
  });
  return (queue) => {
    const { total, completed = [], failed = [] } = groups.find(({ key }) => key === queue) ?? {};
    const told = total
      ? `: ${count(total.completed)} completed, ${count(total.failed)} failed`
      : "";
    const title = `Charts of ${queue}${told}`;
    return link(`/?queue=${part(queue)}`, sparkline({ completed, failed }), {
      class: "activity",
      title,
    });
  };
}
