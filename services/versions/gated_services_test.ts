import assert from "node:assert/strict";
import type { FlowPlan } from "../../actors/flow/spec.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import { specOf } from "../../actors/schedule/testing/samples.ts";
import { FEATURES, scheduleUses } from "../../actors/versions/features.ts";
import { isOlder, type NodeVersion, VersionGate } from "../../actors/versions/version_gate.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { requireFeature } from "./gated_services.ts";

Deno.test("versions are compared by their numbers", () => {
  assert.ok(isOlder("0.9.0", "0.10.0") && isOlder("0.2.9", "1.0.0") && isOlder("dev", "0.1.0"));
  assert.ok(!isOlder("0.3.0", "0.3.0") && !isOlder("0.3.1", "0.3.0"));
});

Deno.test("the version gate names the feature and the nodes that are too old", async () => {
  const others = [{ node: "a", version: "0.1.0" }, { node: "b", version: "0.2.0" }];
  const gate = { versions: new VersionGate(() => others), clock: new VirtualClock() };
  await assert.rejects(requireFeature(gate, "expiry"), {
    reason: "older-nodes",
    message:
      "the expiry of jobs needs version 0.2.0 on every node; upgrade these nodes first: a (0.1.0)",
  });
  others.shift();
  await requireFeature(gate, "expiry");
});

Deno.test("after a start, requests wait until the versions of all nodes are known", async () => {
  let others: NodeVersion[] | undefined = undefined;
  const gate = { versions: new VersionGate(() => others), clock: new VirtualClock() };
  assert.equal(gate.versions.allows("expiry"), false);
  others = [{ node: "a", version: null }];
  const refused = assert.rejects(requireFeature(gate, "expiry"), {
    reason: "busy",
    message: /the version of a is not known yet/,
  });
  await gate.clock.pass(4_000);
  await refused;
  const waiting = requireFeature(gate, "expiry");
  others = [{ node: "a", version: "0.3.0" }];
  await gate.clock.pass(100);
  await waiting;
});

Deno.test("the new settings of schedules are features of 0.3.0", () => {
  const { job, exclude } = specOf();
  const flow = { nodes: [{ job }], callback: null } as unknown as FlowPlan;
  const needs030 = (fields: Partial<ScheduleSpec>) =>
    Object.values(FEATURES).some((feature) =>
      feature.since === "0.3.0" && scheduleUses(feature, specOf(fields), 0)
    );
  const added = [
    { alertAfterFailures: 3 },
    { flow, succeedByMinute: 360 },
    { exclude: { ...exclude, weekends: true } },
    { startLocalMs: 1 },
    { endLocalMs: 1 },
  ];
  assert.deepEqual(added.filter((fields) => !needs030(fields)), []);
  assert.deepEqual([{ flow }, { succeedByMinute: 360 }].filter(needs030), []);
});
