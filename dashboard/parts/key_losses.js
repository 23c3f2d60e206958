/**
 * KeyLosses: what nobody could do any more after a key is created, changed or revoked. A key can only give others the
 * scopes and the life that it has itself, so such a loss lasts until a key is added on a node's machine.
 * @module
 */

/** @import * as api from "../api_types.ts" */

/**
 * A key, or the request for one.
 * @typedef {Pick<api.Key, "scopes"> & Partial<Pick<api.Key, "namespaces" | "handlers" | "queue" | "waitingMax" | "expires">>} Grant
 */

/**
 * @param {Grant} key
 * @param {number} nowMs
 */
export function canCreateKeys({ scopes, namespaces, handlers, queue, waitingMax, expires }, nowMs) {
  const isLimited = (namespaces ?? handlers ?? queue ?? waitingMax ?? null) !== null;
  // A duration, which is no date, begins now.
  const hasExpired = /^\d{4}-/.test(expires ?? "") && Date.parse(expires ?? "") <= nowMs;
  return scopes.includes("admin") && !isLimited && !hasExpired;
}

/**
 * The losses as sentences.
 * @param {{before: readonly Grant[], after: readonly Grant[], nowMs: number}} keys all of them
 */
export function keyLosses({ before, after, nowMs }) {
  const [were, are] = [before, after].map((keys) =>
    keys.filter((key) => canCreateKeys(key, nowMs))
  );
  if (were.length === 0) return [];
  if (are.length === 0) return ["No key could then create keys."];
  const scopes = [...new Set(were.flatMap((key) => key.scopes))]
    .filter((scope) => !are.some((key) => key.scopes.includes(scope)));
  const isLasting = (/** @type {Grant} */ key) => !key.expires;
  return [
    scopes.length > 0 &&
    `No key could then create keys with the scope${scopes.length > 1 ? "s" : ""} ${
      scopes.join(", ")
    }.`,
    were.some(isLasting) && !are.some(isLasting) &&
    "Every key that can create keys would then expire, and none could be prolonged.",
  ].filter((text) => text !== false);
}
