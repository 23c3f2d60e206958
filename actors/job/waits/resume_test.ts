import assert from "node:assert/strict";
import { transitionTo } from "../step.ts";
import { jobIn, NOW_MS, specOf } from "../testing/samples.ts";
import { NO_WAITS } from "./state.ts";
import { resume } from "./waiting.ts";

Deno.test("a start that only moves a job with a deadline leaves its key's signal unread (waits.KS6)", () => {
  const wait = {
    kind: "signal",
    name: "add",
    signal: "add",
    turn: 1,
    round: 0,
    sinceMs: NOW_MS,
  } as const;
  const mailbox = [{ name: "add", body: "1", atMs: NOW_MS, byKey: true }] as const;
  const plain = specOf();
  const job = jobIn("pending", {
    spec: { ...plain, sla: { ...plain.sla, cancelAfterMs: 1_000 } },
    waits: { ...NO_WAITS, begun: 1, open: [wait], mailbox, suspended: true },
  });
  const moved = resume(
    job,
    NOW_MS,
    (woken) => transitionTo(woken, { waiting: "handler" }, { nowMs: NOW_MS }),
  );
  assert.equal(moved.state.waiting, "handler");
  assert.deepEqual([moved.state.waits, moved.carries], [job.waits, undefined]);

  const { running } = jobIn("running");
  const started = resume(
    moved.state,
    NOW_MS,
    (woken) => transitionTo(woken, { state: "running", running }, { nowMs: NOW_MS }),
  );
  assert.deepEqual([started.state.waits?.mailbox, started.state.waits?.readByKey], [[], 1]);
});
