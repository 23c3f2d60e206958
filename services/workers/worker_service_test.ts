import assert from "node:assert/strict";
import { VersionGate } from "../versions/version_gate.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { WorkerService, type WorkerServiceDeps, type WorkRequest } from "./worker_service.ts";

Deno.test("WorkerService refuses a poll while an older node is in the cluster, and names it", async () => {
  const versions = new VersionGate(() => [{ node: "b", version: "0.2.0" }]);
  // The refusal comes before anything else is used.
  const deps = {
    clock: new VirtualClock(),
    versions,
    workers: { standby: {} },
  } as unknown as WorkerServiceDeps;
  const request = {
    worker: {},
    reports: [],
    poll: { number: 1, free: 1, waitMs: 0 },
  } as unknown as WorkRequest;
  await assert.rejects(new WorkerService(deps).exchange(request), {
    reason: "older-nodes",
    message: /remote worker needs version 0\.3\.0 on every node.* b \(0\.2\.0\)/,
  });
});
