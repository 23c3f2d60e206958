/**
 * CalendarEvents: chooses the events of an .ics file whose dates a calendar gets. Holiday calendars often also list
 * working days, or the holidays of other regions.
 * @module
 */
import { post } from "../api.js";
import { forPage } from "../parts/advice.js";
import { firstChars } from "../parts/cut.js";
import { button, el, show } from "../parts/dom.js";
import { count, many } from "../parts/format.js";
import { fieldRow, folded, listField } from "./fields.js";
import { readFields } from "./form.js";

/** @import * as api from "../api_types.ts" */

/** @type {[name: keyof NonNullable<api.CalendarFile["include"]>, label: string][]} */
const FIELDS = [
  ["summary", "Title"],
  ["category", "Category"],
  ["location", "Location"],
  ["description", "Description"],
];
const TYPING_MS = 400;
const SHOWN_MAX = 500;

/**
 * The filter and the list of events; `dates` resolves with those of the chosen events, or rejects with the reason.
 * @param {{fileName: string, content: string}} file
 * @param {api.CalendarFileRead} first the answer of `POST /files/calendar` without a filter
 * @param {() => unknown} removed called when the user takes the file away
 */
export function eventChoice(file, first, removed) {
  const result = el("div", { class: "stack", "aria-live": "polite" }, preview(first));
  const fields = FIELDS.map(([name, label]) =>
    fieldRow(
      listField(`${label} contains`, `include.${name}`),
      listField(`${label} doesn't contain`, `exclude.${name}`),
    )
  );
  // A path without a binding: these are not part of the calendar.
  const filter = el(
    "div",
    { "data-path": "events" },
    folded(
      "Choose events",
      el("small", {}, "Whole words, separated by commas; * matches the rest of a word."),
      fields,
    ),
  );
  /** @param {Pick<api.CalendarFile, "preview">} more */
  const read = (more) =>
    post("/files/calendar", {
      ...file,
      .../** @type {Pick<api.CalendarFile, "include" | "exclude">} */ (readFields(filter)),
      ...more,
    });
  /** @type {number | undefined} */
  let timer;
  let reading = Promise.resolve();
  const update = async () => {
    const found = await read({ preview: true }).catch(({ message }) => ({ problem: message }));
    show(result, preview(found));
  };
  filter.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(() => reading = reading.then(update), TYPING_MS);
  });
  const remove = button("Remove", () => (node.remove(), removed()), {
    "aria-label": `Remove ${file.fileName}`,
  });
  const head = el("div", { class: "row" }, el("b", { class: "wrap" }, file.fileName), remove);
  const node = el("div", { class: "form" }, head, result, filter);
  return {
    node,
    dates: async () => (await reading.then(() => read({}))).dates,
  };
}

/** @param {Partial<api.CalendarFileRead>} read */
function preview({ dates = [], events = [], problem = "" }) {
  const chosen = events.filter((event) => event.chosen).length;
  /** @param {typeof events[number]} event */
  const line = ({ start, summary, categories, location, description, chosen }) =>
    el(
      "li",
      { title: description },
      el(chosen ? "span" : "s", {}, `${start} ${summary} `),
      el(
        "small",
        { class: "muted" },
        [...categories, location, firstChars(description, 80)].filter(Boolean).join(" · "),
      ),
    );
  return [
    problem === ""
      ? el(
        "p",
        { class: "note" },
        `Saving adds ${many(dates.length, "date")} from ${count(chosen)} of ${
          many(events.length, "event")
        }.`,
      )
      : el("p", { class: "note bad" }, `The file: ${forPage(problem)}`),
    events.length > 0 &&
    el(
      "ul",
      { class: "events", tabindex: "0", "aria-label": "Events" },
      events.slice(0, SHOWN_MAX).map(line),
    ),
    events.length > SHOWN_MAX && el("small", {}, `The first ${SHOWN_MAX} are listed.`),
  ];
}
