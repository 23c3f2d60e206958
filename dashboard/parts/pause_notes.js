/**
 * PauseNotes: say at the top of a page what is paused, each with the button that resumes it.
 * @module
 */
import { get } from "../api.js";
import { paced } from "../history/pace.js";
import { el, link, refresh } from "./dom.js";
import { many, moment } from "./format.js";
import { isGone, resumeButton, subjectOf } from "./pauses.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 5_000;
/** The page of pauses lists all. */
const SHOWN_MAX = 4;

/**
 * @param {readonly api.Pause[]} pauses
 * @param {() => unknown} load
 */
export function pauseNotes(pauses, load) {
  const notes = pauses.slice(0, SHOWN_MAX).map((pause) => {
    const text = `${subjectOf(pause)} ${pause.kind === "queues" ? "are" : "is"} paused.`;
    const end = pause.until === undefined ? [] : [" Ends: ", moment(pause.until)];
    return el("div", { class: "note row" }, el("bdi", {}, text, ...end), resumeButton(pause, load));
  });
  const more = pauses.length - notes.length;
  if (more === 0) return notes;
  const all = link("/pauses", "All pauses");
  return [...notes, el("div", { class: "note row" }, `And ${many(more, "more pause")}.`, all)];
}

/**
 * Such notes that keep themselves up to date; `load` does so at once.
 * @param {import("../app.js").Page} page
 * @param {(pause: api.Pause) => boolean} [isShown]
 */
export function livePauseNotes(page, isShown = (pause) => !isGone(pause)) {
  const node = el("div", { class: "stack", hidden: true });
  const load = async () => {
    // The rest of the page says so when the node refuses or does not answer.
    const answer = await get("/pauses", {}, page.signal).catch(() => null);
    if (answer === null) return;
    refresh(node, pauseNotes(answer.pauses.filter(isShown), load));
    node.hidden = node.childElementCount === 0;
  };
  page.every(EVERY_MS, paced(load));
  return { node, load };
}
