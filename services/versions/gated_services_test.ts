import assert from "node:assert/strict";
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
