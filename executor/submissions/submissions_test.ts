import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import { specOf } from "../../actors/job/testing/samples.ts";
import {
  type ReadSubmission,
  SubmissionRefused,
  type SubmitCall,
} from "../../actors/job/submitting/submit_call.ts";
import {
  SUBMITTED_ACTORS_MAX,
  SUBMITTED_BYTES_MAX,
} from "../../actors/job/submitting/submission.ts";
import { NO_PERMISSIONS } from "../catalog/permissions.ts";
import type {
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
} from "../../actors/job/attempt/attempt.ts";
import { Submissions } from "./submissions.ts";

const OK: AttemptOutcome = { kind: "ok", result: "1" };
const { runAtMs: _, ...job } = specOf();
const key = { jobId: "j", attempt: 1, token: "t" };
const submitter = { series: "1.0", queue: "default" };

const read: ReadSubmission = ({ request }, { jobId, count }) => {
  const { name, id = `${jobId}/~${count}`, sla = job.sla } = JSON.parse(request);
  if (name === "wrong") throw new SubmissionRefused("name: is wrong");
  return { id: actorId(id), job: { ...job, name, sla }, runAtMs: null, delayMs: 0 };
};

function setup(order: Partial<AttemptOrder> = { submitter }, permissions = NO_PERMISSIONS) {
  const outcomes: AttemptOutcome[] = [];
  const submissions = new Submissions(read);
  const reports = submissions.wrap(
    { ended: (_key, outcome) => outcomes.push(outcome) } as Partial<
      AttemptReports
    > as AttemptReports,
  );
  submissions.begin({ key, steps: [], ...order } as AttemptOrder, permissions);
  return {
    submit: (request: object, payload = "null") =>
      reports.submit(key, { kind: "submit", request: JSON.stringify(request), payload }),
    say: (call: SubmitCall) => reports.submit(key, call),
    end(outcome: AttemptOutcome = OK): AttemptOutcome {
      reports.ended(key, outcome);
      return outcomes.at(-1) ?? assert.fail("nothing was told");
    },
  };
}

const idsOf = (outcome: AttemptOutcome) =>
  outcome.kind === "ok" ? outcome.submissions?.map(({ id }) => id) : outcome.kind;

Deno.test("an attempt's submissions are sent with its success, also those that it did not wait for", async () => {
  const { submit, end } = setup();
  assert.equal(await submit({ name: "a" }), "j/~1");
  void submit({ name: "b" });
  assert.deepEqual(idsOf(end()), ["j/~1", "j/~2"]);
});

Deno.test("any other end drops them, and an end without submissions is unchanged", () => {
  const error = { name: "E", message: "m" };
  const others: AttemptOutcome[] = [
    { kind: "error", error, retryable: true },
    { kind: "interrupted", error, postponedToMs: 5 },
    { kind: "cancelled" },
  ];
  for (const outcome of others) {
    const { submit, end } = setup();
    void submit({ name: "a" });
    assert.equal(end(outcome), outcome);
  }
  assert.equal(setup().end(), OK);
});

Deno.test("a submission that is refused fails the attempt, though its handler did not wait or caught it (executor.SU2)", async () => {
  const { submit, end } = setup();
  void submit({ name: "a" });
  await assert.rejects(submit({ name: "wrong" }), /name: is wrong/);
  assert.deepEqual(end(), {
    kind: "error",
    error: { name: "SubmissionRefused", message: "name: is wrong" },
    retryable: false,
  });
  const unfit = setup();
  await assert.rejects(unfit.say({ kind: "unfit", problem: "a cycle" }), /a cycle/);
  assert.equal(unfit.end().kind, "error");
});

Deno.test("no built-in handler does something for a sandboxed one that the latter may not do (executor.SU5)", async () => {
  await assert.rejects(
    setup().submit({ name: "http" }),
    /^SubmissionRefused: name: an http job can/,
  );
  const wide = setup({ submitter }, { ...NO_PERMISSIONS, net: true });
  assert.equal(await wide.submit({ name: "http" }), "j/~1");
});

Deno.test("no id is submitted twice in an attempt (executor.SU4)", async () => {
  const { submit } = setup();
  await submit({ name: "a", id: "x" });
  await assert.rejects(submit({ name: "b", id: "x" }), /has already submitted x/);
});

Deno.test("an attempt's submissions fit into one commit (executor.SU3)", async () => {
  const many = setup();
  for (let at = 0; at < SUBMITTED_ACTORS_MAX; at++) await many.submit({ name: "a" });
  await assert.rejects(many.submit({ name: "a" }), /at most 96 jobs/);
  const levels = setup();
  const sla = { startWithinMs: 1, finishWithinMs: null };
  for (let at = 0; at < SUBMITTED_ACTORS_MAX / 2; at++) await levels.submit({ name: "a", sla });
  await assert.rejects(levels.submit({ name: "a" }), /counts twice/);
  const large = setup();
  const payload = "1".repeat(SUBMITTED_BYTES_MAX / 4);
  for (let at = 0; at < 3; at++) await large.submit({ name: "a" }, payload);
  await assert.rejects(large.submit({ name: "a" }, payload), /bytes in total/);
});

Deno.test("an attempt gets an error if its order allows no submissions", async () => {
  const { submit, end } = setup({});
  await assert.rejects(submit({ name: "a" }), /this attempt can't submit jobs/);
  assert.equal(end().kind, "error");
});

Deno.test("an attempt that has ended can't submit", async () => {
  const { submit, end } = setup();
  end();
  await assert.rejects(submit({ name: "a" }), /the attempt is over/);
});

Deno.test("a submission that may be accepted later makes the attempt retryable, whether the error is caught or not", async () => {
  const full = new SubmissionRefused("as many wait as may", true);
  for (const isThrown of [false, true]) {
    const submissions = new Submissions(() => {
      throw full;
    });
    const outcomes: AttemptOutcome[] = [];
    const reports = submissions.wrap(
      { ended: (_key, outcome) => outcomes.push(outcome) } as Partial<
        AttemptReports
      > as AttemptReports,
    );
    submissions.begin({ key, submitter } as AttemptOrder, NO_PERMISSIONS);
    const call = { kind: "submit", request: "{}", payload: "1" } as const;
    await assert.rejects(reports.submit(key, call), full);
    // From a sandbox the error comes back as its name and message.
    const { name, message } = full;
    reports.ended(
      key,
      isThrown ? { kind: "error", error: { name, message }, retryable: false } : OK,
    );
    assert.deepEqual(outcomes, [{ kind: "error", error: { name, message }, retryable: true }]);
  }
});
