import assert from "node:assert/strict";
import { actorId, type ShardId } from "../../../runtime/ids.ts";
import type { Draft } from "../../../runtime/snapshot.ts";
import type { AttemptOutcome } from "../attempt/attempt.ts";
import { decodeJob, JOB_KIND } from "../codec.ts";
import { ended } from "../ending.ts";
import { retry } from "../commands/retry.ts";
import type { JobState } from "../state.ts";
import { contextOf, jobIn, NOW_MS, runningOf, specOf, TOKEN } from "../testing/samples.ts";
import { readRelayTask, RELAY_HANDLER, RELAYED_KEPT_MIN_MS } from "./relay.ts";
import type { Submission } from "./submission.ts";
import { PLAIN_TERMS } from "../testing/wiring.ts";

const { runAtMs: _, traceId: __, fingerprint: ___, ...job } = specOf({ name: "mail" });
const one: Submission = { id: actorId("job-1/~1"), job, runAtMs: null, delayMs: 50 };
const ENDED_MS = NOW_MS + 100;

function end(submissions: readonly Submission[], running: JobState = jobIn("running")) {
  const outcome: AttemptOutcome = { kind: "ok", result: "1", submissions };
  return ended(running, { token: TOKEN, outcome }, contextOf({ nowMs: ENDED_MS }), PLAIN_TERMS);
}

function made(draft: Omit<Draft, "shard"> | undefined): JobState {
  assert.ok(draft?.kind === JOB_KIND);
  return decodeJob({ ...draft, shard: 0 as ShardId, version: 1 });
}

Deno.test("a job's submissions are in the commit that completes it, and it knows their ids (continuation.SB1)", () => {
  const step = end([one, { ...one, id: actorId("job-1/~2"), runAtMs: NOW_MS + 9_000 }]);
  assert.equal(step.state.state, "completed");
  assert.deepEqual(step.state.submitted, ["job-1/~1", "job-1/~2"]);
  const [first, second] = step.carries?.inserts ?? [];
  assert.deepEqual([first?.id, second?.id], ["job-1/~1", "job-1/~2"]);
  assert.equal(made(first).runAtMs, ENDED_MS + 50, "a delay counts from the end");
  assert.equal(made(second).runAtMs, NOW_MS + 9_000);
  const told = step.effects.find(({ kind }) => kind === "changed");
  assert.ok(told?.kind === "changed" && told.after === step.state);
});

Deno.test("another run of the job lists what it submits itself", () => {
  const { state } = end([one]);
  const again = retry(state, contextOf({ nowMs: ENDED_MS }), { fromStart: true }).state;
  assert.deepEqual([again.run, again.submitted], [2, []]);
});

Deno.test("a stale token makes nothing, and neither does an end without submissions", () => {
  const stale = end([one], jobIn("running", { running: runningOf({ token: "another" }) }));
  assert.equal(stale.carries, undefined);
  const plain = end([]);
  assert.deepEqual([plain.carries, plain.state.submitted], [undefined, undefined]);
});

Deno.test("an attempt that completes while it is being cancelled has submitted, as it has completed", () => {
  const running = runningOf({ cancelling: true });
  const step = end([one], jobIn("running", { running }));
  assert.deepEqual([step.state.state, step.carries?.inserts?.length], ["completed", 1]);
});

Deno.test("a submitted job knows whose it is, may go where that may, and is part of its trace (continuation.SB2)", () => {
  const trace = { traceId: "4bf9", parentSpanId: "00f0" };
  const limits = { handlers: ["x"], waitingMax: 5 };
  const spec = specOf({ namespaces: ["mail"], limits, ...trace, tags: ["a"], concurrencyKey: "t" });
  const child = made(end([one], jobIn("running", { spec })).carries?.inserts?.[0]).spec;
  assert.deepEqual(child, {
    ...specOf({ name: "mail", runAtMs: ENDED_MS + 50, ...trace }),
    submittedBy: "job-1",
    namespaces: ["mail"],
    limits,
  });
  const own = { traceId: "4bf9", parentSpanId: "0abc" };
  const traced = end([{ ...one, trace: own }], jobIn("running", { spec }));
  assert.equal(made(traced.carries?.inserts?.[0]).spec.parentSpanId, "0abc");
});

Deno.test("a deadline comes with a submitted job that has a service level", () => {
  const sla = { startWithinMs: 5, finishWithinMs: null };
  const { carries } = end([{ ...one, job: { ...job, sla } }]);
  assert.match(`${carries?.inserts?.map(({ id }) => id)}`, /^job-1\/~1@deadline-\w+,job-1\/~1$/);
});

Deno.test("what lies in another shard is made by a relay that knows all of it, and is kept long enough (continuation.RL1)", () => {
  const gate = { mode: "unique", key: "k", windowMs: null, onConflict: "keep" } as const;
  const relay = { id: actorId("job-1/~r"), gate };
  const brief = { ...job, retention: { completedMs: 0, failedMs: 0 } };
  const { state, carries } = end([{ ...one, id: actorId("u7@1"), job: brief, relay }]);
  assert.deepEqual(state.submitted, ["u7@1"]);
  const { spec } = made(carries?.inserts?.[0]);
  assert.deepEqual([carries?.inserts?.[0]?.id, spec.name], ["job-1/~r", RELAY_HANDLER]);
  const retention = { completedMs: RELAYED_KEPT_MIN_MS, failedMs: RELAYED_KEPT_MIN_MS };
  assert.deepEqual(readRelayTask(JSON.parse(spec.payload)), {
    id: "u7@1",
    gate,
    atMs: ENDED_MS,
    spec: {
      ...specOf({ ...brief, runAtMs: ENDED_MS + 50, retention }),
      submittedBy: "job-1",
    },
  });
});
