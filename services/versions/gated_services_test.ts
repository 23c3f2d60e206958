import assert from "node:assert/strict";
import type { FlowPlan } from "../../actors/flow/spec.ts";
import { specOf as jobOf } from "../../actors/job/testing/samples.ts";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import { specOf } from "../../actors/schedule/testing/samples.ts";
import { isOlder } from "../../runtime/version_order.ts";
import { DESCRIBED_FEATURES, FEATURES, scheduleUses } from "./features.ts";
import { type NodeVersion, VersionGate } from "./version_gate.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { layer, submitOne } from "../jobs/submit/lists.ts";
import { requireFeature, withGatedMethods, withVersionGate } from "./gated_services.ts";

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

Deno.test("requests with features that 0.1.0 can't read never reach the services", async () => {
  const versions = new VersionGate(() => [{ node: "a", version: "0.1.0" }]);
  const reached = () => Promise.resolve("reached");
  const plain = {
    jobs: { submitAll: layer(reached as () => never, () => {}), command: reached },
    schedules: {},
    flows: { create: reached },
  };
  const { jobs, flows } = withVersionGate(plain as never, { versions, clock: new VirtualClock() });
  const naming = { kind: "generated" } as const;
  const expiry = { afterMs: 1 };
  const gate = { mode: "unique", key: "k", windowMs: null, onConflict: "queue-one" } as const;
  const flowOf = (job: unknown) => ({ nodes: [{ job }], callback: null }) as never;
  const fromStep = { step: "tax", turn: 1 };
  const refused = [
    [/expiry/, jobs.update("a", { expiry })],
    [/expiry/, flows.create(flowOf(jobOf({ expiry })), naming)],
    [/perKey.ordered/, jobs.setQueue({ name: "q", perKey: { ordered: true } } as never)],
    [/perKey.inherit/, jobs.setQueue({ name: "q", perKey: { inherit: true } } as never)],
    [/with a weight/, jobs.setQueue({ name: "q", weight: 4, perKey: {} } as never)],
    [/queue-one/, submitOne(jobs, { spec: jobOf(), naming: { kind: "gated", gate } })],
    [
      /both an id and a unique key/,
      submitOne(jobs, {
        spec: jobOf(),
        naming: { kind: "gated", gate: { ...gate, onConflict: "keep" }, id: "a" },
      }),
    ],
    [
      /ifDelayed/,
      submitOne(jobs, {
        spec: jobOf(),
        naming: { kind: "gated", gate: { ...gate, onConflict: "keep", ifDelayed: "replace" } },
      }),
    ],
    [/from the start/, jobs.command("a", "retry", { fromStart: true })],
    [/accepted change/, jobs.command("a", "retry", { acceptChange: true })],
    [/accepted change/, jobs.bulk({ command: "retry", filter: {}, limit: 1, acceptChange: true })],
    [/from a step/, jobs.command("a", "retry", { fromStep })],
    [/from a step/, jobs.bulk({ command: "retry", filter: {}, limit: 1, fromStep })],
    [/revoking/, jobs.command("a", "revoke")],
    [/purging/, jobs.purge("a")],
    [/purging/, jobs.bulk({ command: "purge", filter: {}, limit: 1 })],
  ] as const;
  await Promise.all(
    refused.map(([message, asked]) => assert.rejects(asked, { reason: "older-nodes", message })),
  );
  const allowed = [
    submitOne(jobs, { spec: jobOf(), naming }),
    jobs.command("a", "retry"),
    flows.create(flowOf(jobOf()), naming),
  ];
  assert.deepEqual(await Promise.all(allowed), ["reached", "reached", "reached"]);
});

Deno.test("the methods that a feature's description names are refused while a node is too old", async () => {
  const others = [{ node: "a", version: "0.1.0" }];
  const gate = { versions: new VersionGate(() => others), clock: new VirtualClock() };
  const reached = (...args: string[]) => Promise.resolve(args);
  const services = Object.fromEntries(DESCRIBED_FEATURES.map(({ name, gatedMethods }) => {
    return [name, Object.fromEntries(gatedMethods.map((method) => [method, reached]))];
  }));
  const { keys } = withGatedMethods(
    { ...services, keys: { create: reached, revoke: reached } },
    gate,
  );
  await assert.rejects(keys.create("ci"), {
    reason: "older-nodes",
    message: /^an API key that is created through the API needs version 0\.2\.0 on every node/,
  });
  assert.deepEqual(await keys.revoke("ci"), ["ci"]);
  others.pop();
  assert.deepEqual(await keys.create("ci", "admin"), ["ci", "admin"]);
  assert.throws(
    () => withGatedMethods({ ...services, keys: {} }, gate),
    /keys has no method create/,
  );
});

Deno.test("a burst in any rate of a queue is refused beside a node of 0.4.0", async () => {
  const versions = new VersionGate(() => [{ node: "a", version: "0.4.0" }]);
  const plain = { jobs: { setQueue: () => Promise.resolve("reached") }, schedules: {}, flows: {} };
  const { jobs } = withVersionGate(plain as never, { versions, clock: new VirtualClock() });
  const setEach = (more: { burst?: number }) => {
    const limits = { concurrency: null, rate: { limit: 10, perMs: 1_000, ...more } };
    return [limits, { perKey: limits }, { keyChanges: { acme: limits } }].map((change) =>
      jobs.setQueue({ name: "q", paused: false, ...UNLIMITED, perKey: UNLIMITED, ...change })
    );
  };
  assert.deepEqual(await Promise.all(setEach({})), ["reached", "reached", "reached"]);
  const refusal = { reason: "older-nodes", message: /a burst needs version 0.5.0 on every node/ };
  await Promise.all(setEach({ burst: 1 }).map((asked) => assert.rejects(asked, refusal)));
});
