import assert from "node:assert/strict";
import { jobIn } from "../../../actors/job/testing/samples.ts";
import { checkPeriod } from "./step_period.ts";

function check(atMs: number | undefined, beforeMs: number): void {
  const job = { ...jobIn("completed"), createdAtMs: 100, finishedAtMs: 200 };
  checkPeriod(job, [{ step: ["tax", ""], atMs }], { step: "tax", turn: 1, period: { beforeMs } });
}

Deno.test("checkPeriod() takes the end of a step whose worker reported no start", () => {
  check(150, 151);
  assert.throws(() => check(150, 150), { needless: "outsidePeriod" });
});

Deno.test("checkPeriod() refuses a step without a time, unless its job's times decide", () => {
  check(undefined, 201);
  assert.throws(() => check(undefined, 100), { needless: "outsidePeriod" });
  assert.throws(() => check(undefined, 150), /doesn't tell when/);
});
