/** A job's page in a real browser, with a key that every request needs. */
import { KEYS } from "./dashboard/keys.ts";
import { layoutSteps, LOGGER } from "./dashboard/job_layout.ts";
import { STREAM_HANDLERS, streamSteps } from "./dashboard/job_stream.ts";
import { TREE_HANDLERS, treeSteps } from "./dashboard/job_tree.ts";
import { READS_ONE, showsFateOfSignals } from "./dashboard/key_signals.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { openPage } from "../support/browser.ts";
import { Client } from "../support/client.ts";
import { browserTest, runSteps, USUAL_LOOK } from "../support/dashboard_look.ts";
import { Workspace } from "../support/workspace.ts";

browserTest("a job's page shows its log and its stream as they grow", async (test, browser) => {
  await using workspace = await Workspace.create({ config: { security: { keys: KEYS } } });
  for (const [name, text] of Object.entries({ logger: LOGGER, ...STREAM_HANDLERS })) {
    await workspace.writeHandler(name, text);
  }
  const node = await workspace.start();
  const client = new Client(() => node.url, "boss");
  const tab = await openPage(browser, USUAL_LOOK);
  await tab.page.addInitScript(`sessionStorage.setItem("orrery.key", "boss")`);
  const open = (gate: string) => workspace.open(gate);
  await runSteps(test, { ...tab, url: node.url, client }, {
    ...layoutSteps(open),
    ...streamSteps(open),
  });
});

browserTest("a workflow's timeline is a tree of its children", async (test, browser) => {
  const shop = { name: "shop", scopes: ["read"], namespaces: ["shop"], sha256: hashOfKey("shop") };
  await using workspace = await Workspace.create({
    config: { security: { keys: [...KEYS, shop] } },
  });
  for (const [name, text] of Object.entries(TREE_HANDLERS)) {
    await workspace.writeHandler(name, text);
  }
  const node = await workspace.start();
  const client = new Client(() => node.url, "boss");
  const tab = await openPage(browser, USUAL_LOOK);
  await tab.page.addInitScript(`sessionStorage.setItem("orrery.key", "boss")`);
  await runSteps(
    test,
    { ...tab, url: node.url, client },
    treeSteps((gate) => workspace.open(gate)),
  );
});

browserTest("a job's page says what became of its key's signals", async (_test, browser) => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler("reads-one", READS_ONE);
  const node = await workspace.start();
  const tab = await openPage(browser, USUAL_LOOK);
  await showsFateOfSignals({ ...tab, url: node.url, client: new Client(() => node.url) });
});
