import assert from "node:assert/strict";
import { orderOf } from "../../executor/testing/orders.ts";
import type {
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
} from "../../actors/job/attempt/attempt.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import { jobEventOf, jobIn, NOW_MS, specOf } from "../../actors/job/testing/samples.ts";
import type { Submission, SubmitOutcome } from "../../services/jobs/service.ts";
import { layer, submitOne } from "../../services/jobs/submit/lists.ts";
import type { ActiveSpan, SpanError, SpanOptions, Tracer } from "../../runtime/telemetry/tracer.ts";
import type { Tracing } from "../../runtime/telemetry/traces/sdk.ts";
import { NodeTraces } from "./node_traces.ts";
import type { Traceable } from "./traced_services.ts";

const TRACE_ID = "0af7651916cd43dd8448eb211c80319c";
const PARENT = `00-${TRACE_ID}-b7ad6b7169203331-01`;

interface Begun extends SpanOptions {
  readonly name: string;
  ended: SpanError | "well" | null;
}

/** Traces whose spans are recorded; `active`: the active span, and whether it is sampled. */
function setup({ active = null as { readonly sampled: boolean } | null } = {}) {
  const spans: Begun[] = [];
  const renamed: string[] = [];
  const ids = { traceId: TRACE_ID, spanId: "0000000000000001" };
  const traceparent = PARENT.replace("b7ad6b7169203331", ids.spanId);
  const tracer: Tracer = {
    begin(name, options) {
      const span: Begun = { name, ...options, ended: null };
      spans.push(span);
      return {
        ...ids,
        traceparent,
        sampled: true,
        setAttributes: () => {},
        end: (error) => span.ended = error ?? "well",
      };
    },
    active: (): ActiveSpan | undefined =>
      active === null
        ? undefined
        : { ...ids, traceparent, ...active, rename: (name) => void renamed.push(name) },
    runInSpan: (_traceparent, run) => run(),
  };
  const clock = { wallMs: () => NOW_MS };
  const tracing: Tracing = { serve: (handler) => handler, close: () => Promise.resolve() };
  const traces = new NodeTraces({ tracer, tracing, node: "a", clock });
  return { traces, spans, renamed, traceparent };
}

const ORDER = orderOf({
  key: { jobId: "job-1", attempt: 2, token: "t" },
  name: "noop",
  notBeforeMs: NOW_MS - 30,
  scheduledForMs: NOW_MS,
  trace: { parent: PARENT, queue: "mail" },
});

/** Runs `order` on an executor under `traces`, ending as `outcome`; returns the order that the executor got. */
function attempt(traces: NodeTraces, order: AttemptOrder, outcome: AttemptOutcome): AttemptOrder {
  let given: AttemptOrder | undefined;
  const listener = { ended: () => {} } as Partial<AttemptReports> as AttemptReports;
  const executor = traces.attempts(listener, (reports) =>
    ({
      run(order: AttemptOrder) {
        given = order;
        reports.ended(order.key, outcome);
      },
    }) as Partial<ReturnType<Parameters<NodeTraces["attempts"]>[1]>> as never);
  executor.run(order);
  return given ?? assert.fail("nothing was run");
}

/** Services with only `submitAll`. */
function submitting(submit: (spec: JobSpec) => Promise<SubmitOutcome>): Traceable {
  const submitAll = layer(({ spec }: Submission) => submit(spec), () => {});
  return { jobs: { submitAll }, flows: {}, schedules: {} } as Partial<Traceable> as Traceable;
}

Deno.test("an attempt is a span of its own, and the process that runs it gets its context (node.TR1)", () => {
  const { traces, spans, traceparent } = setup();
  const given = attempt(traces, ORDER, { kind: "ok", result: "null" });
  assert.deepEqual(given, { ...ORDER, trace: { parent: traceparent, queue: "mail" } });
  assert.deepEqual(spans, [{
    name: "process mail",
    kind: "consumer",
    parent: PARENT,
    attributes: {
      "messaging.system": "orrery",
      "messaging.operation.type": "process",
      "messaging.operation.name": "process",
      "messaging.destination.name": "mail",
      "messaging.message.id": "job-1",
      "orrery.node": "a",
      "orrery.job.name": "noop",
      "orrery.job.attempt": 2,
      "orrery.job.lag_ms": 30,
    },
    ended: "well",
  }]);
});

Deno.test("an attempt's span ends with the attempt's outcome", () => {
  const error = { name: "RangeError", message: "too early" };
  const outcomes: readonly [AttemptOutcome, string][] = [
    [{ kind: "error", error, retryable: true }, "RangeError"],
    [{ kind: "timeout", error: { ...error, name: "TimeoutError" } }, "TimeoutError"],
    [{ kind: "lost", error: { ...error, name: "AttemptLost" } }, "AttemptLost"],
    [{ kind: "cancelled" }, "AttemptCancelled"],
    [{ kind: "unknown-handler" }, "UnknownHandler"],
  ];
  for (const [outcome, name] of outcomes) {
    const { traces, spans } = setup();
    attempt(traces, ORDER, outcome);
    const [span] = spans;
    assert.equal(typeof span?.ended === "object" && span.ended?.name, name);
  }
});

Deno.test("the span of an attempt that postponed its job ends without an error", () => {
  const { traces, spans } = setup();
  const error = { name: "Postponed", message: "m" };
  attempt(traces, ORDER, { kind: "interrupted", error, postponedToMs: 5 });
  assert.equal(spans[0]?.ended, "well");
});

Deno.test("an attempt of a job that is not traced is passed on unchanged (node.TR2)", () => {
  const { traces, spans } = setup();
  const { trace: _, ...untraced } = ORDER;
  assert.equal(attempt(traces, untraced, { kind: "ok", result: "null" }), untraced);
  assert.deepEqual(spans, []);
});

Deno.test("a submission that fails is an error, and still fails", async () => {
  const { traces, spans } = setup();
  const { jobs } = traces.services(submitting(() => Promise.reject(new TypeError("no store"))));
  await assert.rejects(
    submitOne(jobs, { spec: specOf(), naming: { kind: "generated" } }),
    TypeError,
  );
  assert.deepEqual(spans.map(({ name, ended }) => [name, (ended as Error).message]), [
    ["submit default", "no store"],
  ]);
});

Deno.test("each submission of a list has a span of its own, below the one that it names", async () => {
  const { traces, spans } = setup();
  const parents: unknown[] = [];
  traces.tracer.runInSpan = (parent, run) => (parent && parents.push(parent), run());
  const { jobs } = traces.services(submitting(() => Promise.resolve({ kind: "taken", id: "a" })));
  const plain = { spec: specOf(), naming: { kind: "generated" } } as const;
  await new Promise((answered) =>
    jobs.submitAll([plain, { ...plain, traceparent: PARENT }], answered)
  );
  assert.deepEqual([parents, spans.map(({ ended }) => ended)], [[PARENT], ["well", "well"]]);
});

Deno.test("a submission is answered in the span of its request", async () => {
  const { traces, traceparent } = setup({ active: { sampled: true } });
  let current: string | undefined;
  traces.tracer.runInSpan = (parent, run) => {
    current = parent;
    try {
      return run();
    } finally {
      current = undefined;
    }
  };
  const { jobs } = traces.services(submitting(() => Promise.resolve({ kind: "taken", id: "a" })));
  const answeredIn = await new Promise((resolve) =>
    jobs.submitAll([{ spec: specOf(), naming: { kind: "generated" } }], () => resolve(current))
  );
  assert.equal(answeredIn, traceparent);
});

Deno.test("a submission under an unsampled span has none", async () => {
  const { traces, spans } = setup({ active: { sampled: false } });
  const spec = specOf();
  const given: unknown[] = [];
  const { jobs } = traces.services(submitting((one) => {
    given.push(one);
    return Promise.resolve({ kind: "taken", id: "job-1" } as SubmitOutcome);
  }));
  await submitOne(jobs, { spec: spec, naming: { kind: "generated" } });
  assert.deepEqual([given, spans], [[spec], []]);
});

Deno.test("a submission that is part of a span gets none of its own", async () => {
  const { traces, spans } = setup({ active: { sampled: true } });
  const trace = traces.requests.traceOf();
  assert.deepEqual(trace, { traceId: TRACE_ID, parentSpanId: "0000000000000001" });
  assert.equal(setup({ active: { sampled: false } }).traces.requests.traceOf(), undefined);
  const taken = { kind: "taken", id: "job-1" } as SubmitOutcome;
  const { jobs } = traces.services(submitting(() => Promise.resolve(taken)));
  await submitOne(jobs, { spec: specOf(trace), naming: { kind: "generated" } });
  assert.deepEqual(spans, []);
});

Deno.test("a job that fails for good or is cancelled ends its trace; one that completes adds no span", () => {
  const { traces, spans } = setup();
  const spec = specOf({ traceId: TRACE_ID, parentSpanId: "b7ad6b7169203331" });
  const error = { name: "RangeError", message: "too early" };
  const ends = [
    ...[jobIn("completed", { spec }), jobIn("failed")],
    ...[jobIn("failed", { spec, error }), jobIn("cancelled", { spec })],
  ];
  for (const after of ends) traces.jobs.ended(jobEventOf({ after }));
  assert.deepEqual(
    spans.map(({ name, parent, attributes, ended }) => [
      ...[name, parent, attributes["orrery.job.state"]],
      ended === "well" ? ended : ended?.name,
    ]),
    [
      ["settle default", PARENT, "failed", "RangeError"],
      ["settle default", PARENT, "cancelled", "well"],
    ],
  );
});

Deno.test("requests use the active span", () => {
  const { traces, renamed } = setup({ active: { sampled: true } });
  traces.requests.routed("POST", "/job/{id}/run");
  assert.deepEqual(renamed, ["POST /job/{id}/run"]);
});
