/**
 * QueueSelect: narrows a page to one queue.
 * @module
 */
import { get } from "../api.js";
import { el, select } from "../parts/dom.js";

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
  // The page says so itself when the node does not answer.
  get("/jobs/counts", {}, page.signal).then(({ queues }) => {
    const names = [...new Set([queue, ...Object.keys(queues)])].filter(Boolean).sort();
    node.replaceChildren(node.options[0], ...names.map((name) => el("option", {}, name)));
    node.value = queue;
  }, () => {});
  return node;
}
