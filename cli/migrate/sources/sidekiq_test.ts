import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { fugitCron, fugitMs } from "./fugit.ts";
import { sidekiqEntries } from "./sidekiq.ts";

async function read(text: string) {
  const entries = await sidekiqEntries(text, { idPrefix: "", timezone: "UTC", nowMs: 0 });
  return entries.map((entry) => {
    if (!("job" in entry)) return "why" in entry ? entry.why : entry.kind;
    const { cron, every, timezone } = entry.kind === "schedule" ? entry.timing : entry.job;
    const { name, queue, payload, runAt } = entry.job;
    return [name, queue, payload, cron, every, timezone, runAt, ...entry.notes ?? []].filter(
      Boolean,
    );
  });
}

Deno.test("sidekiqEntries() reads sidekiq-cron's mappings and lists", async () => {
  const item = "cron: 0 22 * * 1-5 America/Chicago, class: Bill::Run, queue: low, args: [1]";
  for (const text of [`schedule: {${item}}`, `- {name: a, ${item}}`]) {
    assert.deepEqual(await read(text), [[
      "Bill::Run",
      "low",
      [1],
      "0 22 * * 1-5",
      "America/Chicago",
    ]]);
  }
});

Deno.test("sidekiqEntries() reads sidekiq-scheduler's part of sidekiq.yml", async () => {
  const text = `:concurrency: <%= ENV["A"] ? 1 : 2 %>
production: {concurrency: 9}
:scheduler:
  :schedule:
    Poll: {every: [1h30m, first_in: 4m]}
    Once: {at: 2030/01/02 09:00}
    Staged: {every: 1h, rails_env: staging}
    Ruby: {every: 1h, args: "<%= ENV["B"] %>"}`;
  assert.deepEqual(await read(text), [
    ["Poll", 5_400_000, "first_in is not imported"],
    ["Once", "2030-01-02T09:00:00.000Z"],
    "its rails_env is not production",
    "contains Ruby code: import the output of `erb FILE`",
  ]);
  await assert.rejects(read(":concurrency: 5"), /contains no Sidekiq schedule/);
});

Deno.test("fugitCron() translates common rules, and refuses other words", () => {
  const rules = {
    "every day at five": "0 5 * * *",
    "every 3 hours": "0 */3 * * *",
    "every mon and friday at 5:30 pm in Europe/Berlin": "30 17 * * 1,5",
    "0 0 */1 * 1": "0 0 * * 1",
    "0 0 -2 * *": "0 0 L-1 * *",
    "0 0 * * fri#last": "0 0 * * friL",
    "0 8 * * 1/2": "0 8 * * 1",
    "0 22-2 * * *": "0 22,23,0,1,2 * * *",
    "0 9 * * fri-mon": "0 9 * * 5,6,0,1",
    "0 24 * * *": "0 0 * * *",
    "50-10/10 18-24/3 * nov-feb *": "50,0,10 18,21,0 * 11,12,1,2 *",
    "*/90 * 25-L * *": "0 * 25-31 * *",
    "0 0 1,-3--1 * *": "0 0 1,L-2,L-1,L * *",
    "0 0 9 * * MON-FRI": "0 0 9 * * MON-FRI",
    "every month": "0 0 1 * *",
    "every Monday": "0 0 * * 1",
    "every day at 9am and 5pm": "0 9,17 * * *",
    "every month on the 1st and last at 10:30": "30 10 1,L * *",
    "every fri to mon at noon": "0 12 * * 5,6,0,1",
  };
  for (const [text, cron] of Object.entries(rules)) assert.equal(fugitCron(text).cron, cron);
  for (const text of ["every 90 minutes", "every day at 12am", "every other day"]) {
    assert.throws(() => fugitCron(text), /not understood/);
  }
});

Deno.test("fugitCron() finds a zone of any form, and says what cron can't express", () => {
  for (const zone of ["CET", "Japan", "EST5EDT", "Etc/GMT+3", "America/Port-au-Prince", "+0900"]) {
    assert.deepEqual(fugitCron(`0 3 * * * ${zone}`), { cron: "0 3 * * *", zone });
  }
  const notes: string[] = [];
  fugitCron("0 8 * * mon/2", notes);
  assert.match(notes.join(), /ignores the step.*on mon every week/);
  assert.throws(() => fugitCron("0 8 * * mon%2"), /rrule/);
  assert.throws(() => fugitCron("every day at 9:15 and 17:30"), /its own entry/);
});

Deno.test("fugitMs() adds up the parts of a duration, and takes no month for a minute", async () => {
  await fc.assert(
    fc.property(fc.nat(99), fc.nat(99), (hours, minutes) => {
      assert.equal(
        fugitMs(`${hours}h${minutes} minutes 1s`),
        (hours * 60 + minutes) * 60_000 + 1_000,
      );
    }),
    { seed: 1 },
  );
  for (const text of ["1M", "1 month", "5ms", ""]) {
    assert.throws(() => fugitMs(text), /not a valid duration/);
  }
});
