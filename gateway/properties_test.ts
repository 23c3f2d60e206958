/** Properties of the gateway's pure parts, over random input. */
import assert from "node:assert/strict";
import { fc } from "../runtime/testing/fast_check.ts";
import { LineSplitter } from "./jobs/submit/line_splitter.ts";
import { openCursor, sealCursor } from "./routes/cursor.ts";
import { parseInstant } from "../runtime/instant.ts";
import { canonicalJson, exceedsBytes, isDeeper } from "../runtime/json/text.ts";
import { jobRequestSchema, jobSpec } from "./jobs/job_request.ts";
import { scheduleRequestSchema, scheduleSpec } from "./schedules/schedule_request.ts";
import { check } from "./schemas/validate.ts";
import { FakeScheduleService } from "./testing/fake_schedules.ts";
import { scanJson } from "../runtime/json/scan.ts";
import { VirtualClock } from "../runtime/testing/virtual_clock.ts";
import { scheduleText } from "./schedules/schedule_view.ts";

const RUNS = { numRuns: 200 };

function depthOf(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  return 1 + Math.max(0, ...Object.values(value).map(depthOf));
}

Deno.test("scanJson() and isDeeper() agree with the value's real depth", async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 6 }), fc.nat({ max: 8 }), (value, max) => {
      const depth = depthOf(value);
      assert.equal(scanJson(JSON.stringify(value)).depth, depth);
      assert.equal(scanJson(JSON.stringify(value, null, 2)).depth, depth);
      assert.equal(isDeeper(value, max), depth > max);
    }),
    RUNS,
  );
});

Deno.test("canonicalJson() keeps the value and forgets the order of its keys", async () => {
  const reversed = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(reversed);
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(Object.entries(value).reverse().map(([k, v]) => [k, reversed(v)]));
  };
  const canonical = (value: unknown) =>
    canonicalJson(value, { parse: JSON.parse, number: JSON.stringify });
  await fc.assert(
    fc.property(fc.jsonValue(), (made) => {
      // Through JSON once: it knows no negative zero.
      const value: unknown = JSON.parse(JSON.stringify(made));
      const text = canonical(value);
      assert.deepEqual(JSON.parse(text), value);
      assert.equal(canonical(reversed(value)), text);
    }),
    RUNS,
  );
});

Deno.test("exceedsBytes() agrees with the encoder", async () => {
  const unit = fc.constantFrom("a", "é", "€", "😀");
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 50 }), fc.nat({ max: 150 }), (text, max) => {
      assert.equal(exceedsBytes(text, max), new TextEncoder().encode(text).length > max);
    }),
    RUNS,
  );
});

Deno.test("LineSplitter gives the same lines however the bytes are cut", async () => {
  const line = fc.string({ maxLength: 30 }).map((text) => text.replaceAll("\n", ""));
  await fc.assert(
    fc.property(fc.array(line), fc.array(fc.nat({ max: 20 })), (lines, cuts) => {
      const bytes = new TextEncoder().encode(lines.join("\n"));
      const splitter = new LineSplitter(25);
      const got: (string | null)[] = [];
      const take = (found: Iterable<{ kind: string; bytes?: Uint8Array }>): void => {
        for (const { bytes } of found) got.push(bytes ? new TextDecoder().decode(bytes) : null);
      };
      let at = 0;
      for (const cut of cuts) take(splitter.push(bytes.subarray(at, at += cut)));
      take(splitter.push(bytes.subarray(at)));
      take(splitter.end());
      const wanted = lines
        .filter((text) => /[^ \t\r]/.test(text) || text.length > 25)
        .map((text) => new TextEncoder().encode(text).length > 25 ? null : text);
      assert.deepEqual(got, wanted);
    }),
    RUNS,
  );
});

Deno.test("parseInstant() reads back every moment that it accepts", async () => {
  const range = { min: new Date(0), max: new Date(Date.UTC(2199, 11, 31)), noInvalidDate: true };
  await fc.assert(
    fc.property(fc.date(range), fc.integer({ min: -1_080, max: 1_080 }), (date, offset) => {
      assert.equal(parseInstant(date.toISOString()), date.getTime());
      const local = new Date(date.getTime() + offset * 60_000);
      if (local.getTime() < 0) return;
      const two = (value: number): string => String(value).padStart(2, "0");
      const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60];
      const zone = `${offset < 0 ? "-" : "+"}${two(hours)}:${two(minutes)}`;
      const text = local.toISOString().replace("Z", zone);
      assert.equal(parseInstant(text), date.getTime(), text);
    }),
    RUNS,
  );
});

Deno.test("openCursor() opens what was sealed, under its own terms only", async () => {
  const text = fc.string({ minLength: 1, maxLength: 60 });
  await fc.assert(
    fc.property(text, text, text, (cursor, terms, others) => {
      const sealed = sealCursor(cursor, terms);
      assert.equal(openCursor(sealed, terms), cursor);
      if (others !== terms) assert.equal(openCursor(sealed, others), undefined);
    }),
    RUNS,
  );
});

Deno.test("no JSON makes validation throw, and what passes makes a storable spec", async () => {
  const context = {
    nowMs: 0,
    retention: { completedMs: 1_000, failedMs: 1_000 },
    traceId: null,
    retryOf: () => undefined,
    fingerprint: null,
  };
  const fields = Object.keys(jobRequestSchema.shape);
  const request = fc.dictionary(fc.constantFrom(...fields, "__proto__", "x"), fc.jsonValue());
  await fc.assert(
    fc.property(fc.oneof(fc.jsonValue(), request), fc.boolean(), (value, named) => {
      const sent = named && typeof value === "object" ? { ...value, name: "mail" } : value;
      const checked = check(jobRequestSchema, sent);
      if (!checked.ok) {
        assert.ok(checked.errors.length > 0);
        return;
      }
      const made = jobSpec(checked.value, context);
      assert.ok(made.ok && JSON.stringify(JSON.parse(made.spec.payload)) === made.spec.payload);
    }),
    RUNS,
  );
});

const JOB_DEFAULTS = {
  retention: { completedMs: 1_000, failedMs: 1_000 },
  retryOf: () => undefined,
};

function readSchedule(value: unknown) {
  const checked = check(scheduleRequestSchema, value);
  if (!checked.ok) return checked;
  const { id: _, job, flow: __, ...timing } = checked.value;
  assert.ok(job);
  const made = scheduleSpec({ timing, job }, { ...JOB_DEFAULTS, mayBeShown: true });
  assert.ok(made.ok);
  return made;
}

Deno.test("no JSON makes the validation of a schedule throw", async () => {
  const fields = [...Object.keys(scheduleRequestSchema.shape), "__proto__", "x"];
  const request = fc.dictionary(fc.constantFrom(...fields), fc.jsonValue());
  await fc.assert(
    fc.property(fc.oneof(fc.jsonValue(), request), fc.boolean(), (value, sound) => {
      const whole = { every: "1h", job: { name: "mail" } };
      const read = readSchedule(
        sound && typeof value === "object" ? { ...value, ...whole } : value,
      );
      if (!read.ok) assert.ok(read.errors.length > 0);
    }),
    RUNS,
  );
});

const optional = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined });
const millis = fc.integer({ min: 1, max: 1_000_000_000 });
const instants = fc.integer({ min: 0, max: Date.UTC(2199, 0) }).map((ms) =>
  new Date(ms).toISOString()
);
const scheduleRequests = fc.record({
  rule: fc.oneof(
    fc.string({ minLength: 1, maxLength: 50 }).map((cron) => ({ cron })),
    fc.string({ minLength: 1, maxLength: 50 }).map((rrule) => ({ rrule })),
    fc.integer({ min: 1_000, max: 1_000_000 }).map((every) => ({ every })),
  ),
  fields: fc.record({
    timezone: fc.constantFrom("UTC", "Europe/Berlin"),
    startAt: instants,
    count: millis,
    jitter: fc.integer({ min: 0, max: 86_400_000 }),
    overlap: fc.constantFrom("skip", "queue-one", "queue-all", "allow", "cancel-previous"),
    misfire: fc.record({
      policy: optional(fc.constantFrom("fire-once", "skip", "catch-up")),
      window: optional(millis),
      max: optional(fc.integer({ min: 1, max: 1_000 })),
    }),
    dst: fc.record({
      gap: optional(fc.constantFrom("run-after", "skip")),
      overlap: optional(fc.constantFrom("first", "last", "both")),
    }),
    reading: fc.constantFrom(1, 2),
    succeedBy: fc.constantFrom("00:00", "06:30"),
    pauseAfterFailures: fc.integer({ min: 1, max: 1_000 }),
    alertAfterFailures: fc.integer({ min: 1, max: 1_000 }),
    daily: fc.constantFrom({ from: "09:30", to: "12:00" }, { from: "22:00", to: "06:00" }),
    exclude: fc.record({
      weekends: optional(fc.boolean()),
      dates: optional(fc.uniqueArray(fc.constantFrom("2027-12-25", "2028-02-29T09:00"))),
    }),
  }, { requiredKeys: [] }),
  job: fc.record({
    payload: fc.jsonValue(),
    priority: fc.integer({ min: 0, max: 9 }),
    retry: fc.record({
      attempts: optional(fc.integer({ min: 1, max: 100 })),
      base: optional(millis),
    }),
    timeout: fc.integer({ min: 100, max: 86_400_000 }),
    sla: fc.record({ startWithin: optional(millis), finishWithin: optional(millis) }),
    tags: fc.array(fc.constantFrom("eu", "us"), { maxLength: 3 }),
    concurrencyKey: fc.constantFrom("a", "b"),
  }, { requiredKeys: [] }),
});

Deno.test("what is shown of a schedule's request makes the same spec again (gateway.V4)", async () => {
  await fc.assert(
    fc.property(scheduleRequests, ({ rule, fields, job }) => {
      const sent = { ...rule, ...fields, job: { name: "mail", ...job } };
      if ("every" in rule && fields.daily === undefined && fields.reading !== 1) delete sent.dst;
      const first = readSchedule(JSON.parse(JSON.stringify(sent)));
      assert.ok(first.ok, JSON.stringify(!first.ok && first.errors));
      const record = new FakeScheduleService(new VirtualClock(0)).put("nightly", first.spec);
      const shown = Object.entries(JSON.parse(scheduleText(record)));
      const asked = shown.filter(([field]) => field in scheduleRequestSchema.shape);
      const second = readSchedule(Object.fromEntries(asked));
      assert.ok(second.ok, JSON.stringify(!second.ok && second.errors));
      const { asked: _, ...retry } = first.spec.job.retry;
      const { asked: __, ...again } = second.spec.job.retry;
      assert.deepEqual(again, retry);
      assert.deepEqual({ ...second.spec.job, retry }, { ...first.spec.job, retry });
      assert.deepEqual({ ...second.spec, job: first.spec.job }, first.spec);
    }),
    RUNS,
  );
});
