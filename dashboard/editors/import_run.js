/**
 * ImportRun: what a dry run found, and the submission of its jobs.
 *
 * Intuition: a job's id is the import's name and a digest of the job, so an import that broke off can be repeated,
 * and so can one whose file was mended. An item for a list can't have an id, so that becomes its idempotency key.
 * @module
 */
import { part, post } from "../api.js";
import { el, link, show } from "../parts/dom.js";
import { count, many } from "../parts/format.js";
import { code } from "../browse/code.js";

/** @import * as api from "../api_types.ts" */

/** Of one request. */
const BATCH = { jobs: 500, chars: 250_000 };
const ERRORS_SHOWN = 100;
/** The readers name options of the command line. @type {[RegExp, string][]} */
const OPTIONS = [
  [/^.*--name HANDLER.*/, 'Choose the handler of these jobs: no column is called "name".'],
  [/import the column as text with --text .*/, 'name the column under "Text columns"'],
  [/choose one with --sheet/, 'choose one under "Sheet"'],
  [/Leave such jobs out with --skip-started.*/, 'Choose what happens to it under "Exported jobs".'],
  [/--text/, '"Text columns"'],
  [/use --decimal point or --decimal comma/, 'choose the "Decimal mark"'],
  [/--decimal comma/, 'a comma as "Decimal mark"'],
  [/specify one, as in --timezone Europe\/Berlin/, 'choose one under "Time zone"'],
];

/**
 * A reader's message, with the fields of this page.
 * @param {string} message
 */
export function inPageWords(message) {
  return OPTIONS.reduce((text, [option, label]) => text.replace(option, label), message);
}

/**
 * @param {api.JobFileRead} read the answer of `POST /files/jobs`
 * @param {string[]} handlers those of this node
 */
export function dryRunReport({ jobs, errors, warnings }, handlers) {
  const unknown = [...new Set(jobs.map(({ job }) => String(job.name)))].filter((name) =>
    !handlers.includes(name)
  );
  const missing =
    `This node has no handler ${unknown.slice(0, 3).join(", ")}: such jobs would wait. ` +
    'If the column "name" means something else, choose a handler.';
  return [
    el("p", { class: "figure" }, `${many(jobs.length, "job")} would be submitted`),
    [...unknown.length > 0 ? [missing] : [], ...warnings].map((text) =>
      el("p", { class: "note" }, inPageWords(text))
    ),
    wrongLines(errors),
    jobs.length > 0 &&
    [el("h2", {}, `The first job, from line ${jobs[0].line}`), code(jobs[0].job, "The first job")],
  ];
}

/** @param {api.JobFileRead["errors"]} errors */
function wrongLines(errors) {
  if (errors.length === 0) return null;
  const lines = errors.slice(0, ERRORS_SHOWN).map(({ line, why }) =>
    `Line ${line}: ${inPageWords(why)}`
  );
  if (errors.length > lines.length) lines.push(`and ${count(errors.length - lines.length)} more`);
  return [
    el("p", { class: "note bad" }, `${many(errors.length, "line")} skipped`),
    code(lines.join("\n"), "Invalid lines"),
  ];
}

/**
 * Submits the jobs of a dry run, and tells in `report` how far it is. It goes on when another page is opened.
 * @param {api.JobFileRead} read
 * @param {{tag: string, queue?: string}} all what every job gets
 * @param {Element} report
 */
export async function submitJobs({ jobs, errors }, all, report) {
  const done = { sent: 0, accepted: 0, existing: 0, errors: [...errors] };
  const bar = el("progress", { max: jobs.length, value: 0, "aria-label": "Submitted" });
  /** @param {Event} event */
  const stay = (event) => event.preventDefault();
  show(report, el("p", { class: "figure" }, "Submitting…"), bar);
  addEventListener("beforeunload", stay);
  try {
    for (const batch of batches(jobs)) {
      const requests = batch.map((one) => requestOf(one, all));
      const answer = await post("/jobs", requests);
      done.accepted += answer.accepted;
      const items = [];
      for (const { index, status, takenBy, detail, errors } of answer.errors) {
        if (isItemWithId(errors)) items.push(index);
        else if (status === 409 && takenBy === undefined) done.existing++;
        else done.errors.push({ line: batch[index].line, why: detail });
      }
      const outcomes = await submitItems(items.map((index) => requests[index]));
      for (const [at, { status, problem }] of outcomes.entries()) {
        if (problem) done.errors.push({ line: batch[items[at]].line, why: problem.detail });
        else done[status === 200 ? "existing" : "accepted"]++;
      }
      bar.value = done.sent += batch.length;
    }
  } finally {
    removeEventListener("beforeunload", stay);
    show(
      report,
      el("p", { class: "figure" }, `${many(done.accepted, "job")} submitted`),
      done.existing > 0 &&
        el(
          "p",
          { class: "note" },
          `${count(done.existing)} not submitted: a job with that id or key already exists.`,
        ),
      done.sent < jobs.length &&
        el(
          "p",
          { class: "note bad" },
          "The import was interrupted. Submit again to import the rest: no job is duplicated.",
        ),
      wrongLines(done.errors),
      el("p", {}, link(`/jobs?tag=${part(all.tag)}`, "Show the jobs of this import")),
    );
    report.scrollIntoView({ block: "nearest" });
  }
}

/**
 * Only the node knows which handlers collect, and it says so by refusing the id.
 * @param {api.Problem["errors"]} errors
 */
function isItemWithId(errors) {
  return errors?.length === 1 && errors[0].path === "id" && errors[0].code === "not-for-items";
}

/** @param {api.JobRequest[]} requests */
async function submitItems(requests) {
  if (requests.length === 0) return [];
  const submissions = requests.map(({ id, ...job }) => ({ job, idempotencyKey: id }));
  return (await post("/jobs/batch", { submissions })).outcomes;
}

/**
 * Jobs that share a key have no id of their own.
 * @param {api.JobFileRead["jobs"][number]} item
 * @param {{tag: string, queue?: string}} all
 * @returns {api.JobRequest}
 */
function requestOf({ digest, job: read }, all) {
  // The node validates it when it is submitted.
  const job = /** @type {api.JobRequest} */ (read);
  const id = job.unique ?? job.debounce ?? job.throttle ? undefined : `${all.tag}-${digest}`;
  return { id, queue: all.queue, ...job, tags: [...job.tags ?? [], all.tag] };
}

/** @param {api.JobFileRead["jobs"]} jobs */
function* batches(jobs) {
  let from = 0;
  let chars = 0;
  for (const [at, item] of jobs.entries()) {
    chars += JSON.stringify(item).length;
    if (at + 1 - from < BATCH.jobs && chars < BATCH.chars && at + 1 < jobs.length) continue;
    yield jobs.slice(from, at + 1);
    [from, chars] = [at + 1, 0];
  }
}
