/**
 * StateTabs: how many jobs of a list's filter are in each state, as links to them.
 * @module
 */
import { get } from "../api.js";
import { paced } from "../history/pace.js";
import { badge, el, link, mustFind } from "../parts/dom.js";
import { short } from "../parts/format.js";
import { conditions } from "../parts/job_filter.js";
import { STATES } from "./job_query.js";

const EVERY_MS = 5_000;

/**
 * The store keeps the counts of queues. Other filters are counted as far as one request gets: "+" says that there may
 * be more.
 * @param {import("../app.js").Page} page
 * @returns {{node: HTMLElement, load: () => Promise<void>}}
 */
export function stateTabs(page) {
  const { state: chosen = "", cursor: _, before: __, ...rest } = page.query;
  const filter = conditions(rest);
  const isKept = Object.keys(filter).every((name) => name === "queue");
  const tabs = ["", ...STATES].map((state) => {
    const path = `/jobs?${new URLSearchParams({ ...rest, ...(state && { state }) })}`;
    const label = [state === "" ? "All" : badge(state), " ", el("b", {})];
    return link(path, label, { "aria-current": state === chosen && "true" });
  });
  const load = async () => {
    // The list says so itself when the node does not answer.
    const found = await get(isKept ? "/jobs/counts" : "/jobs/matches", filter, page.signal)
      .catch(() => null);
    if (found === null) return;
    const isCut = "cursor" in found && found.cursor !== null;
    [found.total, ...STATES.map((state) => found.states[state])].forEach((jobs, at) => {
      mustFind("b", tabs[at]).textContent = isCut ? (jobs ? `${short(jobs)}+` : "") : short(jobs);
    });
  };
  page.live(EVERY_MS, isKept ? load : paced(load));
  return { node: el("nav", { class: "state-tabs", "aria-label": "Counts" }, tabs), load };
}
