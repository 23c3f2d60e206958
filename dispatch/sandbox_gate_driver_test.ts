import assert from "node:assert/strict";
import { actorId } from "../runtime/ids.ts";
import type { DueEntry } from "../runtime/snapshot.ts";
import type { JobState } from "../actors/job/state.ts";
import { indexingOf } from "../actors/job/stored/indexing.ts";
import { jobIn, specOf } from "../actors/job/testing/samples.ts";
import { SandboxGate } from "./sandbox_gate_driver.ts";

const JOB = { jobId: "j", name: "a/b", exclusive: false };

function entryOf(waiting: JobState["waiting"], delivery: JobState["spec"]["delivery"]): DueEntry {
  const job = jobIn("pending", { spec: specOf({ name: JOB.name, delivery }), waiting });
  return { id: actorId(JOB.jobId), lane: indexingOf(job).lane, wakeAtMs: 0, rank: 0 };
}

/** A gate whose sandboxes are always about to start. */
function setup() {
  const released: string[] = [];
  const gate = new SandboxGate(() => {});
  gate.join({
    claim: () => Promise.resolve(),
    expect: () => {},
    recall: () => {},
    release: (jobId) => released.push(jobId),
    shortageOf: () => null,
  });
  return { gate, released };
}

Deno.test("SandboxGate lets a job wait once with its slot, then returns it to its lane (dispatch.WG1, dispatch.WG2)", async () => {
  const { gate, released } = setup();
  const entry = entryOf("handler", "at-least-once");
  assert.deepEqual([gate.claim(JOB), await gate.afterWake(entry)], ["soon", "wake"]);
  assert.deepEqual([gate.claim(JOB), await gate.afterWake(entry)], ["none", "again"]);
  gate.wakeEnded(entry.id, { started: false });
  assert.deepEqual([released, gate.claim(JOB)], [[JOB.jobId], "soon"]);
});
