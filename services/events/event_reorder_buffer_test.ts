import assert from "node:assert/strict";
import { jobEventOf } from "../../actors/job/testing/samples.ts";
import { REORDER_BUFFERED_MAX, REORDER_JOBS_MAX, REORDER_WAIT_MS } from "../limits.ts";
import { type JobChange, jobChangeOf } from "./buffered_feed.ts";
import { EventReorderBuffer } from "./event_reorder_buffer.ts";

function change(jobId: string, version: number): JobChange {
  return jobChangeOf(jobEventOf({ id: jobId, version }));
}

const short = (changes: readonly JobChange[]) =>
  changes.map(({ jobId, version }) => `${jobId}:${version}`).join(" ");

function take(order: EventReorderBuffer, jobId: string, version: number, nowMs = 0): string {
  return short(order.push(change(jobId, version), nowMs));
}

Deno.test("EventReorderBuffer lets a job's events pass in the order of their versions (events.I2)", () => {
  const order = new EventReorderBuffer();
  assert.equal(take(order, "a", 3), "");
  assert.equal(take(order, "a", 2), "");
  assert.equal(take(order, "b", 1), "b:1");
  assert.equal(take(order, "a", 1), "a:1 a:2 a:3");
  assert.equal(take(order, "a", 4), "a:4");
  assert.equal(order.size, 0);
});

Deno.test("EventReorderBuffer lets pass what has waited long enough, with what comes before it (events.I1)", () => {
  const order = new EventReorderBuffer();
  assert.equal(take(order, "a", 5, 0), "");
  assert.equal(take(order, "a", 4, 10), "");
  assert.equal(take(order, "a", 6, 20), "");
  assert.equal(take(order, "a", 8, 20), "");
  assert.equal(short(order.releaseOverdue(REORDER_WAIT_MS - 1)), "");
  assert.equal(short(order.releaseOverdue(REORDER_WAIT_MS)), "a:4 a:5 a:6");
  assert.equal(order.size, 1);
  assert.equal(short(order.releaseOverdue(REORDER_WAIT_MS + 20)), "a:8");
  assert.equal(take(order, "a", 9, 100), "a:9");
});

Deno.test("EventReorderBuffer lets a latecomer pass and goes on from the latest", () => {
  const order = new EventReorderBuffer();
  take(order, "a", 3);
  assert.equal(short(order.releaseOverdue(REORDER_WAIT_MS)), "a:3");
  assert.equal(take(order, "a", 2), "a:2");
  assert.equal(take(order, "a", 4), "a:4");
});

Deno.test("EventReorderBuffer holds a bounded number of events and jobs (events.I3)", () => {
  const order = new EventReorderBuffer();
  for (let n = 0; n < REORDER_BUFFERED_MAX; n++) assert.equal(take(order, `job-${n}`, 2), "");
  assert.equal(take(order, "one-more", 2), "one-more:2");
  assert.equal(order.releaseOverdue(REORDER_WAIT_MS).length, REORDER_BUFFERED_MAX);
  for (let n = 0; n < REORDER_JOBS_MAX; n++) take(order, `new-${n}`, 1);
  assert.equal(take(order, "one-more", 3), "", "it is forgotten");
});
