import assert from "node:assert/strict";
import { ATTEMPTS_KEPT_MAX } from "../../actors/job/state.ts";
import { endOf, idleTimesOf, includesWait } from "./idle.js";

type Fields = Record<string, unknown>;

const at = (seconds: number | null) =>
  seconds === null ? null : new Date(seconds * 1_000).toISOString();
const attempt = (from: number, to: number, outcome = "ok", name?: string) => (
  { startedAt: at(from), finishedAt: at(to), outcome, error: name ? { name } : null }
);
const entry = (kind: string, from: number, to: number | null, more: Fields = {}) => ({
  kind,
  state: to === null ? "waiting" : "completed",
  startedAt: at(from),
  endedAt: at(to),
  until: null,
  ...more,
});

/** The idle times at second 100 of a job that was created at 0. Its times are given in seconds. */
function idle(
  { due = 0, first = null, last = first, end = null, ...fields }: Fields,
  history: Fields = {},
): string[] {
  const [runAt, firstStartedAt, startedAt, finishedAt] = [due, first, last, end]
    .map((seconds) => at(seconds as number | null));
  const state = end === null ? "scheduled" : "completed";
  const times = { createdAt: at(0), runAt, firstStartedAt, startedAt, finishedAt };
  return idleTimesOf(
    { state, attempts: [], maxAttempts: 3, retry: { attempts: 3 }, ...times, ...fields } as never,
    { entries: [], run: 1, continuedAt: null, ...history },
    100_000,
  ).map(({ cause, fromMs, toMs }) => `${cause} ${fromMs / 1_000}-${toMs ? toMs / 1_000 : ""}`);
}

Deno.test("before its start, a job waits for its due time, and then for a slot", () => {
  assert.deepEqual(idle({ due: 200 }), ["delay 0-"]);
  assert.deepEqual(idle({ due: 5, state: "pending" }), ["delay 0-5", "slot 5-"]);
  assert.deepEqual(idle({ due: -50, state: "pending" }), ["slot 0-"]);
  assert.deepEqual(idle({ due: 200, end: 7, state: "cancelled" }), ["delay 0-7"]);
  assert.deepEqual(idle({ upfront: { waiting: true } }), ["flow 0-"]);
  assert.deepEqual(idle({ first: 3, end: 4, attempts: [attempt(3, 4)] }), ["slot 0-3"]);
  assert.deepEqual(idle({ first: 0.099, end: 4, attempts: [attempt(0.099, 4)] }), []);
});

Deno.test("only the latest due time tells a backoff from a wait for a slot", () => {
  const attempts = [attempt(1, 2, "error"), attempt(5, 6, "timeout"), attempt(12, 13)];
  assert.deepEqual(
    idle({ due: 10, first: 1, last: 12, end: 13, attempts }),
    ["start 0-1", "retry 2-5", "retry 6-10", "slot 10-12"],
  );
  const postponed = [attempt(0, 1, "interrupted", "Postponed")];
  assert.deepEqual(idle({ due: 200, first: 0, attempts: postponed }), ["delay 1-"]);
});

Deno.test("a retry of a workflow ends with its next step, not with its last replay", () => {
  const attempts = [attempt(0, 1, "error"), attempt(50, 51)];
  assert.deepEqual(
    idle({ due: 48, first: 0, last: 50, end: 51, hasWaited: true, attempts }, {
      entries: [entry("step", 4, 5), entry("signal", 5, 48)],
    }),
    ["retry 1-4", "slot 48-50"],
  );
});

Deno.test("the time between the end of timers and their replay is one wait for a slot", () => {
  const entries = [
    entry("sleep", 0, 9, { until: at(5) }),
    entry("signal", 0, 9, { until: at(6), state: "timed-out" }),
  ];
  assert.deepEqual(entries.map((one) => endOf(one as never)), [5_000, 6_000]);
  const job = { due: 5, first: 0, last: 9, end: 10, hasWaited: true, attempts: [attempt(9, 10)] };
  assert.deepEqual(idle(job, { entries }), ["slot 5-9"]);
});

Deno.test("a workflow's time that no row explains is a gap, and isn't called a wait", () => {
  const entries = [entry("call", 0, 3), entry("step", 7, 8), entry("call", 20, 30)];
  const attempts = [attempt(7, 20, "interrupted", "Waiting")];
  const job = { due: 30, first: 0, last: 7, hasWaited: true, state: "pending", attempts };
  assert.deepEqual(idle(job, { entries }), ["unknown 3-7", "unknown 8-20", "slot 30-"]);
  const beside = [...entries, entry("step", 0, 7)];
  assert.deepEqual(idle(job, { entries: beside }), ["unknown 8-20", "slot 30-"]);
  const waits = { first: 0, hasWaited: true, attempts: [attempt(0, 4, "interrupted", "Waiting")] };
  assert.deepEqual(idle(waits, { entries: [entry("signal", 4, null)] }), ["unknown 0-4"]);
  const withoutStart = [entry("step", 0, 4, { startedAt: null }), entry("signal", 4, null)];
  assert.deepEqual(idle(waits, { entries: withoutStart }), []);
});

Deno.test("a job that has continued as new has only the waits of its present run", () => {
  const attempts = [attempt(1, 2, "error"), attempt(8, 9, "interrupted", "Continued")];
  assert.deepEqual(
    idle({ due: 9, last: 8, state: "pending", attempts }, { run: 2, continuedAt: at(9) }),
    ["slot 9-"],
  );
});

Deno.test("a job that waits without a time limit doesn't tell when it was due", () => {
  const waits = { due: 5, last: 5, hasWaited: true };
  const history = { entries: [entry("signal", 5, null)] };
  const last = attempt(5, 5, "interrupted", "Waiting");
  assert.deepEqual(idle({ ...waits, first: 5, attempts: [last] }, history), ["start 0-5"]);
  const attempts = [attempt(0, 1, "interrupted", "Postponed"), last];
  assert.deepEqual(idle({ ...waits, first: 0, attempts }, history), ["postponed 1-5"]);
});

Deno.test("the time in which a job may have lain failed isn't called a wait", () => {
  const attempts = [attempt(0, 1, "error"), attempt(60, 61, "error"), attempt(63, 64)]
    .map((one, at) => ({ ...one, number: at + 1 }));
  const job = { due: 63, first: 0, last: 63, end: 64, attempts };
  assert.deepEqual(idle({ ...job, maxAttempts: 4 }), ["ended 1-60", "retry 61-63"]);
  const cancelled = [attempt(0, 1, "cancelled"), attempt(63, 64)];
  assert.deepEqual(idle({ ...job, attempts: cancelled }), ["ended 1-63"]);
});

Deno.test("a job doesn't wait for a slot during an attempt that was lost or interrupted", () => {
  const history = { entries: [entry("sleep", 0, 2, { until: at(1) })] };
  const lost = attempt(2, 17, "lost");
  const job = { due: 1, first: 0, last: 18, hasWaited: true, attempts: [lost] };
  const waits = ["slot 1-2", "slot 17-18"];
  assert.deepEqual(idle({ ...job, end: 22, attempts: [lost, attempt(18, 22)] }, history), waits);
  assert.deepEqual(idle({ ...job, state: "running" }, history), waits);
  assert.deepEqual(idle({ ...job, last: 2, state: "pending" }, history), ["slot 1-2", "slot 17-"]);
  const stopped = [attempt(2, 17, "interrupted", "Shutdown")];
  assert.deepEqual(idle({ ...job, state: "running", attempts: stopped }, history), waits);
  const signalled = { entries: [entry("signal", 0, 2)] };
  assert.deepEqual(idle({ ...job, due: 2, state: "running" }, signalled), ["slot 17-18"]);
});

Deno.test("no wait shares its time with a step, an attempt or another wait", () => {
  const entries = [
    entry("step", 0, 7),
    entry("sleep", 0, 9, { until: at(5) }),
    entry("sleep", 0, 12, { until: at(8) }),
  ];
  const job = { due: 8, first: 0, last: 11, end: 13, hasWaited: true, attempts: [attempt(11, 13)] };
  assert.deepEqual(idle(job, { entries }), ["slot 7-9", "slot 9-11"]);
});

Deno.test("the time of a fan-out that was begun again isn't put outside of steps", () => {
  const attempts = [attempt(6, 7, "error"), attempt(12, 13)];
  const job = { due: 12, first: 0, last: 12, end: 13, hasWaited: true, attempts };
  const gaps = ["replaced 0-6", "retry 7-11"];
  assert.deepEqual(idle(job, { entries: [entry("each", 11, 12)] }), gaps);
  const entries = [entry("step", 11, 12)];
  assert.deepEqual(idle(job, { entries, rerun: { at: at(11) } }), gaps);
  assert.deepEqual(idle(job, { entries }), ["unknown 0-6", "retry 7-11"]);
});

Deno.test("the time of attempts that are no longer kept is a gap of its own", () => {
  const attempts = Array.from({ length: ATTEMPTS_KEPT_MAX }, (_, n) => attempt(30 + n, 31 + n));
  const job = { first: 0, last: 49, end: 50, attempts };
  assert.deepEqual(idle(job), ["dropped 0-30"]);
  assert.deepEqual(idle({ ...job, first: 30, due: 30 }), ["delay 0-30"]);
  const entries = [entry("call", 0, 10)];
  assert.deepEqual(idle({ ...job, due: 49, hasWaited: true }, { entries }), ["dropped 10-30"]);
});

Deno.test("an attempt includes the waits that didn't end its replay", () => {
  const includes = (one: Fields) => includesWait(attempt(5, 12) as never, [one as never]);
  assert.equal(includes(entry("sleep", 6, 9, { until: at(9) })), true);
  assert.equal(includes(entry("signal", 6, null)), true);
  assert.equal(includes(entry("sleep", 0, 6, { until: at(4) })), false);
  assert.equal(includes(entry("call", 12, 20)), false);
  assert.equal(includes(entry("step", 6, 9)), false);
});
