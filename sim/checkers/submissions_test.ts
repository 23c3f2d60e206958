import assert from "node:assert/strict";
import { specOf } from "../../actors/job/testing/samples.ts";
import { actorId } from "../../runtime/ids.ts";
import { CheckerFixture, JOB } from "../testing/checker_fixture.ts";
import { submissions } from "./submissions.ts";

const id = actorId("job/~1");
const submission = { id, job: specOf(), runAtMs: null, delayMs: 0 };
const submittedBy = JOB;

function completed(): CheckerFixture {
  const run = new CheckerFixture(submissions);
  run.insert();
  run.start("t1");
  run.end("t1", { kind: "ok", result: "1", submissions: [submission] });
  return run;
}

const finish = { state: "completed", running: null, finishedAtMs: 1 } as const;

Deno.test("a submitted job that comes with the end of its submitter is accepted", async () => {
  const run = completed();
  run.move(finish);
  run.insert({ submittedBy }, id);
  await run.rest();
  assert.deepEqual(run.failures, []);
});

Deno.test("catches one that exists before the end, and one that another attempt submitted", () => {
  const early = completed();
  early.insert({ submittedBy }, id);
  assert.match(early.failures[0] ?? "", /was made, and job, which is running, has not completed/);
  const other = completed();
  other.move(finish);
  other.insert({ submittedBy }, actorId("job/~2"));
  assert.equal(other.failures.length, 1);
});

Deno.test("catches a missing one at the end", async () => {
  const run = completed();
  run.move(finish);
  await run.rest();
  assert.deepEqual(run.failures, [
    "job: completed, and job/~1, which it submitted, is not there",
  ]);
});
