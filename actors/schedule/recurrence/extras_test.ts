/** Several rules, parts of days, single times and moved ones. */
import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import type { ScheduleRule, ScheduleSpec } from "../spec.ts";
import { nextFire } from "./next_fire.ts";
import { describe, listOf, NOW_READ, setup } from "./testing/listing.ts";

const DAY_MS = 86_400_000;

function cron(text: string): ScheduleRule {
  return { kind: "cron", text };
}

/** The local times that fire, in short. */
function fires(spec: Parameters<typeof setup>[0], from: string, count: number): string[] {
  return describe(setup({ ...NOW_READ, ...spec }), from, count)
    .filter((line) => !line.startsWith("-")).map((line) => line.split("Z ")[1] ?? "");
}

Deno.test("after() unites the times of several rules, each once", () => {
  const rule = cron("30 8 * * MON-FRI; 0 10 * * SAT,SUN\n0 10 * * SUN");
  assert.deepEqual(fires({ rule }, "2027-01-01T12:00", 4), [
    ...["2027-01-02T10:00", "2027-01-03T10:00", "2027-01-04T08:30", "2027-01-05T08:30"],
  ]);
  const rrule = { kind: "rrule", text: "FREQ=DAILY;BYHOUR=9\nFREQ=DAILY;BYHOUR=7" } as const;
  assert.deepEqual(fires({ rule: rrule }, "2027-01-01T12:00", 2), [
    ...["2027-01-02T07:00", "2027-01-02T09:00"],
  ]);
});

Deno.test("nextFire() of several rules skips the quiet span of one, and not the fires of another", () => {
  const rule = cron("* * * * * *; 30 2 * * *");
  const spec = { ...NOW_READ, rule, exclude: { dates: ["2027-10-30"], calendars: [] } };
  const next = nextFire(setup(spec), spec, Date.UTC(2027, 9, 30, 9));
  assert.equal(next?.atMs, Date.UTC(2027, 9, 30, 22));
});

Deno.test("after() respects a part of each day, with which an interval starts again", () => {
  const daily = { fromMinute: 570, toMinute: 720 };
  const every = { kind: "every", everyMs: 40 * 60_000 } as const;
  const day = ["T09:30", "T10:10", "T10:50", "T11:30"];
  assert.deepEqual(fires({ rule: every, daily }, "2027-01-01T00:00", 5), [
    ...day.map((time) => `2027-01-01${time}`),
    "2027-01-02T09:30",
  ]);
  assert.deepEqual(fires({ rule: cron("*/30 * * * *"), daily }, "2027-01-01T10:00", 3), [
    ...["2027-01-01T11:30", "2027-01-01T12:00", "2027-01-02T09:30"],
  ]);
  const night = { fromMinute: 1_380, toMinute: 60 };
  assert.deepEqual(fires({ rule: cron("@hourly"), daily: night }, "2027-01-01T12:00", 4), [
    ...["2027-01-01T23:00", "2027-01-02T00:00", "2027-01-02T01:00", "2027-01-02T23:00"],
  ]);
  assert.equal(setup({ ...NOW_READ, rule: cron("0 3 * * *"), daily }).after(0), null);
});

Deno.test("after() leaves out a single time, and nextFire() finds the next of that day", () => {
  const exclude = { dates: ["2027-01-02T09:00"], calendars: [] };
  const spec = { ...NOW_READ, rule: cron("0 9,10 * * *"), exclude };
  assert.deepEqual(describe(setup(spec), "2027-01-02T00:00", 2), [
    "-2027-01-02T08:00Z 2027-01-02T09:00 excluded",
    "2027-01-02T09:00Z 2027-01-02T10:00",
  ]);
  assert.equal(nextFire(setup(spec), spec, Date.UTC(2027, 0, 2))?.atMs, Date.UTC(2027, 0, 2, 9));
});

/** A Thursday and a Friday before a weekend, and a Monday after it. */
const EASTER = ["2027-03-25", "2027-03-26", "2027-03-29"];

Deno.test("after() moves times on excluded days to the next or the previous workday", () => {
  const spec = (move: "next-workday" | "previous-workday", text: string) => ({
    rule: cron(text),
    exclude: { dates: EASTER, calendars: [], move },
  });
  const monthly = (move: "next-workday" | "previous-workday") =>
    describe(setup({ ...NOW_READ, ...spec(move, "0 9 26 * *") }), "2027-03-01T00:00", 3);
  assert.deepEqual(monthly("next-workday"), [
    "-2027-03-26T08:00Z 2027-03-26T09:00 excluded",
    "2027-03-30T07:00Z 2027-03-30T09:00 moved",
    "2027-04-26T07:00Z 2027-04-26T09:00",
  ]);
  assert.deepEqual(monthly("previous-workday").slice(0, 2), [
    "2027-03-24T08:00Z 2027-03-24T09:00 moved",
    "-2027-03-26T08:00Z 2027-03-26T09:00 excluded",
  ]);
  // The weekend is not excluded: times on it stay there.
  assert.deepEqual(fires(spec("next-workday", "0 9 * * *"), "2027-03-25T00:00", 7), [
    ...["2027-03-27T09:00", "2027-03-28T09:00", "2027-03-30T09:00", "2027-03-31T09:00"],
  ]);
});

Deno.test("after() moves every time once, wherever the search begins", async () => {
  const moves = fc.constantFrom<NonNullable<ScheduleSpec["exclude"]["move"]>>(
    "next-workday",
    "previous-workday",
  );
  const rules = fc.constantFrom("0 9 * * *", "15 9,17 * * FRI", "0 */5 26 * *", "0 9 25-29 3 *");
  const days = fc.uniqueArray(fc.nat(40), { maxLength: 12 });
  const unmoved = new Map<string, ReturnType<typeof listOf>>();
  await fc.assert(
    fc.property(moves, rules, days, fc.nat(40 * 24), (move, text, days, hour) => {
      const firstMs = Date.UTC(2027, 2, 1);
      const dates = days.map((day) => new Date(firstMs + day * DAY_MS).toISOString().slice(0, 10));
      const exclude = { dates, calendars: [], move };
      const spec = { ...NOW_READ, rule: cron(text), exclude };
      const all = listOf(setup(spec), firstMs, 60);
      const target = (localMs: number) => {
        const isOut = (ms: number) => dates.includes(new Date(ms).toISOString().slice(0, 10));
        const isFree = (ms: number) => [0, 6].includes(new Date(ms).getUTCDay());
        if (!isOut(localMs)) return localMs;
        do localMs += move === "next-workday" ? DAY_MS : -DAY_MS; while (
          isOut(localMs) || isFree(localMs)
        );
        return localMs;
      };
      const plain = unmoved.get(text) ??
        listOf(setup({ ...NOW_READ, rule: cron(text) }), firstMs - 40 * DAY_MS, 400);
      unmoved.set(text, plain);
      const lastMs = all.at(-1)!.localMs;
      const wanted = new Set(plain.map(({ localMs }) => target(localMs)));
      const found = all.filter(({ fires }) => fires).map(({ localMs }) => localMs);
      assert.deepEqual(
        found,
        [...wanted].filter((ms) => ms > firstMs + 2 * 3_600_000 && ms <= lastMs).sort((a, b) =>
          a - b
        )
          .filter((ms) => ms > found[0]! - 1),
      );
      const fromMs = firstMs + hour * 3_600_000;
      const next = all.find(({ atMs }) => atMs > fromMs);
      if (next !== undefined) assert.deepEqual(setup(spec).after(fromMs), next);
    }),
    { numRuns: 60 },
  );
});
