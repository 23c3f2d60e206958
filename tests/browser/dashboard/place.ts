/** Pages go on updating while they are used, and the user stays in place. */
import assert from "node:assert/strict";
import { picture, setLook } from "../../support/browser.ts";
import type { Step, Visit } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";
import { eventually } from "../../support/eventually.ts";
import type { Page } from "../deps.ts";

const OUTAGE = "The node is not responding";
const rowOf = (page: Page, key: string) => page.locator(`tr[data-key="${key}"]`);
const selected = (page: Page) => page.evaluate("String(getSelection())");
const markedKey = (page: Page) => page.locator("tr.at").getAttribute("data-key");
const focusedName = (page: Page) => page.evaluate("document.activeElement.ariaLabel");

/** Requests fail from now on, until the returned function is called. Open streams stay open. */
async function cutOff({ page, complaints, url }: Visit): Promise<() => Promise<void>> {
  await page.route(`${url}/**`, (route) => route.abort());
  await page.getByText(OUTAGE).waitFor();
  await page.locator(".side").getByText("Not up to date").waitFor();
  return async () => {
    await page.unrouteAll();
    await page.getByText(OUTAGE).waitFor({ state: "detached" });
    assert.deepEqual(complaints.splice(0).filter((text) => !text.includes("net::ERR_")), []);
  };
}

/** Jobs that stay as they are, the last one newest. */
async function addJobs({ client }: Visit, queue: string, from: number, to: number): Promise<void> {
  for (let n = from; n < to; n++) {
    await client.submit({ id: `${queue}-${n}`, name: "echo", queue, delay: "1d" });
  }
}

export const PLACE_STEPS: Record<string, Step> = {
  async "a job's page recovers from an outage in which nothing has changed"(visit) {
    const { page, url, client } = visit;
    await client.complete([await client.submit({ id: "done", name: "echo" })]);
    const path = `${url}/job/done`;
    let tries = 0;
    await page.route(path, (route) => (tries++, route.abort()));
    await page.goto(`${url}/#/jobs/done`);
    await page.getByText(OUTAGE).waitFor();
    // The job's first event brings a second reading.
    await eventually(() => tries >= 2 || undefined, { what: "the second reading" });
    await page.unrouteAll();
    await page.locator(".page-head .badge.completed").waitFor();
    await (await cutOff(visit))();
  },

  async "lists of schedules and flows update while a row is marked"({ page, url, client }) {
    const job = { name: "echo" };
    const lists = {
      schedules: (id: string) => send(client, `PUT /schedule/${id}`, { every: "7d", job }),
      flows: (id: string) => send(client, "POST /flow", { id, jobs: [{ key: "only", job }] }),
    };
    for (const [list, add] of Object.entries(lists)) {
      await add("marked");
      await page.goto(`${url}/#/${list}`);
      await page.locator(`tr[data-href="/${list}/marked"]`).waitFor();
      await page.keyboard.press("j");
      await add("later");
      await rowOf(page, "later").waitFor();
      assert.equal(await markedKey(page), "marked");
    }
  },

  async "a preview and its row follow a failed job that completes"({ page, url, client }) {
    const job = { id: "mended", name: "fail", queue: "previews", retry: { attempts: 1 } };
    await client.submit(job);
    await client.reach("mended", "failed");
    await page.goto(`${url}/#/jobs?queue=previews&state=failed`);
    await page.getByRole("button", { name: "Preview of mended" }).click();
    await page.locator(".job-preview .badge.failed").waitFor();
    await send(client, "POST /job/mended/complete", { result: "by hand" });
    await page.locator(".job-preview .badge.completed").waitFor();
    await rowOf(page, "mended").locator(".badge.completed").waitFor();
    await page.getByRole("button", { name: "Preview of mended" }).click();
    await page.getByText("No job matches").waitFor();
  },

  async "a list of jobs updates around ticks, selected text and the focus"(visit) {
    const { page, url, client } = visit;
    await addJobs(visit, "used", 0, 40);
    await page.goto(`${url}/#/jobs?queue=used`);
    await page.getByLabel("Select used-10").check();
    await page.keyboard.press("j");
    await page.keyboard.press("a");
    await rowOf(page, "used-8").getByRole("link", { name: "echo" }).selectText();
    await page.locator(".tick-bar button").last().focus();
    const place = async () => ({
      ticked: await page.locator("tbody :checked").getAttribute("value"),
      marked: await markedKey(page),
      text: await selected(page),
      textRow: await page.evaluate(
        `getSelection().anchorNode.parentNode.closest("tr").dataset.key`,
      ),
      focus: await page.evaluate("document.activeElement.textContent"),
    });
    const top = async () => (await rowOf(page, "used-10").boundingBox())!.y;
    const [before, topBefore] = [await place(), await top()];
    const isInPlace = async () => {
      assert.deepEqual(await place(), before);
      // Windows scroll by whole pixels.
      assert.ok(Math.abs(await top() - topBefore) < 5, "the ticked row stays where it was");
    };
    assert.deepEqual([before.text, before.focus], ["echo", "Clear selection"]);
    await addJobs(visit, "used", 40, 43);
    await rowOf(page, "used-42").waitFor();
    await isInPlace();

    const heal = await cutOff(visit);
    await picture(page, "outage-over-list");
    await isInPlace();
    await addJobs(visit, "used", 43, 44);
    await heal();
    await rowOf(page, "used-43").waitFor();
    await isInPlace();

    await client.bulk(Array(60).fill({ name: "echo", queue: "used", delay: "1d" }));
    const newer = page.getByRole("button", { name: "Show newer jobs" });
    await newer.waitFor();
    await client.cancel("used-20");
    await rowOf(page, "used-20").locator(".badge.cancelled").waitFor();
    await isInPlace();
    await newer.click();
    await rowOf(page, "used-10").waitFor({ state: "detached" });
    assert.ok(await page.locator(".tick-bar").isHidden());
  },

  async "a list that begins with its oldest jobs updates too"(visit) {
    const { page, url, client } = visit;
    await addJobs(visit, "old", 0, 1);
    await page.goto(`${url}/#/jobs?queue=old&order=oldest`);
    await rowOf(page, "old-0").waitFor();
    await client.cancel("old-0");
    await rowOf(page, "old-0").locator(".badge.cancelled").waitFor();
  },

  async "the table of workers stays scrolled, and the focus in its row"({ page, url, client }) {
    const connect = (id: string) =>
      send(client, "POST /work", {
        worker: { id, leaseMs: 300_000, handlers: [{ name: "wide" }] },
        poll: { number: 1, free: 1, waitMs: 0 },
      });
    await connect("second");
    await setLook(page, { theme: "light", width: 1280 });
    await page.goto(`${url}/#/workers`);
    const table = page.getByRole("region", { name: "Workers", exact: true });
    await page.getByRole("button", { name: "Pause worker second" }).focus();
    // Wider than any window, however its columns wrap.
    await page.evaluate(`document.styleSheets[0].insertRule("table { min-width: 2000px }")`);
    await table.evaluate((box) => box.scrollLeft = 123);
    await connect("first");
    await rowOf(page, "first").waitFor();
    assert.equal(await table.evaluate((box) => box.scrollLeft), 123);
    assert.equal(await focusedName(page), "Pause worker second");
    await page.evaluate("document.styleSheets[0].deleteRule(0)");
  },

  async "a schedule's payload stays folded"({ page, url, client }) {
    const job = { name: "echo", payload: { to: ["ann", "bob"] } };
    await send(client, "PUT /schedule/folded", { every: "7d", job });
    await page.goto(`${url}/#/schedules/folded`);
    const fold = page.getByRole("button", { name: 'Contents of "payload"' });
    await fold.click();
    await send(client, "POST /schedule/folded/pause", {});
    await page.locator(".page-head .badge.paused").waitFor();
    assert.equal(await fold.getAttribute("aria-expanded"), "false");
  },

  async "a group's page updates while its stack trace is read"({ page, url, client }) {
    const fail = async (id: string) => {
      await client.submit({ id, name: "fail", queue: "traced", retry: { attempts: 1 } });
      await client.reach(id, "failed");
    };
    await fail("traced-1");
    await page.goto(`${url}/#/failures?queue=traced`);
    await page.locator(".error-title").click();
    await page.locator("summary").click();
    await page.locator(".error-text").selectText();
    const text = await selected(page);
    await fail("traced-2");
    await page.locator("dd").getByText("2", { exact: true }).waitFor();
    assert.ok(await page.getByRole("region", { name: "Stack trace" }).isVisible());
    assert.equal(await selected(page), text);
  },
};
