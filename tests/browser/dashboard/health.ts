/** The figures of queues and handlers during an outage. */
import assert from "node:assert/strict";
import type { JobHistory } from "../../../sdk/typescript/client.ts";
import { picture, setLook } from "../../support/browser.ts";
import { USUAL_LOOK, type Visit } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";

const QUEUE = "partner.notifications.europe-west.priority";

export async function showsOutage({ page, url, client }: Visit): Promise<void> {
  const job = { name: "fail", queue: QUEUE, payload: { message: "503", times: 9 } };
  const retry = { attempts: 2, base: "1d", max: "1d", jitter: 0 };
  await client.reach((await client.submit({ ...job, retry })).id, "retrying");
  await client.finish((await client.submit({ name: "noop", queue: QUEUE })).id);
  const limits = { concurrency: 5_000, rate: { limit: 100_000, per: "minute" } };
  await send(client, `PUT /queue/${QUEUE}`, { paused: true, ...limits, perKey: limits });
  await client.bulk([job, job, ...[1, 2, 3].map(() => ({ ...job, delay: "1d" }))]);

  await setLook(page, { ...USUAL_LOOK, width: 1_400 });
  for (const [label, jobs] of [["Retrying", 1], ["Pending", 2], ["Scheduled", 3]] as const) {
    await page.goto(`${url}/#/queues`);
    await page.locator(`[data-key="${QUEUE}"] [data-label="${label}"] a:text-is("${jobs}")`)
      .click();
    await page.locator(`tbody .badge.${label.toLowerCase()}`).first().waitFor();
    assert.equal(await page.locator("tbody tr").count(), jobs);
  }
  await page.goto(`${url}/#/queues`);
  await page.getByText("2 due. No job starts until it is resumed. 1 job is retrying.").waitFor();
  const queues = page.getByRole("region", { name: "Queues", exact: true });
  assert.equal(await queues.evaluate((node) => node.scrollWidth - node.clientWidth), 0);
  await picture(page, "queues-outage");

  // A change of run times takes minutes.
  const { body } = await client.request<JobHistory>(`/history?by=name&queue=${QUEUE}`);
  const groups = body.groups.map((group) => {
    const [before, recent] = [10, 400].map((p50) => ({ ...group.total.runTime, p50 }));
    const runTimeChange = { since: body.to, before, recent, slower: true };
    return group.key === "noop" ? { ...group, runTimeChange } : group;
  });
  await page.route("**/history?*", (route) => route.fulfill({ json: { ...body, groups } }));
  await page.goto(`${url}/#/handlers?queue=${QUEUE}`);
  await page.getByRole("row", { name: /^fail .* 100 %/ }).waitFor();
  assert.match(
    await page.locator("tbody tr").first().innerText(),
    /noop.*got slower.*10 ms.*400 ms/s,
  );
  await picture(page, "handlers-outage");
  await page.unroute("**/history?*");
  await setLook(page, USUAL_LOOK);
}
