/**
 * JobCopy: the request that duplicates a job.
 * @module
 */
import { hasList } from "../parts/list_payload.js";

/** @import * as api from "../api_types.ts" */

/**
 * What a copy does with each field of a request. The compiler asks for each field of the schema, and allows "copied" only
 * for one that jobs show under its name.
 * @type {{ [Name in keyof api.JobRequest]-?: (Name extends keyof api.Job ? "copied" : never) | "converted" | "left out" }}
 */
const REQUEST_FIELDS = {
  name: "copied",
  payload: "copied",
  queue: "copied",
  priority: "copied",
  retry: "copied",
  timeout: "copied",
  idleTimeout: "copied",
  tags: "copied",
  concurrencyKey: "copied",
  delivery: "copied",
  retention: "copied",
  metadata: "copied",
  maxPostponements: "copied",
  keepPlace: "copied",
  collect: "converted",
  expires: "converted",
  sla: "converted",
  // A copy is a new job, with its own id, time, key and trace.
  id: "left out",
  runAt: "left out",
  delay: "left out",
  schedule: "left out",
  unique: "left out",
  signal: "left out",
  debounce: "left out",
  throttle: "left out",
  keyInherited: "left out",
  parentKey: "left out",
  traceContext: "left out",
};
const COPIED = new Set(
  Object.entries(REQUEST_FIELDS).flatMap(([name, how]) => how === "copied" ? name : []),
);

/**
 * `keepPlace` is valid only once the copy is given a time.
 * @param {api.Job} job
 */
export function copyOf(job) {
  /** @type {Partial<api.Writable<api.JobRequest>>} */
  const copy = Object.fromEntries(
    Object.entries(job).filter(([name, value]) => COPIED.has(name) && value !== null),
  );
  if (job.delivery === "at-most-once" && job.retry.attempts > 1) delete copy.retry;
  // Its payload is a list already, and must not become an item of another.
  if (hasList(job)) copy.collect = false;
  const expires = job.expires ?? spanUntil(job.expiresAt, job);
  if (expires !== undefined) copy.expires = expires;
  for (const what of /** @type {const} */ (["start", "finish", "succeed"])) {
    const within = job.sla[`${what}Within`];
    if (within !== undefined) copy.sla = { ...copy.sla, [`${what}Within`]: within };
  }
  const { cancelAfter } = job.sla;
  if (cancelAfter !== undefined) copy.sla = { ...copy.sla, cancelAfter };
  return copy;
}

/**
 * Tells whether the copy lacks the job's expiry, which was given as a moment.
 * @param {api.Job} job
 */
export function losesExpiry(job) {
  return job.expiresAt !== null && copyOf(job).expires === undefined;
}

/**
 * The span from the time that was asked for, if that is known: `runAt` is another after a retry or an early run.
 * @param {string | null} moment
 * @param {api.Job} job
 */
function spanUntil(moment, { state, attempts, runAt, createdAt }) {
  const isDueAsAsked = runAt === createdAt || (state === "scheduled" && attempts.length === 0);
  return moment !== null && isDueAsAsked ? Date.parse(moment) - Date.parse(runAt) : undefined;
}
