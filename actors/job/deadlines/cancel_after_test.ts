import assert from "node:assert/strict";
import { isDeadlineId } from "../../deadline/ids.ts";
import { decodeHead, encodeHead } from "../stored/head.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { contextOf, jobIn, NOW_MS, runningOf, specOf } from "../testing/samples.ts";
import { plainJobBehaviour } from "../testing/wiring.ts";
import { DEADLINE_ERROR_NAME } from "./cancel_after.ts";
import { cancelAtMs } from "./cancel_time.ts";

const behaviour = plainJobBehaviour();
const spec = specOf({ sla: { startWithinMs: null, finishWithinMs: null, cancelAfterMs: 100 } });
const AT_MS = NOW_MS + 100;
const DEADLINE: JobMessage = { kind: "deadline", atMs: AT_MS };
const START: JobMessage = { kind: "start" };

function tell(job: JobState, message: JobMessage, nowMs: number) {
  const step = behaviour.receive(job, message, contextOf({ nowMs }));
  const moments = step.carries?.inserts?.filter(({ id }) => isDeadlineId(id))
    .flatMap(({ head }) => JSON.parse(head)[0]) ?? [];
  return { ...step, moments };
}

Deno.test("a job that hears of its time from a clock that is ahead is told again (job.CA1, job.CA3)", () => {
  for (const job of [jobIn("pending", { spec }), jobIn("running", { spec })]) {
    const early = tell(job, DEADLINE, AT_MS);
    assert.deepEqual([early.state.state, early.state.error], [job.state, null]);
    assert.deepEqual([early.moments, early.state === job], [[AT_MS], false]);
    assert.equal(tell(early.state, DEADLINE, AT_MS + 1).state.error?.name, DEADLINE_ERROR_NAME);
  }
});

Deno.test("no attempt is ordered for after a job's time, and a start doesn't cancel early (job.CA2)", () => {
  const job = jobIn("pending", { spec });
  assert.equal(tell(job, START, AT_MS).state.state, "running");
  assert.equal(tell(job, START, AT_MS + 1).state.error?.name, DEADLINE_ERROR_NAME);
  const armed = jobIn("retrying", { spec, runAtMs: AT_MS + 1 });
  assert.equal(tell(armed, START, AT_MS - 1).state, armed);
});

Deno.test("a job that a user is cancelling, or that has ended, is left as it is", () => {
  const stopping = jobIn("running", { spec, running: runningOf({ cancelling: true }) });
  for (const job of [stopping, jobIn("completed", { spec }), jobIn("failed", { spec })]) {
    assert.equal(tell(job, DEADLINE, AT_MS + 1).state, job);
  }
});

Deno.test("a retry stores the new time, and the earlier one then does nothing (job.CA3)", () => {
  const { state, moments } = tell(jobIn("failed", { spec }), { kind: "retry" }, AT_MS - 1);
  assert.deepEqual(moments, [AT_MS + 99]);
  assert.equal(cancelAtMs(decodeHead(encodeHead(state), state)), AT_MS + 99);
  assert.equal(tell(state, DEADLINE, AT_MS + 1).state, state);
});
