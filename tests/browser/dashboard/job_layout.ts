/** The columns of a job's page, and the search in its log. */
import assert from "node:assert/strict";
import type { Page } from "../deps.ts";
import { picture, setLook } from "../../support/browser.ts";
import { faults, type Step, type Visit } from "../../support/dashboard_look.ts";
import { HOSTILE, send } from "../../support/dashboard_node.ts";

/** Lets the handlers that wait at this gate go on. */
export type Open = (gate: string) => Promise<void>;

export const LOGGER = `import { opened } from "./_gates.ts";
export default { name: "logger", isolation: "inline", async run(ctx, { gated }) {
  await ctx.step("pack", () => "packed");
  for (let n = 1; n <= 200; n++) ctx.log("Packed item " + n + " (of 200)");
  ctx.log(${JSON.stringify(HOSTILE)});
  if (!gated) return "done";
  await opened("log");
  ctx.log("Lost ITEM 17 (of 200)");
  ctx.log("Shipped the rest");
  await opened("log-end");
} };`;

export function layoutSteps(open: Open): Record<string, Step> {
  return {
    "timeline, details and log stand side by side where there is room": standsSideBySide,
    "the log is searched while it grows": (visit) => searchesLog(visit, open),
  };
}

async function edgesOf(page: Page, title: string) {
  const card = page.locator(`.card:has(> header > h2:text-is("${title}"))`);
  const { x, y, width, height } = (await card.boundingBox())!;
  return { left: x, top: y, right: x + width, bottom: y + height };
}

async function standsSideBySide({ page, complaints, url, client }: Visit): Promise<void> {
  await send(client, "POST /job", { id: "packed", name: "logger", payload: {} });
  await client.reach("packed", "completed");
  await page.goto(`${url}/#/jobs/packed`);
  await page.getByRole("log").waitFor();
  await page.getByRole("button", { name: /^Step pack/ }).waitFor();
  for (const [width, columns] of [[1600, 3], [1280, 2], [1024, 1], [390, 1]] as const) {
    await setLook(page, { theme: columns === 1 ? "light" : "dark", width });
    await picture(page, `job-columns-${width}`);
    const timeline = await edgesOf(page, "Timeline");
    const details = await edgesOf(page, "Details");
    const log = await edgesOf(page, "Log");
    assert.equal(new Set([timeline.left, details.left, log.left]).size, columns, `${width} px`);
    if (columns > 1) assert.ok(timeline.right < details.left);
    if (columns > 2) assert.ok(details.right < log.left && log.top === timeline.top);
    const shard = (await page.getByText("Shard", { exact: true }).boundingBox())!;
    for (const title of ["Payload", "Result"]) {
      assert.ok((await edgesOf(page, title)).bottom < shard.y, `${title} at ${width} px`);
    }
    assert.deepEqual(await faults(page, complaints, { name: "job" }), []);
  }
}

async function searchesLog({ page, url, client }: Visit, open: Open): Promise<void> {
  await send(client, "POST /job", { id: "packing", name: "logger", payload: { gated: true } });
  await page.goto(`${url}/#/jobs/packing`);
  const [log, search] = [page.getByRole("log"), page.getByLabel("Search the log")];
  const shown = () => log.locator("p:visible").allTextContents();
  await log.getByText(HOSTILE).waitFor();
  await page.keyboard.press("/");
  await page.keyboard.type("item 17 (");
  await page.getByText("1 of 201 lines").waitFor();
  assert.deepEqual(await shown(), ["Packed item 17 (of 200)"]);

  // No event tells of these lines.
  await open("log");
  await page.getByText("2 of 203 lines").waitFor();
  assert.deepEqual(await log.locator("mark:visible").allTextContents(), ["item 17 (", "ITEM 17 ("]);
  await open("log-end");
  await page.waitForSelector(".page-head .badge.completed");
  await page.keyboard.type("x");
  await page.getByText("0 of 203 lines").waitFor();

  await search.fill("<img");
  assert.deepEqual(await shown(), [HOSTILE]);
  await search.fill("");
  assert.equal((await shown()).length, 203);
  assert.equal(await log.locator("mark, img, script").count(), 0);
}
