/**
 * Calendars: dates on which schedules don't fire.
 * @module
 */
import { ApiError, call, get, part, post } from "../api.js";
import { eventChoice } from "../forms/calendar_events.js";
import { listField } from "../forms/fields.js";
import { contentOf, fileField } from "../forms/file_field.js";
import { bind, formDialog, showRefusal } from "../forms/form.js";
import { nameField } from "../forms/name_field.js";
import { ask } from "../parts/dialogs.js";
import {
  act,
  button,
  card,
  crumb,
  el,
  empty,
  facts,
  link,
  loading,
  mustFind,
  refresh,
  show,
  showFailure,
  table,
  toast,
} from "../parts/dom.js";
import { count, many } from "../parts/format.js";
import { findSchedules } from "./schedules.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 5_000;
const needs = "write cluster";
const SOURCES = { api: "Dashboard or API", file: "Configuration file" };
const DAY = new Intl.DateTimeFormat("en-GB", {
  weekday: "short",
  day: "numeric",
  month: "short",
  timeZone: "UTC",
});

/** @param {import("../app.js").Page} page */
export function calendarsPage(page) {
  const list = el("div", {}, loading());
  const create = async () => {
    const made = await editCalendar(null);
    if (made !== null) location.hash = `/calendars/${part(made.name)}`;
  };
  show(
    page.view,
    page.head("Calendars", button("New calendar…", create, { kind: "primary", needs })),
    list,
  );
  const columns = [{ label: "Calendar", kind: "lead" }, { label: "Dates" }, {
    label: "Source",
    kind: "full",
  }];
  /** @param {api.Calendars["calendars"][number]} calendar */
  const row = ({ name, dates, source }) => {
    const href = `/calendars/${part(name)}`;
    return { href, cells: [link(href, name), count(dates), SOURCES[source]] };
  };
  const load = async () => {
    try {
      const { calendars } = await get("/calendars", {}, page.signal);
      refresh(
        list,
        calendars.length === 0
          ? empty(
            "No calendars yet",
            "A calendar lists dates, such as holidays, that schedules skip.",
          )
          : table("Calendars", columns, calendars.map(row)),
      );
    } catch (error) {
      showFailure(list, error, load);
    }
  };
  page.every(EVERY_MS, load);
}

/** @param {import("../app.js").Page} page */
export function calendarPage(page) {
  const [name] = page.params;
  const load = async () => {
    try {
      const calendar = await get(`/calendar/${part(name)}`, {}, page.signal);
      const users = await findSchedules({ query: { calendar: name }, signal: page.signal });
      const { source, dates } = calendar;
      const head = page.head(
        name,
        source === "api" && [
          button("Edit…", () => editCalendar(calendar).then((made) => made && load()), { needs }),
          button("Delete…", () => remove(name), { kind: "danger", needs }),
        ],
      );
      head.prepend(crumb("/calendars", "Calendars"));
      /** @param {string} date */
      const day = (date) => el("div", {}, DAY.format(new Date(date)));
      const years = Map.groupBy(dates, (date) => String(date).slice(0, 4));
      const aside = el("span", {}, SOURCES[source]);
      refresh(
        page.view,
        head,
        el(
          "div",
          { class: "stack" },
          schedulesCard(name, users),
          card(
            many(dates.length, "date"),
            { aside },
            facts([...years].map(([year, days]) => [year, days.map(day)])),
          ),
        ),
      );
    } catch (error) {
      if (!page.signal.aborted) showFailure(page.view, error, load);
    }
  };
  show(page.view, page.head(name), loading());
  page.every(EVERY_MS, load);
}

/**
 * @param {string} name of a calendar
 * @param {api.SchedulePage} users
 */
function schedulesCard(name, { schedules, cursor }) {
  const links = schedules.map(({ id }, at) => [at > 0 && ", ", link(`/schedules/${part(id)}`, id)]);
  const aside = cursor !== null && link(`/schedules?calendar=${part(name)}`, "Find all");
  const none = cursor === null && el("span", { class: "muted" }, "None");
  return card(
    "Schedules that exclude it",
    { aside },
    el("p", { class: "wrap" }, links.length > 0 ? links : none),
  );
}

/**
 * Null: a new one.
 * @param {api.Calendar | null} calendar
 */
function editCalendar(calendar) {
  const dates = listField("Dates", "dates", {
    rows: 4,
    class: "mono",
    hint: "Such as 2027-12-25, separated by commas or line breaks.",
  });
  const text = mustFind("textarea", dates);
  /** @type {Set<ReturnType<typeof eventChoice>>} one for each .ics file */
  const files = new Set();
  const filesPlace = bind(el("div", { class: "form" }), "files", {
    read: () => files.size || undefined,
    write: () => {},
  });
  /** @param {api.CalendarFileRead} read */
  const addDates = ({ dates, problem }) => {
    if (problem !== undefined) {
      throw new ApiError(400, { errors: [{ path: "content", message: problem }] });
    }
    text.value = [text.value.trim(), ...dates].filter(Boolean).join(", ");
    toast(`Added ${many(dates.length, "date")}`);
  };
  /** @param {File} file */
  const add = async (file) => {
    const { form } = text;
    if (form === null) return;
    form.ariaBusy = "true";
    try {
      const sent = { fileName: file.name, content: await contentOf(file) };
      const read = await post("/files/calendar", { ...sent, preview: true });
      if (read.events?.length) {
        const events = eventChoice(sent, read, () => files.delete(events));
        files.add(events);
        filesPlace.append(events.node);
      } else addDates(read);
    } catch (error) {
      showRefusal(form, error);
    }
    form.ariaBusy = null;
  };
  return formDialog(calendar === null ? "New calendar" : `Edit ${calendar.name}`, {
    fields: [
      calendar === null && nameField("name", { required: true }),
      dates,
      fileField("Add from a file", { hint: ".ics, .csv, .json or .txt", chosen: add }),
      filesPlace,
    ],
    value: calendar ?? {},
    current: calendar ? () => get(`/calendar/${part(calendar.name)}`) : undefined,
    confirm: "Save",
    /** @param {api.CalendarRequest & {name?: string}} values */
    async submit({ name, dates = [] }) {
      const others = calendar === null ? (await get("/calendars")).calendars : [];
      if (others.some((one) => one.name === name)) {
        throw new Error(`The calendar ${name} already exists.`);
      }
      const all = dates.concat(...await Promise.all([...files].map((file) => file.dates())));
      return await call("PUT", `/calendar/${part(name ?? "")}`, { body: { dates: all } });
    },
  });
}

/** @param {string} name */
async function remove(name) {
  const agreed = await ask(`Delete ${name}?`, {
    text: "A calendar can be deleted only while no schedule uses it.",
    confirm: "Delete the calendar",
    kind: "danger",
  });
  if (agreed === null) return;
  await act(
    () => call("DELETE", `/calendar/${part(name)}`),
    "Deleted",
    () => location.hash = "/calendars",
  );
}
