/**
 * Settings: what this node says of itself and of the key, asked once.
 * @module
 */
import { get } from "./api.js";

/** @import * as api from "./api_types.ts" */

/** @type {Promise<api.DashboardSettings | null> | undefined} */
let asked;
/** @type {string[]} */
let lacking = [];
/** @type {readonly string[]} */
let warnings = [];

/**
 * The settings; null when the node does not tell them. Marks what the key may not do, so that it is not offered.
 * @returns {Promise<api.DashboardSettings | null>}
 */
export function settings() {
  return asked ??= get("/dashboard/settings").then((found) => {
    const { scopes, namespaces } = found.key;
    const lacks = ["write", "admin"].filter((scope) => !scopes.some((one) => one === scope));
    if (namespaces !== null) lacks.push("cluster");
    // A node without keys gives every scope.
    if (scopes.includes("observe") && !scopes.includes("read")) lacks.push("values");
    lacking = lacks;
    warnings = found.key.person?.warnings ?? [];
    document.documentElement.dataset.lacks = lacks.join(" ");
    return found;
  }, () => {
    asked = undefined;
    return null;
  });
}

/** The same for a key that has just been entered. */
export function settingsOfNewKey() {
  asked = undefined;
  return settings();
}

/**
 * No page is drawn before the node has been asked, so this needs no waiting.
 * @param {"write" | "admin" | "cluster" | "values"} what
 */
export function keyLacks(what) {
  return lacking.includes(what);
}

/** What may surprise the signed-in user about the scopes of his groups. */
export function groupWarnings() {
  return warnings;
}

/** Whether the key sees jobs without their values. */
export function areValuesHidden() {
  return keyLacks("values");
}

/**
 * Where the trace of that id is looked at; null: nowhere.
 * @param {string} traceId
 * @returns {Promise<string | null>}
 */
export async function traceAddress(traceId) {
  const template = (await settings())?.traceUrl ?? null;
  return template?.replaceAll("{traceId}", encodeURIComponent(traceId)) ?? null;
}
