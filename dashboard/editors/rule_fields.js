/**
 * RuleFields: how a schedule repeats. Days and a time of day write a cron text, which stays in sight.
 * @module
 */
import { ApiError } from "../api.js";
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
const SIMPLE = /^([0-5]?\d) ([01]?\d|2[0-3]) (\*|[1-9]\d?) \* (\S+)$/;
const USUAL = { time: "02:00", weekdays: DAYS.slice(0, 5), day: 1 };

/** @typedef {Pick<api.ScheduleTiming, "cron" | "dialect" | "every" | "rrule">} Rule */

/** @param {Rule} rule */
export function hasRule({ cron, every, rrule }) {
  return (cron ?? every ?? rrule) !== undefined;
}

/**
 * A schedule's rule in the terms of the form. One that has no such terms still lends its time of day.
 * @param {Rule} rule
 */
function choiceOf(rule) {
  const { cron = "", dialect, every, rrule } = rule;
  const at = { ...USUAL, time: timeOf(rule) ?? USUAL.time };
  if (every != null || rrule != null) return { ...at, mode: every == null ? "rrule" : "every" };
  const [found, , , day, weekday = ""] = SIMPLE.exec(cron) ?? [];
  if (!found || dialect || (day !== "*" && weekday !== "*")) return { ...at, mode: "cron" };
  if (day !== "*") return { ...at, mode: "monthly", day: Number(day) };
  if (weekday === "*") return { ...at, mode: "daily" };
  const weekdays = weekdaysOf(weekday);
  return weekdays ? { ...at, mode: "weekly", weekdays } : { ...at, mode: "cron" };
}

/**
 * The rule's time of day, or the first of several that it lists.
 * @param {Rule} rule
 */
function timeOf({ cron = "", dialect, rrule }) {
  const fields = cron.trim().split(/\s+/);
  const hasSeconds = fields.length > 5 && dialect !== "eventbridge";
  const [minute = "0", hour] = rrule == null
    ? fields.slice(Number(hasSeconds)).map((field) => /^\d+/.exec(field)?.[0])
    : [/BYMINUTE=(\d+)/i.exec(rrule)?.[1], /BYHOUR=(\d+)/i.exec(rrule)?.[1]];
  return hour && `${hour.padStart(2, "0")}:${minute.padStart(2, "0")}`;
}

/**
 * The days of a crontab's field that has only days and rising ranges, as numbers or names.
 * @param {string} field
 */
function weekdaysOf(field) {
  /** @param {string} day */
  const numberOf = (day) =>
    /^[0-7]$/.test(day)
      ? Number(day)
      : (DAYS.findIndex((name) => name.toLowerCase() === day) + 1 || NaN) % 7;
  const ranges = field.toLowerCase().split(",").map((range) => range.split("-").map(numberOf));
  if (!ranges.every(([from, to = from]) => from <= to)) return undefined;
  /** @param {number} day */
  const has = (day) => ranges.some(([from, to = from]) => from <= day && day <= to);
  return DAYS.filter((_, at) => has(at + 1) || has((at + 1) % 7));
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

/** The fields, what shows those that a request needs, and what refuses a request without a rule. */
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
  const written = fieldRow(cron, dialect, every, rrule);
  // A written rule sets the time and the days, so that another choice under Repeats begins with them.
  written.addEventListener("input", () => {
    if (!every.hidden) return;
    const kept = time.hidden && { mode: mustFind("select", mode).value };
    writeFields(choice, { ...choiceOf(readFields(written)), ...kept });
    reveal();
  });
  /** @param {Rule} body */
  const assertRule = (body) => {
    if (hasRule(body) || choice.closest("[hidden]")) return;
    const typed = { ...readFields(choice), ...body };
    const paths = shown[typed.mode].map(({ dataset }) => dataset.path ?? "");
    const name = paths.find((path) => typed[path] === undefined) ?? "";
    const path = name in USUAL ? `choice.${name}` : name;
    const message = name === "weekdays" ? "choose at least one" : "is required";
    throw new ApiError(400, { errors: [{ path, message }] });
  };
  return { nodes: [choice, written], arrange, assertRule };
}
