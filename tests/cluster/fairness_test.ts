/**
 * How three nodes divide jobs among workers, and their slots among tenants. tests/sdk/fairness_test.ts has tenants on
 * workers.
 * @module
 */
import { assertBurstIsDivided } from "../scenarios/burst.ts";
import { assertEqualShares, handlersFolder } from "../scenarios/tenant_shares.ts";
import { eventually } from "../support/eventually.ts";
import type { Job } from "../support/protocol_node.ts";
import { clusterSuite } from "../support/suite.ts";
import { NODE_NAMES } from "../support/test_length.ts";

const SLOTS = 2;

clusterSuite("fairness on three nodes", {
  names: NODE_NAMES,
  handlers: ["ledger"],
  config: {
    node: { slots: SLOTS },
    queues: { hourly: { perKey: { rate: { limit: 1, per: "hour" } } } },
  },
}, {
  "a burst reaches nearly all idle workers": async (rig) => {
    await rig.untilBalanced();
    await assertBurstIsDivided(rig.nodes[0]!.client);
  },

  "every node gives the reason for which a job's owner holds it back": async (rig) => {
    const ids = await rig.idsOf(rig.nodes[0]!, { prefix: "throttled", count: 2 });
    const fields = { name: "echo", queue: "hourly", concurrencyKey: "acme" };
    await rig.anyone.submitAll(ids.map((id) => ({ id, ...fields })));
    for (const { client } of rig.nodes) {
      await eventually(async () => {
        const jobs = await Promise.all(ids.map((id) => client.get<Job>(`/job/${id}`)));
        return jobs.find(({ body }) => body.waiting?.reason === "rate-limit");
      }, { what: "the reason rate-limit" });
    }
  },

  "two tenants get equal shares of the handlers folder": async (rig) => {
    // Each node owns the jobs that hold its slots, so none has to be passed on.
    const holderIds = await Promise.all(
      rig.nodes.map((node) => rig.idsOf(node, { prefix: "holder", count: SLOTS })),
    );
    await assertEqualShares(rig.anyone, handlersFolder(rig.workspace, holderIds.flat()));
  },
});
