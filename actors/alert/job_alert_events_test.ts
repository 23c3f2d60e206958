import assert from "node:assert/strict";
import { type JobEvent, JobEvents } from "../job/events.ts";
import type { JobMessage } from "../job/messages.ts";
import type { JobState } from "../job/state.ts";
import { contextOf, jobEventOf, jobIn, NOW_MS, specOf, TOKEN } from "../job/testing/samples.ts";
import { alertEventsOf } from "./job_alert_events.ts";
import { plainJobBehaviour } from "../job/testing/wiring.ts";

const RETRY_ONCE = { ...specOf().retry, attempts: 1 };

/** What `messages`, one second apart, make of a job, as `kind status`. */
function told(job: JobState, ...messages: readonly JobMessage[]): string[] {
  let state = job;
  const lines: string[] = [];
  const alerted = (event: JobEvent) => {
    lines.push(...alertEventsOf(event).map(({ kind, status }) => `${kind} ${status}`));
    return undefined;
  };
  const behaviour = plainJobBehaviour({ events: new JobEvents([{ messages: alerted }]) });
  for (const [at, message] of messages.entries()) {
    const context = contextOf({ nowMs: NOW_MS + at * 1_000, unique: TOKEN, nextVersion: at + 2 });
    state = behaviour.receive(state, message, context).state;
  }
  return lines;
}

const failure: JobMessage = {
  kind: "ended",
  token: TOKEN,
  outcome: { kind: "error", error: { name: "Error", message: "no\nmoney" }, retryable: true },
};
const success: JobMessage = { kind: "ended", token: TOKEN, outcome: { kind: "ok", result: "1" } };

Deno.test("a job that is tried again has not failed; one whose attempts are spent has", () => {
  assert.deepEqual(told(jobIn("running"), failure), []);
  const spent = jobIn("running", { spec: specOf({ retry: RETRY_ONCE }) });
  assert.deepEqual(told(spent, failure), ["job.failed firing"]);
});

Deno.test("a job that completes after a retry by hand is mended; one that just completes is no news", () => {
  const spent = jobIn("running", { spec: specOf({ retry: RETRY_ONCE }) });
  assert.deepEqual(
    told(spent, failure, { kind: "retry" }, { kind: "start" }, success),
    ["job.failed firing", "job.failed resolved"],
  );
  assert.deepEqual(told(jobIn("running"), success), []);
});

Deno.test("a service level is missed once, and made up for when the job is there", () => {
  const spec = specOf({
    retry: RETRY_ONCE,
    sla: { startWithinMs: 500, finishWithinMs: 1_500, succeedWithinMs: 1_500 },
  });
  const deadline = (ms: number): JobMessage => ({ kind: "deadline", atMs: NOW_MS + ms });
  assert.deepEqual(
    told(jobIn("pending", { spec }), deadline(500), { kind: "start" }, deadline(1_500), success),
    [
      ["sla.start firing", "sla.start resolved"],
      ["sla.finish firing", "sla.finish firing"],
      ["sla.finish resolved", "sla.finish resolved"],
    ].flat(),
  );
});

Deno.test("a job that starts late by itself is late and there in one event each", () => {
  const spec = specOf({ sla: { startWithinMs: 0, finishWithinMs: null }, runAtMs: NOW_MS - 10 });
  assert.deepEqual(told(jobIn("pending", { spec }), { kind: "start" }), [
    "sla.start firing",
    "sla.start resolved",
  ]);
});

Deno.test("a schedule's job that does not succeed in time is a miss of the schedule", () => {
  const spec = specOf({
    scheduleId: "nightly",
    sla: { startWithinMs: null, finishWithinMs: null, succeedWithinMs: 5 },
  });
  const failed = jobIn("failed", { spec });
  assert.deepEqual(told(failed, { kind: "deadline", atMs: NOW_MS + 5 }), [
    "schedule.missed firing",
  ]);
});

Deno.test("the next run of the schedule that succeeds mends the miss, however much later", () => {
  const sla = { startWithinMs: null, finishWithinMs: null, succeedWithinMs: 5 };
  const before = jobIn("running", { spec: specOf({ scheduleId: "nightly", sla }) });
  const after: JobState = { ...before, state: "completed", running: null, finishedAtMs: NOW_MS };
  const events = alertEventsOf(jobEventOf({ id: "nightly@2", before, after }));
  assert.deepEqual(events.map(({ kind, status, subject }) => [kind, status, subject]), [
    ["schedule.missed", "resolved", "nightly"],
    ["schedule.failing", "resolved", "nightly"],
  ]);
});

Deno.test("an event says what, where and why on one line, and its id is its own (alert.AE1)", () => {
  const before = jobIn("running", { spec: specOf({ tags: ["eu"], scheduleId: "nightly" }) });
  const error = { name: "Error", message: "no\nmoney" };
  const after: JobState = { ...before, state: "failed", running: null, counted: 3, error };
  const [event] = alertEventsOf(jobEventOf({ id: "order-7", version: 9, before, after }));
  assert.deepEqual(event, {
    id: `order-7/${after.createdAtMs}/9/job.failed/firing`,
    kind: "job.failed",
    status: "firing",
    subject: "order-7",
    labels: { queue: "default", name: "noop", schedule: "nightly" },
    tags: ["eu"],
    message: "noop failed after 3 attempts: Error: no money",
    atMs: NOW_MS,
  });
});

Deno.test("the event of a job whose attempts were all lost names no number of attempts", () => {
  const before = jobIn("running");
  const error = { name: "AttemptLost", message: "a worker died" };
  const after: JobState = { ...before, state: "failed", running: null, counted: 0, error };
  const [event] = alertEventsOf(jobEventOf({ id: "order-7", before, after }));
  assert.equal(event?.message, "noop failed: AttemptLost: a worker died");
});

Deno.test("jobs of the program's own raise nothing (alert.AE2)", () => {
  const own = jobIn("running", { spec: specOf({ queue: "orrery.alerts", retry: RETRY_ONCE }) });
  assert.deepEqual(told(own, failure), []);
});
