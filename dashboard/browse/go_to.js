/**
 * GoTo: one box that leads to any page, saved view, handler, queue or schedule by a part of its name, and to a job or
 * flow by its id.
 * @module
 */
import { get, part } from "../api.js";
import { handlerPath } from "../pages/handlers.js";
import { modal } from "../parts/dialogs.js";
import { el, findAll, link, show } from "../parts/dom.js";
import { areValuesHidden } from "../settings.js";
import { savedViews } from "./saved_views.js";

/** @typedef {{kind: string, name: string, path: string}} Place */

const SHOWN_MAX = 12;
const SCHEDULES_MAX = 200;

/** Opens the box. */
export function goTo() {
  const pages = [...document.querySelectorAll("[data-section]")].filter((one) =>
    one.checkVisibility()
  );
  /** @type {Place[]} */
  const places = [
    ...savedViews().map((view) => ({ kind: "view", ...view })),
    ...pages.map((one) => ({
      kind: "page",
      name: one.childNodes[1].textContent ?? "",
      path: one.getAttribute("data-section") ?? "",
    })),
  ];
  const list = el("div", { class: "places", onclick: () => dialog.close() });
  const draw = () =>
    show(
      list,
      matches(places, input.value.trim()).map(({ kind, name, path }) =>
        link(path, [el("span", {}, name), " ", el("small", {}, kind)])
      ),
    );
  /** @type {HTMLInputElement} */
  const input = el("input", {
    "aria-label": "Name or id",
    placeholder: "A handler, queue, schedule, page or id",
    autocomplete: "off",
    oninput: draw,
  });
  const dialog = modal("Go to", input, list);
  dialog.classList.add("go-to");
  dialog.addEventListener("keydown", (event) => {
    const stops = [input, ...findAll("a", list)];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const at = stops.findIndex((one) => one === event.target);
    if (step !== undefined) stops.at((at + step) % stops.length)?.focus();
    else if (event.key === "Enter" && event.target === input) stops[1]?.click();
    else return;
    event.preventDefault();
    event.stopPropagation();
  });
  draw();
  namedPlaces().then((more) => {
    places.push(...more);
    if (document.activeElement === input) draw();
  });
}

/**
 * Those that begin with `text` come first; last, what it may be beside a name.
 * @param {Place[]} places
 * @param {string} text
 */
function matches(places, text) {
  /** @param {Place} place */
  const at = ({ name }) => name.toLowerCase().indexOf(text.toLowerCase());
  const found = places.filter((place) => at(place) >= 0).sort((a, b) => at(a) - at(b));
  const others = text === "" ? [] : [
    { kind: "job with this id", name: text, path: `/jobs/${part(text)}` },
    { kind: "flow with this id", name: text, path: `/flows/${part(text)}` },
    ...areValuesHidden()
      ? []
      : [{ kind: "search in jobs", name: text, path: `/jobs?search=${part(text)}` }, {
        kind: "search in schedules",
        name: text,
        path: `/schedules?search=${part(text)}`,
      }],
  ];
  return [...found.slice(0, SHOWN_MAX - others.length), ...others];
}

/** @returns {Promise<Place[]>} without those that the node does not tell */
async function namedPlaces() {
  const [handlers, queues, schedules] = await Promise.all([
    get("/handlers").then((found) => found.handlers, () => []),
    get("/queues").then((found) => found.queues, () => []),
    get("/schedules", { limit: SCHEDULES_MAX }).then((found) => found.schedules, () => []),
  ]);
  return [
    ...handlers.map(({ name }) => ({ kind: "handler", name, path: handlerPath(name) })),
    ...queues.map(({ name }) => ({ kind: "queue", name, path: `/?queue=${part(name)}` })),
    ...schedules.map(({ id }) => ({ kind: "schedule", name: id, path: `/schedules/${part(id)}` })),
  ];
}
