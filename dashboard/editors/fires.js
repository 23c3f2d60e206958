/**
 * Fires: a schedule's coming times, and the later ones that a clock change or an excluded date touches.
 *
 * Intuition: the node computes all times. A rule that fires often has too many until the next clock change or holiday,
 * so the page also asks for the times from each of those on.
 * @module
 */
import { ApiError, call, get, part } from "../api.js";
import { forPage } from "../parts/advice.js";
import { card, el, empty, link, show } from "../parts/dom.js";
import { moment } from "../parts/format.js";
import { offsetIn } from "../parts/zones.js";
import { hasRule } from "./rule_fields.js";

/** @import * as api from "../api_types.ts" */

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** A clock change comes again within 53 weeks. */
const AHEAD_MS = 372 * DAY_MS;
/** Times of one request: more than a year of a daily rule. */
const COUNT = 400;
const SHOWN = 6;
const DATE = new Intl.DateTimeFormat("en-GB", {
  weekday: "short",
  day: "numeric",
  month: "short",
  year: "numeric",
  timeZone: "UTC",
});
/**
 * The labels of the fields that need an alert rule.
 * @type {Record<string, string>}
 */
const ALERT_FIELDS = {
  succeedBy: "Must have succeeded by",
  alertAfterFailures: "Alert after failures in a row",
};
/**
 * What a note means for a time that is skipped, and for one that fires.
 * @type {Record<string, string[]>}
 */
const NOTES = {
  "dst-gap": [
    "Skipped: daylight saving skips this time",
    "Daylight saving starts: runs after the change",
  ],
  "dst-overlap": [
    "Daylight saving ends: this repeat is skipped",
    "Daylight saving ends: runs at the repeated time",
  ],
  excluded: ["Skipped: an excluded date"],
  moved: ["Moved to a workday", "Moved here from an excluded date"],
};

/**
 * Times as the API tells them, by the schedule's clock.
 * @param {api.ScheduleNext["next"]} times
 */
export function firesList(times) {
  if (times.length === 0) return empty("No upcoming runs");
  /** @param {typeof times[number]} time */
  const line = ({ at, local, fires, note }) =>
    el(
      "li",
      { class: fires ? "" : "off" },
      el("span", {}, DATE.format(new Date(`${local}Z`))),
      el("b", {}, local.slice(11, 19).replace(/:00$/, "")),
      moment(at),
      note && el("small", { class: "caution" }, NOTES[note]?.[Number(fires)] ?? note),
    );
  return el("ol", { class: "fires" }, times.map(line));
}

/**
 * A warning of the API about a schedule.
 * @param {string} text
 */
export function warningNote(text) {
  const [, name = "", problem] = /^(\w+): (.*)/.exec(text) ?? [];
  if (!Object.hasOwn(ALERT_FIELDS, name)) return el("p", { class: "note" }, forPage(text));
  const said = `${ALERT_FIELDS[name]}: ${problem}. `;
  return el("p", { class: "note" }, said, link("/alerts", "Open Alerts"));
}

/**
 * The card beside the form. `id`: of the schedule that is edited.
 * @param {string | undefined} id
 */
export function firesPreview(id) {
  const zone = el("span", {});
  const list = el("div", { class: "stack" });
  let asked = "";
  /** @param {api.ScheduleRequest} schedule */
  const update = async ({ job: _, flow: __, ...timing }) => {
    const body = { ...timing, id };
    if (asked === JSON.stringify(body)) return;
    const mine = asked = JSON.stringify(body);
    /** @param {string | null} after */
    const ask = (after) =>
      call("POST", "/schedule/preview", { body, query: { count: COUNT, after } });
    try {
      if (!hasRule(timing)) throw new Error("Say when it repeats.");
      const { next, warnings = [] } = await ask(null);
      const later = await touched(next, timing, ask);
      if (mine !== asked) return;
      show(zone, timing.timezone ?? "UTC");
      show(
        list,
        warnings.map(warningNote),
        firesList(next.slice(0, SHOWN)),
        later.length > 0 && [el("h2", {}, "Clock changes and excluded dates"), firesList(later)],
      );
    } catch (error) {
      if (mine !== asked) return;
      asked = "";
      const fields = error instanceof ApiError ? error.fields : [];
      const why = fields.map(({ path, message }) => `${path}: ${message}`).join("; ");
      show(zone);
      show(list, empty("No times yet", forPage(why || error.message)));
    }
  };
  return { node: card("Next runs", { aside: zone }, list), update };
}

/**
 * The times with a note within a year, after those that are shown anyway: one of each kind a day.
 * @param {api.ScheduleNext["next"]} next
 * @param {api.ScheduleTiming} timing
 * @param {(after: string) => Promise<api.SchedulePreviewed>} ask
 */
async function touched(next, timing, ask) {
  const untilMs = Date.now() + AHEAD_MS;
  const isCut = next.length === COUNT && timing.count === undefined;
  const knownMs = isCut ? Date.parse(next[COUNT - 1].at) : Infinity;
  const starts = knownMs < untilMs ? await momentsOfNote(timing, knownMs) : [];
  const more = await Promise.all(starts.map((ms) => ask(new Date(ms - 1).toISOString())));
  const times = [...next.slice(SHOWN), ...more.flatMap((answer) => answer.next)]
    .filter(({ at, note }) => note !== undefined && Date.parse(at) < untilMs)
    .sort((a, b) => a.at.localeCompare(b.at));
  const days = Map.groupBy(times, ({ local, note, fires }) => local.slice(0, 10) + note + fires);
  let dates = 0;
  return [...days.values()].map(([first]) => first)
    .filter(({ note }) => note?.startsWith("dst") || dates++ < SHOWN);
}

/**
 * When the zone's clocks change in the year after `fromMs`, and when the next excluded dates begin; ms.
 * @param {api.ScheduleTiming} timing
 * @param {number} fromMs
 */
async function momentsOfNote({ timezone: timeZone = "UTC", exclude }, fromMs) {
  const offset = offsetIn(timeZone);
  const changes = [];
  for (let ms = fromMs - fromMs % HOUR_MS; ms < fromMs + AHEAD_MS; ms += DAY_MS) {
    if (offset(ms) === offset(ms + DAY_MS)) continue;
    while (offset(ms) === offset(ms + HOUR_MS)) ms += HOUR_MS;
    changes.push(ms);
  }
  const calendars = await Promise.all(
    (exclude?.calendars ?? []).map((name) => get(`/calendar/${part(name)}`)),
  );
  const days = [exclude, ...calendars].flatMap((one) => one?.dates ?? []).sort()
    .map((date) => Date.parse(date.slice(0, 10)))
    .filter((ms) => ms > fromMs - DAY_MS && ms < fromMs + AHEAD_MS);
  return [...changes, ...days.slice(0, 3).map((ms) => Math.max(fromMs, ms - offset(ms)))];
}
