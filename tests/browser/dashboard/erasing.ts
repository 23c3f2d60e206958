/** Bulk actions on the jobs of one customer, who is found by a field of their payloads. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import { faults, type Visit } from "../../support/dashboard_look.ts";
import { eventually } from "../../support/eventually.ts";

export async function erasesCustomer({ page, complaints, url, client }: Visit): Promise<void> {
  const ids = [17, 17, 170].map((id, at) => ({ id: `erased-${at}`, payload: { buyer: { id } } }));
  await client.bulk(ids.map((job) => ({ ...job, name: "echo", delay: "1d" })));
  const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const act = async (verb: string, said: string, choose = async () => {}) => {
    await click(`${verb} matching…`);
    await page.getByRole("heading", { name: `${verb} 2 jobs?` }).waitFor();
    assert.match(await page.getByRole("dialog").innerText(), /erased-0\s+\{"buyer":\{"id":17\}\}/);
    await choose();
    await click(`${verb} them`);
    await page.getByText(said).last().waitFor();
  };
  await page.goto(`${url}/#/jobs`);
  await page.getByLabel("Payload field").fill("buyer.id=17");
  await click("Filter");
  await page.getByRole("link", { name: "Clear" }).waitFor();
  await act("Cancel", "Cancelled 2 jobs");
  await client.queue("default", { paused: true });
  await act("Retry", "Spread the starts of 2 jobs over 6h", async () => {
    await page.getByRole("dialog").getByRole("combobox").selectOption("6h");
    await picture(page, "bulk-preview");
    assert.deepEqual(await faults(page, complaints, { name: "bulk-preview" }), []);
  });
  await client.cancel("erased-0");
  await client.cancel("erased-1");
  await act(
    "Delete",
    "Deleted 1 job",
    async () => void await client.send("/job/erased-1/retry", { json: {} }),
  );
  await client.queue("default", { paused: false });
  const statuses = await Promise.all(
    ids.map(async ({ id }) => (await client.get(`/job/${id}`)).status),
  );
  assert.deepEqual(statuses, [404, 200, 200]);
}

export async function cancelsDependents({ page, complaints, url, client }: Visit): Promise<void> {
  const jobs = [
    { key: "charge", jobId: "charge-17", job: { name: "echo", delay: "1d" } },
    { key: "ship", jobId: "ship-17", job: { name: "echo" }, dependsOn: ["charge"] },
  ];
  await client.send("/flow", { json: { upfront: true, jobs } });
  for (const { jobId } of jobs) {
    const exists = async () => (await client.get(`/job/${jobId}`)).status === 200 || undefined;
    await eventually(exists, { what: `the job ${jobId}` });
  }
  await client.cancel("charge-17");
  await page.goto(`${url}/#/jobs/charge-17`);
  await page.getByRole("button", { name: "Delete…" }).click();
  await page.getByRole("heading", { name: "This cancels 1 dependent job" }).waitFor();
  await picture(page, "dependents");
  assert.deepEqual(await faults(page, complaints, { name: "dependents" }), []);
  await page.getByRole("button", { name: "Delete it" }).click();
  await page.waitForURL(/#\/jobs$/);
  assert.equal((await client.job("ship-17")).state, "cancelled");
  // The page of the deleted job may read it once more, when it hears of its cancellation.
  const others = complaints.splice(0).filter((text) => !/ 404 .*\/job\/charge-17\b/.test(text));
  assert.deepEqual(others, []);
}
