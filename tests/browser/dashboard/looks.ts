/** Every page of the dashboard in a real browser, in both themes, wide and narrow. */
import assert from "node:assert/strict";
import type { Page } from "../deps.ts";
import { picture, setLook } from "../../support/browser.ts";
import { faults, LOOKS, type Visit } from "../../support/dashboard_look.ts";

/** Each page, and a text that is visible when it is complete. */
const PAGES: Readonly<Record<string, readonly [path: string, seen: string]>> = {
  overview: ["/", ".plot"],
  handlers: ["/handlers?range=week", ".spark"],
  handler: ["/handlers/process-order", ".plot"],
  jobs: ["/jobs", "tbody tr"],
  "jobs-none": ["/jobs?name=nobody", ".empty"],
  "jobs-search": ["/jobs?search=carrier", "mark"],
  failures: ["/failures", ".error-title"],
  job: ["/jobs/broken", ".timeline .step"],
  "job-running": ["/jobs/slow", ".attempt"],
  "job-submitting": ["/jobs/hostile", ".timeline .submitted"],
  "job-missing": ["/jobs/nobody", ".failure"],
  schedules: ["/schedules", "tbody tr"],
  schedule: ["/schedules/nightly", ".fires"],
  "schedule-new": ["/new/schedule", ".editor .fires"],
  queues: ["/queues", "tbody tr"],
  flows: ["/flows", "tbody tr"],
  flow: ["/flows/order-7", ".flow-graph svg"],
  cluster: ["/cluster", ".ring svg"],
  alerts: ["/alerts", ".empty, tbody tr"],
  "keys-none": ["/keys", ".empty"],
};

/** What is the same on every page. The first and the last check it, which scroll a narrow one to its two ends. */
const SIDEBAR = [".side .brand", ".side nav a:not([aria-current])", ".side .foot > :not(.live)"];

async function complete(page: Page, seen: string): Promise<void> {
  await page.locator(seen).first().waitFor();
  await page.waitForSelector(".loading", { state: "detached" });
}

/** No page of a filled node has an error or a violation, or sticks out. */
export async function looksRight({ page, complaints, url }: Visit): Promise<void> {
  const wrong: string[] = [];
  for (const look of LOOKS) {
    await setLook(page, look);
    for (const [name, [path, seen]] of Object.entries(PAGES)) {
      await page.goto(`${url}/#${path}`);
      await complete(page, seen).catch((error: Error) => {
        throw new Error(`${name}, ${look.theme}, ${look.width} px: ${complaints.join("; ")}`, {
          cause: error,
        });
      });
      await picture(page, `${name}-${look.theme}-${look.width}`);
      const where = `${name}, ${look.theme}, ${look.width} px`;
      const known = ["overview", "keys-none"].includes(name) ? [] : SIDEBAR;
      for (const fault of await faults(page, complaints, { name, known })) {
        wrong.push(`${where}: ${fault}`);
      }
    }
  }
  assert.deepEqual(wrong, []);
}
