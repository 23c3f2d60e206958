import assert from "node:assert/strict";
import type { ShardId } from "../../../runtime/ids.ts";
import { decodeJob, encodeSpec, newJob } from "../codec.ts";
import { cancel, runNow, supersede } from "./commands.ts";
import { start } from "../start.ts";
import { contextOf, jobIn, NOW_MS, runningOf, specOf, TOKEN } from "../testing/samples.ts";
import { plainJobBehaviour } from "../testing/wiring.ts";
import { PLAIN_TERMS } from "../testing/wiring.ts";

const context = contextOf();

Deno.test("cancel() of a waiting job is final: it never starts (job.J5)", () => {
  for (const state of ["scheduled", "pending", "retrying"] as const) {
    const cancelled = cancel(jobIn(state, { runAtMs: NOW_MS }), context).state;
    assert.deepEqual([cancelled.state, cancelled.finishedAtMs], ["cancelled", NOW_MS]);
    const started = start(cancelled, {}, context, { ...PLAIN_TERMS, armAheadMs: 40 });
    assert.equal(started.state, cancelled);
    assert.deepEqual(started.effects, []);
  }
});

Deno.test("cancel() of a job without a handler ends its wait", () => {
  assert.equal(cancel(jobIn("pending", { waiting: "handler" }), context).state.waiting, null);
});

Deno.test("cancel() of a running job asks its attempt to stop and waits for it (job.J6)", () => {
  const before = jobIn("running");
  const { state, reply, effects } = cancel(before, context);
  assert.deepEqual([state.state, state.running?.cancelling], ["running", true]);
  assert.deepEqual(reply, { kind: "stopping" });
  assert.deepEqual(effects, [
    {
      kind: "abort",
      boot: "boot-1",
      key: { jobId: "job-1", attempt: 1, token: TOKEN },
      reason: "cancelled",
    },
    { kind: "changed", before, after: state },
  ]);
});

Deno.test("cancel() again while the attempt stops repeats the abort and writes nothing", () => {
  const job = jobIn("running", { running: runningOf({ cancelling: true }) });
  const { state, reply, effects } = cancel(job, context);
  assert.equal(state, job);
  assert.deepEqual(reply, { kind: "stopping" });
  assert.deepEqual(effects.map((effect) => effect.kind), ["abort"]);
});

Deno.test("cancel() of a finished job is refused with its state", () => {
  const { reply } = cancel(jobIn("failed"), context);
  assert.deepEqual(reply, { kind: "refused", state: "failed", why: "the job is already failed" });
});

Deno.test("runNow() makes a scheduled or retrying job due now", () => {
  for (const state of ["scheduled", "retrying"] as const) {
    const step = runNow(jobIn(state), context);
    assert.deepEqual([step.state.state, step.state.runAtMs], ["pending", NOW_MS]);
  }
});

Deno.test("runNow() keeps the time first requested, from which its service levels count", () => {
  const spec = specOf({ runAtMs: NOW_MS + 60_000 });
  const step = runNow(jobIn("scheduled", { spec }), context);
  assert.equal(step.state.spec.runAtMs, NOW_MS + 60_000);
});

const LATER = specOf({
  name: "later",
  payload: '{"n":2}',
  queue: "other",
  runAtMs: NOW_MS + 5,
  priority: 9,
  tags: ["eu", "eu"],
});

Deno.test("supersede() replaces the spec of a job that has not started, and keeps its id and creation", () => {
  for (const state of ["scheduled", "pending"] as const) {
    const job = jobIn(state, {
      waiting: state === "pending" ? "handler" : null,
      breached: ["start"],
    });
    const step = supersede(job, LATER, context);
    const { createdAtMs } = job;
    assert.deepEqual(step.state, { ...newJob(LATER, NOW_MS), createdAtMs });
    assert.deepEqual(step.state.spec.tags, ["eu"]);
    const { lines, ...carried } = step.carries!;
    assert.deepEqual(carried, { body: encodeSpec(step.state) });
    assert.match(`${lines?.texts}`, /a job of noop, until one of later/);
    assert.deepEqual(step.effects, [{ kind: "changed", before: step.state, after: step.state }]);
    const { head, index } = plainJobBehaviour().encode(step.state);
    const body = step.carries?.body ?? "";
    const stored = { kind: "job", version: 2, shard: 0 as ShardId, head, index, body, createdAtMs };
    assert.deepEqual(decodeJob({ id: context.id, ...stored }), step.state);
  }
});

Deno.test("supersede() keeps the version of earlier webhook events", () => {
  const told = { ...jobIn("pending"), newsVersion: 2 };
  assert.equal(supersede(told, LATER, context).state.newsVersion, 2);
});

Deno.test("supersede() leaves a job that has started, or has ended, unchanged", () => {
  const jobs = [
    ...[jobIn("running"), jobIn("retrying", { startedAtMs: NOW_MS }), jobIn("completed")],
    ...[jobIn("failed"), jobIn("cancelled"), jobIn("pending", { startedAtMs: NOW_MS })],
  ];
  for (const job of jobs) {
    const step = supersede(job, LATER, context);
    assert.equal(step.state, job);
    assert.equal(step.reply?.kind, "refused");
    assert.equal(step.carries, undefined);
  }
});

Deno.test("a start under way finds a superseded job not due, or runs its new spec (job.J5)", () => {
  const later = supersede(jobIn("pending"), { ...LATER, runAtMs: NOW_MS + 1_000 }, context).state;
  assert.equal(start(later, {}, context, { ...PLAIN_TERMS, armAheadMs: 40 }).state, later);
  const now = supersede(jobIn("pending"), LATER, context).state;
  const [effect] = start(now, {}, context, { ...PLAIN_TERMS, armAheadMs: 40 }).effects;
  assert.equal(effect?.kind === "run" && effect.order.payload, LATER.payload);
});

Deno.test("supersede() adds the deadlines of the new spec, whatever those of the old one were", () => {
  const sla = { startWithinMs: 5_000, finishWithinMs: null };
  const spec = specOf({ sla, runAtMs: NOW_MS + 60_000 });
  const context = contextOf({ nextVersion: 7 });
  const { carries } = supersede(jobIn("scheduled"), spec, context);
  const [deadline] = carries?.inserts ?? [];
  assert.match(deadline?.id ?? "", /^job-1@deadline-\w+$/);
  assert.ok(deadline?.index.wakeAtMs! > NOW_MS + 65_000);
  const plain = supersede(jobIn("scheduled", { spec }), specOf(), context);
  assert.equal(plain.carries?.inserts, undefined);
});
