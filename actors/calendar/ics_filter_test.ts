import assert from "node:assert/strict";
import { listEvents, readCalendar } from "./file.ts";
import type { EventFilter } from "./ics_filter.ts";

const EVENTS = [
  ["20270101", "SUMMARY:New Year", "CATEGORIES:Public holiday,National"],
  [
    "20270106",
    "SUMMARY:Epiphany",
    "CATEGORIES:Public holiday",
    "LOCATION:Bayern\\, Sachsen-Anhalt",
  ],
  ["20270207", "SUMMARY;LANGUAGE=zh:春节补班", "DESCRIPTION:Observance\\nA working day"],
  ["20271031", "SUMMARY:Reformation Day", "CATEGORIES:Public holiday", "LOCATION:Niedersachsen"],
  ["20271117", "SUMMARY:Buß- und Bettag", "CATEGORIES:Public holiday", "LOCATION:Sachsen"],
  ["20271224T140000", "SUMMARY:Office party"],
];
const FILE = [
  "BEGIN:VCALENDAR",
  ...EVENTS.flatMap((
    [start, ...rest],
  ) => ["BEGIN:VEVENT", `DTSTART:${start}`, ...rest, "END:VEVENT"]),
  "END:VCALENDAR",
].join("\r\n");

function chosen(filter: EventFilter, path = "days.ics"): string {
  const read = readCalendar(path, FILE, filter);
  return read.ok ? read.dates.map((date) => date.slice(5)).join(" ") : read.problem;
}

Deno.test("events are chosen by whole words of their summary, category, location or description", () => {
  const category = ["public HOLIDAY"];
  assert.equal(chosen({ include: { category } }), "01-01 01-06 10-31 11-17");
  assert.equal(chosen({ include: { location: ["Sachsen"] } }), "11-17");
  assert.equal(chosen({ include: { location: ["*sachsen*"] } }), "01-06 10-31 11-17");
  assert.equal(chosen({ include: { category, location: ["Bayern", ""] } }), "01-01 01-06");
  assert.equal(chosen({ include: { description: ["working day"] } }), "02-07");
  assert.equal(
    chosen({ exclude: { summary: ["班", "party"], category: ["National"] } }),
    "01-06 10-31 11-17",
  );
});

Deno.test("a filter that would lose holidays silently is refused", () => {
  assert.match(
    chosen({ include: { location: ["Bayern", "Saxen"] } }),
    /no event with "Saxen" in its location/,
  );
  assert.match(chosen({ exclude: { summary: ["*"] } }), /no date among the chosen events/);
  assert.match(chosen({ exclude: { summary: ["Epiphany"] } }), /has a time of day/);
  assert.match(chosen({ exclude: { summary: ["x"] } }, "days.csv"), /needs an \.ics file/);
});

Deno.test("the events of a file are listed even if it is refused", () => {
  const events = listEvents("days.ics", FILE, { include: { location: ["Bayern"] } });
  assert.deepEqual(events?.[1], {
    start: "2027-01-06",
    summary: "Epiphany",
    categories: ["Public holiday"],
    location: "Bayern, Sachsen-Anhalt",
    description: "",
    chosen: true,
  });
  assert.deepEqual([events?.[5]?.start, events?.[5]?.chosen], ["2027-12-24", false]);
});
