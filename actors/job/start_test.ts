import assert from "node:assert/strict";
import { indexingOf } from "./stored/indexing.ts";
import { handlerKnown, overdue, start } from "./start.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "./testing/samples.ts";
import { PLAIN_TERMS } from "./testing/wiring.ts";

const context = contextOf();
const armed = { ...PLAIN_TERMS, armAheadMs: 40 };

Deno.test("start() runs a due job under a token of its own", () => {
  const before = jobIn("pending");
  const { state, effects } = start(before, {}, context, armed);
  assert.deepEqual(state.running, {
    number: 1,
    token: "unique-1",
    node: "a",
    boot: "boot-1",
    startedAtMs: NOW_MS,
    cancelling: false,
  });
  assert.deepEqual(effects, [
    {
      kind: "run",
      boot: "boot-1",
      order: {
        key: { jobId: "job-1", attempt: 1, token: "unique-1" },
        name: "noop",
        payload: "null",
        timeoutMs: null,
        notBeforeMs: NOW_MS,
        scheduledForMs: NOW_MS,
        createdAtMs: NOW_MS - 1_000,
        maxAttempts: 3,
        spentBefore: 0,
        steps: [],
        revision: undefined,
        valueBytesMax: undefined,
        fence: 2,
        checkpoint: "null",
        exclusive: false,
        submitter: { series: `${NOW_MS - 1_000}.1`, queue: "default" },
      },
      repeated: false,
    },
    { kind: "changed", before, after: state },
  ]);
});

Deno.test("start() gives an attempt the basis of its submissions' ids, another one for another run", () => {
  const spec = specOf({ queue: "mail", namespaces: ["mail"] });
  const submitterOf = (job: Parameters<typeof start>[0]) => {
    const [run] = start(job, {}, context, armed).effects;
    return run?.kind === "run" ? run.order.submitter : assert.fail("no order");
  };
  const first = submitterOf(jobIn("pending", { spec }));
  assert.deepEqual(first, {
    series: `${NOW_MS - 1_000}.1`,
    queue: "mail",
    namespaces: ["mail"],
  });
  assert.deepEqual(submitterOf(jobIn("retrying", { spec, runAtMs: NOW_MS })), first);
  assert.equal(submitterOf(jobIn("pending", { run: 2 }))?.series, `${NOW_MS - 1_000}.2`);
});

Deno.test("start() passes on the results of the job's parents", () => {
  const parents = '{"a":{"state":"completed"}}';
  const job = jobIn("pending", { spec: specOf({ parents }) });
  const [run] = start(job, {}, context, armed).effects;
  assert.equal(run?.kind === "run" && run.order.parents, parents);
});

Deno.test("start() of a job due in a moment is armed: run and recorded at its due time (job.J3)", () => {
  const runAtMs = NOW_MS + 40;
  for (const state of ["scheduled", "pending", "retrying"] as const) {
    const step = start(jobIn(state, { runAtMs }), {}, context, armed);
    assert.equal(step.state.startedAtMs, runAtMs);
    assert.equal(step.effects[0]?.kind === "run" && step.effects[0].order.notBeforeMs, runAtMs);
  }
});

Deno.test("start() declines a job that is due later than the arming span (job.J4)", () => {
  const job = jobIn("scheduled", { runAtMs: NOW_MS + 41 });
  const step = start(job, {}, context, armed);
  assert.equal(step.state, job);
  assert.deepEqual(step.effects, []);
});

Deno.test("start() records the start of a late job as now", () => {
  const step = start(jobIn("pending", { runAtMs: NOW_MS - 7_000 }), {}, context, armed);
  assert.equal(step.state.startedAtMs, NOW_MS);
});

Deno.test("start() numbers the attempt after those that count", () => {
  const job = jobIn("retrying", { counted: 2, lost: 3, runAtMs: NOW_MS });
  assert.equal(start(job, {}, context, armed).state.running?.number, 3);
});

Deno.test("start() clears the progress of the attempt before and the wait for a handler", () => {
  const job = jobIn("pending", { progress: 70, waiting: "handler" });
  const { state } = start(job, {}, context, armed);
  assert.deepEqual([state.progress, state.waiting], [null, null]);
});

Deno.test("start() records a start after its deadline", () => {
  const spec = specOf({ sla: { startWithinMs: 10, finishWithinMs: null }, runAtMs: NOW_MS - 11 });
  const { state } = start(jobIn("pending", { spec }), {}, context, armed);
  assert.deepEqual(state.breached, ["start"]);
});

Deno.test("overdue() shows a due job as pending and keeps its due time", () => {
  for (const state of ["scheduled", "retrying"] as const) {
    const before = jobIn(state, { runAtMs: NOW_MS - 5 });
    const step = overdue(before, context);
    assert.deepEqual([step.state.state, step.state.runAtMs], ["pending", NOW_MS - 5]);
    assert.deepEqual(step.effects, [{ kind: "changed", before, after: step.state }]);
  }
});

Deno.test("start() without the handler moves the job to its handler's lane, once, with its due time", () => {
  const job = jobIn("retrying", { runAtMs: NOW_MS - 60_000 });
  const lacking = { ...PLAIN_TERMS, hasHandler: () => false };
  const { state, effects } = start(job, {}, context, lacking);
  assert.deepEqual(state, { ...job, state: "pending", waiting: "handler" });
  assert.deepEqual(effects.map(({ kind }) => kind), ["changed"]);
  const { lane, wakeAtMs } = indexingOf(state);
  assert.deepEqual([lane, wakeAtMs], [`job/default%40${job.spec.name}`, NOW_MS - 60_000]);
  assert.equal(start(state, { lane }, context, lacking).state, state);
  assert.equal(start(state, { lane }, context, PLAIN_TERMS).state.state, "running");
});

Deno.test("handlerKnown() commits a job that waits for its handler without changing it", () => {
  const job = jobIn("pending", { waiting: "handler", runAtMs: NOW_MS - 60_000 });
  const { state } = handlerKnown(job);
  assert.notEqual(state, job);
  assert.deepEqual(state, job);
});
