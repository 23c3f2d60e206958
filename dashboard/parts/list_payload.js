/**
 * ListPayload: whether a job's payload is a list of items. It needs no page, so tests can load it.
 * @module
 */

/** @import * as api from "../api_types.ts" */

/**
 * Tells whether the job's payload is a list of items. A user may have replaced it with something else.
 * @param {api.Job} job
 */
export function hasList({ collected, collect, payload }) {
  return (collected ?? collect) !== undefined && Array.isArray(payload);
}
