/**
 * HiddenValues: what pages say to a key with the scope `observe`, which sees jobs without their values.
 * @module
 */
import { el, empty, link } from "./dom.js";

/** Stands above every page. */
export function hiddenValuesNote() {
  return el(
    "p",
    { class: "note hidden-values" },
    el("b", {}, "Values are hidden. "),
    "Payloads, results, errors' messages and logs need the scope read.",
  );
}

/**
 * Stands above every page too.
 * @param {string} text
 */
export function groupWarningNote(text) {
  return el("p", { class: "note hidden-values" }, el("b", {}, "Your groups overlap. "), text);
}

/**
 * Stands where a value would be.
 * @param {string} what such as "The result is"
 */
export function hiddenValue(what) {
  return el("p", { class: "muted" }, `${what} hidden. Seeing values needs the scope read.`);
}

/**
 * Stands in place of a page that the key can't use.
 * @param {string} needed such as "the scope read"
 */
export function closedPage(needed) {
  return empty("This page is closed to your key", `It needs ${needed}.`);
}

/**
 * Stands in place of a list whose address has a search, as a colleague's link may. Null: it doesn't.
 * @param {Pick<import("../app.js").Page, "path" | "query">} page
 */
export function closedSearch({ path, query: { search, where, cursor: _, before: __, ...rest } }) {
  if (!search && !where) return null;
  return empty(
    "Searching needs the scope read",
    link(`${path}?${new URLSearchParams(rest)}`, "Show the list without the search"),
  );
}
