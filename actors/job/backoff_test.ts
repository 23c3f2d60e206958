import assert from "node:assert/strict";
import fc from "fast-check";
import {
  backoffMs,
  decideRetry,
  handlerPolicy,
  jobPolicy,
  RETRY_AFTER_MS_MAX,
  type RetryRules,
  underRules,
} from "./backoff.ts";
import { decodeJob, draftOfState, encodeJob } from "./codec.ts";
import { ended } from "./ending.ts";
import { RETRY_DEFAULT, type RetryPolicy } from "./spec.ts";
import type { JobState } from "./state.ts";
import { contextOf, jobIn, runningOf, specOf, TOKEN } from "./testing/samples.ts";

const failure = { errorName: "Error", retryable: true, failures: 1 };

function policyOf(overrides: Partial<RetryPolicy> = {}): RetryPolicy {
  return { ...RETRY_DEFAULT, attempts: 100, ...overrides };
}

const policies: fc.Arbitrary<RetryPolicy> = fc.record({
  attempts: fc.integer({ min: 1, max: 100 }),
  backoff: fc.constantFrom("exponential", "fixed"),
  baseMs: fc.integer({ min: 0, max: 86_400_000 }),
  factor: fc.double({ min: 1, max: 100, noNaN: true }),
  maxMs: fc.integer({ min: 0, max: 86_400_000 }),
  jitter: fc.double({ min: 0, max: 1, noNaN: true }),
  on: fc.constant([]),
  notOn: fc.constant([]),
});
const chances = fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true });

Deno.test("backoffMs() grows by the factor from the base when chance is in the middle", () => {
  const policy = policyOf({ baseMs: 1_000, factor: 3 });
  const delays = [1, 2, 3, 4].map((failures) => backoffMs(policy, { failures, chance: 0.5 }));
  assert.deepEqual(delays, [1_000, 3_000, 9_000, 27_000]);
});

Deno.test("backoffMs() stays at the base when the backoff is fixed", () => {
  const policy = policyOf({ backoff: "fixed", baseMs: 700, factor: 10 });
  assert.equal(backoffMs(policy, { failures: 9, chance: 0.5 }), 700);
});

Deno.test("backoffMs() stops at the maximum, however often the job failed", () => {
  const policy = policyOf({ baseMs: 1_000, factor: 100, maxMs: 60_000 });
  for (const failures of [3, 50, 400]) {
    assert.equal(backoffMs(policy, { failures, chance: 0.999_999 }), 60_000);
  }
});

Deno.test("backoffMs() spreads delays at and near the maximum evenly below it", () => {
  const delays = (failures: number) => {
    const policy = policyOf({ baseMs: 27_500, maxMs: 60_000, jitter: 0.2 });
    return [0, 0.25, 0.5, 0.75].map((chance) => backoffMs(policy, { failures, chance }));
  };
  assert.deepEqual(delays(2), [44_000, 48_000, 52_000, 56_000]);
  assert.deepEqual(delays(5), [48_000, 51_000, 54_000, 57_000]);
});

Deno.test("backoffMs() spreads the delay by the jitter to both sides", () => {
  const policy = policyOf({ baseMs: 1_000, jitter: 0.2 });
  assert.equal(backoffMs(policy, { failures: 1, chance: 0 }), 800);
  assert.equal(backoffMs(policy, { failures: 1, chance: 0.75 }), 1_100);
});

Deno.test("backoffMs() is zero for a base of zero, even when the power overflows", () => {
  assert.equal(backoffMs(policyOf({ baseMs: 0, factor: 100 }), { failures: 400, chance: 0.9 }), 0);
});

Deno.test("backoffMs() is a whole number within its bounds for every policy", () => {
  fc.assert(fc.property(
    policies,
    fc.integer({ min: 1, max: 1_000 }),
    chances,
    (policy, failures, chance) => {
      const delayMs = backoffMs(policy, { failures, chance });
      assert.ok(Number.isInteger(delayMs) && delayMs >= 0 && delayMs <= policy.maxMs);
      const growth = policy.backoff === "fixed" ? 1 : policy.factor ** (failures - 1);
      const nominal = policy.baseMs === 0 ? 0 : Math.min(policy.baseMs * growth, policy.maxMs);
      assert.ok(Math.abs(delayMs - nominal) <= nominal * policy.jitter + 1);
    },
  ));
});

Deno.test("backoffMs() never shrinks with more failures when there is no jitter", () => {
  fc.assert(fc.property(policies, fc.integer({ min: 1, max: 100 }), (policy, failures) => {
    const still = { ...policy, jitter: 0 };
    assert.ok(
      backoffMs(still, { failures, chance: 0.5 }) <=
        backoffMs(still, { failures: failures + 1, chance: 0.5 }),
    );
  }));
});

Deno.test("decideRetry() retries while the budget lasts, and ends with the last attempt", () => {
  const policy = policyOf({ attempts: 2 });
  assert.deepEqual(decideRetry(policy, failure, 0.5), { kind: "retry", delayMs: 1_000 });
  assert.deepEqual(decideRetry(policy, { ...failure, failures: 2 }, 0.5), {
    kind: "give-up",
    why: "spent",
  });
});

Deno.test("decideRetry() ends after an error that its handler calls final", () => {
  const verdict = decideRetry(policyOf(), { ...failure, retryable: false, retryAfterMs: 5 }, 0.5);
  assert.deepEqual(verdict, { kind: "give-up", why: "not-retryable" });
});

Deno.test("decideRetry() ends after an error of the notOn list, even if the on list has it too", () => {
  const policy = policyOf({ on: ["Error"], notOn: ["Error"] });
  assert.deepEqual(decideRetry(policy, failure, 0.5), { kind: "give-up", why: "not-on" });
});

Deno.test("decideRetry() retries only errors of a filled on list", () => {
  const policy = policyOf({ on: ["NetError"] });
  assert.deepEqual(decideRetry(policy, failure, 0.5), { kind: "give-up", why: "not-listed" });
  assert.equal(decideRetry(policy, { ...failure, errorName: "NetError" }, 0.5).kind, "retry");
});

Deno.test("decideRetry() uses the handler's retryAfter instead of the backoff, within its bounds", () => {
  const cases: [number, number][] = [
    [90_000, 90_000],
    [0, 0],
    [-5, 0],
    [1.6, 2],
    [RETRY_AFTER_MS_MAX * 2, RETRY_AFTER_MS_MAX],
    [NaN, 1_000],
    [Infinity, 1_000],
  ];
  for (const [retryAfterMs, delayMs] of cases) {
    assert.deepEqual(decideRetry(policyOf(), { ...failure, retryAfterMs }, 0.5), {
      kind: "retry",
      delayMs,
    });
  }
});

Deno.test("decideRetry() never shortens a delay because of a receiver's request", () => {
  const cases: [number, number][] = [[0, 1_000], [999, 1_000], [7_000, 7_000], [NaN, 1_000]];
  for (const [retryAfterMs, delayMs] of cases) {
    const asked = { ...failure, retryAfterMs, retryNoSooner: true } as const;
    assert.deepEqual(decideRetry(policyOf(), asked, 0.5), { kind: "retry", delayMs });
  }
});

const ONCE = { attempts: 1 };

function runningUnder(retry: JobState["spec"]["retry"]): JobState {
  return jobIn("running", { spec: specOf({ retry }), maxAttempts: retry.attempts });
}

function failedUnder(job: JobState, retry: RetryRules | undefined) {
  const error = { name: "Error", message: "boom" };
  const rules = retry && { retry: retry as object };
  const outcome = { kind: "error", error, retryable: true, ...rules } as const;
  return ended(job, { token: TOKEN, outcome }, contextOf());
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

Deno.test("underRules() does not change a job that already has its handler's rules", () => {
  const job = runningUnder(handlerPolicy(ONCE));
  assert.equal(underRules(job, ONCE), job);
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
