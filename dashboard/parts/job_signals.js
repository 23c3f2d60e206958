/**
 * JobSignals: what has become of the signals that were sent to a job by its unique key.
 * @module
 */
import { part } from "../api.js";
import { el, link } from "./dom.js";

/** @import * as api from "../api_types.ts" */

/**
 * What a finished job has left undone, or which job goes on with it; null if there is nothing to say.
 * @param {api.Job} job
 */
export function signalsNote({ signals, state, finishedAt }) {
  if (signals === undefined || finishedAt === null) return null;
  const { unread, interrupted, successor } = signals;
  if (successor !== null) {
    const next = link(`/jobs/${part(successor)}`, "Open its successor");
    return el(
      "p",
      { class: "note" },
      "A new job has got the signals that this one left unread. ",
      next,
    );
  }
  if (unread === 0 && interrupted === null) return null;
  const count = unread === 1 ? "1 signal" : `${unread} signals`;
  const why = state === "completed"
    ? "It has no successor, and its log says why."
    : "A job that fails or is cancelled has no successor.";
  const sentences = [
    unread > 0 && `This job has left ${count} unread, which no other job gets.`,
    interrupted !== null && `It may still have been handling the signal “${interrupted}”.`,
    why,
  ];
  return el("p", { class: "note" }, sentences.filter(Boolean).join(" "));
}
