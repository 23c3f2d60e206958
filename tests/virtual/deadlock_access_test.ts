/** What a key's scopes and namespaces mean for its checks for deadlocks. */
import assert from "node:assert/strict";
import type { Caller } from "../../gateway/auth/access_requirements.ts";
import { Problem } from "../../gateway/http/problem.ts";
import { deadlockRoute } from "../../gateway/jobs/deadlock_route.ts";
import { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { CallerServices } from "../../services/access/caller.ts";
import { servicesFor } from "../../services/access/caller_wrappers.ts";
import { ANONYMOUS_FULL_ACCESS, type Principal } from "../../services/access/permissions.ts";
import { Deadlocks, type DeadlocksOptions } from "../../services/deadlocks/deadlocks_driver.ts";
import { commandNode } from "../support/command_node.ts";

/** The jobs `shop` and `mail` run, each in the queue of its name. A test node has no keys, so this calls the route itself. */
async function twoRunningJobs() {
  const work = Promise.withResolvers<void>();
  const { world, client, pass } = commandNode({ work: () => work.promise }, {}, { patienceMs: 5 });
  for (const id of ["shop", "mail"]) await client.submit("work", null, { id, queue: id });
  await pass("1s");
  const parts = {
    ...world,
    nodes: new Nodes("a" as never),
    slots: { limitsOf: () => [], tenantsOf: () => [] },
    tenantLimits: { know: () => Promise.resolve() },
  };
  const route = deadlockRoute(new Deadlocks(parts as unknown as DeadlocksOptions));
  return {
    async isRefused(id: string, awaited: string, key: Partial<Principal> = {}) {
      const principal = { ...ANONYMOUS_FULL_ACCESS, ...key };
      const all = { jobs: world.jobs, schedules: {}, flows: {} } as CallerServices;
      const services = servicesFor(principal, all);
      const request = { params: { id }, body: { attempt: 1, awaited: [awaited] } };
      const answer = await route.handle(request as never, { ...services, principal } as Caller);
      return answer instanceof Problem && answer.kind;
    },
    async [Symbol.asyncDispose]() {
      work.resolve();
      await pass("1s");
    },
  };
}

Deno.test("a check learns nothing about a job outside its key's namespaces", async () => {
  await using node = await twoRunningJobs();
  const ofShop = { namespaces: ["shop"] };
  assert.equal(await node.isRefused("mail", "shop", ofShop), "not-found");
  assert.equal(await node.isRefused("mail", "shop"), false);
  assert.equal(await node.isRefused("shop", "mail", ofShop), false);
  assert.equal(await node.isRefused("shop", "shop", ofShop), "deadlock");
  assert.equal(await node.isRefused("shop", "mail"), "deadlock");
});

Deno.test("the check of a key that may only read gets its answer, but changes no other", async () => {
  await using node = await twoRunningJobs();
  const reader = { scopes: new Set(["read"] as const) };
  const worker = { scopes: new Set(["read", "work"] as const) };
  assert.equal(await node.isRefused("mail", "shop", reader), false);
  assert.equal(await node.isRefused("shop", "mail", worker), false);
  assert.equal(await node.isRefused("mail", "shop", reader), "deadlock");
  assert.equal(await node.isRefused("shop", "shop", reader), "deadlock");
  assert.equal(await node.isRefused("mail", "shop"), "deadlock");
});
