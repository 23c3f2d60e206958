/** Rules that apply to new schedules, and not to those stored without a reading. */
import assert from "node:assert/strict";
import type { ScheduleRule } from "../spec.ts";
import { describe, listOf, NOW_READ, setup } from "./testing/listing.ts";

const HOUR_MS = 3_600_000;

function cron(text: string): ScheduleRule {
  return { kind: "cron", text };
}

Deno.test("after() follows real time where a rule means an interval of at most an hour", () => {
  const rrule = (text: string): ScheduleRule => ({ kind: "rrule", text });
  const steady = ["@hourly", "* * * * *", "*/20 * * * *", "30 * * * *", "0,30 0-23 * * *"].map(
    cron,
  );
  const rrules = ["FREQ=HOURLY", "FREQ=MINUTELY;INTERVAL=15", "FREQ=HOURLY;BYMINUTE=10"].map(rrule);
  for (const rule of [...steady, ...rrules]) {
    const recurrence = setup({ ...NOW_READ, rule });
    for (const change of [Date.UTC(2027, 2, 28, 1), Date.UTC(2027, 9, 31, 1)]) {
      const fires = listOf(recurrence, change - 2 * HOUR_MS - 1, 250)
        .filter(({ fires, atMs }) => fires && atMs < change + 2 * HOUR_MS);
      const hours = [0, 1, 2, 3].map((hour) =>
        fires.filter(({ atMs }) => Math.floor((atMs - change) / HOUR_MS) + 2 === hour).length
      );
      assert.deepEqual(new Set(hours).size, 1, `${JSON.stringify(rule)}: ${hours}`);
      assert.ok(hours[0]! > 0);
    }
  }
});

Deno.test("after() fires fixed times once, and marks times that a clock change removes", () => {
  assert.deepEqual(
    describe(setup({ ...NOW_READ, rule: cron("30 2 * * *") }), "2027-10-30T12:00", 3),
    [
      "2027-10-31T00:30Z 2027-10-31T02:30 dst-overlap",
      "-2027-10-31T01:30Z 2027-10-31T02:30 dst-overlap",
      "2027-11-01T01:30Z 2027-11-01T02:30",
    ],
  );
  assert.deepEqual(
    describe(setup({ ...NOW_READ, rule: cron("30 2 * * *") }), "2027-03-28T00:00", 1),
    [
      "2027-03-28T01:00Z 2027-03-28T02:30 dst-gap",
    ],
  );
  assert.deepEqual(
    describe(setup({ ...NOW_READ, rule: cron("30 * * * *") }), "2027-03-28T00:00", 3),
    [
      "2027-03-28T00:30Z 2027-03-28T01:30",
      "-2027-03-28T01:00Z 2027-03-28T02:30 dst-gap",
      "2027-03-28T01:30Z 2027-03-28T03:30",
    ],
  );
});

Deno.test("after() of an rrule without startAt goes by the day of its creation, from midnight on", () => {
  const anchorMs = Date.UTC(2027, 0, 5, 14, 11);
  const times = (text: string, count = 2) =>
    describe(
      setup({ ...NOW_READ, rule: { kind: "rrule", text } }, { anchorMs }),
      "2027-01-01T00:00",
      count,
    ).map((line) => line.split("Z ")[1]);
  assert.deepEqual(times("FREQ=MONTHLY;BYDAY=-1FR"), ["2027-01-29T00:00", "2027-02-26T00:00"]);
  assert.deepEqual(times("FREQ=DAILY;COUNT=2", 9), ["2027-01-06T00:00", "2027-01-07T00:00"]);
  assert.deepEqual(times("FREQ=HOURLY;INTERVAL=6"), ["2027-01-05T18:00", "2027-01-06T00:00"]);
});

Deno.test("after() takes an UNTIL in UTC as the instant that it is, in the hour that comes twice, too", () => {
  const recurrence = setup({
    ...NOW_READ,
    timezone: "Europe/Amsterdam",
    startAtMs: Date.UTC(2027, 9, 30, 0, 30),
    rule: { kind: "rrule", text: "FREQ=DAILY;UNTIL=20271031T010000Z" },
  });
  assert.deepEqual(describe(recurrence, "2027-10-01T00:00", 9), [
    "2027-10-30T00:30Z 2027-10-30T02:30",
    "2027-10-31T00:30Z 2027-10-31T02:30 dst-overlap",
  ]);
});

Deno.test("a schedule that was stored without a reading fires as it always did", () => {
  const stored = { timezone: "Europe/Berlin" };
  const first = (spec: Parameters<typeof setup>[0], from: string) =>
    describe(setup(spec, { anchorMs: Date.UTC(2027, 0, 5, 14, 11) }), from, 1)[0];
  assert.equal(
    first({ timezone: "BST", rule: cron("0 9 * * *") }, "2027-01-01T00:00"),
    "2027-01-01T03:00Z 2027-01-01T09:00",
  );
  assert.equal(
    first({ ...stored, rule: { kind: "rrule", text: "FREQ=DAILY" } }, "2027-01-06T00:00"),
    "2027-01-06T14:11Z 2027-01-06T15:11",
  );
  const hourly = listOf(setup({ ...stored, rule: cron("@hourly") }), Date.UTC(2027, 9, 31) - 1, 3);
  assert.deepEqual(hourly.map(({ fires }) => fires), [true, false, true]);
});
