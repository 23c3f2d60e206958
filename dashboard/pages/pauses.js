/**
 * Pauses: the queues, handlers, tenants and workers that are paused.
 * @module
 */
import { get, part } from "../api.js";
import { el, empty, link, loading, refresh, show, showFailure, table } from "../parts/dom.js";
import { many, moment } from "../parts/format.js";
import { pauseAllButton, pauseButton, resumeButton, subjectOf } from "../parts/pauses.js";

const EVERY_MS = 3_000;
const COLUMNS = [
  { label: "What", kind: "lead wrap" },
  { label: "Paused" },
  { label: "Ends" },
  { label: "Reason", kind: "wrap" },
  { label: "Change", kind: "full bare" },
];

/** @param {import("../app.js").Page} page */
export function pausesPage(page) {
  const list = el("div", { class: "stack" }, loading());
  const load = async () => {
    try {
      const { pauses, unlisted } = await get("/pauses", {}, page.signal);
      const rows = pauses.map((pause) => ({
        cells: [
          el("bdi", {}, subjectOf(pause)),
          moment(pause.since),
          moment(pause.until),
          reasonOf(pause),
          el("div", { class: "row commands" }, resumeButton(pause, load)),
        ],
      }));
      const more = unlisted
        ? [el("p", { class: "muted" }, `And ${many(unlisted, "more cooldown")}.`)]
        : [];
      refresh(
        list,
        rows.length > 0 ? [table("Pauses", COLUMNS, rows), ...more] : empty(
          "No queue, handler, tenant or worker is paused",
          "To pause one queue or one worker, go to Queues or Workers.",
        ),
      );
    } catch (error) {
      if (!page.signal.aborted) showFailure(list, error, load);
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

/** @param {import("../api_types.ts").Pause} pause */
function reasonOf({ cooldown }) {
  if (cooldown === undefined) return "Paused on request";
  const { job, count } = cooldown;
  if (job === null) return "Cooldown on request";
  const text = `Cooldown after ${many(count, "postponement")}, set by `;
  return el("span", {}, text, link(`/jobs/${part(job)}`, job));
}
