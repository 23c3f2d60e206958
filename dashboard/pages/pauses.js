/**
 * Pauses: the queues, handlers, tenants and workers that are paused.
 * @module
 */
import { get } from "../api.js";
import { el, empty, failure, loading, refresh, show, table } from "../parts/dom.js";
import { moment } from "../parts/format.js";
import { pauseAllButton, pauseButton, resumeButton, subjectOf } from "../parts/pauses.js";

const EVERY_MS = 3_000;
const COLUMNS = [
  { label: "What", kind: "lead wrap" },
  { label: "Paused" },
  { label: "Change", kind: "full bare" },
];

/** @param {import("../app.js").Page} page */
export function pausesPage(page) {
  const list = el("div", { class: "stack" }, loading());
  const load = async () => {
    try {
      const { pauses } = await get("/pauses", {}, page.signal);
      const rows = pauses.map((pause) => ({
        cells: [
          el("bdi", {}, subjectOf(pause)),
          moment(pause.since),
          el("div", { class: "row commands" }, resumeButton(pause, load)),
        ],
      }));
      refresh(
        list,
        rows.length > 0 ? table("Pauses", COLUMNS, rows) : empty(
          "No queue, handler, tenant or worker is paused",
          "To pause one queue or one worker, go to Queues or Workers.",
        ),
      );
    } catch (error) {
      if (!page.signal.aborted) show(list, failure(error, load));
    }
  };
  const buttons = [
    pauseButton({ kind: "handler" }, load),
    pauseButton({ kind: "tenant" }, load),
    pauseAllButton(load),
  ];
  show(page.view, page.head("Pauses", buttons), list);
  page.every(EVERY_MS, load);
}
