import assert from "node:assert/strict";
import { decodeFlow, draftOfFlow, encodeFlow } from "../../flow/codec.ts";
import type { FlowPlan } from "../../flow/spec.ts";
import { isOverFor } from "../../job/ownership.ts";
import { decodeJob } from "../../job/codec.ts";
import { contextOf, NOW_MS } from "../../job/testing/samples.ts";
import type { ShardId } from "../../../runtime/ids.ts";
import { HostedSchedule, MINUTE_MS, specOf } from "../testing/samples.ts";
import { draftsOfRun, namedRun, runDraftCount, runId } from "./run.ts";

const { job } = specOf();
const flow: FlowPlan = {
  nodes: [
    { key: "extract", job, runAtMs: null, delayMs: 0, edges: [] },
    { key: "load", job, runAtMs: null, delayMs: 0, edges: [{ parent: 0, policy: "fail" }] },
  ],
  onFailure: "fail",
  callback: null,
  retention: { completedMs: 1_000, failedMs: 1_000 },
  traceId: null,
  fingerprint: null,
};
const runAt = (minute: number) => runId({ flow }, "nightly", NOW_MS + minute * MINUTE_MS);

Deno.test("a schedule's fires create flows, which are named after schedule and time", () => {
  const hosted = new HostedSchedule(specOf({ flow, overlap: "allow" }));
  hosted.wake();
  hosted.wake();
  assert.deepEqual(hosted.jobs, [runAt(1), runAt(2)]);
  assert.match(hosted.jobs[0] ?? "", /^nightly@[-\dT:]+Z@flow$/);
  const reply = hosted.tell({ kind: "trigger" });
  assert.ok(reply?.kind === "fired" && namedRun(reply.jobIds[0]!).flowId?.includes("@trigger-"));
});

Deno.test("the previous flow is checked and waited for like a job", () => {
  const hosted = new HostedSchedule(specOf({ flow, overlap: "queue-one" }));
  hosted.wake();
  hosted.wake();
  assert.deepEqual(hosted.asks, [runAt(1)]);
  hosted.tell({ kind: "looked", over: [] });
  assert.equal(hosted.jobs.length, 1);
  hosted.wake();
  hosted.tell({ kind: "looked", over: [runAt(1)] });
  assert.deepEqual(hosted.jobs, [runAt(1), runAt(2)]);
});

Deno.test("a flow's end counts for its schedule", () => {
  const draft = draftOfFlow(flow, { id: "nightly@2027-01-01T02:00:00Z", nowMs: NOW_MS });
  const snapshot = { ...draft, shard: 0 as ShardId, version: 1 };
  assert.equal(isOverFor(snapshot, {}), false);
  const ended = encodeFlow({ ...decodeFlow(snapshot), state: "failed", endedAtMs: NOW_MS });
  assert.equal(isOverFor({ ...snapshot, ...ended }, {}), true);
});

Deno.test("each run of a schedule must have succeeded by the next such time of its zone", () => {
  const night = {
    rule: { kind: "every", everyMs: 12 * 60 * MINUTE_MS },
    timezone: "Europe/Berlin",
  } as const;
  const at = (local: string) =>
    Temporal.PlainDateTime.from(local).toZonedDateTime(night.timezone).epochMilliseconds;
  const deadline = (local: string) => {
    const spec = specOf({ ...night, succeedByMinute: 360 });
    const fire = { nominalAtMs: at(local), dueAtMs: at(local) + 5_000 };
    const id = runId(spec, "nightly", fire.nominalAtMs);
    const context = contextOf({ nowMs: fire.nominalAtMs });
    const drafts = draftsOfRun(fire, { id, scheduleId: "nightly", spec, observed: false, context });
    assert.equal(drafts.length, runDraftCount(spec));
    const { sla, runAtMs } = decodeJob({ ...drafts[1]!, shard: 0 as ShardId, version: 1 }).spec;
    return runAtMs + (sla.succeedWithinMs ?? NaN);
  };
  assert.equal(
    deadline("2027-03-28T01:00"),
    at("2027-03-28T06:00"),
    "the night is an hour shorter",
  );
  assert.equal(deadline("2027-01-01T22:00"), at("2027-01-02T06:00"));
  assert.equal(deadline("2027-01-01T06:00"), at("2027-01-02T06:00"));
});
