import assert from "node:assert/strict";
import { calendarFileResponseSchema } from "./file_request.ts";
import { readFile } from "./read_file.ts";

Deno.test("readFile() chooses events of a calendar, and a preview lists them despite a problem", async () => {
  const content = btoa([
    "BEGIN:VCALENDAR",
    "BEGIN:VEVENT\nDTSTART:20270101\nSUMMARY:New Year\nEND:VEVENT",
    "BEGIN:VEVENT\nDTSTART:20270102T090000\nSUMMARY:Inventory\nEND:VEVENT",
    "END:VCALENDAR",
  ].join("\n"));
  const file = { kind: "calendar", fileName: "days.ics", content } as const;
  assert.deepEqual(await readFile({ ...file, exclude: { summary: ["inventory"] } }), {
    json: '{"dates":["2027-01-01"]}',
  });
  assert.ok("problem" in await readFile(file));
  const preview = await readFile({ ...file, preview: true });
  assert.ok("json" in preview);
  const { events, problem } = calendarFileResponseSchema.parse(JSON.parse(preview.json));
  assert.deepEqual(events?.map(({ summary }) => summary), ["New Year", "Inventory"]);
  assert.match(problem ?? "", /has a time of day/);
});
