import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Dispatcher } from "./dispatcher_driver.ts";
import { OWNER_WAIT_MS } from "./owner_wait_driver.ts";
import { Slots } from "./slots.ts";

const KEY = { jobId: "j", token: "t", attempt: 1 };

/** An attempt in a cluster, whose job has no owner until the test says so. */
function setup() {
  const clock = new VirtualClock();
  const slots = new Slots(1);
  const job = { hasOwner: false, faults: [] as Fault[], steps: 0, checkpoint: "" };
  const idle = () => undefined;
  const dispatcher = new Dispatcher({
    ...{ clock, slots, capacityFreed: idle, log: idle, events: { publish: idle } },
    remote: { boot: "a1" as InstanceId, pick: idle, run: idle, abort: idle, confirm: idle },
    system: {
      journal: () => Promise.resolve([]),
      append: () =>
        job.faults.length > 0
          ? Promise.reject(job.faults.pop())
          : Promise.resolve(job.hasOwner && ++job.steps > 0),
    },
    signal: (_id, message, settle) => {
      if (!job.hasOwner) return settle({ kind: "busy" });
      if (message.kind === "checkpoint") job.checkpoint = message.value;
      settle({ kind: "handled", reply: { kind: "done" }, snapshot: undefined! });
    },
  });
  slots.began(KEY.jobId, { token: KEY.token, lane: "job/q" });
  return { clock, job, dispatcher };
}

Deno.test("steps and checkpoints wait for their job's next owner, and the last checkpoint wins", async () => {
  const { clock, job, dispatcher } = setup();
  job.faults.push(new Fault("ask", "unavailable", { message: "-" }));
  const stored = Promise.all([dispatcher.step(KEY, "a", "1"), dispatcher.checkpoint(KEY, "1")]);
  await clock.pass(1_000);
  job.hasOwner = true;
  await Promise.all([dispatcher.checkpoint(KEY, "2"), clock.pass(1_000), stored]);
  assert.deepEqual([job.steps, job.checkpoint], [1, "2"]);
});

Deno.test("a step isn't repeated after an unknown outcome, its time, or its attempt's end (dispatch.OW1)", async () => {
  const { clock, job, dispatcher } = setup();
  job.faults.push(new Fault("ask", "timeout", { message: "-" }));
  await assert.rejects(dispatcher.step(KEY, "a", "1"), { code: "timeout" });
  const refusal = () => assert.rejects(dispatcher.step(KEY, "b", "1"), /could not be stored/);
  await Promise.all([refusal(), clock.pass(2 * OWNER_WAIT_MS)]);
  const late = refusal();
  await clock.pass(1_000);
  job.hasOwner = true;
  dispatcher.ended(KEY, { kind: "cancelled" });
  await Promise.all([late, clock.pass(1_000)]);
  assert.equal(job.steps, 0);
});
