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
export function signalsNote({ signals, finishedAt }) {
  if (signals === undefined || finishedAt === null) return null;
  const { unread, interrupted, successor } = signals;
  if (unread === 0 && interrupted === null && successor === null) return null;
  const count = unread === 1 ? "1 signal" : `${unread} signals`;
  const sentences = [
    interrupted !== null && `This job may still have been handling the signal “${interrupted}”.`,
    unread > 0 && `This job has left ${count} unread. Its log says which job gets them.`,
    successor !== null && "A new job has got the signals that this one left unread. ",
  ];
  const next = successor === null ? [] : [link(`/jobs/${part(successor)}`, "Open its successor")];
  return el("p", { class: "note" }, sentences.filter(Boolean).join(" "), ...next);
}
