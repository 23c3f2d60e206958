/**
 * JobFilter: which jobs a list shows: the form, and its terms for the API.
 * @module
 */
import { get, part } from "../api.js";
import { areValuesHidden } from "../settings.js";
import { ask } from "./dialogs.js";
import { el, field, link, select } from "./dom.js";
import { clock, span } from "./format.js";
import { termLabel } from "./job_waits.js";
import { parseQuery } from "../browse/job_query.js";

/** @import { Page } from "../app.js" */
/** @import { Attributes } from "./dom.js" */

const SPANS = {
  "": "Any time",
  "900": "Last 15 minutes",
  "3600": "Last hour",
  "86400": "Last day",
  "604800": "Last week",
  own: "From … to …",
  ended: "By end time …",
};
const ORDERS = [["newest", "Newest first"], ["oldest", "Oldest first"]];
const FILTERS = [
  "state",
  "name",
  "queue",
  "tag",
  "concurrencyKey",
  "scheduleId",
  "flowId",
  "waitingFor",
  "from",
  "to",
  "search",
  "where",
  "worker",
  "level",
  "finishedFrom",
  "finishedTo",
];
/** @typedef {Record<string, [name: string, shown: (value: string) => string]>} Chips */

/**
 * The form's fields. They need chips only on a phone, where the form is closed.
 * @type {Chips}
 */
const FIELD_CHIPS = {
  search: ["text", String],
  where: ["payload field", String],
  name: ["name", String],
  queue: ["queue", String],
  concurrencyKey: ["tenant", String],
  tag: ["tag", String],
  since: ["created in the last", (seconds) => span(Number(seconds) * 1_000)],
  order: ["order", (order) => `${order} first`],
};
/**
 * Conditions that the form has no field for.
 * @type {Chips}
 */
const CHIPS = {
  scheduleId: ["schedule", String],
  flowId: ["flow", String],
  waitingFor: ["waiting for", termLabel],
  from: ["created from", clock],
  to: ["before", clock],
  worker: ["worker", String],
  level: ["child jobs", (level) => level === "top" ? "hidden" : "only"],
  finishedFrom: ["ended from", clock],
  finishedTo: ["ended before", clock],
};

/**
 * The conditions of an address, as the API takes them; `since` is seconds before now, to the minute.
 * @param {Record<string, string>} query
 * @returns {Record<string, string>}
 */
export function conditions(query) {
  const given = Object.fromEntries(FILTERS.map((name) => [name, query[name] ?? ""]));
  if (given.from === "" && Number(query.since) > 0) {
    const minute = Math.floor(Date.now() / 60_000) * 60_000;
    given.from = new Date(minute - Number(query.since) * 1_000).toISOString();
  }
  return Object.fromEntries(Object.entries(given).filter(([, value]) => value !== ""));
}

/**
 * The form; it goes to the address of what was chosen.
 * @param {import("../app.js").Page} page
 */
export function filterForm(page) {
  const { query } = page;
  const quiet = { type: "search", autocomplete: "off", spellcheck: "false" };
  const search = searchInput(
    query,
    areValuesHidden() ? "Id, or state:failed" : "Id, text or state:failed",
  );
  /** @param {string} name @param {Attributes} [more] */
  const text = (name, more = {}) => el("input", { ...quiet, value: query[name] ?? "", ...more });
  const name = text("name", { list: "job-names" });
  const queue = text("queue", { list: "queue-names" });
  const tag = text("tag");
  const where = text("where", { placeholder: "customer.id=17" });
  const tenant = text("concurrencyKey", { placeholder: "Concurrency key" });
  const own = query.since === undefined && (query.from || query.to);
  const since = select(spansWith(query.since), query.since ?? (own ? "own" : ""));
  const order = select(ORDERS, query.order ?? "newest");
  /** @param {Event} event */
  const apply = async (event) => {
    event.preventDefault();
    const sought = search.value.trim();
    if (sought !== query.search && await isId(sought)) {
      return void (location.hash = `/jobs/${part(sought)}`);
    }
    const terms = sought === query.search ? { search: sought } : termsOf(search);
    if (terms === null) return;
    const isTimed = ["since", "from", "to"].some((key) => key in terms);
    const times = isTimed
      ? {}
      : since.value === "own"
      ? await askTimes("Created between", ["from", "to"], query)
      : since.value === "ended"
      ? await askTimes("Ended between", ["finishedFrom", "finishedTo"], query)
      : { since: since.value };
    if (times === null) return;
    const typed = {
      name: name.value.trim(),
      queue: queue.value.trim(),
      tag: tag.value.trim(),
      where: where.value.trim(),
      concurrencyKey: tenant.value.trim(),
    };
    // A typed state or wait takes the place of the chosen tab.
    const { state, waitingFor } = "state" in terms || "waitingFor" in terms ? {} : query;
    const { scheduleId, flowId, worker, finishedFrom, finishedTo } = query;
    const kept = { scheduleId, flowId, worker, finishedFrom, finishedTo, state, waitingFor };
    const next = { ...kept, level: query.level, ...typed, ...times, order: order.value, ...terms };
    page.filter({ ...next, order: next.order === "newest" ? "" : next.order });
  };
  const buttons = el("div", { class: "row" }, el("button", { class: "button primary" }, "Filter"));
  if (Object.keys(query).length > 0) buttons.append(link("/jobs", "Clear"));
  const form = el(
    "form",
    { id: "job-filters", class: "filters", onsubmit: apply, role: "search" },
    field("Search", search),
    !areValuesHidden() && field("Payload field", where),
    field("Name", name),
    field("Queue", queue),
    field("Tenant", tenant),
    field("Tag", tag),
    field("Created", since),
    field("Order", order),
    buttons,
  );
  for (const one of [since, order]) {
    one.addEventListener("change", () => form.requestSubmit());
  }
  form.addEventListener("focusin", () => suggest(form, page.signal), { once: true });
  return form;
}

/** @param {string} seconds */
function spansWith(seconds) {
  const typed = Number(seconds) > 0 && { [seconds]: `Last ${span(Number(seconds) * 1_000)}` };
  return Object.entries({ ...typed, ...SPANS });
}

/**
 * Null: the box says what is wrong.
 * @param {HTMLInputElement} input
 */
export function termsOf(input) {
  try {
    const terms = parseQuery(input.value);
    if (terms.search === "" || !areValuesHidden()) return terms;
    throw new Error(
      `No job has the id "${terms.search}", and searching for a text needs the scope read. ` +
        "Type a whole id, or terms such as name:send-invoice or tag:urgent.",
    );
  } catch (error) {
    input.setCustomValidity(error.message);
    input.reportValidity();
    return null;
  }
}

/**
 * The box for a search in jobs.
 * @param {Record<string, string>} query
 * @param {string} placeholder
 */
export function searchInput({ search: value = "" }, placeholder) {
  const quiet = { type: "search", autocomplete: "off", spellcheck: "false", maxlength: 200 };
  const input = el("input", { ...quiet, name: "search", value, placeholder, "data-search": true });
  input.addEventListener("input", () => input.setCustomValidity(""));
  return input;
}

/**
 * Asked so that "no" is an answer, not an error.
 * @param {string} id
 */
async function isId(id) {
  if (!/^[\w.:@/~+=-]+$/.test(id)) return false;
  return await get("/jobs/matches", { id }).then(({ total }) => total > 0, () => false);
}

/**
 * Names that there are, once somebody is about to type one.
 * @param {HTMLElement} form
 * @param {AbortSignal} signal
 */
async function suggest(form, signal) {
  const [counted, loaded] = await Promise.all([
    get("/jobs/counts", {}, signal).catch(() => ({ queues: {} })),
    get("/handlers", {}, signal).catch(() => ({ handlers: [] })),
  ]);
  /** @param {string} id @param {string[]} names */
  const list = (id, names) =>
    el("datalist", { id }, names.map((name) => el("option", { value: name })));
  form.append(
    list("queue-names", Object.keys(counted.queues)),
    list("job-names", loaded.handlers.map(({ name }) => name)),
  );
}

/**
 * The conditions that apply; each can be left out.
 * @param {Page} page
 */
export function filterChips({ query, path }) {
  const given = Object.entries({ ...FIELD_CHIPS, ...CHIPS }).filter(([key]) =>
    query[key] && !(key === "from" && query.since) &&
    // These two are tabs.
    !(key === "waitingFor" && ["any", "nothing"].includes(query[key]))
  );
  if (given.length === 0) return null;
  const areFields = given.every(([key]) => key in FIELD_CHIPS);
  return el(
    "p",
    { class: areFields ? "row chips phone-only" : "row chips" },
    given.map(([key, [name, shown]]) => {
      const { [key]: _, cursor: __, before: ___, ...rest } = query;
      // Paging has fixed the start of the period.
      if (key === "since") delete rest.from;
      const without = link(`${path}?${new URLSearchParams(rest)}`, "×", {
        "aria-label": `Remove the ${name} filter`,
      });
      const kind = key in FIELD_CHIPS ? "tag phone-only" : "tag";
      return el("span", { class: kind }, `${name} ${shown(query[key])} `, without);
    }),
  );
}

/**
 * @param {string} title
 * @param {[from: string, to: string]} names of the filters
 * @param {Record<string, string>} query
 */
async function askTimes(title, [from, to], query) {
  const values = await ask(title, {
    text: "In your local time. Leave a field empty for no limit.",
    fields: [
      { label: "From", name: "from", type: "datetime-local", value: localText(query[from]) },
      { label: "Before", name: "to", type: "datetime-local", value: localText(query[to]) },
    ],
    confirm: "Filter",
  });
  if (values === null) return null;
  /** @param {string} text */
  const iso = (text) => text === "" ? "" : new Date(text).toISOString();
  return { [from]: iso(values.from), [to]: iso(values.to) };
}

/** @param {string | undefined} iso */
function localText(iso) {
  if (!iso) return "";
  const date = new Date(iso);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}
