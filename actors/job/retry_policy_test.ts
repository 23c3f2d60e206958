import assert from "node:assert/strict";
import { decodeJob, draftOfState, encodeJob } from "./codec.ts";
import { ended } from "./ending.ts";
import { handlerPolicy, jobPolicy, type RetryRules, withHandlerRules } from "./retry_policy.ts";
import { RETRY_DEFAULT } from "./spec.ts";
import type { JobState } from "./state.ts";
import { contextOf, jobIn, runningOf, specOf, TOKEN } from "./testing/samples.ts";
import { PLAIN_TERMS } from "./testing/wiring.ts";

const ONCE = { attempts: 1 };

function runningUnder(retry: JobState["spec"]["retry"]): JobState {
  return jobIn("running", { spec: specOf({ retry }), maxAttempts: retry.attempts });
}

function failedUnder(job: JobState, retry: RetryRules | undefined) {
  const error = { name: "Error", message: "boom" };
  const rules = retry && { retry: retry as object };
  const outcome = { kind: "error", error, retryable: true, ...rules } as const;
  return ended(job, { token: TOKEN, outcome }, contextOf(), PLAIN_TERMS);
}

Deno.test("a job without rules of its own follows its handler's, even if it was submitted before the handler was loaded", () => {
  const { state, carries } = failedUnder(runningUnder(RETRY_DEFAULT), ONCE);
  assert.deepEqual([state.state, state.counted, state.maxAttempts], ["failed", 1, 1]);
  const stored = draftOfState(state, contextOf().id);
  assert.equal(carries?.body, stored.body);
  const patient = failedUnder(runningUnder(RETRY_DEFAULT), { attempts: 9, base: "1h" }).state;
  assert.deepEqual([patient.state, patient.maxAttempts], ["retrying", 9]);
  // An hour is also the maximum, so the middle of the jitter lies below it.
  assert.equal(patient.runAtMs, contextOf().nowMs + 0.9 * 3_600_000);
  const changed = failedUnder(runningUnder(handlerPolicy({ attempts: 9 })), ONCE).state;
  assert.equal(
    changed.state,
    "failed",
    "what the handler had when the job came is no rule of the job",
  );
});

Deno.test("a job's own rules win over its handler's, also when they equal the default", () => {
  for (
    const [rules, attempts] of [[{ attempts: 3 }, 3], [{ jitter: 0 }, 3], [
      { attempts: 5 },
      5,
    ]] as const
  ) {
    const job = runningUnder(jobPolicy(rules));
    const { state, carries } = failedUnder(job, ONCE);
    assert.deepEqual([state.state, state.maxAttempts], ["retrying", attempts]);
    assert.equal(carries, undefined);
  }
  assert.equal(failedUnder(runningUnder(RETRY_DEFAULT), undefined).state.state, "retrying");
});

Deno.test("the origin of a policy is stored, except where its values show it", () => {
  const cases: [JobState["spec"]["retry"], string | undefined][] = [
    [RETRY_DEFAULT, undefined],
    [handlerPolicy({}), undefined],
    [jobPolicy({ attempts: 5 }), '"y":{"a":5}'],
    [jobPolicy({ attempts: 3 }), '"y":{}'],
    [handlerPolicy({ attempts: 5 }), '"y":{"a":5}'],
    [handlerPolicy({ attempts: 5 }), '{"n":{"h":1},'],
  ];
  for (const [retry, text] of cases) {
    const job = jobIn("pending", { spec: specOf({ retry }) });
    const draft = draftOfState(job, contextOf().id);
    assert.ok(text === undefined ? !draft.body.includes('"y"') : draft.body.includes(text));
    const snapshot = { ...draft, ...encodeJob(job), shard: 0, version: 1 };
    assert.deepEqual(decodeJob(snapshot as Parameters<typeof decodeJob>[0]).spec.retry, retry);
  }
});

Deno.test("past attempts stay within those allowed, whatever the rules become (job.RR1)", () => {
  const job = jobIn("running", { counted: 4, maxAttempts: 9, running: runningOf({ number: 5 }) });
  const spec = specOf({ retry: handlerPolicy({ attempts: 9 }) });
  const { state } = failedUnder({ ...job, spec }, ONCE);
  assert.deepEqual([state.state, state.counted, state.maxAttempts], ["failed", 5, 5]);
});

Deno.test("handlerPolicy() resolves contradictory rules", () => {
  const { attempts, baseMs, maxMs } = handlerPolicy({ attempts: 7, base: "2h", max: "1h" });
  assert.deepEqual([attempts, baseMs, maxMs], [7, 3_600_000, 3_600_000]);
  const notOn = Array.from({ length: 50 }, (_, at) => `Error${at}`);
  assert.deepEqual(handlerPolicy({ notOn }).notOn, notOn);
});

Deno.test("withHandlerRules() does not change a job that already has its handler's rules", () => {
  const job = runningUnder(handlerPolicy(ONCE));
  assert.equal(withHandlerRules(job, ONCE), job);
});

Deno.test("jobPolicy() takes the fields shown for a job without rules for none", () => {
  const standard = handlerPolicy({ attempts: 9 });
  for (const one of [RETRY_DEFAULT, standard]) {
    const { baseMs: base, maxMs: max, asked: _, ...rest } = one;
    assert.equal(jobPolicy({ ...rest, base, max }, one), one);
    assert.equal(jobPolicy({}, one), one);
    assert.notEqual(jobPolicy({ ...rest, base, max: max - 1 }, one), one);
  }
});
