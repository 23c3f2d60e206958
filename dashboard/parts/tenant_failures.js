/**
 * TenantFailures: whose jobs a failure group has.
 * @module
 */
import { part } from "../api.js";
import { el, link } from "./dom.js";
import { count } from "./format.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {Pick<api.FailureGroup, "queue" | "name" | "held" | "retrying" | "count" | "tenants" | "tenantCount" | "tenantSample">} Group */

const NAMED_MAX = 3;

/**
 * In a few words.
 * @param {Group} group
 */
export function tenantsText({ tenants = [], tenantCount = 0 }) {
  if (tenants.length === 0) return null;
  const names = tenants.slice(0, NAMED_MAX).map(({ concurrencyKey }) => concurrencyKey);
  const more = tenantCount > names.length ? ` and ${count(tenantCount - names.length)} more` : "";
  return `${tenantCount === 1 ? "tenant" : "tenants"} ${names.join(", ")}${more}`;
}

/**
 * Tells whether all its jobs belong to tenants that this text names. Then the worker is hardly the cause.
 * @param {Group} group
 */
export function isOfFewTenants({ tenants = [], tenantSample = 0 }) {
  return tenants.slice(0, NAMED_MAX).reduce((sum, one) => sum + one.count, 0) === tenantSample &&
    tenantSample > 0;
}

/**
 * With a link and a number of jobs for each tenant.
 * @param {Group} group
 */
export function tenantLinks(group) {
  const { queue, name, count: jobs, tenants = [], tenantCount = 0, tenantSample = 0 } = group;
  if (tenants.length === 0) return null;
  const state = group.held || group.retrying ? "retrying" : "failed";
  const alike = `/jobs?state=${state}&queue=${part(queue)}&name=${part(name)}`;
  return el(
    "span",
    {},
    tenants.map(({ concurrencyKey: key, count: own }, at) => [
      at > 0 && ", ",
      link(`${alike}&concurrencyKey=${part(key)}`, key),
      ` (${count(own)})`,
    ]),
    tenantCount > tenants.length && ` and ${count(tenantCount - tenants.length)} more`,
    tenantSample < jobs && el("small", {}, `among the newest ${count(tenantSample)} jobs`),
  );
}
