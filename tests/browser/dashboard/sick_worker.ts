/** A worker that fails every attempt, and the group of its retrying jobs. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import { faults, type Visit } from "../../support/dashboard_look.ts";
import { twoWorkersAt } from "../../support/sick_worker.ts";

export async function findsSickWorker({ page, complaints, url }: Visit): Promise<void> {
  const { submit, run, stop } = twoWorkersAt([url]);
  await submit(Array.from({ length: 8 }, (_, at) => `image-${at}`), 2);
  await run("sound", 2);
  await run("sick", 6);
  const sees = async (name: string, text: string) => {
    await page.getByText(text).first().waitFor();
    await picture(page, `sick-${name}`);
    assert.deepEqual(await faults(page, complaints, { name }), []);
  };
  await page.goto(`${url}/#/workers`);
  await sees("workers", "6 of 6");
  await page.getByRole("table", { name: "On probation" }).getByText("9f8e7d6c").waitFor();
  const first = page.getByRole("row").filter({ hasText: "-host" }).first();
  assert.match(await first.innerText(), /sick-host\s+working\s+failing/);
  await first.getByRole("link", { name: "latest" }).click();
  await sees("job", "on worker 9f8e7d6c");
  await page.getByRole("link", { name: "All jobs with this error" }).click();
  await sees("group", "9f8e7d6c (6)");
  await page.getByRole("link", { name: "9f8e7d6c" }).click();
  await page.getByRole("heading", { name: "Jobs", level: 1 }).waitFor();
  await page.getByText(/^6 jobs/).waitFor();
  await page.goto(`${url}/#/failures?queue=images`);
  await sees("inbox", "all on worker 9f8e7d6c");
  for (const name of ["Start…", "Start them"]) {
    await page.getByRole("button", { name, exact: true }).click();
  }
  await page.getByText("Started 6 jobs").waitFor();
  await run("sound", 6);
  await stop();
}
