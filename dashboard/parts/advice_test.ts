/** The dashboard rewords the node's messages by their words, so these tests read them in the node's source. */
import assert from "node:assert/strict";
import { DURATION_FORMS } from "../../runtime/duration.ts";
import { forImport, forPage, IMPORT_WORDS, WORDS } from "./advice.js";

const SOURCES = [
  "actors/calendar/cache.ts",
  "actors/calendar/ics_filter.ts",
  "actors/job/commands/early_retry.ts",
  "actors/queue/overrides.ts",
  "gateway/queues/backlog_view.ts",
  "gateway/queues/queue_routes.ts",
  "gateway/schemas/fields.ts",
  "services/jobs/record.ts",
  "services/pauses/pause_service.ts",
  "services/schedules/schedule_service.ts",
  "services/versions/version_gate.ts",
];
const IMPORT_SOURCES = ["cells", "job_table", "started_jobs", "table", "times", "workbook/workbook"]
  .map((name) => `services/import/${name}.ts`);

/** The texts in a file's code: joined where they are added up, and with an X for each value. */
function textsOf(file: string): string[] {
  const code = Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url))
    .replaceAll(/^\s*(\/\/|\/?\*).*/gm, "")
    .replaceAll("${DURATION_FORMS}", DURATION_FORMS)
    .replaceAll(/\$\{[^}]*\}/g, "X")
    .replaceAll(/["`] \+\s+["`]/g, "");
  return Array.from(code.matchAll(/["`](.*)["`]/g), ([, text]) => text!);
}

for (
  const [what, sources, wordings, reword] of [
    ["advice", SOURCES, WORDS, forPage],
    ["advice on imports", IMPORT_SOURCES, IMPORT_WORDS, forImport],
  ] as const
) {
  Deno.test(`the dashboard's ${what} matches what the node says`, () => {
    const texts = sources.flatMap(textsOf);
    const unused = wordings.filter(([words]) => !texts.some((text) => words.test(text)));
    assert.deepEqual(unused, [], "the node no longer says this");
    const missed = sources.filter((file) => textsOf(file).every((text) => reword(text) === text));
    assert.deepEqual(missed, [], "nothing of these files is reworded");
    const left = texts.filter((text) => reword(text) !== text).map(reword)
      .filter((text) => /orrery |PUT \/| --[a-z]/.test(text));
    assert.deepEqual(left, [], "a command or a route is left");
  });
}
