/**
 * Tenants: their limits over all queues, or over those of a namespace.
 * @module
 */
import { call, get, part } from "../api.js";
import { rateText } from "../forms/queue_limits.js";
import { editDefaults, editTenant, placeOf, setAt, tenantPath } from "../forms/tenant_limits.js";
import { ask } from "../parts/dialogs.js";
import {
  act,
  button,
  card,
  el,
  empty,
  facts,
  field,
  link,
  loading,
  pagerOf,
  refresh,
  show,
  showFailure,
  table,
} from "../parts/dom.js";
import { count, many } from "../parts/format.js";
import { settings } from "../settings.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 3_000;
const COLUMNS = [
  { label: "Tenant", kind: "lead wrap" },
  { label: "Running", kind: "num" },
  { label: "Concurrency" },
  { label: "Rate limit" },
  { label: "Change", kind: "full bare" },
];

/** @param {import("../app.js").Page} page */
export function tenantsPage(page) {
  const { query, signal } = page;
  const list = el("div", { class: "stack" }, loading());
  const pager = el("nav", { class: "pager", "aria-label": "Pages of tenants" });
  const scope = async () => ({
    namespace: query.namespace ?? (await settings())?.key.namespaces?.[0] ?? null,
  });
  const load = async () => {
    try {
      const within = await scope();
      const [all, found] = await Promise.all([
        get("/tenants", { ...within, cursor: query.cursor }, signal),
        query.key === undefined ? undefined : get(tenantPath(query.key), within, signal),
      ]);
      const rows = (found ? [found] : all.tenants).map((tenant) => row(tenant, load));
      refresh(
        list,
        defaultsCard(all, load),
        rows.length > 0 ? table("Tenants", COLUMNS, rows) : empty(
          "No tenant has limits of its own",
          "A tenant is the concurrency key of its jobs. Its limits in single queues are on the page Queues.",
        ),
      );
      const isPaged = !found && (rows.length > 0 || all.cursor !== null);
      refresh(pager, isPaged && pagerOf(page, many(rows.length, "tenant"), all.cursor));
    } catch (error) {
      if (!signal.aborted) showFailure(list, error, load);
    }
  };
  const add = async () => {
    await editTenant(await scope());
    await load();
  };
  const head = page.head("Tenants", button("Limit a tenant…", add, { needs: "admin" }));
  show(page.view, head, filters(page), list, pager);
  page.every(EVERY_MS, load);
}

/** @param {import("../app.js").Page} page */
function filters({ query, filter }) {
  const onchange = () => filter({ key: key.value.trim(), namespace: namespace.value.trim() });
  /** @type {(placeholder: string, value?: string) => HTMLInputElement} */
  const input = (placeholder, value = "") =>
    el("input", { type: "search", placeholder, value, onchange });
  const key = input("Key, then Enter", query.key);
  const namespace = input("Name, then Enter", query.namespace);
  return el("div", { class: "filters few" }, field("Find", key), field("Namespace", namespace));
}

/**
 * @param {api.Tenants} defaults
 * @param {() => unknown} load
 */
function defaultsCard(defaults, load) {
  const { namespace, wider = [], warnings = [] } = defaults;
  const [concurrency, rate] = limitCells(defaults, "default");
  const others = defaults.namespaces.filter((one) => one !== namespace)
    .map((one) => [link(`/tenants?namespace=${part(one)}`, one), " "]);
  const remove = removal("the default limits", {
    text: "Tenants keep their own limits. For the others, only those of cluster.json remain.",
    send: () => call("DELETE", "/tenants", { query: { namespace } }),
    load,
  });
  const buttons = commands("the default", {
    edit: () => editDefaults(defaults).then(load),
    remove: Object.keys(setAt(defaults, "default")).length > 0 && remove,
  });
  return card(
    `Default in ${placeOf(defaults)}`,
    { aside: buttons },
    facts([
      ["Concurrency", concurrency],
      ["Rate limit", rate],
      ["Applies as well", widerText(wider) || null],
      ["Further limits in the namespaces", others.length > 0 ? others : null],
    ]),
    warnings.map((text) => el("p", { class: "note" }, `Warning: ${text}.`)),
  );
}

/** @param {NonNullable<api.Tenant["wider"]>} wider */
function widerText(wider) {
  return wider.map((one) => {
    const { concurrency, rate } = one;
    const limits = [concurrency && `${count(concurrency)} at once`, rate && rateText(rate)];
    return `${limits.filter(Boolean).join(" and ")} in ${placeOf(one)}`;
  }).join("; ");
}

/**
 * @param {api.Tenant} tenant
 * @param {() => unknown} load
 */
function row(tenant, load) {
  const { key, namespace, inUse, wider } = tenant;
  const remove = removal(`the limits of ${key}`, {
    text: "It gets the default limits. Its jobs stay.",
    send: () => call("DELETE", tenantPath(key), { query: { namespace } }),
    load,
  });
  return {
    key,
    cells: [
      el(
        "div",
        {},
        link(`/jobs?concurrencyKey=${part(key)}`, key),
        wider && el("div", { class: "muted" }, `Also ${widerText(wider)}`),
      ),
      count(inUse.running),
      ...limitCells(tenant, "tenant"),
      commands(key, {
        edit: () => editTenant(tenant).then(load),
        remove: Object.keys(setAt(tenant, "tenant")).length > 0 && remove,
      }),
    ],
  };
}

/**
 * The concurrency and the rate. One that wasn't set at this level says where it comes from.
 * @param {api.TenantDefaults} limits
 * @param {"tenant" | "default"} level
 */
function limitCells({ concurrency, rate, limitsFrom }, level) {
  /** @type {(text: string | null, from: string | null) => HTMLElement} */
  const cell = (text, from) => {
    if (from === level) return el("span", {}, text ?? "no limit");
    const source = from === null ? "" : ` (${from === "default" ? from : "cluster.json"})`;
    return el("span", { class: "muted" }, (text ?? "no limit") + source);
  };
  return [
    cell(concurrency === null ? null : count(concurrency), limitsFrom.concurrency),
    cell(rate && rateText(rate), limitsFrom.rate),
  ];
}

/**
 * @param {string} whose
 * @param {{edit: () => unknown, remove: false | (() => unknown)}} actions
 */
function commands(whose, { edit, remove }) {
  return el(
    "div",
    { class: "row commands", "data-needs": "admin" },
    button("Limits…", edit, { "aria-label": `Limits of ${whose}` }),
    remove && button("Remove…", remove, { "aria-label": `Remove the limits of ${whose}` }),
  );
}

/**
 * @param {string} what
 * @param {{text: string, send: () => Promise<unknown>, load: () => unknown}} how
 */
function removal(what, { text, send, load }) {
  return async () => {
    const answer = await ask(`Remove ${what}?`, { text, confirm: "Remove them", kind: "danger" });
    if (answer) await act(send, `Removed ${what}`, load);
  };
}
