/**
 * RuleFields: how a schedule repeats. Days and a time of day write a cron text, which stays in sight.
 * @module
 */
import {
  choicesField,
  durationField,
  fieldRow,
  numberField,
  selectField,
  textField,
} from "../forms/fields.js";
import { readFields, writeFields } from "../forms/form.js";
import { el, mustFind } from "../parts/dom.js";
import { span } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

const MODES = [
  ["daily", "Every day"],
  ["weekly", "On days of the week"],
  ["monthly", "Every month"],
  ["every", "At an interval"],
  ["cron", "By a cron expression"],
  ["rrule", "By an RRULE"],
];
const DIALECTS = [["", "crontab"], ["quartz", "Quartz"], ["eventbridge", "EventBridge"]];
const DAYS = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
const SIMPLE = /^([0-5]?\d) ([01]?\d|2[0-3]) (\*|[1-9]\d?) \* (\*|1-5|[0-7](?:,[0-7])*)$/;
const USUAL = { time: "02:00", weekdays: DAYS.slice(0, 5), day: 1 };

/** @typedef {Pick<api.ScheduleTiming, "cron" | "dialect" | "every" | "rrule">} Rule */

/**
 * A schedule's rule in the terms of the form.
 * @param {Rule} rule
 */
function choiceOf({ cron = "", dialect, every, rrule }) {
  if (every != null || rrule != null) {
    return { ...USUAL, mode: every == null ? "rrule" : "every" };
  }
  const [found, minute = "", hour = "", day, weekday = ""] = SIMPLE.exec(cron) ?? [];
  if (!found || dialect || (day !== "*" && weekday !== "*")) {
    return { ...USUAL, mode: "cron" };
  }
  const at = { ...USUAL, time: `${hour.padStart(2, "0")}:${minute.padStart(2, "0")}` };
  if (day !== "*") return { ...at, mode: "monthly", day: Number(day) };
  if (weekday === "*") return { ...at, mode: "daily" };
  const numbers = weekday.replace("1-5", "1,2,3,4,5").replaceAll("0", "7");
  return { ...at, mode: "weekly", weekdays: DAYS.filter((_, n) => numbers.includes(`${n + 1}`)) };
}

/**
 * Empty while something is missing.
 * @param {{mode: string, time?: string, day?: number, weekdays?: string[]}} choice
 */
function cronOf({ mode, time, day, weekdays }) {
  const [hour, minute] = time?.split(":").map(Number) ?? [];
  const numbers = weekdays?.map((name) => (DAYS.indexOf(name) + 1) % 7).join();
  const parts = [
    minute,
    hour,
    mode === "monthly" ? day : "*",
    "*",
    mode === "weekly" ? numbers : "*",
  ];
  return parts.includes(undefined) ? "" : parts.join(" ");
}

/**
 * A schedule's rule in words, if it is a simple one; else as it was written.
 * @param {api.Schedule} schedule
 */
export function ruleText(schedule) {
  const { mode, time, day, weekdays } = choiceOf(schedule);
  if (schedule.every !== undefined) return `Every ${span(schedule.every)}`;
  const days = {
    daily: "Every day",
    weekly: weekdays.join(", ").replace(USUAL.weekdays.join(", "), "Mon to Fri"),
    monthly: `Day ${day} of the month`,
  }[mode];
  const written = schedule.cron ?? schedule.rrule;
  return days ? el("span", { title: written }, `${days} at ${time}`) : el("code", {}, written);
}

/** The fields, and what shows those that a request needs. */
export function ruleFields() {
  const time = textField("At", "time", { type: "time" });
  const day = numberField("Day of the month", "day", { hint: "Shorter months are skipped." });
  const weekdays = choicesField("Days", "weekdays", { choices: DAYS });
  const mode = selectField("Repeats", "mode", { choices: MODES });
  // A path without a binding: these are not part of the request.
  const choice = el(
    "div",
    { class: "form", "data-path": "choice" },
    fieldRow(mode, day, time),
    weekdays,
  );
  const cron = textField("Cron expression", "cron", {
    class: "mono",
    hint: "Minute, hour, day, month, weekday.",
    format: (text) => String(text).replaceAll("\n", "; "),
  });
  const cronInput = mustFind("input", cron);
  const dialect = selectField("Dialect", "dialect", { choices: DIALECTS });
  const every = durationField("Interval", "every", { hint: "Such as 30s, 15m or 6h." });
  const rrule = textField("RRULE", "rrule", {
    rows: 2,
    class: "mono",
    hint: "Such as FREQ=MONTHLY;BYDAY=-1FR;BYHOUR=9.",
  });
  /** @type {Record<string, HTMLElement[]>} */
  const shown = {
    daily: [time, cron],
    weekly: [time, weekdays, cron],
    monthly: [time, day, cron],
    cron: [cron, dialect],
    every: [every],
    rrule: [rrule],
  };
  const reveal = () => {
    const wanted = shown[mustFind("select", mode).value];
    for (const field of Object.values(shown).flat()) field.hidden = !wanted.includes(field);
  };
  /** @param {Rule} body */
  const arrange = (body) => (writeFields(choice, choiceOf(body)), reveal());
  choice.addEventListener("input", () => {
    reveal();
    if (!time.hidden) cronInput.value = cronOf(readFields(choice));
  });
  cron.addEventListener("input", () => time.hidden || arrange({ cron: cronInput.value }));
  return { nodes: [choice, fieldRow(cron, dialect, every, rrule)], arrange };
}
