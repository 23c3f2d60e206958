/** Tenants' limits over all queues are seen, set and removed on their page. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import { faults, type Visit } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";

export async function limitsTenants({ page, complaints, url, client }: Visit): Promise<void> {
  const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const field = (label: string) => page.getByRole("dialog").getByLabel(label, { exact: true });
  const row = (name: RegExp) => page.getByRole("row", { name }).waitFor();
  await page.goto(`${url}/#/tenants`);
  await click("Limits of the default");
  await field("Concurrency").fill("2");
  await click("Set");
  await page.getByRole("button", { name: "Remove the limits of the default" }).waitFor();

  await click("Limit a tenant…");
  await field("Tenant").fill("eu/acme");
  await field("Concurrency").fill("0");
  await field("Rate limit").fill("100/min");
  await click("Set");
  await page.getByText("To stop a tenant, pause it").waitFor();
  assert.match(complaints.splice(0).join(), /status of 400/);
  assert.equal(await field("Rate limit").inputValue(), "100/min");
  await picture(page, "tenant-refused");
  await field("Concurrency").fill("");
  await click("Set");
  await row(/eu\/acme.*2 \(default\).*100 per minute/);

  await click("Limits of eu/acme");
  await send(client, "PUT /tenant/eu,acme", { rate: { limit: 7, per: "hour" } });
  await field("Concurrency").fill("none");
  await click("Set");
  await row(/eu\/acme.*no limit.*7 per hour/);
  const size = page.viewportSize()!;
  for (const width of [1280, 375]) {
    await page.setViewportSize({ width, height: 800 });
    await picture(page, `tenants-${width}`);
    assert.deepEqual(await faults(page, complaints, { name: "tenants" }), []);
  }
  await page.setViewportSize(size);

  await click("Remove the limits of eu/acme");
  await click("Remove them");
  await page.getByText("No tenant has limits of its own").waitFor();
  await page.getByLabel("Find", { exact: true }).fill("eu/acme");
  await page.keyboard.press("Enter");
  await row(/eu\/acme.*2 \(default\)/);
  await click("Remove the limits of the default");
  await click("Remove them");
  await row(/eu\/acme.*no limit.*no limit/);
}
