/** The Cluster page, while a process on the store takes no part. */
import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import {
  findBrowser,
  openPage,
  picture,
  setLook,
  startBrowser,
  violations,
} from "../support/browser.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

const PROGRAM = await findBrowser();
const ignore = PROGRAM === undefined || !await hasRedis();

Deno.test("the Cluster page shows an excluded node, and why", { ignore }, async () => {
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const single = (id: string) => ({ store: redis.url, args: ["--id", id, "--peer", "none"] });
  const { node } = await workspace.serve(single("a"));
  const stray = workspace.launch(single("laptop"));
  await using browser = await startBrowser(PROGRAM!);
  const { page, complaints } = await openPage(browser, { theme: "light", width: 1280 });
  await page.goto(`${node.url}/#/cluster`);

  const reason = page.getByText(/laptop \(.*\) takes no part: .*node\.peer is null/);
  await reason.waitFor();
  const row = page.getByRole("row", { name: /laptop/ });
  assert.match(await row.innerText(), /excluded/i);
  assert.equal(await row.getByRole("button").count(), 0);
  assert.deepEqual(await violations(page), []);
  await picture(page, "cluster-excluded");
  await setLook(page, { theme: "dark", width: 390 });
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390);
  await picture(page, "cluster-excluded-narrow");

  await stray.end("SIGKILL");
  await reason.waitFor({ state: "detached" });
  assert.deepEqual(complaints, []);
});
