import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { InvalidRuleError } from "./occurrence.ts";
import { clockChanges, ZONES } from "./testing/clock_changes.ts";
import { namedZone, timeZone, zoneCaution } from "./zone.ts";

const LONG = Deno.env.get("ORRERY_TESTS") === "long";
const HOUR_MS = 3_600_000;
const ALL_ZONES = Intl.supportedValuesOf("timeZone");

/** The offset by `Intl`, which is independent of Temporal. */
function offsetsOf(timeZone: string): (atMs: number) => number {
  const format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
  return (atMs) => {
    const [, sign = "+", hours = 0, minutes = 0, seconds = 0] =
      /GMT(?:([+-])(\d\d):(\d\d)(?::(\d\d))?)?$/.exec(format.format(atMs))!;
    return Number(`${sign}1000`) * (+hours * 3_600 + +minutes * 60 + +seconds);
  };
}

/** The spans follow each other, and each has the offset that `Intl` gives at its ends and in its middle. */
function assertSpans(name: string, fromYear: number, toYear: number): void {
  const [zone, offsetAt, endMs] = [timeZone(name), offsetsOf(name), Date.UTC(toYear, 0, 1)];
  for (let atMs = Date.UTC(fromYear, 0, 1); atMs < endMs;) {
    const { toMs, offsetMs } = zone.stretchAt(atMs);
    const lastMs = Math.min(toMs, endMs) - 1;
    for (const ms of [atMs, (atMs + lastMs) / 2, lastMs]) {
      assert.equal(offsetMs, offsetAt(ms), `${name} at ${new Date(ms).toISOString()}`);
    }
    if (toMs < endMs) assert.equal(zone.stretchAt(toMs).fromMs, toMs, name);
    atMs = toMs;
  }
}

/** The instants of a local time, both in a readable form. */
function instantsOf(zone: string, local: string): string[] {
  return timeZone(zone).instantsOf(Date.parse(`${local}Z`)).map((ms) => new Date(ms).toISOString());
}

Deno.test("namedZone() refuses short names that the platform accepts and IANA does not have", () => {
  const known = ["BST", "CST", "EST", "IST", "JST", "PST", "bst", "CET", "UTC", "Europe/London"];
  const taken = known.filter((name) => {
    try {
      return namedZone(name) !== undefined;
    } catch (error) {
      assert.ok(error instanceof InvalidRuleError && error.message.includes("Europe/London"));
      return false;
    }
  });
  assert.deepEqual(taken, ["EST", "CET", "UTC", "Europe/London"]);
});

Deno.test("zoneCaution() warns of zones without summer time, with an inverted offset, or with an ambiguous short name", () => {
  assert.match(zoneCaution("EST") ?? "", /no daylight saving time; America\/New_York does/);
  assert.match(zoneCaution("Etc/GMT+2") ?? "", /2 h behind UTC/);
  assert.match(zoneCaution("ist") ?? "", /is read as Asia\/(Calcutta|Kolkata): give/);
  assert.equal(zoneCaution("Europe/Berlin"), null);
});

Deno.test("timeZone() refuses an unknown name with a clear message", () => {
  for (const name of ["Mars/Olympus", "", "Europe", "x".repeat(10_000)]) {
    assert.throws(
      () => timeZone(name),
      (error) =>
        error instanceof InvalidRuleError && error.field === "timezone" &&
        error.message.includes("IANA") && error.message.length < 200,
    );
  }
});

Deno.test("timeZone() is the same zone for the same name, and drops the oldest of many", () => {
  const berlin = timeZone("Europe/Berlin");
  assert.equal(timeZone("Europe/Berlin"), berlin);
  for (const name of ALL_ZONES) timeZone(name);
  assert.notEqual(timeZone("Europe/Berlin"), berlin);
});

Deno.test("instantsOf() is one instant for an ordinary local time", () => {
  assert.deepEqual(instantsOf("UTC", "2027-03-28T02:30"), ["2027-03-28T02:30:00.000Z"]);
  assert.deepEqual(instantsOf("Asia/Kathmandu", "2027-06-01T05:45"), ["2027-06-01T00:00:00.000Z"]);
  assert.deepEqual(instantsOf("Europe/Dublin", "2027-01-10T12:00"), ["2027-01-10T12:00:00.000Z"]);
  assert.deepEqual(instantsOf("Europe/Dublin", "2027-07-10T12:00"), ["2027-07-10T11:00:00.000Z"]);
});

Deno.test("instantsOf() is empty in a gap: an hour, half an hour, a day", () => {
  assert.deepEqual(instantsOf("Europe/Berlin", "2027-03-28T02:00"), []);
  assert.deepEqual(instantsOf("Europe/Berlin", "2027-03-28T03:00"), ["2027-03-28T01:00:00.000Z"]);
  assert.deepEqual(instantsOf("Australia/Lord_Howe", "2027-10-03T02:29"), []);
  assert.equal(instantsOf("Australia/Lord_Howe", "2027-10-03T02:30").length, 1);
  for (const time of ["00:00", "12:00", "23:59"]) {
    assert.deepEqual(instantsOf("Pacific/Apia", `2011-12-30T${time}`), []);
  }
  assert.deepEqual(instantsOf("Pacific/Apia", "2011-12-31T00:00"), ["2011-12-30T10:00:00.000Z"]);
});

Deno.test("instantsOf() is both instants in an overlap, in order", () => {
  assert.deepEqual(instantsOf("America/New_York", "2027-11-07T01:30"), [
    "2027-11-07T05:30:00.000Z",
    "2027-11-07T06:30:00.000Z",
  ]);
  assert.deepEqual(instantsOf("Australia/Lord_Howe", "2027-04-04T01:45"), [
    "2027-04-03T14:45:00.000Z",
    "2027-04-03T15:15:00.000Z",
  ]);
  assert.equal(instantsOf("America/New_York", "2027-11-07T02:00").length, 1);
});

Deno.test("localOf() and instantsOf() undo each other in every zone", async () => {
  await fc.assert(fc.property(
    fc.constantFrom(...ALL_ZONES),
    fc.integer({ min: 0, max: Date.UTC(2200, 0, 1) }),
    (name, ms) => {
      const zone = timeZone(name);
      assert.ok(zone.instantsOf(zone.localOf(ms)).includes(ms));
      for (const atMs of zone.instantsOf(ms)) assert.equal(zone.localOf(atMs), ms);
    },
  ));
});

Deno.test("stretchAt() has the offsets of Intl, and no gap lies across midnight", () => {
  const range = { fromMs: Date.UTC(1970, 0, 1), toMs: Date.UTC(2040, 0, 1) };
  const dateOf = (ms: number) => new Date(ms).toISOString().slice(0, 10);
  for (const name of LONG ? ALL_ZONES : ZONES) {
    assertSpans(name, 1970, 2040);
    for (const { atMs, beforeMs, afterMs } of clockChanges(name, range)) {
      if (afterMs > beforeMs) {
        assert.equal(dateOf(atMs + beforeMs), dateOf(atMs + afterMs - 1), name);
      }
    }
  }
});

Deno.test("stretchAt() has the changes of these years in every zone", () => {
  for (const name of ALL_ZONES) assertSpans(name, 2026, 2028);
});

Deno.test("timeZone() reads the names of stored schedules that Temporal refuses", () => {
  for (
    const name of ["BST", "pst", "SystemV/EST5EDT", "systemv/yst9ydt", "SystemV/HST10", "Factory"]
  ) {
    assertSpans(name, 1976, 2060);
  }
});

Deno.test("stretchAt() gives the same after its cache was full", () => {
  const zone = timeZone("America/New_York");
  const before = zone.stretchAt(Date.UTC(2027, 6, 1));
  for (let year = 1900; year < 2150; year++) zone.stretchAt(Date.UTC(year, 6, 1));
  assert.deepEqual(zone.stretchAt(Date.UTC(2027, 6, 1)), before);
});

Deno.test("localOf() answers for times before time zones existed", () => {
  for (const name of ["Europe/Amsterdam", "Africa/Monrovia", "Asia/Manila", "America/Juneau"]) {
    for (let year = 1800; year < 1970; year += 5) {
      const ms = Date.UTC(year, 3, 1);
      assert.ok(Math.abs(timeZone(name).localOf(ms) - ms) < 16 * HOUR_MS);
    }
  }
});
