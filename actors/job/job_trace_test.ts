import assert from "node:assert/strict";
import type { Behaviour, ReducerContext } from "../../runtime/actor/behaviour.ts";
import type { ShardId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { subjectOf } from "../alert/ids.ts";
import { incidentBehaviour } from "../alert/incident/behaviour.ts";
import { draftOfIncident } from "../alert/incident/codec.ts";
import { alertEventsOf } from "../alert/job_alert_events.ts";
import { eventOf, ruleOf } from "../alert/testing/samples.ts";
import { decodeFlow, draftOfFlow, readFlowJob } from "../flow/codec.ts";
import { jobPlan, planOf } from "../flow/testing/samples.ts";
import { decodeJob } from "./codec.ts";
import type { JobSpec } from "./spec.ts";
import { start } from "./start.ts";
import { contextOf, jobEventOf, jobIn, NOW_MS, specOf } from "./testing/samples.ts";
import { scheduleBehaviour } from "../schedule/behaviour.ts";
import { draftOfSchedule } from "../schedule/codec.ts";
import { everyMinute, MINUTE_MS, specOf as scheduleOf } from "../schedule/testing/samples.ts";
import { Timetable } from "../schedule/timetable.ts";
import { type BeginTrace, type TraceOrigin, traceparentOf } from "./job_trace.ts";
import { NO_QUOTAS } from "./testing/wiring.ts";
import { PLAIN_TERMS } from "./testing/wiring.ts";

const TRACE = { traceId: "0af7651916cd43dd8448eb211c80319c", parentSpanId: "b7ad6b7169203331" };
const PARENT = `00-${TRACE.traceId}-${TRACE.parentSpanId}-01`;
const CAUSE = PARENT.replace("0af", "1af");

/** The result of a message to an actor created from `draft`, and the traces that it began. */
function made<State, Message>(
  behaviour: (beginTrace: BeginTrace) => Behaviour<State, Message, unknown, unknown>,
  { draft, message, context }: {
    readonly draft: Omit<Draft, "shard">;
    readonly message: Message;
    readonly context: Partial<ReducerContext>;
  },
) {
  const origins: TraceOrigin[] = [];
  const begun = behaviour((origin) => {
    origins.push(origin);
    return TRACE;
  });
  const state = begun.decode({ ...draft, shard: 0 as ShardId, version: 1 });
  const step = begun.receive(state, message, contextOf({ id: draft.id, ...context }));
  const jobs = (step.carries?.inserts ?? []).map((one) =>
    decodeJob({ ...one, shard: 0 as ShardId, version: 1 }).spec
  );
  return { jobs, origins };
}

const traceOf = ({ traceId, parentSpanId }: JobSpec) => ({ traceId, parentSpanId });

Deno.test("traceparentOf() names the span of a job's submission, if it is traced (trace.JT1)", () => {
  assert.equal(traceparentOf(specOf(TRACE)), PARENT);
  assert.equal(traceparentOf(specOf({ traceId: TRACE.traceId })), undefined);
});

Deno.test("an attempt of a traced job is ordered with its trace context and its queue's name", () => {
  const job = jobIn("pending", { spec: specOf({ ...TRACE, queue: "mail" }) });
  const [run] = start(job, {}, contextOf(), { ...PLAIN_TERMS, armAheadMs: 0 }).effects;
  assert.deepEqual(run?.kind === "run" && run.order.trace, { parent: PARENT, queue: "mail" });
});

Deno.test("every job of a flow keeps the span of its submission", () => {
  const plan = { ...planOf({ a: [], b: ["a"] }, { callback: jobPlan() }), ...TRACE };
  const draft = draftOfFlow(plan, { id: "f", nowMs: NOW_MS });
  const { spec } = decodeFlow({ ...draft, shard: 0 as ShardId, version: 1 });
  const jobs = [...spec.nodes.map(({ job }) => job), spec.callback!];
  for (const job of jobs) {
    assert.deepEqual(traceOf(readFlowJob(job, { createdAtMs: NOW_MS, nowMs: NOW_MS })), TRACE);
  }
});

Deno.test("a fire begins a trace, linked to the schedule's request, and its job stores it", () => {
  const draft = draftOfSchedule(scheduleOf({ madeBy: CAUSE }), { id: "nightly", nowMs: NOW_MS });
  const context = { nowMs: NOW_MS + MINUTE_MS };
  const { jobs, origins } = made(
    (beginTrace) =>
      scheduleBehaviour(
        ({ jitterMs }, { id, anchorMs }) => new Timetable(everyMinute(anchorMs), { id, jitterMs }),
        { beginTrace, report: () => [], quotas: NO_QUOTAS },
      ),
    { draft, message: { kind: "wake" }, context },
  );
  assert.deepEqual(jobs.map(traceOf), [TRACE]);
  const [{ jobId, ...origin }] = origins as [TraceOrigin];
  assert.match(jobId, /^nightly/);
  assert.deepEqual(origin, { operation: "fire", name: "noop", queue: "default", cause: CAUSE });
});

Deno.test("an alert delivery begins a trace, linked to the job of its event", () => {
  const before = jobIn("running", { spec: specOf(TRACE) });
  const after = { ...before, state: "failed", running: null } as const;
  const [event] = alertEventsOf(jobEventOf({ before, after }));
  assert.equal(event?.trace, PARENT);
  const rule = ruleOf({ gatherMs: 0 });
  const { jobs, origins } = made(
    (beginTrace) => incidentBehaviour(() => [rule], { beginTrace, installation: () => undefined }),
    {
      draft: draftOfIncident(subjectOf(rule, eventOf()), NOW_MS),
      message: { kind: "events", events: [event!] },
      context: { nowMs: NOW_MS },
    },
  );
  assert.deepEqual(jobs.map(traceOf), [TRACE]);
  assert.deepEqual(origins.map(({ operation, cause }) => [operation, cause]), [["alert", PARENT]]);
});
