/**
 * Fugit: rules and durations as sidekiq-cron and sidekiq-scheduler read them, with the Ruby library Fugit.
 *
 * Of its rules in words, only the common ones are known; others are refused, never guessed.
 * @module
 */
import { Unsupported } from "../entry.ts";
import { libraryCron } from "../fields.ts";

const ZONE = / (?:(?:in|on) )?([A-Z][A-Za-z]+(?:\/[A-Z][\w+-]*)+|UTC|GMT|[+-]\d\d:\d\d)$/;
const HOURS = "midnight one two three four five six seven eight nine ten eleven noon".split(" ");
const DAYS = "sunday monday tuesday wednesday thursday friday saturday".split(" ");
const UNIT_SECONDS: Readonly<Record<string, number>> = {
  ...{ s: 1, m: 60, h: 3_600, d: 86_400, w: 604_800 },
};
const SPAN = /(\d+(?:\.\d+)?) ?((?:second|sec|minute|min|hour|day|week)s?|[smhdw]) ?/gy;

/** A rule as Orrery's cron text, and the zone at its end. Throws {@link Unsupported}. */
export function fugitCron(text: string): { readonly cron: string; readonly zone?: string } {
  const whole = text.trim().replace(/\s+/g, " ");
  const zone = ZONE.exec(whole)?.[1];
  const rule = whole.replace(ZONE, "");
  const cron = /^[a-z]/i.test(rule) ? inWords(rule.toLowerCase()) : inFields(rule);
  if (cron === undefined) throw new Unsupported(`"${rule}" is not understood: write it as cron`);
  return { cron, ...(zone !== undefined && { zone }) };
}

function inFields(rule: string): string {
  return libraryCron(
    rule.replace("@midnight", "@daily").replace("@noon", "0 12 * * *")
      .replace(/#(-1|last|l)\b/gi, "L").replace(/\blast\b/i, "L").replace(/(^| )\//g, "$1*/")
      .replace(/\*\/1\b/g, "*").replace(
        / -(\d+)(?= \S+ \S+$)/,
        (_, days) => days === "1" ? " L" : ` L-${days - 1}`,
      ),
  );
}

function inWords(rule: string): string | undefined {
  const [, count = "1", unit] = /^every (?:(\d+) )?(second|minute|hour)s?$/.exec(rule) ?? [];
  if (unit !== undefined) {
    if (Number(count) >= (unit === "hour" ? 24 : 60)) return undefined;
    const step = count === "1" ? "*" : `*/${count}`;
    return { second: `${step} * * * * *`, minute: `${step} * * * *` }[unit] ?? `0 ${step} * * *`;
  }
  const [, days = "", time = "midnight"] = /^every (.+?)(?: at (.+))?$/.exec(rule) ?? [];
  const [weekdays, clock] = [weekdaysOf(days), clockOf(time)];
  return weekdays && clock && `${clock} * * ${weekdays}`;
}

function weekdaysOf(text: string): string | undefined {
  if (text === "day") return "*";
  if (text === "weekday") return "1-5";
  const days = text.split(/,? and |, ?/)
    .map((word) => DAYS.findIndex((day) => word === day || word === day.slice(0, 3)));
  return days.includes(-1) ? undefined : days.join(",");
}

/** The fields of minute and hour. Releases of Fugit disagree about 12 am and 12 pm. */
function clockOf(text: string): string | undefined {
  if (HOURS.includes(text)) return `0 ${HOURS.indexOf(text)}`;
  const [, hour, minute = "0", half] = /^(\d\d?)(?::(\d\d))? ?([ap]m)?$/.exec(text) ?? [];
  if (hour === undefined || (half !== undefined && Number(hour) >= 12)) return undefined;
  return `${Number(minute)} ${Number(hour) + (half === "pm" ? 12 : 0)}`;
}

/** A duration such as `1h30m` or `5 minutes` in ms; a bare number is seconds. Throws {@link Unsupported}. */
export function fugitMs(text: string): number {
  let seconds = 0;
  const rest = text.trim().replace(/^\d+(\.\d+)?$/, "$&s").replace(SPAN, (_, count, unit) => {
    seconds += Number(count) * UNIT_SECONDS[unit[0]]!;
    return "";
  });
  if (rest === "" && seconds > 0) return Math.round(seconds * 1_000);
  throw new Unsupported(`"${text}" is no duration of s, m, h, d and w, such as 1h30m`);
}
