/**
 * WaitLinks: what jobs wait for, with counts, as links to those jobs.
 * @module
 */
import { get } from "../api.js";
import { paced } from "../history/pace.js";
import { button, el, link, refresh } from "../parts/dom.js";
import { short } from "../parts/format.js";
import { conditions } from "../parts/job_filter.js";
import { termLabel } from "../parts/job_waits.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 5_000;
/** Links that are shown at first, and on request. */
const FEW = 8;
const MANY = 200;

/**
 * Hidden while no job of `query` waits. "+" says that there are more jobs than one request counts.
 * @param {import("../app.js").Page} page
 * @param {Record<string, string>} query a list's address
 * @returns {{node: HTMLElement, load: () => Promise<void>}}
 */
export function waitLinks(page, query) {
  const { state: _, waitingFor: chosen, cursor: __, before: ___, ...rest } = query;
  const node = el("nav", { class: "state-tabs wait-links", "aria-label": "Waiting for" });
  node.hidden = true;
  let most = FEW;
  /** @param {api.JobMatches} found */
  const draw = (found) => {
    const terms = shownTerms(found.waits ?? []);
    const links = terms.filter(({ waitingFor }, at) => at < most || waitingFor === chosen)
      .map(({ waitingFor, count }) =>
        link(`/jobs?${new URLSearchParams({ ...rest, waitingFor })}`, [
          el("span", {}, termLabel(waitingFor)),
          " ",
          el("b", {}, short(count), found.cursor !== null && "+"),
        ], { "aria-current": waitingFor === chosen && "true" })
      );
    const toggle = () => {
      most = most === FEW ? MANY : FEW;
      draw(found);
      node.querySelector("button")?.focus();
    };
    node.hidden = links.length === 0;
    refresh(
      node,
      el("span", { class: "muted" }, "Waiting for"),
      links,
      terms.length > FEW && button(most === FEW ? "More" : "Fewer", toggle),
    );
  };
  const load = async () => {
    // The rest of the page says so when the node does not answer.
    const found = await get("/jobs/matches", { ...conditions(rest), by: "waitingFor" }, page.signal)
      .catch(() => null);
    if (found !== null) draw(found);
  };
  page.live(EVERY_MS, paced(load));
  return { node, load };
}

/**
 * Without the kinds that would only repeat one of their names.
 * @param {readonly api.WaitCount[]} waits
 */
function shownTerms(waits) {
  return waits.filter(({ waitingFor: kind, count }) =>
    kind.includes(":") ||
    !waits.some((one) => one.waitingFor.startsWith(`${kind}:`) && one.count === count)
  );
}
