/** Held jobs in the inbox and on their own pages. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import { faults, type Visit } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";
import { holdJobs } from "../../support/held_jobs.ts";

export async function decidesOnHeldJobs({ page, complaints, url, client }: Visit): Promise<void> {
  const failure = await holdJobs(client, ["held-1", "held-2", "held-3"]);
  await send(client, "PUT /queue/deploys", { paused: true });
  const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const open = async (name: string, path: string, button: string) => {
    await page.goto(`${url}/#${path}`);
    await page.getByRole("button", { name: button, exact: true }).waitFor();
    await picture(page, `held-${name}`);
    assert.deepEqual(await faults(page, complaints, { name }), []);
    await click(button);
  };
  await open("job", "/jobs/held-1", "Accept the change…");
  await click("Accept the change for it");
  await page.getByText("Accepted the change for 1 job").waitFor();

  await open("group", `/failures/${failure}?search=held-2`, "Cancel matching…");
  await click("Cancel it");
  await page.getByText("Cancelled 1 job").waitFor();

  await open("inbox", "/failures", "Accept…");
  await click("Accept the change for them");
  await page.getByText("Accepted the change for 2 jobs").waitFor();
  for (const id of ["held-1", "held-3"]) {
    assert.match(JSON.stringify((await client.request(`/job/${id}/logs`)).body), /was accepted/);
  }
}

export async function completesHeldJob({ page, complaints, url, client }: Visit): Promise<void> {
  const retry = { attempts: 1, exhausted: "hold" };
  await send(client, "POST /job", { id: "unpaid", name: "fail", retry });
  await page.goto(`${url}/#/jobs/unpaid`);
  await page.getByText("waits for you to retry, complete or cancel it").waitFor();
  await page.getByText("while it is held").waitFor();
  await picture(page, "held-instead");
  await page.getByRole("button", { name: "Complete…" }).click();
  await page.getByLabel("Result").last().fill('{"charge": 9007199254740993}');
  await picture(page, "held-complete");
  assert.deepEqual(await faults(page, complaints, { name: "complete" }), []);
  await page.getByRole("button", { name: "Complete the job" }).click();
  await page.getByText("Completed by hand", { exact: true }).waitFor();
  await page.getByText("9007199254740993").first().waitFor();
  await picture(page, "held-completed");
}
