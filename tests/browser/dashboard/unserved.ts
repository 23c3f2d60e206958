/** The overview's note on jobs whose handler nobody has. */
import assert from "node:assert/strict";
import { picture, setLook } from "../../support/browser.ts";
import { faults, LOOKS, type Step, type Visit } from "../../support/dashboard_look.ts";
import { HOSTILE, send } from "../../support/dashboard_node.ts";
import { eventually } from "../../support/eventually.ts";
import type { Page } from "../deps.ts";

const NOTE = ".note.unserved";
const BECAUSE = "waiting because no node or worker has";

/** Opens the overview anew, and returns the first line of its note. */
async function noteAt(page: Page, address: string): Promise<string | null> {
  await page.goto(address);
  await page.reload();
  return await page.locator(`${NOTE} > div`).first().textContent();
}

async function namesHandlers({ page, complaints, url, client }: Visit): Promise<void> {
  const jobs = [
    { id: "lone", name: "invoice", queue: "billing" },
    { name: "resize", queue: "photos" },
    { name: "resize", queue: "photos" },
    { name: "resize", queue: "avatars" },
  ];
  for (const job of jobs) await send(client, "POST /job", job);
  await send(client, "POST /job", { name: "resize", queue: "photos", delay: "1h" });
  await eventually(async () => {
    const { body } = await client.request<{ unserved: { waiting: number }[] }>("/workers");
    return body.unserved.reduce((sum, one) => sum + one.waiting, 0) === jobs.length || undefined;
  }, { what: "the jobs without a handler" });

  assert.equal(
    await noteAt(page, `${url}/#/`),
    `4 jobs are ${BECAUSE} their handler: resize (3), invoice (1)`,
  );
  for (const look of LOOKS) {
    await setLook(page, look);
    await picture(page, `unserved-${look.theme}-${look.width}`);
    assert.deepEqual(await faults(page, complaints, { name: "overview" }), []);
  }
  await page.locator(NOTE).getByRole("link", { name: "resize" }).click();
  await page.getByRole("cell", { name: "avatars" }).waitFor();
  assert.equal(await page.locator("tbody tr").count(), 3);

  assert.equal(
    await noteAt(page, `${url}/#/?queue=billing`),
    `1 job is ${BECAUSE} its handler: invoice (1)`,
  );
  const href = await page.locator(NOTE).getByRole("link", { name: "invoice" }).getAttribute("href");
  assert.equal(href, "#/jobs?state=pending&name=invoice&queue=billing");
  await send(client, "DELETE /job/lone", undefined);
  await page.waitForSelector(NOTE, { state: "detached" });
}

async function bearsAnswers({ page, complaints, url }: Visit): Promise<void> {
  const names = [HOSTILE, ..."bcdefg"];
  const unserved = names.map((name, at) => ({ name, queue: "default", waiting: 7 - at }));
  await page.route("**/workers", (route) => route.fulfill({ json: { unserved, workers: [] } }));
  assert.equal(
    await noteAt(page, `${url}/#/`),
    `28 jobs are ${BECAUSE} their handler: ${HOSTILE} (7), b (6), c (5), d (4), e (3) and 2 more handlers`,
  );
  assert.equal(await page.evaluate("globalThis.hurt"), undefined);

  await page.route("**/workers", (route) => route.fulfill({ status: 403, json: {} }));
  await page.waitForSelector(NOTE, { state: "detached" });
  assert.equal(await page.locator(".failure").count(), 0);
  await page.unroute("**/workers");
  assert.deepEqual(complaints.splice(0).filter((text) => !/403/.test(text)), []);
}

export const UNSERVED: Readonly<Record<string, Step>> = {
  "the overview names the handlers that jobs wait for, until they wait no more": namesHandlers,
  "that note keeps names as text, shows five, and goes when the key is refused": bearsAnswers,
};
