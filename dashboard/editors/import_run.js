/**
 * ImportRun: what a dry run found, and the submission of its jobs.
 * @module
 */
import { part, post } from "../api.js";
import { forImport } from "../parts/advice.js";
import { el, link, show } from "../parts/dom.js";
import { many } from "../parts/format.js";
import { code } from "../browse/code.js";
import { batches, whyOf } from "./import_plan.js";

/** @import { Plan, PlannedRow, Reason } from "./import_plan.js" */

/**
 * @param {Plan} plan
 * @param {string[]} handlers those of this node
 */
export function dryRunReport({ rows, existing, errors, warnings }, handlers) {
  const unknown = [...new Set(rows.map(({ job }) => job.name))].filter((name) =>
    !handlers.includes(name)
  );
  const missing =
    `This node has no handler ${unknown.slice(0, 3).join(", ")}: such jobs would wait. ` +
    'If the column "name" means something else, choose a handler.';
  const withKeys = rows.filter(({ job }) => job.id === undefined).length;
  const repeated = `Unique, debounce or throttle decides whether ${many(withKeys, "job")} will ` +
    "run, also if the file was imported before.";
  const notes = [...unknown.length > 0 ? [missing] : [], ...withKeys > 0 ? [repeated] : []];
  return [
    el("p", { class: "figure" }, `${many(rows.length, "job")} would be submitted`),
    [...notes, ...warnings].map((text) => el("p", { class: "note" }, forImport(text))),
    leftOut({ existing, errors }),
    rows.length > 0 &&
    [el("h2", {}, `The first job, from line ${rows[0].line}`), code(rows[0].job, "The first job")],
  ];
}

/** @param {Pick<Plan, "existing" | "errors">} rows */
function leftOut({ existing, errors }) {
  return [
    errors.length > 0 && [
      el("p", { class: "note bad" }, `${many(errors.length, "row")} refused`),
      code(linesOf(errors), "Refused rows"),
    ],
    existing.length > 0 && [
      el("p", { class: "note" }, `${many(existing.length, "row")} there already`),
      code(linesOf(existing), "Rows that are there already"),
    ],
  ];
}

/**
 * Every line, in runs with the same reason.
 * @param {Reason[]} reasons
 */
function linesOf(reasons) {
  /** @type {(Reason & {last: number})[]} */
  const runs = [];
  for (const { line, why } of reasons.toSorted((a, b) => a.line - b.line)) {
    const run = runs.at(-1);
    if (run?.why === why && run.last === line - 1) run.last = line;
    else runs.push({ line, last: line, why });
  }
  return runs.map(({ line, last, why }) =>
    `${line === last ? `Line ${line}` : `Lines ${line}–${last}`}: ${forImport(why)}`
  ).join("\n");
}

/**
 * Submits the rows of a dry run, and tells in `report` how far it is. It goes on when another page is opened.
 * @param {Plan} plan
 * @param {Element} report
 */
export async function submitJobs({ tag, rows, existing, errors }, report) {
  const done = { sent: 0, accepted: 0, existing: [...existing], errors: [...errors] };
  const bar = el("progress", { max: rows.length, value: 0, "aria-label": "Submitted" });
  /** @param {Event} event */
  const stay = (event) => event.preventDefault();
  let hasFailures = false;
  show(report, el("p", { class: "figure" }, "Submitting…"), bar);
  addEventListener("beforeunload", stay);
  try {
    for (const batch of batches(rows)) {
      const { outcomes } = await post("/jobs/batch", { submissions: batch.map(submissionOf) });
      for (const [at, { status, id, deduplicated, problem }] of outcomes.entries()) {
        const { line, job, isItem, whyIfExists } = batch[at];
        const exists = isItem
          ? status === 200
          : status === 409 && problem?.id === job.id && problem?.takenBy === undefined;
        hasFailures ||= status === 429 || status >= 500;
        if (exists) done.existing.push({ line, why: whyIfExists });
        else if (problem) done.errors.push({ line, why: whyOf(problem) });
        else if (deduplicated === undefined || isItem) done.accepted++;
        else done.existing.push({ line, why: `the job ${id} has its key (${deduplicated})` });
      }
      bar.value = done.sent += batch.length;
    }
  } finally {
    removeEventListener("beforeunload", stay);
    hasFailures ||= done.sent < rows.length;
    show(
      report,
      el("p", { class: "figure" }, `${many(done.accepted, "job")} submitted`),
      hasFailures && el(
        "p",
        { class: "note bad" },
        "The import was interrupted. Submit again to import the rest: " +
          (rows.every(({ job }) => job.id !== undefined)
            ? "no job is duplicated."
            : "only rows with unique, debounce or throttle are submitted twice."),
      ),
      leftOut(done),
      done.accepted > 0 &&
        el("p", {}, link(`/jobs?tag=${part(tag)}`, "Show the jobs of this import")),
    );
    report.scrollIntoView({ block: "nearest" });
  }
  return { isComplete: !hasFailures };
}

/** @param {PlannedRow} row */
function submissionOf({ job, isItem }) {
  const { id, ...item } = job;
  return isItem ? { job: item, idempotencyKey: id } : { job };
}
