import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { timeRange } from "./time_range.ts";

/** The Monday after clocks were put forward. */
const NOW_MS = Date.parse("2027-03-29T00:30:00+02:00");
const read = (options: object) => timeRange({ timezone: "Europe/Berlin", ...options }, NOW_MS);

Deno.test("timeRange() reads spans and moments by the zone's days", () => {
  for (
    const [options, note] of [
      [{ during: "Yesterday" }, "from 2027-03-28T00:00:00+01:00 to 2027-03-29T00:00:00+02:00"],
      [{ during: "last week" }, "from 2027-03-22T00:00:00+01:00 to 2027-03-29T00:00:00+02:00"],
      [{ during: "last month" }, "from 2027-02-01T00:00:00+01:00 to 2027-03-01T00:00:00+01:00"],
      [{ from: "friday 9:15" }, "from 2027-03-26T09:15:00+01:00"],
      [{ to: "2 hours ago" }, "to 2027-03-28T22:30:00+02:00"],
      [{ from: "2027-01-01T00:00:00Z" }, undefined],
    ] as const
  ) assert.equal(read(options).notes[0], note);
});

Deno.test("timeRange() refuses what is no time, or more than one", () => {
  for (
    const from of ["", "5", "2027-02-30", "yesterday 2:30", "2026-10-25 02:30", "25:00", "1/2"]
  ) {
    assert.throws(() => read({ from }), /is not a valid time/, from);
  }
  assert.throws(() => read({ during: "14:00" }), /is a point in time, not a period/);
  assert.throws(() => read({ from: "today", to: "yesterday" }), /the range from .* is empty/);
});

Deno.test("timeRange() lets the present span hold now, and the one before it end where it begins", async () => {
  const zones = fc.constantFrom("UTC", "America/Santiago", "Australia/Lord_Howe");
  const spans = fc.constantFrom(["yesterday", "today"], ["last week", "this week"], [
    "last month",
    "this month",
  ]);
  await fc.assert(
    fc.property(fc.nat(20_000), zones, spans, (hours, timezone, names) => {
      const nowMs = NOW_MS + hours * 3_600_000;
      const [last, present] = names.map((during) => timeRange({ during, timezone }, nowMs));
      assert.equal(last!.to, present!.from);
      assert.ok(Date.parse(present!.from!) <= nowMs && nowMs < Date.parse(present!.to!));
    }),
    { seed: 1 },
  );
});
