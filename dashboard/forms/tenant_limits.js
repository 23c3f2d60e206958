/**
 * TenantLimits: the dialogs in which tenants are limited over all queues.
 * @module
 */
import { call, get, part } from "../api.js";
import { toast } from "../parts/dom.js";
import { fieldRow, textField } from "./fields.js";
import { formDialog } from "./form.js";
import { parseRate, rateText } from "./queue_limits.js";

/** @import * as api from "../api_types.ts" */
/** @import { FormValue } from "./form.js" */

const NAMES = /** @type {const} */ (["concurrency", "rate"]);

/** @param {Pick<api.TenantDefaults, "namespace">} limits */
export function placeOf({ namespace }) {
  return namespace === null ? "all queues" : `namespace ${namespace}`;
}

/**
 * The path of a tenant. Throws for a key that would address something else.
 * @param {string} key
 */
export function tenantPath(key) {
  if (/^\.{0,2}$/.test(key)) throw new Error(`The key "${key}" can't have limits of its own.`);
  return /** @type {const} */ (`/tenant/${part(key)}`);
}

function limitFields() {
  return fieldRow(
    textField("Concurrency", "concurrency", {
      hint: 'Maximum jobs running at once, or "none" for no limit.',
      parse: (text) => /^\d+$/.test(text) ? Number(text) : text.toLowerCase(),
    }),
    textField("Rate limit", "rate", {
      hint: 'Jobs started, such as 100/min, or "none" for no limit.',
      parse: (text) => text.toLowerCase() === "none" ? "none" : parseRate(text),
      format: (rate) => rate === "none" ? rate : rateText(rate),
    }),
  );
}

/**
 * The limits that were set at this level, as a form holds them.
 * @param {api.TenantDefaults} limits
 * @param {"tenant" | "default"} level
 * @returns {FormValue}
 */
export function setAt(limits, level) {
  const names = NAMES.filter((name) => limits.limitsFrom[name] === level);
  return Object.fromEntries(names.map((name) => [name, limits[name] ?? "none"]));
}

/** @param {api.TenantDefaults} answer */
function saved({ warnings = [] }) {
  toast("Saved the limits");
  for (const text of warnings) toast(`Warning: ${text}.`, "bad");
}

/** @param {api.TenantDefaults} defaults */
export function editDefaults(defaults) {
  const query = { namespace: defaults.namespace };
  const unset = defaults.namespace === null ? "that of cluster.json, if it has one" : "none";
  return formDialog(`Default limits in ${placeOf(defaults)}`, {
    text: `Each tenant has these limits, unless it has its own. An empty limit is ${unset}.`,
    fields: limitFields(),
    value: setAt(defaults, "default"),
    current: async () => setAt(await get("/tenants", { ...query, limit: 1 }), "default"),
    confirm: "Set",
    submit: (_, body) => call("PUT", "/tenants", { query, body }).then(saved),
  });
}

/**
 * @param {api.Tenant | Pick<api.Tenant, "namespace">} tenant without a key, that is asked for
 */
export function editTenant(tenant) {
  const isNew = !("key" in tenant);
  const query = { namespace: tenant.namespace };
  const title = `${isNew ? "Limit a tenant" : `Limits of ${tenant.key}`} in ${placeOf(tenant)}`;
  return formDialog(title, {
    text: `Limits also apply to its waiting jobs. An empty limit ${
      isNew ? "stays as it is" : "is the default"
    }.`,
    fields: [
      isNew &&
      textField("Tenant", "key", { required: true, hint: "The concurrency key of its jobs." }),
      limitFields(),
    ],
    value: isNew ? {} : setAt(tenant, "tenant"),
    current: isNew
      ? undefined
      : async () => setAt(await get(tenantPath(tenant.key), query), "tenant"),
    confirm: "Set",
    async submit(_, { key = "", ...body }) {
      if (Object.keys(body).length === 0) throw new Error("Set at least one limit.");
      saved(await call("PUT", tenantPath(isNew ? key : tenant.key), { query, body }));
    },
  });
}
