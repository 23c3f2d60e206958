/**
 * A schedule's ledger: what came of each of its times.
 * @module
 */
import { part } from "../api.js";
import { badge, card, el, empty, link, pagerOf, table } from "./dom.js";
import { moment, zonedClock } from "./format.js";

/** @import * as api from "../api_types.ts" */
/** @import { Child } from "./dom.js" */

/**
 * @param {import("../app.js").Page} page
 * @param {api.ScheduleOccurrences} ledger
 * @param {api.Schedule} schedule
 */
export function ledgerCard(page, { occurrences, cursor }, schedule) {
  const aside = (cursor !== null || page.query.cursor !== undefined) &&
    el("nav", { class: "row", "aria-label": "Pages of the ledger" }, pagerOf(page, "", cursor));
  const title = "Ledger: the outcome of each scheduled time";
  return card(title, { aside }, ledgerTable(occurrences, schedule));
}

/**
 * @param {api.ScheduleOccurrences["occurrences"]} occurrences
 * @param {api.Schedule} schedule
 */
function ledgerTable(occurrences, { timezone }) {
  if (occurrences.length === 0) return empty("No entries yet");
  const columns = [{ label: "Time" }, { label: "Outcome" }, { label: "Due" }, { label: "Job" }, {
    label: "Node",
  }];
  return table(
    "Ledger",
    columns,
    occurrences.map((one) => ({
      cells: [
        zonedClock(one.nominalAt, timezone),
        badge(one.decision),
        moment(one.dueAt),
        madeLink(one),
        one.node,
      ],
    })),
  );
}

/**
 * The job or the flow that came of a time.
 * @param {api.ScheduleTriggered} made
 * @param {Child} [label]
 */
export function madeLink({ jobId, flowId }, label = flowId ?? jobId) {
  if (flowId !== undefined) return link(`/flows/${part(flowId)}`, label);
  return jobId === null ? "–" : link(`/jobs/${part(jobId)}`, label);
}
