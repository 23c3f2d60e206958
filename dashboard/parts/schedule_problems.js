/**
 * ScheduleProblems: says which schedules are blocked or no longer declared, why, and what to do about it.
 * @module
 */
import { get, part } from "../api.js";
import { paced } from "../history/pace.js";
import { forPage } from "./advice.js";
import { el, link, refresh } from "./dom.js";
import { moment } from "./format.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 5_000;
/** Schedules in the note; the list of schedules has all. */
const SHOWN = 3;
/** Requests for one note: a page may be empty before the end. */
const READS_MAX = 10;

export const PROBLEM_TITLES = { blocked: "blocked", undeclared: "no longer declared" };

/**
 * Empty while no schedule of the page's queue has a problem.
 * @param {import("../app.js").Page} page
 */
export function scheduleProblemsNote(page) {
  const node = el("div", {});
  const { queue } = page.query;
  const filter = { problems: "true", ...(queue && { queue }) };
  const load = async () => {
    // The rest of the page says so when the node refuses or does not answer.
    const schedules = await firstOf(filter, page.signal).catch(() => []);
    const more = schedules.length > SHOWN &&
      link(`/schedules?${new URLSearchParams(filter)}`, "More schedules have problems");
    refresh(node, problemsNote(schedules.slice(0, SHOWN), more));
  };
  page.every(EVERY_MS, paced(load));
  return node;
}

/**
 * @param {Record<string, string>} filter
 * @param {AbortSignal} signal
 */
async function firstOf(filter, signal) {
  const schedules = [];
  /** @type {string | null | undefined} */
  let cursor;
  for (let reads = 0; reads < READS_MAX && cursor !== null && schedules.length <= SHOWN; reads++) {
    /** @type {api.SchedulePage} */
    const found = await get("/schedules", { ...filter, cursor, limit: SHOWN + 1 }, signal);
    schedules.push(...found.schedules);
    cursor = found.cursor;
  }
  return schedules;
}

/**
 * Nothing if these schedules have no problems.
 * @param {readonly api.Schedule[]} schedules
 * @param {import("./dom.js").Child} [more]
 */
export function problemsNote(schedules, more) {
  const lines = schedules.flatMap(({ id, problems = [] }) => problems.map((one) => line(id, one)));
  return lines.length > 0 && el("div", { class: "note bad stack" }, lines, more);
}

/**
 * @param {string} id
 * @param {NonNullable<api.Schedule["problems"]>[number]} problem
 */
function line(id, { kind, since, message, advice, jobId, flowId }) {
  const name = link(`/schedules/${part(id)}`, id);
  const run = flowId
    ? link(`/flows/${part(flowId)}`, "Open the flow")
    : jobId && link(`/jobs/${part(jobId)}`, "Open the job");
  return el(
    "p",
    {},
    [
      "The schedule ",
      name,
      ` is ${PROBLEM_TITLES[kind]}. `,
      sentence(message),
      el("br", {}),
    ],
    ["This began ", moment(since), ". ", sentence(advice), " ", run],
  );
}

/** @param {string | undefined} text undefined: it is hidden */
function sentence(text) {
  return text && `${text[0].toUpperCase()}${forPage(text).slice(1)}.`;
}
