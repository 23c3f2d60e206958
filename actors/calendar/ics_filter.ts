/**
 * IcsFilter: chooses events of an iCalendar file by their texts. Holiday calendars often also list working days, or the
 * holidays of other regions.
 * @module
 */
import { fits } from "../alert/rule.ts";
import { CalendarTextError, type Property } from "./ics.ts";

const UNSPACED = String.raw`\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}\p{So}`;
const LETTERS = String.raw`[[\p{L}\p{M}\p{N}*]--[${UNSPACED}]]+`;
const WORD = new RegExp(`[${UNSPACED}]|${LETTERS}(?:-${LETTERS})*`, "gv");

/** The fields by which events can be chosen. */
export const EVENT_FIELDS = ["summary", "category", "location", "description"] as const;

type TextsByField = {
  readonly [Field in typeof EVENT_FIELDS[number]]?: readonly string[] | undefined;
};

/** An event is chosen if it has an included text in each field that is named, and no excluded one. */
export interface EventFilter {
  readonly include?: TextsByField | undefined;
  readonly exclude?: TextsByField | undefined;
}

/** What an event says of itself. */
export interface EventTexts {
  readonly summary: string;
  readonly categories: readonly string[];
  readonly location: string;
  readonly description: string;
}

/** The texts of an event, without the escapes of RFC 5545, 3.3.11. */
export function textsOf(event: readonly Property[]): EventTexts {
  const values = (name: string) =>
    event.filter((one) => one.name === name).map(({ value }) => value);
  const text = (name: string) => unescaped(values(name).join(" "));
  return {
    summary: text("SUMMARY"),
    categories: values("CATEGORIES").flatMap((list) => list.match(/(?:\\.|[^,\\])+/g) ?? [])
      .map(unescaped),
    location: text("LOCATION"),
    description: text("DESCRIPTION"),
  };
}

/** Tells whether the filter lets the event through. */
export function isChosen(event: EventTexts, { include = {}, exclude = {} }: EventFilter): boolean {
  return EVENT_FIELDS.every((field) => {
    const has = (wanted: string) => matches(event, field, wanted);
    return (include[field]?.some(has) ?? true) && !exclude[field]?.some(has);
  });
}

/** Throws a {@link CalendarTextError} for a text of `include` that no event has: a typing error would lose holidays. */
export function checkIncluded(events: readonly EventTexts[], { include = {} }: EventFilter): void {
  for (const field of EVENT_FIELDS) {
    for (const wanted of include[field] ?? []) {
      if (events.some((event) => matches(event, field, wanted))) continue;
      throw new CalendarTextError(
        `has no event with "${wanted}" in its ${field}; "orrery calendar events FILE" lists them`,
      );
    }
  }
}

function matches(event: EventTexts, field: typeof EVENT_FIELDS[number], wanted: string): boolean {
  const values = field === "category" ? event.categories : [event[field]];
  const parts = wordsOf(wanted);
  if (parts.length === 0) return values.every((value) => value === "");
  return values.some((value) => {
    const words = wordsOf(value);
    return words.some((_, from) =>
      from + parts.length <= words.length &&
      parts.every((part, at) => fits(words[from + at]!, part))
    );
  });
}

/**
 * A hyphen joins words, so that "Sachsen" is not found in "Sachsen-Anhalt". In scripts that are written without spaces,
 * and for symbols, each character is a word.
 */
function wordsOf(text: string): readonly string[] {
  return text.normalize("NFKC").toLowerCase().match(WORD) ?? [];
}

function unescaped(value: string): string {
  return value.replace(/\\(.)/g, (_, char) => /n/i.test(char) ? " " : char).trim();
}
