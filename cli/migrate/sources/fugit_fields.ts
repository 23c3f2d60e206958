/**
 * FugitFields: the fields of a cron rule of Fugit, rewritten so that Orrery fires at the same times.
 *
 * An item that both read alike stays as it was written. Others become lists: ranges that wrap around (`22-2`,
 * `fri-mon`), the hour 24, days counted from the end of the month, and steps that Fugit reads differently.
 *
 * Source: Fugit 1.5.2, lib/fugit/cron.rb.
 * @module
 */
import { Unsupported } from "../entry.ts";
import { libraryCron } from "../../../sdk/typescript/foreign.ts";

interface Field {
  readonly min: number;
  readonly max: number;
  /** Of its values, from `min` on. */
  readonly names?: readonly string[];
}

const MINUTE: Field = { min: 0, max: 59 };
const HOUR: Field = { min: 0, max: 23 };
const DAY: Field = { min: 1, max: 31 };
const MONTH: Field = {
  min: 1,
  max: 12,
  names: "jan feb mar apr may jun jul aug sep oct nov dec".split(" "),
};
const WEEKDAY: Field = { min: 0, max: 6, names: "sun mon tue wed thu fri sat".split(" ") };
const ITEM = /^(\*|-?\w+)(?:-(-?\w+))?(?:\/(\d+))?$/;

/** Orrery's text for `rule`. Adds to `notes` what may surprise its author. Throws {@link Unsupported}. */
export function cronOfFields(rule: string, notes: string[]): string {
  const fields = rule.replace("@midnight", "@daily").replace("@noon", "0 12 * * *").split(" ");
  // The API reads macros, and says what is wrong with another number of fields.
  if (fields.length !== 5 && fields.length !== 6) return fields.join(" ");
  const rewriters = [
    (item: string) => plainItem(item, MINUTE),
    (item: string) => plainItem(item, MINUTE),
    (item: string) => plainItem(item, HOUR),
    dayItem,
    (item: string) => plainItem(item, MONTH),
    (item: string) => weekdayItem(item, notes),
  ].slice(-fields.length);
  const rewritten = fields.map((field, at) => {
    const items = field.split(",").map((item) => item.replace(/^\//, "*/").replace(/^\*\/1$/, "*"));
    return items.includes("*") ? "*" : items.map(rewriters[at]!).join(",");
  });
  return libraryCron(rewritten.join(" "));
}

/** The numbers of an item; NaN for a part that is no number. */
function partsOf(item: string, { min, max, names = [] }: Field) {
  const [, first = "?", last, step] = ITEM.exec(item) ?? [];
  const numberOf = (text: string) => {
    const named = names.indexOf(text.toLowerCase());
    return named >= 0 ? min + named : /^l(ast)?$/i.test(text) ? -1 : Number(text);
  };
  const from = first === "*" ? min : numberOf(first);
  const isOpen = first === "*" || step !== undefined;
  const to = last !== undefined ? numberOf(last) : isOpen ? max : from;
  return { from, to, step: Number(step ?? 1) };
}

/** Every `step`th value from `from` to `to`, going on at the field's first value after its last. */
function listOf({ from, to, step }: ReturnType<typeof partsOf>, { min, max }: Field): number[] {
  const span = max - min + 1;
  const values = new Set<number>();
  for (let at = from; at <= (to < from ? to + span : to); at += step) {
    values.add(min + (at - min) % span);
  }
  return [...values];
}

function plainItem(item: string, field: Field): string {
  const parts = partsOf(item, field);
  const { from, to, step } = parts;
  const max = field === HOUR ? 24 : field.max;
  const isValid = step > 0 && [from, to].every((value) => value >= field.min && value <= max);
  const isAlike = from <= to && to <= field.max && step <= field.max - field.min + 1;
  return isValid && !isAlike ? listOf(parts, field).join(",") : item;
}

/** `-1` and `last` are the last day of the month, `-2` is the day before it. */
function dayItem(item: string): string {
  const { from, to, step } = partsOf(item, DAY);
  if (from > 0 && to === -1) return item.replace(/-(-1|l(ast)?)/i, "-31");
  if (!(-DAY.max <= from && from <= to && to < 0 && step > 0)) return plainItem(item, DAY);
  return listOf({ from, to, step }, { min: -DAY.max, max: -1 })
    .map((day) => day === -1 ? "L" : `L${day + 1}`).join(",");
}

function weekdayItem(item: string, notes: string[]): string {
  if (item.includes("%")) {
    throw new Unsupported(
      `"${item}" counts weeks, which cron can't: create a schedule with an rrule such as ` +
        "FREQ=WEEKLY;INTERVAL=2 and a startAt",
    );
  }
  if (item.includes("#")) return item.replace(/#(-1|last|l)$/i, "L");
  const [, day] = /^(\w+)\/\d+$/.exec(item) ?? [];
  if (day !== undefined) {
    notes.push(`Fugit ignores the step in the weekday "${item}": it fires on ${day} every week`);
    return day;
  }
  const parts = partsOf(item, WEEKDAY);
  const { from, to, step } = parts;
  if (!(to < from && to >= 0 && from <= 7)) return item;
  if (step > 1) throw new Unsupported(`Fugit ignores the weekdays "${item}": list the days`);
  return listOf(parts, WEEKDAY).join(",");
}
