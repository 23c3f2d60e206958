import assert from "node:assert/strict";
import { VersionGate } from "../versions/version_gate.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { WorkerService, type WorkerServiceDeps, type WorkRequest } from "./worker_service.ts";

/** A poll of `worker` while the node b has this version. */
function pollBeside(version: string, worker: object): Promise<unknown> {
  const versions = new VersionGate(() => [{ node: "b", version }]);
  // The refusal comes before anything else is used.
  const deps = {
    clock: new VirtualClock(),
    versions,
    workers: { standby: {} },
  } as unknown as WorkerServiceDeps;
  const request = {
    worker: { handlers: [], ...worker },
    reports: [],
    poll: { number: 1, free: 1, waitMs: 0 },
  };
  return new WorkerService(deps).exchange(request as unknown as WorkRequest);
}

Deno.test("WorkerService refuses a poll while an older node is in the cluster, and names it", async () => {
  await assert.rejects(pollBeside("0.2.0", {}), {
    reason: "older-nodes",
    message: /remote worker needs version 0\.3\.0 on every node.* b \(0\.2\.0\)/,
  });
  await assert.rejects(pollBeside("0.5.0", { fallback: true }), {
    reason: "older-nodes",
    message: /any name needs version 0\.6\.0 on every node.* b \(0\.5\.0\)/,
  });
  const handlers = [{ name: "greet" }, { name: "digest", options: { collect: { wait: "5m" } } }];
  await assert.rejects(pollBeside("0.8.0", { handlers }), {
    reason: "older-nodes",
    message: /declares collect needs version 0\.9\.0 on every node.* b \(0\.8\.0\)/,
  });
});
