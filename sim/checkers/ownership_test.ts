import assert from "node:assert/strict";
import { EXPIRED_ERROR_NAME } from "../../actors/job/deadlines/expiry.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import type { Command } from "../record/events.ts";
import { CheckerFixture, JOB, runningOf } from "../testing/checker_fixture.ts";
import { ownership } from "./ownership.ts";

const CANCELLED = { state: "cancelled", finishedAtMs: 1 } as const;

function submitted(spec: Partial<JobSpec> = {}) {
  const run = new CheckerFixture(ownership);
  run.tell({ kind: "submitting", id: JOB });
  run.insert({ queue: "mail", ...spec });
  const as = (team: string, command: Command = "cancel") =>
    run.tell({ kind: "team-commanding", id: JOB, command, team });
  return { run, as };
}

Deno.test("ownership accepts commands of the job's team or an operator, and an expiry", () => {
  const own = submitted();
  own.as("mail");
  own.run.move({ running: runningOf("t", { cancelling: true }) });
  own.run.move({ ...CANCELLED, running: null });
  own.run.tell({ kind: "commanding", id: JOB, command: "retry" });
  own.run.move({ state: "pending", finishedAtMs: null });
  const expired = submitted();
  expired.run.move({ ...CANCELLED, error: { name: EXPIRED_ERROR_NAME, message: "" } });
  assert.deepEqual([...own.run.failures, ...expired.run.failures], []);
});

Deno.test("ownership catches changes that another team, or none, has asked for", () => {
  const { run, as } = submitted();
  as("bulk");
  run.move(CANCELLED);
  run.move({ state: "pending", finishedAtMs: null });
  run.move({ purged: true });
  assert.deepEqual(run.failures.map((text) => text.split(",")[0]), [
    ...["job: was cancelled", "job: was run again", "job: was deleted"],
  ]);
});

Deno.test("ownership leaves a flow's jobs to their flow", () => {
  const { run } = submitted({ flowId: "f" });
  run.move(CANCELLED);
  assert.deepEqual(run.failures, []);
});
