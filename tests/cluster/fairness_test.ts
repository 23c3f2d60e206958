/**
 * How three nodes divide jobs among workers, and their slots among tenants. tests/sdk/fairness_test.ts has tenants on
 * workers.
 * @module
 */
import { assertBurstIsDivided } from "../scenarios/burst.ts";
import { assertEqualShares, handlersFolder } from "../scenarios/tenant_shares.ts";
import { clusterSuite } from "../support/suite.ts";
import { NODE_NAMES } from "../support/test_length.ts";

const SLOTS = 2;

clusterSuite("fairness on three nodes", {
  names: NODE_NAMES,
  handlers: ["ledger"],
  config: { node: { slots: SLOTS } },
}, {
  "a burst reaches nearly all idle workers": async (rig) => {
    await rig.untilBalanced();
    await assertBurstIsDivided(rig.nodes[0]!.client);
  },

  "two tenants get equal shares of the handlers folder": async (rig) => {
    // Each node owns the jobs that hold its slots, so none has to be passed on.
    const holderIds = await Promise.all(
      rig.nodes.map((node) => rig.idsOf(node, { prefix: "holder", count: SLOTS })),
    );
    await assertEqualShares(rig.anyone, handlersFolder(rig.workspace, holderIds.flat()));
  },
});
