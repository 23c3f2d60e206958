/**
 * QueueSelect: narrows a page to one queue.
 * @module
 */
import { get } from "../api.js";
import { el, select } from "../parts/dom.js";
import { paced } from "./pace.js";

const EVERY_MS = 5_000;

/** The page is drawn anew for each choice; whoever chooses with the arrow keys keeps the focus. */
let isChoosing = false;

/** @param {import("../app.js").Page} page */
export function queueSelect(page) {
  const { queue = "" } = page.query;
  const node = select([["", "All queues"], ...(queue === "" ? [] : [[queue, queue]])], queue, {
    class: "narrowing",
    "aria-label": "Queue",
    onchange: () => {
      isChoosing = true;
      page.filter({ ...page.query, queue: node.value });
    },
  });
  if (isChoosing) queueMicrotask(() => node.focus());
  isChoosing = false;
  const load = async () => {
    // The page says so itself when the node does not answer.
    const counts = await get("/jobs/counts", {}, page.signal).catch(() => null);
    if (counts === null) return;
    const names = [...new Set([queue, ...Object.keys(counts.queues)])].filter(Boolean).sort();
    if (names.join() === [...node.options].slice(1).map(({ value }) => value).join()) return;
    node.replaceChildren(node.options[0], ...names.map((name) => el("option", {}, name)));
    node.value = queue;
  };
  page.every(EVERY_MS, paced(load));
  return node;
}
