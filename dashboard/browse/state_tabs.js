/**
 * StateTabs: how many jobs of a list's filter are in each state, as links to them.
 * @module
 */
import { get } from "../api.js";
import { paced } from "../history/pace.js";
import { badge, el, link, mustFind } from "../parts/dom.js";
import { short } from "../parts/format.js";
import { conditions } from "../parts/job_filter.js";
import { filterOfState, SHOWN_STATES } from "./job_query.js";

/** @import * as api from "../api_types.ts" */
/** @import { ShownState } from "./job_query.js" */

const EVERY_MS = 5_000;

/**
 * @param {ShownState} state
 * @param {Pick<api.JobMatches, "states" | "waiting">} found
 */
export function countOfState(state, { states, waiting }) {
  return state === "waiting" ? waiting : states[state] - (state === "scheduled" ? waiting : 0);
}

/**
 * The store keeps the counts of queues. Other filters are counted as far as one request gets: "+" says that there may
 * be more.
 * @param {import("../app.js").Page} page
 * @returns {{node: HTMLElement, load: () => Promise<void>}}
 */
export function stateTabs(page) {
  const { state, waitingFor, cursor: _, before: __, ...rest } = page.query;
  const filter = conditions(rest);
  const isKept = Object.keys(filter).every((name) => name === "queue");
  const chosen = waitingFor && waitingFor !== "nothing" ? "waiting" : state;
  const tabs = [undefined, ...SHOWN_STATES].map((tab) => {
    const path = `/jobs?${new URLSearchParams({ ...rest, ...(tab && filterOfState(tab)) })}`;
    const label = [tab ? badge(tab) : "All", " ", el("b", {})];
    return link(path, label, { "aria-current": tab === (chosen || undefined) && "true" });
  });
  const load = async () => {
    // The list says so itself when the node does not answer.
    const found = await get("/jobs/matches", filter, page.signal)
      .catch(() => null);
    if (found === null) return;
    const isCut = found.cursor !== null;
    [found.total, ...SHOWN_STATES.map((tab) => countOfState(tab, found))].forEach((jobs, at) => {
      mustFind("b", tabs[at]).textContent = isCut ? (jobs ? `${short(jobs)}+` : "") : short(jobs);
    });
  };
  page.live(EVERY_MS, isKept ? load : paced(load));
  return { node: el("nav", { class: "state-tabs", "aria-label": "Counts" }, tabs), load };
}
