/** Open pages of the dashboard say what is true now, and leave their user in place. */
import { PLACE_STEPS } from "./dashboard/place.ts";
import { outlivesRestart } from "./dashboard/restart.ts";
import { PARENT, TRUTH_CONFIG, TRUTH_STEPS } from "./dashboard/truth.ts";
import { hasRedis } from "../../tools/redis.ts";
import { openPage } from "../support/browser.ts";
import { browserTest, runSteps, USUAL_LOOK } from "../support/dashboard_look.ts";
import { Workspace } from "../support/workspace.ts";

browserTest("open pages are true, and keep their user's place", async (test, browser) => {
  await using workspace = await Workspace.create({ config: TRUTH_CONFIG });
  await workspace.writeHandler("parent", PARENT);
  const { node: { url }, client } = await workspace.serve();
  await runSteps(test, { ...await openPage(browser, USUAL_LOOK), url, client }, {
    ...PLACE_STEPS,
    ...TRUTH_STEPS,
  });
});

if (await hasRedis()) {
  browserTest("every page is current again after a restart of its node", outlivesRestart);
}
