import assert from "node:assert/strict";
import { draftOfDeadline } from "../../deadline/behaviour.ts";
import { NO_SANDBOX } from "../../../handler/attempt/outcomes.ts";
import { EXPIRED_ERROR_NAME } from "./expiry.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "../testing/samples.ts";
import { plainJobBehaviour } from "../testing/wiring.ts";

const behaviour = plainJobBehaviour();
const spec = specOf({ runAtMs: NOW_MS, expiry: { afterMs: 100 } });
const START: JobMessage = { kind: "start" };

function tell(job: JobState, message: JobMessage, nowMs: number) {
  return behaviour.receive(job, message, contextOf({ nowMs }));
}

Deno.test("a job starts until it expires, and never after (job.J13)", () => {
  const job = jobIn("pending", { spec });
  assert.equal(tell(job, START, NOW_MS + 99).state.state, "running");
  for (const nowMs of [NOW_MS + 100, NOW_MS + 86_400_000]) {
    const { state, effects } = tell(job, START, nowMs);
    assert.deepEqual([state.state, state.finishedAtMs], ["cancelled", nowMs]);
    assert.equal(state.error?.name, EXPIRED_ERROR_NAME);
    assert.match(state.error?.message ?? "", /2027-01-15T08:00:00.100Z/);
    assert.deepEqual(effects.map(({ kind }) => kind), ["changed"]);
  }
});

Deno.test("an expiry may be an absolute time; before the job's time it prevents every run", () => {
  const at = (atMs: number) => jobIn("pending", { spec: specOf({ expiry: { atMs } }) });
  assert.equal(tell(at(NOW_MS + 1), START, NOW_MS).state.state, "running");
  assert.equal(tell(at(NOW_MS), START, NOW_MS - 30).state.state, "cancelled", "armed ahead");
});

Deno.test("a waiting job is ended by its deadline, whatever it waits for", () => {
  assert.ok(draftOfDeadline(spec, { id: contextOf().id, nowMs: NOW_MS }) !== undefined);
  const deadline = { kind: "deadline", atMs: NOW_MS + 100 } as const;
  for (const waiting of [null, "handler", "key"] as const) {
    const { state } = tell(jobIn("pending", { spec, waiting }), deadline, NOW_MS + 90);
    assert.deepEqual([state.state, state.waiting], ["cancelled", null]);
  }
  const early = jobIn("pending", { spec });
  assert.equal(tell(early, { ...deadline, atMs: NOW_MS + 98 }, NOW_MS).state, early);
});

Deno.test("a job that has begun does not expire: it is retried (job.J14)", () => {
  const late = NOW_MS + 10_000;
  const retrying = jobIn("retrying", { spec, startedAtMs: NOW_MS });
  assert.equal(tell(retrying, START, late).state.state, "running");
  const running = jobIn("running", { spec });
  assert.equal(tell(running, { kind: "deadline", atMs: NOW_MS + 100 }, late).state, running);
});

Deno.test("a start that never became an attempt leaves a job that can expire", () => {
  const error = { name: "AttemptInterrupted", message: "no room" };
  const outcome = { kind: "interrupted", begun: false, error } as const;
  const job = tell(
    jobIn("running", { spec }),
    { kind: "ended", token: "token-1", outcome },
    NOW_MS,
  );
  assert.equal(job.state.state, "pending");
  assert.equal(tell(job.state, START, NOW_MS + 100).state.state, "cancelled");
});

Deno.test("a job must begin before its expiry, and expires if it is sent back after it (job.J13)", () => {
  const { state: running, effects: [run] } = tell(jobIn("pending", { spec }), START, NOW_MS);
  assert.equal(run?.kind === "run" && run.order.beginByMs, NOW_MS + 100);
  const token = running.running?.token ?? "";
  const sentBack = (nowMs: number) => {
    const { state } = tell(running, { kind: "ended", token, outcome: NO_SANDBOX }, nowMs);
    return [state.state, state.waiting, state.attempts, state.error?.name];
  };
  assert.deepEqual(sentBack(NOW_MS + 99), ["pending", "handler", [], undefined]);
  assert.deepEqual(sentBack(NOW_MS + 100), ["cancelled", null, [], EXPIRED_ERROR_NAME]);
});
