import assert from "node:assert/strict";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { queueBehaviour, queueId } from "../../actors/queue/behaviour.ts";
import { tenantBehaviour } from "../../actors/tenant/behaviour.ts";
import { NOT_SET } from "../../actors/tenant/limits.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { plainQueueCache } from "../testing/wiring.ts";
import { FEATURES } from "../versions/features.ts";
import { scopeFor, TenantService } from "./tenant_service.ts";

const RATE = { limit: 5, perMs: 1_000 };

function setup({ configured = UNLIMITED, isUpgraded = true } = {}) {
  const system = new FakeSystem(0).host(queueBehaviour).host(tenantBehaviour);
  const queues = plainQueueCache([]);
  const service = new TenantService({
    clock: system.clock,
    system,
    queues,
    configured,
    allows: () => isUpgraded,
    nodes: {
      running: (lanes) => Promise.resolve(lanes.map(() => 0)),
      changed: () => Promise.resolve(),
    },
  });
  const preventsRollback = async () =>
    FEATURES.tenantLimits.stored.preventsRollback((await system.read(queueId("*")))!);
  return { system, queues, service, preventsRollback };
}

Deno.test("a tenant's limits go before the common ones, and those before the configuration, field by field", async () => {
  const { service } = setup({ configured: { concurrency: 2, rate: RATE } });
  const limits = async () => (await service.get({ key: "a" })).limits;
  await service.putCommon({}, { concurrency: 3 });
  assert.deepEqual(await limits(), { concurrency: 3, rate: RATE });
  await service.put({ key: "a" }, { rate: "none" });
  assert.deepEqual(await limits(), { concurrency: 3, rate: null });
  await service.put({ key: "a" }, { concurrency: 9 });
  assert.deepEqual(await limits(), { concurrency: 9, rate: null });
  await service.put({ key: "a" }, { rate: null });
  assert.deepEqual(await limits(), { concurrency: 9, rate: RATE });
  assert.deepEqual((await service.get({ namespace: "team", key: "a" })).limits, UNLIMITED);
  await service.remove({ key: "a" });
  await service.removeCommon({});
  assert.deepEqual(await limits(), { concurrency: 2, rate: RATE });
});

Deno.test("the list has the tenants of one namespace that have limits, in pages", async () => {
  const { service } = setup();
  for (const key of ["a", "b", "c", "d"]) await service.put({ key }, { concurrency: 1 });
  await service.put({ namespace: "team", key: "e" }, { concurrency: 1 });
  await service.remove({ key: "b" });
  const first = await service.list({ limit: 2 });
  const second = await service.list({ limit: 2, cursor: first.cursor! });
  const keys = [first, second].map(({ tenants }) => tenants.map(({ key }) => key));
  assert.deepEqual(keys, [["a", "c"], ["d"]]);
});

Deno.test("stored limits prevent a rollback until the last one is removed", async () => {
  const { service, preventsRollback } = setup();
  await service.putCommon({}, { concurrency: 1 });
  for (const key of ["a", "b"]) await service.put({ key }, { concurrency: 1 });
  await service.removeCommon({});
  await service.remove({ key: "a" });
  assert.equal(await preventsRollback(), true);
  await service.remove({ key: "b" });
  assert.equal(await preventsRollback(), false);
});

Deno.test("a limit that is set while the last one is removed is obeyed, whenever it comes", async () => {
  for (let lead = -60; lead < 60; lead++) {
    const { service, queues } = setup();
    await service.put({ key: "a" }, { concurrency: 1 });
    const after = async (turns: number, act: () => Promise<unknown>) => {
      for (let turn = 0; turn < turns; turn++) await null;
      await act();
    };
    await Promise.all([
      after(-lead, () => service.remove({ key: "a" })),
      after(lead, () => service.put({ key: "b" }, { concurrency: 1 })),
    ]);
    assert.equal(queues.settings("*").tenants?.hasOwn, true, `lead ${lead}`);
  }
});

Deno.test("no limit is set while a node of the previous release takes part", async () => {
  const { service } = setup({ isUpgraded: false });
  assert.equal((await service.put({ key: "a" }, { concurrency: 1 })).kind, "too-early");
  assert.equal((await service.putCommon({}, { concurrency: 1 })).kind, "too-early");
  assert.deepEqual((await service.get({ key: "a" })).limits, UNLIMITED);
  assert.deepEqual((await service.remove({ key: "a" })).own, NOT_SET);
});

Deno.test("a key keeps to its namespaces, and with several it must name one", () => {
  assert.deepEqual(scopeFor({ namespaces: null }, undefined), { namespace: undefined });
  assert.deepEqual(scopeFor({ namespaces: ["a"] }, undefined), { namespace: "a" });
  assert.deepEqual(scopeFor({ namespaces: ["a", "b"] }, "b.eu"), { namespace: "b.eu" });
  assert.equal(scopeFor({ namespaces: ["a", "b"] }, undefined), undefined);
  assert.throws(() => scopeFor({ namespaces: ["a"] }, "b"), /outside the key's namespaces/);
});
