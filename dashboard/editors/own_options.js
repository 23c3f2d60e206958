/**
 * OwnOptions: a schedule's request without what its jobs have from their handlers.
 *
 * The API shows a schedule's jobs with every default filled in. Sent back with another handler, these would be the
 * schedule's own.
 * @module
 */
import { post } from "../api.js";
import { isSame, objectOf } from "../forms/edits.js";

/** @import { FormValue } from "../forms/form.js" */

/** Options that follow the handler member by member. */
const MERGED = ["sla", "retention", "metadata"];

/**
 * @param {FormValue} request as the API shows it
 * @returns {Promise<FormValue>}
 */
export async function withOwnOptions(request) {
  const { job, flow } = request;
  /** @type {Map<string, Promise<FormValue>>} */
  const asked = new Map();
  /** @param {{name: string, queue?: string}} job */
  const defaultsOf = (job) => {
    const key = JSON.stringify(job);
    const body = { every: "1h", ...flow ? { flow: { jobs: [{ job }] } } : { job } };
    if (!asked.has(key)) asked.set(key, post("/schedule/preview", body));
    return asked.get(key)?.then(({ jobOptions }) => jobOptions);
  };
  /** @param {FormValue} shown */
  const own = async (shown) => {
    const { name, queue } = shown;
    // A key may have no access to the handler's own queue.
    const usual = await defaultsOf({ name })?.catch(() => undefined);
    if (usual?.queue === queue) return without(shown, usual);
    return without(shown, { ...await defaultsOf({ name, queue }), queue: undefined });
  };
  if (flow === undefined) return { ...request, job: await own(job) };
  /** @param {FormValue} node */
  const ownNode = async (node) => ({ ...node, job: await own(node.job) });
  const jobs = await Promise.all(flow.jobs.map(ownNode));
  const callback = flow.callback && { callback: await own(flow.callback) };
  return { ...request, flow: { ...flow, jobs, ...callback } };
}

/**
 * @param {FormValue} shown
 * @param {FormValue} defaults
 * @returns {FormValue}
 */
function without(shown, defaults = {}) {
  return objectOf(Object.keys(shown), (name) => {
    if (name === "retry") return ownRules(shown.retry, defaults.retry);
    if (isSame(shown[name], defaults[name])) return undefined;
    return MERGED.includes(name) && shown[name].constructor === Object
      ? without(shown[name], defaults[name])
      : shown[name];
  });
}

/**
 * @param {FormValue} retry
 * @param {FormValue} defaults
 */
function ownRules({ exhausted, inherit, ...rules }, defaults) {
  const names = isSame(rules, defaults) ? [] : Object.keys(rules);
  const own = objectOf(names.filter((name) => !inherit?.includes(name)), (name) => rules[name]);
  const all = { ...own, exhausted, inherit: inherit && true };
  return objectOf(Object.keys(all), (name) => all[name]);
}
