/** The first screen leads to the work: the links are grouped, and a phone shows jobs before controls. */
import assert from "node:assert/strict";
import type { Page } from "../deps.ts";
import { picture } from "../../support/browser.ts";
import { faults, type Step, type Visit } from "../../support/dashboard_look.ts";

/** What the browser of a small phone leaves for a page, pixels. */
const PHONE = { width: 390, height: 660 };
const GROUPS = {
  Work: ["jobs", "queues", "tenants", "failures", "flows", "pauses"],
  Timing: ["schedules", "calendars"],
  Code: ["handlers", "workers"],
  System: ["cluster", "alerts", "connections", "webhooks", "keys"],
};

export const FIRST_SCREEN_STEPS: Readonly<Record<string, Step>> = {
  "the links are grouped, and Tab follows their order": groupsLinks,
  "a phone shows the first job, and opens filters and actions in place": showsJobsFirst,
  "a phone shows every active filter, and removes each": showsActiveFilters,
};

type Locator = ReturnType<Page["locator"]>;

async function assertOnFirstScreen(page: Page, part: Locator): Promise<void> {
  await part.waitFor();
  assert.equal(await page.evaluate("scrollY"), 0);
  const { x, y, width, height } = (await part.boundingBox())!;
  assert.ok(x >= 0 && x + width <= PHONE.width, `${part} spans ${x} to ${x + width} across`);
  assert.ok(y >= 0 && y + height <= PHONE.height, `${part} spans ${y} to ${y + height} down`);
}

async function groupsLinks({ page, url }: Visit): Promise<void> {
  const nav = page.getByRole("navigation", { name: "Pages", exact: true });
  for (const size of [{ width: 1280, height: 800 }, PHONE]) {
    await page.goto(`${url}/#/nowhere`);
    await page.getByText("No such page").waitFor();
    await page.setViewportSize(size);
    await page.goto(`${url}/#/`);
    await page.getByRole("heading", { name: "Overview" }).waitFor();
    for (const [name, pages] of Object.entries(GROUPS)) {
      const links = await nav.getByRole("group", { name, exact: true }).getByRole("link").all();
      assert.deepEqual(
        await Promise.all(links.map((link) => link.getAttribute("href"))),
        pages.map((path) => `#/${path}`),
      );
    }
    if (size === PHONE) await assertOnFirstScreen(page, nav.getByRole("link", { name: "Queues" }));
    await nav.getByRole("link", { name: "Overview" }).focus();
    for (const path of Object.values(GROUPS).flat()) {
      await page.keyboard.press("Tab");
      assert.equal(await page.locator(":focus").getAttribute("href"), `#/${path}`);
    }
  }
  // A key with namespaces is offered no page of this group.
  await page.evaluate("document.documentElement.dataset.lacks = 'cluster'");
  assert.equal(await nav.getByRole("group").count(), Object.keys(GROUPS).length - 1);
  await page.evaluate("document.documentElement.dataset.lacks = ''");
}

async function showsJobsFirst({ page, complaints, url }: Visit): Promise<void> {
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const [search, purge] = [page.getByLabel("Search", { exact: true }), button("Delete matching…")];
  await page.setViewportSize(PHONE);
  await page.goto(`${url}/#/jobs`);
  await assertOnFirstScreen(page, page.locator("tbody tr").first());
  await picture(page, "phone-jobs");
  assert.deepEqual([await search.isVisible(), await purge.isVisible()], [false, false]);

  for (const [name, part] of [["Actions", purge], ["Filters", button("Filter")]] as const) {
    await assertOnFirstScreen(page, button(name));
    await button(name).press("Enter");
    assert.equal(await button(name).getAttribute("aria-expanded"), "true");
    await assertOnFirstScreen(page, part);
    await picture(page, `phone-jobs-${name}`);
    assert.deepEqual(await faults(page, complaints, { name }), []);
    await button(name).press("Enter");
    assert.equal(await button(name).getAttribute("aria-expanded"), "false");
    assert.equal(await part.isVisible(), false);
  }

  // The shortcut opens the form, and the result takes its place.
  await page.keyboard.press("/");
  await page.keyboard.type("queue:orders state:failed\n");
  await page.waitForURL(/queue=orders/);
  await search.waitFor({ state: "hidden" });
  await assertOnFirstScreen(page, page.locator('tr[data-href="/jobs/broken"]'));

  await page.setViewportSize({ width: 768, height: 900 });
  const parts = [search, purge, button("Filters"), button("Actions"), page.locator(".chips")];
  const shown = await Promise.all(parts.map((part) => part.isVisible()));
  assert.deepEqual(shown, [true, true, false, false, false]);
}

async function showsActiveFilters({ page, complaints, url }: Visit): Promise<void> {
  const filters = [
    ["search", "carrier", "text carrier"],
    ["where", "fails=9", "payload field fails=9"],
    ["name", "process-order", "name process-order"],
    ["queue", "orders", "queue orders"],
    ["concurrencyKey", "acme", "tenant acme"],
    ["tag", "eu", "tag eu"],
    ["since", "3600", "created in the last 1 h"],
    ["order", "oldest", "order oldest first"],
    ["level", "top", "child jobs hidden"],
  ] as const;
  const query = new URLSearchParams(filters.map(([key, value]) => [key, value]));
  // Paging has fixed the start of the last hour, which must go with it.
  query.set("from", "2020-01-01T00:00:00.000Z");
  await page.setViewportSize(PHONE);
  await page.goto(`${url}/#/jobs?state=failed&${query}`);
  await assertOnFirstScreen(page, page.getByText("No job matches"));
  await assertOnFirstScreen(page, page.locator(".state-tabs [aria-current] .failed"));
  await picture(page, "phone-jobs-filtered");
  assert.deepEqual(await faults(page, complaints, { name: "jobs" }), []);
  for (const [, , text] of filters) {
    const chip = page.locator(".chips .tag", { hasText: text });
    await assertOnFirstScreen(page, chip);
    await chip.getByRole("link").click();
    await chip.waitFor({ state: "detached" });
  }
  assert.equal(page.url(), `${url}/#/jobs?state=failed`);
}
