/**
 * ImportPlan: which rows of a file are submitted, and why the others are not. The dry run shows it, and Submit follows it.
 *
 * Intuition: the node makes a job's id of its row's content, and tells which ids it has. So an import that broke off can be
 * repeated, and so can one whose file was mended.
 * @module
 */
import { post } from "../api.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {{line: number, why: string}} Reason */
/**
 * A row to submit. An item for a list can't have an id, so that is its idempotency key.
 * @typedef {{line: number, job: api.JobRequest, isItem: boolean, whyIfExists: string}} PlannedRow
 */
/** @typedef {{tag: string, rows: PlannedRow[], existing: Reason[], errors: Reason[], warnings: readonly string[]}} Plan */
/**
 * @typedef {object} Terms
 * @property {string} tag
 * @property {string} [queue] of the rows that name none
 * @property {boolean} isNamed the user has chosen the tag
 * @property {string | null} round makes the ids of rows that are run again; null: they are left out
 * @property {() => boolean} isWanted false ends the work early
 */

/** Of one request. */
const BATCH = { jobs: 500, chars: 250_000 };
const IMPORTED = "imported before";
const ID_EXISTS = "a job with the same id exists";

/**
 * @param {api.JobFileRead} read the answer of `POST /files/jobs`
 * @param {Terms} terms
 * @returns {Promise<Plan>}
 */
export async function planImport(read, terms) {
  const { tag, queue, round } = terms;
  /** @type {Plan} */
  const plan = { tag, rows: [], existing: [], errors: [...read.errors], warnings: read.warnings };
  /** @type {Map<string, {line: number, rowKey: string}>} the new rows, by their ids */
  const ids = new Map();
  for (const batch of batches(read.jobs)) {
    if (!terms.isWanted()) break;
    const rows = batch.map(({ rowKey, job: written }) => {
      if (rowKey === undefined) {
        throw new Error(
          "A node of an older release has read the file. Try again after its upgrade.",
        );
      }
      // The node validates it.
      const job = /** @type {api.JobRequest} */ (written);
      return { rowKey, job: { queue, ...job, tags: [...job.tags ?? [], tag] } };
    });
    const { outcomes } = await post("/jobs/preview", { rows });
    const former = terms.isNamed && round === null
      ? await formerOutcomes(rows.map(({ job }, at) => ({ job, id: `${tag}-${batch[at].digest}` })))
      : [];
    for (const [at, { status, id, isItem = false, problem }] of outcomes.entries()) {
      const [{ line }, { job, rowKey }] = [batch[at], rows[at]];
      const isByContent = job.id === undefined && id !== undefined;
      const whyIfExists = isByContent ? IMPORTED : ID_EXISTS;
      const earlier = id === undefined ? undefined : ids.get(id);
      const row = { line, isItem, whyIfExists };
      if (isByContent && round !== null && (status === 200 || status === 409)) {
        plan.rows.push({ ...row, job: { ...job, id: `${id}-${round}` } });
      } else if (problem !== undefined) plan.errors.push({ line, why: whyOf(problem) });
      else if (status === 200 || isByContent && former[at]) {
        plan.existing.push({ line, why: whyIfExists });
      } else if (earlier === undefined) {
        if (id !== undefined) ids.set(id, { line, rowKey });
        plan.rows.push({ ...row, job: { ...job, id } });
      } else if (earlier.rowKey === rowKey) {
        plan.existing.push({ line, why: `repeats line ${earlier.line}` });
      } else {
        const why = `id: ${id} belongs to the different row in line ${earlier.line}`;
        plan.errors.push({ line, why });
      }
    }
  }
  return plan;
}

/**
 * Tells which of the rows have jobs that 0.10.0 has stored. Their ids are the import's name and a digest.
 * @param {{job: api.JobRequest, id: string}[]} rows
 */
async function formerOutcomes(rows) {
  const { outcomes } = await post("/jobs/preview", {
    rows: rows.map(({ job, id }) => ({ job: { ...job, id } })),
  });
  return outcomes.map(({ status, id }) => id !== undefined && status !== 202);
}

/** @param {api.Problem} problem */
export function whyOf({ errors = [], detail }) {
  return errors.map(({ path, message }) => `${path || "job"}: ${message}`).join("; ") || detail;
}

/**
 * The rows, as many at a time as one request takes.
 * @template Row
 * @param {readonly Row[]} rows
 */
export function* batches(rows) {
  let from = 0;
  let chars = 0;
  for (const [at, row] of rows.entries()) {
    chars += JSON.stringify(row).length;
    if (at + 1 - from < BATCH.jobs && chars < BATCH.chars && at + 1 < rows.length) continue;
    yield rows.slice(from, at + 1);
    [from, chars] = [at + 1, 0];
  }
}
