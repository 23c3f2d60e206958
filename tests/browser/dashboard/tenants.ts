/** A tenant's children inherit its key, and are deleted with it; a trigger refuses an overlap. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import { faults, type Step } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";

export const FAMILY = `export default {
  name: "family",
  run: async (ctx) => void await ctx.callEach("echo", [1, 2, 3]),
};`;

export const TENANT_CONFIG = { queues: { default: {}, mail: { concurrency: 10 } } };

export const TENANT_STEPS: Record<string, Step> = {
  async "a queue that overrides the file says so, and is reset"({ page, complaints, url, client }) {
    const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
    await page.goto(`${url}/#/queues`);
    await click("Limits of mail");
    await page.getByText("This queue's limits come from cluster.json").waitFor();
    await page.getByLabel("Concurrency", { exact: true }).fill("3");
    await click("Set");
    await page.getByText(/are now stored.*choose Reset on the page Queues/).waitFor();
    await page.getByText("overrides cluster.json").waitFor();
    await picture(page, "queue-overrides");
    await click("Limit a tenant in mail");
    await page.getByText("concurrency is 3, not 10").waitFor();
    await picture(page, "queue-overrides-dialog");
    assert.deepEqual(await faults(page, complaints, { name: "queue-overrides" }), []);
    await click("Cancel");
    await client.queue("mail", { keys: { acme: { concurrency: 2 } } });
    await page.getByText("Own limits for 1 tenant").waitFor();
    await click("Reset mail");
    await page.getByRole("row", { name: /keys.acme.concurrency.*2.*unset/ }).waitFor();
    assert.deepEqual(await faults(page, complaints, { name: "queue-reset" }), []);
    await picture(page, "queue-reset");
    await click("Reset the queue");
    await page.getByText("0 of 10 at once").waitFor();
    assert.equal(await page.getByText("overrides cluster.json").count(), 0);
  },

  async "the editor lets children inherit their tenant"({ page, url, client }) {
    await client.queue("default", { perKey: { concurrency: 5, inherit: false } });
    await page.goto(`${url}/#/queues`);
    await page.getByRole("button", { name: "Limits of default" }).click();
    await page.getByLabel("Children inherit the tenant").check();
    await page.getByRole("button", { name: "Set", exact: true }).click();
    await page.getByText("Per tenant: 5 at once, with its children", { exact: true }).waitFor();
    for (const id of ["one", "two"]) {
      await client.submit({ name: "family", id, concurrencyKey: id });
      await client.reach(id, "completed");
    }
    assert.equal((await client.list("concurrencyKey=one")).length, 4);
  },

  async "jobs are deleted with their descendants, after a count"(
    { page, complaints, url, client },
  ) {
    const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
    const asked = (name: string) => page.getByRole("heading", { name }).waitFor();
    await page.goto(`${url}/#/jobs/one`);
    await click("Delete…");
    await page.getByLabel("With descendants").check();
    await click("Delete permanently");
    await asked("Delete 1 job and 3 descendants?");
    await click("Delete them");
    await page.waitForSelector(".pager");
    assert.equal((await client.counts()).total, 4);

    await page.goto(`${url}/#/jobs?name=family`);
    await page.getByRole("link", { name: "Clear" }).waitFor();
    await click("Delete matching…");
    await asked("Delete 1 job?");
    await page.getByLabel("With descendants").check();
    await asked("Delete 1 job and 3 descendants?");
    await picture(page, "purge-descendants");
    // The deleted job's page may have refreshed itself before the answer to the deletion came.
    const found = await faults(page, complaints, { name: "purge-descendants" });
    assert.deepEqual(found.filter((text) => !/ 404 .*\/job\/one\b/.test(text)), []);
    await click("Delete them");
    // The first deletion's notice may still be there.
    await page.getByRole("dialog").waitFor({ state: "hidden" });
    await page.getByText("Deleted 1 job and 3 descendants").last().waitFor();
    assert.equal((await client.counts()).total, 0);
  },

  async "a trigger beside an unfinished run is refused"({ page, url, client, complaints }) {
    const job = { name: "absent" };
    await send(client, "PUT /schedule/yearly", { cron: "0 0 1 1 *", overlap: "skip", job });
    await send(client, "POST /schedule/yearly/trigger", undefined);
    await page.goto(`${url}/#/schedules/yearly`);
    await page.getByRole("button", { name: "Trigger now" }).click();
    await page.getByText('overlap "skip" allows one run at a time').waitFor();
    assert.match(complaints.splice(0).join(), /^[^,]*status of 409[^,]*\/trigger$/);
  },
};
