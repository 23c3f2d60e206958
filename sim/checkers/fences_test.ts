import assert from "node:assert/strict";
import { CheckerFixture, JOB } from "../testing/checker_fixture.ts";
import { fences } from "./fences.ts";

Deno.test("fences catches an attempt whose fence is not above those before it", () => {
  const run = new CheckerFixture(fences);
  run.insert();
  run.order("t1", { fence: 1 });
  run.order("t2", { fence: 2 });
  run.order("t3", { fence: 2 });
  assert.deepEqual(run.failures, [`${JOB}: t3 has the fence 2, after 2`]);
});
