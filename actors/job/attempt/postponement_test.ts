import assert from "node:assert/strict";
import type { ShardId } from "../../../runtime/ids.ts";
import type { AttemptOutcome } from "./attempt.ts";
import { draftOfJob, encodeJob, isOver } from "../codec.ts";
import { cancel, runNow, supersede } from "../commands/commands.ts";
import { ended } from "../ending.ts";
import { POSTPONED_MS_MIN, postponedReport, wasPostponed } from "./postponement.ts";
import { withBreaches } from "../deadlines/sla.ts";
import { overdue, start } from "../start.ts";
import type { JobState } from "../state.ts";
import { contextOf, jobIn, NOW_MS, runningOf, specOf, TOKEN } from "../testing/samples.ts";
import { PLAIN_TERMS } from "../testing/wiring.ts";

const HOUR_MS = 3_600_000;
const context = contextOf();

function postpone(job: JobState = jobIn("running"), toMs = NOW_MS + HOUR_MS): JobState {
  const error = { name: "Postponed", message: "as asked" };
  const outcome: AttemptOutcome = { kind: "interrupted", error, postponedToMs: toMs };
  return ended(job, { token: TOKEN, outcome }, context, PLAIN_TERMS).state;
}

Deno.test("a postponed job is scheduled again; no attempt is spent, and what it kept stays", () => {
  const running = jobIn("running", { counted: 1, progress: 40, checkpoint: '{"page":7}' });
  const job = postpone(running);
  assert.deepEqual([job.state, job.runAtMs, job.running], ["scheduled", NOW_MS + HOUR_MS, null]);
  assert.deepEqual([job.counted, job.lost, job.error, job.finishedAtMs], [1, 0, null, null]);
  assert.deepEqual([job.progress, job.checkpoint], [40, '{"page":7}']);
  assert.deepEqual(job.attempts, [{
    number: 1,
    node: "a",
    startedAtMs: NOW_MS,
    finishedAtMs: NOW_MS,
    outcome: "interrupted",
    error: postponedReport(NOW_MS + HOUR_MS),
  }]);
});

Deno.test("the next attempt has the same number, reads earlier steps, and begins at the progress there was", () => {
  const job = postpone(jobIn("running", { progress: 40 }));
  const later = contextOf({ nowMs: NOW_MS + HOUR_MS });
  const due = overdue(job, later).state;
  assert.equal(due.state, "pending");
  const { state, effects: [run] } = start(due, {}, later, { ...PLAIN_TERMS, armAheadMs: 0 });
  assert.deepEqual([state.running?.number, state.progress], [1, 40]);
  assert.ok(run?.kind === "run" && run.repeated);
  assert.equal(run.order.notBeforeMs, NOW_MS + HOUR_MS);
  assert.ok(wasPostponed(job));
  assert.ok(!wasPostponed(jobIn("pending")));
});

Deno.test("no postponement is shorter than a second, however small or past its time is", () => {
  for (const toMs of [0, NOW_MS - HOUR_MS, NOW_MS, NOW_MS + POSTPONED_MS_MIN - 1]) {
    const job = postpone(jobIn("running"), toMs);
    assert.equal(job.runAtMs, NOW_MS + POSTPONED_MS_MIN);
    assert.deepEqual(job.attempts[0]?.error, postponedReport(job.runAtMs));
  }
});

Deno.test("a job that is being cancelled is not postponed", () => {
  const job = postpone(jobIn("running", { running: runningOf({ cancelling: true }) }));
  assert.equal(job.state, "cancelled");
});

Deno.test("an at-most-once job runs again when its own handler says so (job.J8)", () => {
  const spec = specOf({ delivery: "at-most-once" });
  assert.equal(postpone(jobIn("running", { spec })).state, "scheduled");
});

Deno.test("a postponed job can be cancelled and run now, and not be replaced: it has begun", () => {
  const job = postpone();
  assert.equal(cancel(job, context).state.state, "cancelled");
  const now = runNow(job, context).state;
  assert.deepEqual([now.state, now.runAtMs], ["pending", NOW_MS]);
  assert.equal(supersede(job, specOf(), context).reply?.kind, "refused");
});

Deno.test("a postponed job is not over, and its service levels go on counting", () => {
  const spec = specOf({ sla: { startWithinMs: 5, finishWithinMs: 1_000 } });
  const job = postpone(jobIn("running", { spec }));
  assert.equal(job.finishedAtMs, null);
  assert.deepEqual(withBreaches(job, NOW_MS + 1_001).breached, ["finish"]);
  const draft = { ...draftOfJob(spec, { id: context.id, nowMs: NOW_MS }), ...encodeJob(job) };
  assert.equal(isOver({ ...draft, shard: 0 as ShardId, version: 2 }), false);
});
