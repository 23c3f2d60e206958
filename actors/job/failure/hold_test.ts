import assert from "node:assert/strict";
import type { AttemptOutcome } from "../attempt/attempt.ts";
import { type ErrorReport, REPLAY_MISMATCH } from "../attempt/error.ts";
import { retry } from "../commands/retry.ts";
import { ACCEPTED_MAX } from "../commands/retry_held.ts";
import { ended } from "../ending.ts";
import { start } from "../start.ts";
import type { JobState } from "../state.ts";
import { contextOf, jobIn, specOf } from "../testing/samples.ts";
import { failureOf } from "./group.ts";
import { hasHold, isHeld, isMismatch } from "./hold.ts";
import { PLAIN_TERMS } from "../testing/wiring.ts";

const error = { name: "Error", message: "boom" };
const ACCEPT = { acceptChange: true };

function mismatch(details: ErrorReport["details"] = {}): AttemptOutcome {
  return { kind: "error", error: { ...error, name: REPLAY_MISMATCH, details }, retryable: false };
}

function started(job: JobState): JobState {
  return start(job, {}, contextOf({ nowMs: job.runAtMs }), { ...PLAIN_TERMS, armAheadMs: 0 }).state;
}

/** The job after an attempt at its due time. */
function tried(outcome: AttemptOutcome, job = jobIn("pending"), chance = 0): JobState {
  const running = started(job);
  const context = contextOf({ nowMs: job.runAtMs, chance });
  return ended(running, { token: running.running!.token, outcome }, context, PLAIN_TERMS).state;
}

Deno.test("a mismatch holds a job of either delivery, but a child's fails it (job.J26)", () => {
  for (const delivery of ["at-least-once", "at-most-once"] as const) {
    const job = tried(mismatch(), jobIn("pending", { spec: specOf({ delivery }) }));
    assert.deepEqual([job.state, job.counted, isHeld(job)], ["retrying", 0, true]);
  }
  assert.equal(tried(mismatch({ childId: "child" })).state, "failed");
});

Deno.test("the delays of a held job grow from 5 s to 5 min, with jitter", () => {
  const seconds = (chance: number) => {
    let job = jobIn("pending");
    return Array.from({ length: 8 }, () => {
      const { runAtMs } = job;
      job = tried(mismatch(), job, chance);
      return Math.round((job.runAtMs - runAtMs) / 1_000);
    });
  };
  assert.deepEqual(seconds(0), [5, 10, 20, 40, 80, 160, 240, 240]);
  assert.deepEqual(seconds(0.9999), [6, 14, 32, 71, 160, 300, 300, 300]);
});

Deno.test("the tries of a held job leave its history and its progress alone", () => {
  let job: JobState = {
    ...tried(mismatch(), tried({ kind: "error", error, retryable: true })),
    progress: 40,
  };
  for (let tries = 0; tries < 30; tries++) job = tried(mismatch(), job);
  assert.deepEqual(job.attempts.map((one) => [one.number, one.outcome]), [[1, "error"], [
    2,
    "interrupted",
  ]]);
  assert.equal(job.progress, 40);
});

Deno.test("a hold ends only when a handler has come to another end", () => {
  const held = tried(mismatch());
  const ends: readonly [AttemptOutcome, boolean][] = [
    [{ kind: "lost", error }, true],
    [{ kind: "interrupted", error }, true],
    [{ kind: "unknown-handler" }, true],
    [{ kind: "interrupted", error, postponedToMs: 0 }, false],
    [{ kind: "error", error, retryable: true }, false],
    [{ kind: "ok", result: "1" }, false],
  ];
  for (const [end, lasts] of ends) {
    const job = tried(end, held);
    assert.equal(hasHold(job), lasts, end.kind);
    if (!lasts) assert.notEqual(job.error?.name, REPLAY_MISMATCH);
  }
  assert.equal(tried(mismatch(), tried({ kind: "lost", error }, held)).lost, 0);
});

Deno.test("held jobs are grouped by their change, and not while they run", () => {
  const [one, other] = ["step:a", "step:b"].map((change) => tried(mismatch({ change })));
  assert.notEqual(failureOf(one!), failureOf(other!));
  assert.equal(failureOf(started(one!)), null);
});

Deno.test("retry() accepts a change once, and says why it can't", () => {
  const accept = (job: JobState) => retry(job, contextOf(), ACCEPT).state;
  const held = tried(mismatch({ change: "step:a" }));
  assert.deepEqual(accept(accept(held)).waits?.accepted, ["step:a"]);
  let full = held;
  for (let at = 0; at < ACCEPTED_MAX; at++) {
    full = tried(mismatch({ change: `step:${at}` }), accept(full));
  }
  const refusals = [
    [jobIn("failed"), ACCEPT, /only a held job.*is failed/],
    [started(held), ACCEPT, /being tried again/],
    [tried(mismatch()), ACCEPT, /names no change/],
    [tried(mismatch({ change: 7 })), ACCEPT, /names no change/],
    [full, ACCEPT, /100 accepted changes/],
    [held, { fromStart: true }, /cancel it first/],
    [held, { payload: "1" }, /cancel it first/],
  ] as const;
  for (const [job, wish, why] of refusals) {
    const { state, reply } = retry(job, contextOf(), wish);
    assert.equal(state, job);
    assert.match(reply?.kind === "refused" ? reply.why : "", why);
  }
});

Deno.test("isMismatch() lets a worker of 0.4.0 fail the loop whose checkpoint has skipped a sleep", () => {
  const holds = (message: string) => isMismatch({ name: "ReplayMismatchError", message });
  assert.equal(holds("the replay doesn't fit this job's history"), true);
  assert.equal(holds("a checkpoint has skipped a sleep that the replay needs"), false);
});
