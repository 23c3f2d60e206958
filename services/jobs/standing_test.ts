import assert from "node:assert/strict";
import { draftOfState, newJob } from "../../actors/job/codec.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { BY_PARENT } from "../../actors/job/waits/outbox.ts";
import { NO_WAITS } from "../../actors/job/waits/state.ts";
import { actorId } from "../../runtime/ids.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { refusalOfChild } from "./standing.ts";

const [PARENT, CHILD] = [actorId("p"), actorId("p/~call-1a")];

/** The child has ended at 10 ms, and its parent still has the open wait for it. */
async function refusalOf(end: Partial<JobState>, wait: { againMs?: number } = {}) {
  const system = new FakeSystem(100);
  const spec = { ...SPEC_DEFAULTS, name: "charge", runAtMs: 0 };
  const call = {
    kind: "call",
    name: "charge",
    turn: 1,
    sinceMs: 0,
    round: 0,
    child: CHILD,
  } as const;
  const waits = { ...NO_WAITS, open: [{ ...call, ...wait }] };
  system.insert(draftOfState({ ...newJob(spec, 0), waits }, PARENT));
  const child = newJob({ ...spec, submittedBy: PARENT }, 0);
  system.insert(draftOfState({ ...child, finishedAtMs: 10, ...end }, CHILD));
  const refusal = await refusalOfChild(system, CHILD, {});
  return refusal?.kind === "refused" ? refusal.why : refusal;
}

Deno.test("no retry takes a child whose end is on its way, as after a crash (services.ST1)", async () => {
  for (const state of ["failed", "cancelled"] as const) {
    assert.match(String(await refusalOf({ state })), /its parent p is about to get its error/);
  }
  assert.match(String(await refusalOf({ state: "failed" }, { againMs: 5 })), /about to get/);
});

Deno.test("a child may be retried if its parent waits for another outcome of it", async () => {
  assert.equal(await refusalOf({ state: "failed" }, { againMs: 20 }), undefined);
  assert.equal(await refusalOf({ state: "cancelled", cancelledBy: BY_PARENT }), undefined);
});
