/** A workflow that has been replayed, and waits again. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import type { Visit } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";

export async function showsFirstStart({ page, url, client }: Visit): Promise<void> {
  const fact = (name: string) => page.locator(`dt:text-is("${name}") + dd`);
  const timeOf = (name: string) => fact(name).locator("time").first().getAttribute("datetime");
  await page.setViewportSize({ width: 1280, height: 900 });
  await send(client, "POST /job", { name: "invoice", id: "slow" });
  const { startedAt } = await client.reach("slow", "scheduled");
  await send(client, "POST /job/slow/signal/approval", 1);
  await page.goto(`${url}/#/jobs/slow`);
  await fact("Last ran").waitFor();
  await page.getByRole("button", { name: /^Signal payment/ }).waitFor();
  assert.equal(await timeOf("Started"), startedAt);
  assert.equal(await fact("Attempt").textContent(), "1 of 3");
  await picture(page, "first-start");
  await page.goto(`${url}/#/jobs`);
  await page.getByRole("row", { name: /slow.*1 of 3/ }).waitFor();
  await picture(page, "first-start-list");

  // As for a job that 0.6.0 has replayed.
  const job = await (await fetch(`${url}/job/slow`)).json();
  const { entries } = await (await fetch(`${url}/job/slow/timeline`)).json();
  await page.route(
    "**/job/slow",
    (route) => route.fulfill({ json: { ...job, firstStartedAt: null } }),
  );
  await page.goto(`${url}/#/jobs/slow`);
  assert.equal(await timeOf("Started"), entries[0].startedAt);
}
