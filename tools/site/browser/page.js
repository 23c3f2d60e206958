/**
 * Page: the script of every page. It opens the menu on a phone, and runs the dialog of the search.
 * @module
 */
import { addCopyButtons, drawDiagrams } from "./blocks.js";
import { element, loadScript, UP } from "./document.js";
import { excerptOf } from "./excerpt.ts";
import { Search } from "./search.ts";

/** @typedef {import("./search.ts").Result} Result */

const OWN_MAX = 20;
const ELSEWHERE_MAX = 3;

/** @param {string} selector */
const one = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const dialog = /** @type {HTMLDialogElement} */ (one("dialog"));
const input = /** @type {HTMLInputElement} */ (one("dialog input"));
const manual = /** @type {HTMLSelectElement} */ (one("dialog select"));
const status = one("dialog [role=status]");
const results = one("dialog .results");

/** @type {Promise<Search> | undefined} */
let loading;

/** The texts are loaded when somebody first searches. */
function load() {
  return loading ??= loadScript("search-data.js").then(
    () => new Search(Reflect.get(globalThis, "searchData")),
    (error) => {
      loading = undefined;
      status.textContent = `${error.message} Type again to retry.`;
      throw error;
    },
  );
}

/**
 * @param {Result} result
 * @param {ReadonlySet<string>} terms
 */
function resultItem({ page, passages }, terms) {
  /** @param {string} text */
  const marked = (text) =>
    excerptOf(text, terms).map((piece, at) => at % 2 ? element("mark", {}, piece) : piece);
  const links = passages.map(({ anchor, heading, name, text, code }, at) => {
    const href = `${UP}${page.address}${anchor && `#${anchor}`}`;
    const place = [at === 0 ? page.title : "", heading, name].filter(Boolean).join(" › ");
    if (at > 0) return element("a", { href, className: "more" }, ...marked(place || page.title));
    return element(
      "a",
      { href },
      element("small", {}, page.manual),
      element("strong", {}, ...marked(place)),
      element("span", {}, ...marked(text || code)),
    );
  });
  return element("li", {}, ...links);
}

async function showResults() {
  const { own, elsewhere, isBetterElsewhere, terms } = (await load()).find(
    input.value,
    manual.value,
  );
  /** @type {(heading: string, list: readonly Result[]) => HTMLElement[]} */
  const part = (heading, list) =>
    list.length === 0 ? [] : [
      element("h2", {}, heading),
      element("ol", { ariaLabel: heading }, ...list.map((result) => resultItem(result, terms))),
    ];
  const parts = [
    part("For this manual", own.slice(0, OWN_MAX)),
    part("In other manuals", elsewhere.slice(0, ELSEWHERE_MAX)),
  ];
  results.replaceChildren(...(isBetterElsewhere ? parts.reverse() : parts).flat());
  results.scrollTop = 0;
  const isInVain = own.length === 0 && input.value.trim() !== "";
  status.textContent = isInVain ? "No page of this manual has these words." : "";
}

function openSearch() {
  dialog.showModal();
  input.select();
  load();
}

one(".open-search").onclick = openSearch;
one("dialog button").onclick = () => dialog.close();
input.oninput = manual.onchange = showResults;
// A link to a part of this page loads no other.
results.onclick = ({ target }) => {
  if (target instanceof Element && target.closest("a")) dialog.close();
};
one("dialog form").onsubmit = (event) => event.preventDefault();
dialog.onkeydown = async (event) => {
  // An input method uses Enter and the arrows to choose a word.
  if (event.target === manual || event.isComposing) return;
  if (event.key === "Enter" && event.target === input) {
    await showResults();
    results.querySelector("a")?.click();
  } else if (event.key === "ArrowDown" || event.key === "ArrowUp") {
    event.preventDefault();
    const stops = [input, ...results.querySelectorAll("a")];
    const at = stops.findIndex((stop) => stop === document.activeElement);
    stops[at + (event.key === "ArrowDown" ? 1 : -1)]?.focus();
  }
};
document.onkeydown = (event) => {
  const isAsked = event.key === "/" || (event.key === "k" && (event.ctrlKey || event.metaKey));
  if (!isAsked || dialog.open) return;
  event.preventDefault();
  openSearch();
};

const menu = one(".open-menu");
menu.onclick = () => {
  menu.ariaExpanded = String(document.body.classList.toggle("menu"));
  scrollTo(0, 0);
};

const sidebar = one(".sidebar");
const current = sidebar.querySelector("[aria-current]");
if (current instanceof HTMLElement) sidebar.scrollTop = current.offsetTop - innerHeight / 2;
addCopyButtons();
drawDiagrams();
for (const heading of document.querySelectorAll("main :is(h2, h3, h4)")) {
  const properties = { href: `#${heading.id}`, className: "anchor", ariaLabel: "Link to here" };
  heading.append(element("a", properties));
}
