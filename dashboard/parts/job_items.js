/**
 * JobItems: what is said about the list of a collected job.
 * @module
 */
import { el } from "./dom.js";
import { count, many, moment } from "./format.js";

/** @import * as api from "../api_types.ts" */

/**
 * Such as `3 of 100 items for "user-7"`; null for a job that wasn't collected.
 * @param {api.Job} job
 */
export function itemsText({ collected }) {
  if (collected === undefined) return null;
  const { key, size, open } = collected;
  const items = open
    ? `${count(collected.count)} of ${many(size, "item")}`
    : many(collected.count, "item");
  // If values are hidden, so is the key.
  return key === null || key === undefined ? items : `${items} for "${key}"`;
}

/**
 * A line for lists of jobs.
 * @param {api.Job} job
 */
export function listSummary(job) {
  const items = itemsText(job);
  const text = job.collected?.open ? [`Collecting ${items}, due `, moment(job.runAt)] : items;
  return items && el("div", { class: "excerpt whole" }, text);
}

/** @param {api.Job} job */
export function openListNote(job) {
  if (!job.collected?.open) return null;
  const due = job.state === "scheduled"
    ? ["The job is due ", moment(job.runAt), ", or as soon as it is full."]
    : "The job is due, and takes items until it starts or is full.";
  return el(
    "p",
    { class: "note waiting" },
    el("b", {}, "Collecting: "),
    `${itemsText(job)}. `,
    due,
  );
}
