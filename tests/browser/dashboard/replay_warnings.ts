/** Replay warnings on the pages of handlers. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import { faults, type Visit } from "../../support/dashboard_look.ts";
import { HOSTILE } from "../../support/dashboard_node.ts";

export async function followsReplayWarning(
  { page, complaints, url, client }: Visit,
): Promise<void> {
  const payload = `the step "${HOSTILE}" may have got the result of another round: give it a key`;
  const { id } = await client.submit({ name: "guessing", payload });
  await client.reach(id, "completed");
  await page.goto(`${url}/#/handlers`);
  await page.getByRole("row").filter({ hasText: "replay warning" }).getByRole("link", {
    name: "guessing",
  }).click();
  const row = page.getByRole("table", { name: "Replay warnings" }).getByRole("row")
    .filter({ hasText: payload });
  await row.waitFor();
  await picture(page, "replay-warnings");
  assert.deepEqual(await faults(page, complaints, { name: "replay warnings" }), []);
  await row.getByRole("link", { name: id }).click();
  await page.getByRole("log").getByText(`ReplayWarning: ${payload}`).waitFor();
}
