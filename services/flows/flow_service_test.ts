import assert from "node:assert/strict";
import { draftOfFlow } from "../../actors/flow/codec.ts";
import { flowJobId } from "../../actors/flow/ids.ts";
import { planOf } from "../../actors/flow/testing/samples.ts";
import { draftOfJob } from "../../actors/job/codec.ts";
import { NOW_MS, specOf } from "../../actors/job/testing/samples.ts";
import { IdMaker } from "../../runtime/ids.ts";
import type { Naming } from "../jobs/service.ts";
import { idempotentJobId } from "../jobs/submit/submission.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { createFlowService } from "./flow_service.ts";
import { PLAIN_FLOWS } from "../testing/wiring.ts";

Deno.test("a flow that is sent twice at once is one flow, though its first job is there already", async () => {
  const plan = { ...planOf({ a: [] }), fingerprint: "print" };
  const id = idempotentJobId("k");
  class Hasty extends FakeSystem {
    /** The other request is served between our looks at the flow and at its jobs. */
    override readAll(ids: Parameters<FakeSystem["readAll"]>[0]) {
      this.insert(draftOfFlow(plan, { id, nowMs: NOW_MS }));
      this.insert(draftOfJob(specOf(), { id: flowJobId(id, "a"), nowMs: NOW_MS }));
      return super.readAll(ids);
    }
  }
  const create = async (naming: Naming) => {
    const system = new Hasty(NOW_MS);
    const ids = new IdMaker((count) => new Uint8Array(count));
    return await createFlowService({ ...PLAIN_FLOWS, system, clock: system.clock, ids }).create(
      plan,
      naming,
    );
  };
  assert.equal((await create({ kind: "idempotent", key: "k" })).kind, "replayed");
  const taken = { kind: "taken", id, why: "a flow with this id exists" };
  assert.deepEqual(await create({ kind: "own", id }), taken);
});

Deno.test("a flow whose key makes ids that others' jobs have is refused", async () => {
  const system = new FakeSystem(NOW_MS);
  const jobId = flowJobId(idempotentJobId("k"), "a");
  system.insert(draftOfJob(specOf(), { id: jobId, nowMs: NOW_MS }));
  const ids = new IdMaker((count) => new Uint8Array(count));
  const flows = createFlowService({ ...PLAIN_FLOWS, system, clock: system.clock, ids });
  const outcome = await flows.create(planOf({ a: [] }), { kind: "idempotent", key: "k" });
  assert.deepEqual([outcome.kind, "id" in outcome && outcome.id], ["taken", jobId]);
});
