import assert from "node:assert/strict";
import { alertEventsOf } from "../alert/job_alert_events.ts";
import type { TraceOrigin } from "./job_trace.ts";
import type { JobTerms } from "./terms.ts";
import type { JobState } from "./state.ts";
import { contextOf, jobIn, TOKEN } from "./testing/samples.ts";
import { plainJobBehaviour } from "./testing/wiring.ts";

function continued(job: JobState, options?: Partial<JobTerms>): JobState {
  const outcome = { kind: "ok", result: "2", continues: { unread: [] } } as const;
  return plainJobBehaviour(options).receive(
    job,
    { kind: "ended", token: TOKEN, outcome },
    contextOf(),
  )
    .state;
}

Deno.test("each run has a trace of its own, which is linked to the one before", () => {
  const running = jobIn("running");
  const job = { ...running, spec: { ...running.spec, traceId: "old", parentSpanId: "span" } };
  const origins: TraceOrigin[] = [];
  const trace = { traceId: "new", parentSpanId: "next" };
  const { spec } = continued(job, { beginTrace: (origin) => (origins.push(origin), trace) });
  assert.partialDeepStrictEqual(spec, trace);
  assert.partialDeepStrictEqual(origins, [{ operation: "continue", cause: "00-old-span-01" }]);
  assert.equal(continued(job, { beginTrace: () => undefined }).spec.parentSpanId, undefined);
});

Deno.test("continuing resolves the alert of a job that had failed and was retried by hand", () => {
  const alertsOf = (before: JobState) =>
    alertEventsOf({ id: contextOf().id, version: 2, atMs: 0, before, after: continued(before) })
      .map(({ kind, status }) => `${kind} ${status}`);
  const job = jobIn("running");
  assert.deepEqual(alertsOf(job), []);
  assert.deepEqual(alertsOf({ ...job, maxAttempts: 2 * job.maxAttempts }), ["job.failed resolved"]);
});
