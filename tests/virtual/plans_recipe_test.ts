/** docs/recipes/plans.md on the test node, and tenants' limits in `cluster.json`, the command line and GraphQL. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import type { HandlerContext } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { ManualExamples } from "../support/manual_examples.ts";

const page = new ManualExamples("recipes/plans.md");
const PLANS = "const submitFor";
page.block(PLANS);
page.assertAllUsed();

interface Recipe {
  setPlan(tenant: string, plan: string): Promise<unknown>;
  submitFor(tenant: string, name: string, payload: unknown): Promise<{ readonly id: string }>;
}

/** `mail` and `report` have their own queues, and take ten seconds. Their payload is their tenant. */
async function start(config: Record<string, unknown> = {}) {
  const running: unknown[] = [];
  const run = async (_: HandlerContext, tenant: unknown) => {
    running.push(tenant);
    await new Promise<void>((resolve) => world.clock.after(10_000, resolve));
    running.splice(running.indexOf(tenant), 1);
  };
  const both = (ctx: HandlerContext, tenant: unknown) =>
    Promise.all([ctx.call("mail", tenant), ctx.call("report", tenant)]);
  const world = makeWorld({
    handlers: [
      { name: "mail", queue: "mail", run },
      { name: "report", queue: "reports", run },
      { name: "both", run: both },
    ],
    config: { node: { slots: 20 }, ...config },
    startMs: Date.parse("2027-01-10T12:00:00Z"),
  });
  // The handlers wait only for the virtual clock.
  const time = new TimeKeeper(world, { patienceMs: 1 });
  const send: typeof fetch = (input, init) => time.fetch(new Request(input, init));
  await time.pass("1s");
  return {
    client: createClient({ url: "http://localhost", fetch: send }),
    /** The most jobs of each tenant that run at once in the next seconds. */
    async peaks(seconds: number) {
      const peaks: Record<string, number> = {};
      const untilMs = world.clock.monotonicMs() + seconds * 1_000;
      while (world.clock.monotonicMs() < untilMs) {
        await world.clock.tick();
        for (const [tenant, all] of Map.groupBy(running, String)) {
          peaks[tenant] = Math.max(peaks[tenant] ?? 0, all.length);
        }
      }
      return peaks;
    },
    async orrery(line: string) {
      const { world, printed, complaints } = fakeWorld({ fetch: send });
      const code = await execute(line.split(" "), world, { version: "1" });
      return `${code} ${[...complaints, ...printed].join("\n")}`;
    },
    async graphql(query: string) {
      const headers = { "content-type": "application/json" };
      const init = { method: "POST", headers, body: JSON.stringify({ query }) };
      return await (await send("http://localhost/graphql", init)).json();
    },
  };
}

Deno.test("the configured limits apply where the API has set none", async () => {
  const rate = { limit: 9, per: "hour" };
  const { client: { tenants }, orrery } = await start({ tenants: { concurrency: 2, rate } });
  const configured = "concurrency 2 (cluster.json), rate 9/hour (cluster.json)";
  assert.equal(await orrery("tenant default"), `0 each tenant in all queues  ${configured}`);
  assert.match(await orrery("queues"), /\ndefault .*limits of tenants/);
  const stored = await tenants.putDefault({ concurrency: "none" });
  assert.deepEqual([stored.concurrency, stored.rate], [null, rate]);
  assert.match(stored.warnings!.join(), /tenants.concurrency of cluster.json doesn't apply/);
  await tenants.deleteDefault();
  assert.equal((await tenants.get("acme")).concurrency, 2);
});

Deno.test("the command line sets, lists and removes a tenant's limits", async () => {
  const { orrery } = await start();
  assert.match(await orrery("queue mail"), /any number at once/);
  await orrery("tenant default --concurrency 2 --rate 5/second --burst 1");
  assert.doesNotMatch(await orrery("queue mail"), /any number|no rate limit/);
  assert.match(
    await orrery("tenant limit a/b --concurrency 7 --rate none"),
    /^0 a\/b in all queues {2}concurrency 7 \(its own\), rate none \(its own\)\nin use {2}0 running/,
  );
  assert.match(
    await orrery("tenant limit a/b --rate default"),
    /7 \(its own\), rate 5\/second, burst 1 \(default\)/,
  );
  assert.match(
    await orrery("tenant limit a/b --concurrency 9 --namespace mail"),
    /namespace mail {2}concurrency 9 .*\nalso, in all queues {2}at most 7 at once/,
  );
  assert.match(await orrery("tenant limits"), /\na\/b +0 +7 \(its own\).*\n.*--namespace: mail$/);
  for (const wrong of ["a/b --reset --concurrency 1", "a/b --rate none --burst 1", ".. --reset"]) {
    assert.match(await orrery(`tenant limit ${wrong}`), /^2 /);
  }
  assert.match(await orrery("tenant limit a/b --reset"), /concurrency 2 \(default\)/);
});

Deno.test("GraphQL sets a tenant's limits, and null unsets one", async () => {
  const { graphql } = await start({ tenants: { concurrency: 2 } });
  const set = async (limits: string) =>
    (await graphql(
      `mutation { setTenant(key: "a/b", limits: ${limits}) { concurrency rate { limit } } }`,
    )).data.setTenant;
  const rate = { limit: 5 };
  const given = '{ concurrency: 3, rate: { limit: 5, per: "hour" } }';
  assert.deepEqual(await set(given), { concurrency: 3, rate });
  assert.deepEqual(await set("{ concurrency: null }"), { concurrency: 2, rate });
  const { data } = await graphql("{ tenantLimits { tenants { key limitsFrom { rate } } } }");
  assert.deepEqual(data.tenantLimits.tenants, [{ key: "a/b", limitsFrom: { rate: "tenant" } }]);
});

Deno.test("a change of plan applies to the jobs that wait, in their handlers' own queues", async () => {
  const { client, peaks, orrery } = await start();
  const { setPlan, submitFor } = await page.import<Recipe>(PLANS, { scope: { client } });
  let last = "";
  for (let at = 0; at < 20; at++) {
    for (const name of ["mail", "report"]) {
      await submitFor("zeta", name, "zeta");
      last = (await submitFor("acme", name, "acme")).id;
    }
  }
  assert.deepEqual(await peaks(15), { acme: 1, zeta: 1 });
  assert.match(await orrery(`get ${last}`), /concurrency-limit.*acme.*all queues/);
  await setPlan("acme", "paid");
  assert.deepEqual(await peaks(15), { acme: 5, zeta: 1 });
  assert.equal((await client.tenants.get("acme")).inUse.running, 5);
  await setPlan("acme", "free");
  await peaks(11);
  assert.deepEqual(await peaks(15), { acme: 1, zeta: 1 });
});

Deno.test("a free tenant's workflow finishes, one child at a time", async () => {
  const { client, peaks } = await start();
  const { submitFor } = await page.import<Recipe>(PLANS, { scope: { client } });
  const { id } = await submitFor("acme", "both", "acme");
  assert.deepEqual(await peaks(30), { acme: 1 });
  assert.equal((await client.job(id).get()).state, "completed");
});
