/**
 * How one node divides jobs among workers, and its slots among tenants. tests/sdk/fairness_test.ts has tenants on workers.
 * @module
 */
import { assertBurstIsDivided } from "../scenarios/burst.ts";
import { assertEqualShares, handlersFolder } from "../scenarios/tenant_shares.ts";
import { nodeSuite } from "../support/suite.ts";

const SLOTS = 3;
const HOLDER_IDS = Array.from({ length: SLOTS }, (_, at) => `holder-${at}`);

nodeSuite("fairness on one node", { handlers: ["ledger"], config: { node: { slots: SLOTS } } }, {
  "a burst reaches nearly all idle workers": ({ client }) => assertBurstIsDivided(client),

  "two tenants get equal shares of the handlers folder": ({ client, workspace }) =>
    assertEqualShares(client, handlersFolder(workspace, HOLDER_IDS)),
});
