/**
 * Keyboard: shortcuts of one or two keys. They can be switched off, and never act while somebody types.
 * @module
 */
import { modal } from "./parts/dialogs.js";
import { el, find, findAll, mustFind } from "./parts/dom.js";
import { reveal } from "./parts/phone_toggle.js";
import { goTo } from "./browse/go_to.js";

const OFF = "orrery.shortcuts-off";
/** @type {Record<string, string>} */
const GO = {
  o: "/",
  j: "/jobs",
  i: "/failures",
  s: "/schedules",
  h: "/handlers",
  r: "/workers",
  q: "/queues",
  f: "/flows",
  c: "/cluster",
  a: "/alerts",
  k: "/keys",
  d: "/calendars",
  w: "/webhooks",
};
/** @type {Record<string, string>} */
const CREATE = { j: "/new/job", s: "/new/schedule", f: "/new/flow", i: "/import" };
const HELP = [
  ["Ctrl+K", "Go to anything"],
  ["g o", "Overview"],
  ["g j", "Jobs"],
  ["g i", "Failures"],
  ["g s", "Schedules"],
  ["g h", "Handlers"],
  ["g r", "Workers"],
  ["g q", "Queues"],
  ["g f", "Flows"],
  ["g c", "Cluster"],
  ["g a", "Alerts"],
  ["g k", "API keys"],
  ["g d", "Calendars"],
  ["g w", "Webhooks"],
  ["c j", "New job"],
  ["c s", "New schedule"],
  ["c f", "New flow"],
  ["c i", "Import jobs"],
  ["Ctrl+Enter", "Submit the form"],
  ["/", "Search"],
  ["j k", "Next, previous row"],
  ["Enter", "Open the row"],
  ["e", "Preview the row's job"],
  ["x", "Select the row"],
  ["a", "Go to the actions for selected rows"],
  ["n p", "Next, previous page"],
  ["← →", "In JSON: previous, next fold"],
  ["↑ ↓", "In a timeline: previous, next row"],
  ["→ ←", "In a timeline: open, close a row"],
  ["+ - 0", "In a graph: zoom"],
  ["t", "Theme"],
  ["?", "This help"],
];

/**
 * Listens; `toggleTheme` is what `t` does.
 * @param {{toggleTheme: () => void}} commands
 */
export function listenToKeys({ toggleTheme }) {
  let before = "";
  document.addEventListener("keydown", (event) => {
    if (event.key === "k" && (event.ctrlKey || event.metaKey) && !find("dialog[open]")) {
      event.preventDefault();
      return goTo();
    }
    if (event.ctrlKey || event.metaKey || event.altKey || typing(event.target)) return;
    if (document.querySelector("dialog[open]") || localStorage.getItem(OFF) === "1") return;
    const { key } = event;
    const path = { g: GO, c: CREATE }[before]?.[key];
    if (path !== undefined) location.hash = path;
    else if (key === "/") focusSearch(event);
    else if (key === "?") showHelp();
    else if (key === "x") tickRow();
    else if (key === "e") togglePreview();
    else if (key === "a") find(".tick-bar button")?.focus();
    else if (key === "t") toggleTheme();
    else if (key === "j" || key === "k") moveRow(key === "j" ? 1 : -1);
    else if (key === "n" || key === "p") find(`[data-page="${key}"]`)?.click();
    else if (key === "Enter" && !isControl(event.target)) openRow();
    before = path === undefined ? key : "";
  });
}

/** The help, with the switch. */
export function showHelp() {
  /** @type {HTMLInputElement} */
  const off = el("input", {
    type: "checkbox",
    onchange: () => localStorage.setItem(OFF, off.checked ? "0" : "1"),
  });
  off.checked = localStorage.getItem(OFF) !== "1";
  modal(
    "Keyboard",
    el(
      "dl",
      {},
      HELP.map(([keys, what]) => [
        el("dt", {}, keys.split(" ").map((key) => [el("kbd", {}, key), " "])),
        el("dd", {}, what),
      ]),
    ),
    el("p", {}, el("label", {}, off, " Shortcuts are on")),
    el(
      "form",
      { method: "dialog", class: "row end" },
      el("button", { class: "button primary" }, "Close"),
    ),
  );
}

/** @param {EventTarget | null} target */
function typing(target) {
  return target instanceof Element &&
    target.closest("input:not([type=checkbox]), select, textarea") !== null;
}

/**
 * Whether Enter means something of its own there.
 * @param {EventTarget | null} target
 */
function isControl(target) {
  return target instanceof Element && target.closest("a, button, summary") !== null;
}

/** @param {Event} event */
function focusSearch(event) {
  const search = find("[data-search]");
  if (!(search instanceof HTMLInputElement)) return;
  event.preventDefault();
  reveal(search);
  search.focus();
  search.select();
}

/** The row that has the focus, or else the marked one. */
function currentRow() {
  return find("tr:has(+ .job-preview:focus-within)") ?? find("tbody tr:focus-within") ??
    find("tbody tr.at");
}

/** @param {number} step */
function moveRow(step) {
  const rows = findAll("tbody tr[data-href]");
  const current = currentRow();
  const at = current === null ? -1 : rows.indexOf(current);
  const next = rows[Math.min(rows.length - 1, Math.max(0, at + step))];
  if (next === undefined) return;
  find("tr.at")?.classList.remove("at");
  next.classList.add("at");
  // Enter is for the row now, not for the link that led here.
  mustFind("main").focus({ preventScroll: true });
  next.scrollIntoView({ block: "nearest" });
}

function tickRow() {
  const row = currentRow();
  if (row !== null) find(".tick input", row)?.click();
}

function togglePreview() {
  const row = currentRow();
  const toggle = row && find(".opener button", row);
  toggle?.focus();
  toggle?.click();
}

function openRow() {
  const row = currentRow();
  if (row?.dataset.href) location.hash = row.dataset.href;
}
