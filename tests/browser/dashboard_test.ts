/** The dashboard in a real browser. Steps share a node and a tab, whose starts cost more than most steps do. */
import { ACTIONS, loadsAgain } from "./dashboard/actions.ts";
import { DIGEST, followsList } from "./dashboard/lists.ts";
import { KEYS, managesKeys, missesNode, signsIn, triesRequests } from "./dashboard/keys.ts";
import { looksRight } from "./dashboard/looks.ts";
import { OUTAGE_STEPS } from "./dashboard/outage.ts";
import { placeholdersFit } from "./dashboard/placeholders.ts";
import { PARCEL, rerunsMany, resumesFlows } from "./dashboard/repair.ts";
import { showsFirstStart } from "./dashboard/first_start.ts";
import { FIRST_SCREEN_STEPS } from "./dashboard/first_screen.ts";
import {
  CHECKOUT,
  EMBED,
  IMPORT,
  INVOICE,
  passesBlock,
  repairsFanOut,
  rerunsFromStep,
  showsSkippedItems,
} from "./dashboard/rerun.ts";
import { BILL, doesTasks } from "./dashboard/tasks.ts";
import { FAMILY, TENANT_CONFIG, TENANT_STEPS } from "./dashboard/tenants.ts";
import { limitsTenants } from "./dashboard/tenant_limits.ts";
import { UNSERVED } from "./dashboard/unserved.ts";
import { openPage } from "../support/browser.ts";
import { Client } from "../support/client.ts";
import { browserTest, runSteps, USUAL_LOOK } from "../support/dashboard_look.ts";
import { fill, startDashboardNode } from "../support/dashboard_node.ts";
import { Workspace } from "../support/workspace.ts";

browserTest("the dashboard shows, and does what it is told", async (test, browser) => {
  const { workspace, node: { url }, client } = await startDashboardNode();
  await using _ = workspace;
  await fill(client);
  await runSteps(test, { ...await openPage(browser, USUAL_LOOK), url, client }, {
    "a partly loaded page is loaded again": loadsAgain,
    "every page, both themes, wide and narrow: no error, no violation": looksRight,
    "the filters' placeholders fit their fields": placeholdersFit,
    ...FIRST_SCREEN_STEPS,
    ...UNSERVED,
    ...ACTIONS,
  });
});

browserTest(
  "a tenant's children are limited and deleted from the dashboard",
  async (test, browser) => {
    await using workspace = await Workspace.create({ config: TENANT_CONFIG });
    await workspace.writeHandler("family", FAMILY);
    const { node: { url }, client } = await workspace.serve();
    await runSteps(test, { ...await openPage(browser, USUAL_LOOK), url, client }, {
      ...TENANT_STEPS,
      ...OUTAGE_STEPS,
    });
  },
);

browserTest("tenants' limits over all queues are set from the dashboard", async (test, browser) => {
  await using workspace = await Workspace.create();
  const { node: { url }, client } = await workspace.serve();
  await runSteps(test, { ...await openPage(browser, USUAL_LOOK), url, client }, {
    "a form sends only its changes, and keeps what was refused": limitsTenants,
  });
});

browserTest("a new node with keys is run from the dashboard", async (test, browser) => {
  await using workspace = await Workspace.create({
    config: { queues: { mail: {} }, webhooks: { allowPrivate: true }, security: { keys: KEYS } },
  });
  await workspace.writeHandler("bill", BILL);
  const node = await workspace.start();
  const client = new Client(() => node.url, "boss");
  const tab = await openPage(browser, USUAL_LOOK);
  await runSteps(test, { ...tab, url: node.url, client }, {
    "a key is asked for, stays in the tab, and says what is offered": signsIn,
    "a key is made, narrowed and revoked": managesKeys,
    "the API reference sends a request with a key": triesRequests,
    "ordinary tasks are done on the page alone": doesTasks,
    async "a node that is gone is reported"(visit) {
      await node.end("SIGKILL");
      await missesNode(visit);
    },
  });
});

browserTest("a workflow is repaired from the dashboard", async (test, browser) => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler("invoice", INVOICE);
  await workspace.writeHandler("embed", EMBED);
  await workspace.writeHandler("import", IMPORT);
  await workspace.writeHandler("checkout", CHECKOUT);
  const { node: { url }, client } = await workspace.serve();
  await runSteps(test, { ...await openPage(browser, USUAL_LOOK), url, client }, {
    "a retry warns of a fan-out's failed items, and its row repairs them": repairsFanOut,
    "a fan-out's row counts its skipped items, and repairs them": showsSkippedItems,
    "a failed step's row retries it past a block": passesBlock,
    "a step's row says what a rerun does, or why there can be none": rerunsFromStep,
    "a waiting workflow shows its first start and its attempt": showsFirstStart,
  });
});

browserTest("many jobs and their flows are repaired from the dashboard", async (test, browser) => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler("parcel", PARCEL);
  await workspace.writeHandler("digest", DIGEST);
  const { node: { url }, client } = await workspace.serve();
  await runSteps(test, { ...await openPage(browser, USUAL_LOOK), url, client }, {
    "only the jobs that ran a step before its fix are rerun": rerunsMany,
    "every retry of a flow's job offers to resume the flow despite a compensation": resumesFlows,
    "an open list is shown as it grows, and is changed, copied and imported into": followsList,
  });
});
