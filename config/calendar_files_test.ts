import assert from "node:assert/strict";
import { textOf } from "../runtime/files/text.ts";
import { readCalendarFiles } from "./calendar_files.ts";

const FILES: Readonly<Record<string, string>> = {
  "de.txt": "2027-12-26\n2027-12-25",
  "broken.ics": "BEGIN:VEVENT",
};

function readFile(path: string): string | undefined {
  if (path === "latin1.txt") {
    return textOf(Uint8Array.from("2027-05-01 # f\u00eate\n", (char) => char.charCodeAt(0)));
  }
  if (path === "locked.txt") throw new Error("permission denied");
  return FILES[path];
}

Deno.test("readCalendarFiles() returns each file's dates, and all problems at once", () => {
  const paths = { de: "de.txt", fr: "latin1.txt", a: "broken.ics", b: "none.txt", c: "locked.txt" };
  const { calendars, problems } = readCalendarFiles(paths, readFile);
  assert.deepEqual([...calendars], [
    ["de", ["2027-12-25", "2027-12-26"]],
  ]);
  assert.deepEqual(problems, [
    {
      path: "calendars.fr",
      message: "latin1.txt: is not UTF-8 text: save it as plain text with the encoding UTF-8",
    },
    { path: "calendars.a", message: "broken.ics: line 1: must begin with BEGIN:VCALENDAR" },
    { path: "calendars.b", message: "none.txt: there is no such file" },
    { path: "calendars.c", message: "locked.txt: can't be read: permission denied" },
  ]);
});

Deno.test("readCalendarFiles() chooses events of an .ics file", () => {
  const text = [
    "BEGIN:VCALENDAR",
    "BEGIN:VEVENT\nDTSTART:20270101\nSUMMARY:New Year\nEND:VEVENT",
    "BEGIN:VEVENT\nDTSTART:20270102T090000\nSUMMARY:Inventory\nEND:VEVENT",
    "END:VCALENDAR",
  ].join("\n");
  const days = { file: "days.ics", include: { summary: ["New Year"] } };
  assert.deepEqual([...readCalendarFiles({ days }, () => text).calendars], [["days", [
    "2027-01-01",
  ]]]);
});
