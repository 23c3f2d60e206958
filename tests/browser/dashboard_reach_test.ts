/** On a laptop and on a phone, every action of every page and dialog can be reached. The test finds the dialogs. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import {
  CALENDAR,
  CONNECTIONS,
  fillWithLongNames,
  FLOW,
  HANDLER,
  JOB,
  LONG_HANDLER,
  QUEUE,
  SCHEDULE,
} from "./dashboard/long_names.ts";
import type { Page } from "./deps.ts";
import { dashboardAssets } from "../../dashboard/assets.ts";
import { openPage, picture } from "../support/browser.ts";
import { browserTest, outOfReach, USUAL_LOOK } from "../support/dashboard_look.ts";
import { fill, startDashboardNode } from "../support/dashboard_node.ts";

const SCREENS = [{ width: 1280, height: 800 }, { width: 375, height: 667 }] as const;

/** A page, what shows that it is complete, and how to bring out more of its actions. */
type Place = readonly [path: string, seen: string, unfold?: (page: Page) => Promise<unknown>];

function placesOf(failure: string): Readonly<Record<string, Place>> {
  const row = "tbody tr";
  return {
    // First, while its worker's lease lasts.
    workers: ["/workers", row],
    overview: ["/", ".plot"],
    jobs: ["/jobs", row],
    "jobs-retrying": ["/jobs?state=retrying", row],
    "jobs-ticked": [`/jobs?state=failed&queue=${QUEUE}`, row, tickAndPreview],
    job: [`/jobs/${JOB}`, ".timeline .step", openFailedStep],
    "job-waiting": ["/jobs/approval", ".timeline .step"],
    "job-held": ["/jobs/held", ".note"],
    "job-completed": ["/jobs/hostile", ".timeline .step"],
    "job-new": [`/new/job?from=${JOB}`, ".editor"],
    import: ["/import", "[type=file]", chooseFile],
    failures: ["/failures", row],
    failure: [`/failures/${failure}`, row],
    queues: ["/queues", row],
    tenants: ["/tenants", row],
    pauses: ["/pauses", row],
    flows: ["/flows", row],
    flow: [`/flows/${FLOW}`, ".flow-graph svg"],
    "flow-failed": [`/flows/${FLOW}-b`, ".flow-graph svg"],
    "flow-new": ["/new/flow", ".editor"],
    schedules: ["/schedules", row],
    schedule: [`/schedules/${SCHEDULE}`, ".fires"],
    "schedule-edit": [`/schedules/${SCHEDULE}/edit`, ".editor .fires"],
    "schedule-new": ["/new/schedule", ".editor .fires"],
    calendars: ["/calendars", row],
    calendar: [`/calendars/${CALENDAR}`, ".facts"],
    handlers: ["/handlers", row],
    handler: [`/handlers/${HANDLER}`, ".facts"],
    cluster: ["/cluster", ".ring svg"],
    alerts: ["/alerts", "button:text-is('Close…')"],
    connections: ["/connections", row],
    webhooks: ["/webhooks", ".facts"],
    keys: ["/keys", row],
  };
}

async function tickAndPreview(page: Page): Promise<void> {
  await page.locator("tbody .tick input").first().check();
  await page.locator("td.opener button").first().click();
  await page.locator(".job-preview pre").first().waitFor();
}

function openFailedStep(page: Page): Promise<void> {
  return page.getByRole("button", { name: /^Step charge/ }).click();
}

async function chooseFile(page: Page): Promise<void> {
  const text = "customer_reference_number,billing_email_address\n" +
    `${JOB},accounts.payable@acme-industries-international.example\n`;
  const file = { name: `${SCHEDULE}.csv`, mimeType: "text/csv", buffer: Buffer.from(text) };
  await page.getByLabel("Handler", { exact: true }).fill(HANDLER);
  await page.locator("[type=file]").setInputFiles(file);
  await page.locator("td select").first().waitFor();
}

/** The first group of each match in the dashboard's scripts. */
function inScripts(pattern: RegExp): string[] {
  return dashboardAssets().files.filter(({ path }) => path.endsWith(".js"))
    .flatMap(({ text }) => [...text.matchAll(pattern)].map(([, found]) => found!));
}

Deno.test("every route of the dashboard is among the pages that are measured", () => {
  const paths = Object.values(placesOf("group")).map(([path]) => path.replace(/\?.*/, ""));
  const routes = inScripts(/^ +\[\/(\^.*\$)\/, \w+Page,/gm);
  assert.ok(routes.length > 20, "the table of routes was not found");
  assert.deepEqual(routes.filter((route) => !paths.some((path) => RegExp(route).test(path))), []);
});

/** These end like the label of a button that opens a dialog. */
const NO_BUTTONS = /^(\w+ing…|.* …)$/;
/** Other labels for dialogs that are measured. */
const ALIASES = ["Change silence…"];

browserTest("every action is in reach, on a laptop and on a phone", async (test, browser) => {
  await using receiver = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(null, { status: 503 }),
  );
  const { workspace, node: { url }, client } = await startDashboardNode({
    webhooks: { allowPrivate: true },
  }, { long: LONG_HANDLER });
  await using _ = workspace;
  await fill(client);
  const failure = await fillWithLongNames(client, `http://127.0.0.1:${receiver.addr.port}`);
  const { page } = await openPage(browser, USUAL_LOOK);
  await page.route(`${url}/connections`, (route) => route.fulfill({ json: CONNECTIONS }));
  const tour = new Tour(page);
  await tour.signIn(url);
  for (const [name, [path, seen, unfold]] of Object.entries(placesOf(failure))) {
    await test.step(name, async () => {
      await page.goto(`${url}/#/nowhere`);
      await page.getByText("No such page").waitFor();
      await page.goto(`${url}/#${path}`);
      await page.locator(seen).first().waitFor();
      await page.locator(".loading").first().waitFor({ state: "detached" });
      await unfold?.(page);
      await tour.measure(name);
      await tour.openDialogs(name);
      assert.deepEqual(tour.faults.splice(0), []);
    });
  }
  await test.step("dialogs that no such button opens", async () => {
    await tour.openOtherDialogs(url);
    assert.deepEqual(tour.faults, []);
  });
  const labels = inScripts(/"([A-Z][^"\n.]*…)"/g).filter((label) => !NO_BUTTONS.test(label));
  const unopened = new Set(labels).difference(new Set([...tour.labels, ...ALIASES]));
  assert.deepEqual([...unopened], [], "no page of the test has these buttons");
});

class Tour {
  readonly faults: string[] = [];
  /** Of the buttons that were clicked. */
  readonly labels = new Set<string>();

  constructor(private readonly page: Page) {}

  /** With the first key. */
  async signIn(url: string): Promise<void> {
    const { page } = this;
    const name = "deploy-pipeline-production-europe-west";
    const made = await fetch(`${url}/key`, {
      method: "POST",
      body: JSON.stringify({ name, scopes: ["read", "write", "admin", "work", "metrics"] }),
      headers: { "content-type": "application/json" },
    });
    await page.goto(url);
    await page.getByRole("dialog").locator("input").fill((await made.json()).key);
    await this.measure("dialog-sign-in");
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "Overview" }).waitFor();
  }

  async openOtherDialogs(url: string): Promise<void> {
    const { page } = this;
    await page.goto(`${url}/#/jobs`);
    await page.locator("tbody tr").first().waitFor();
    for (const [name, key] of [["shortcuts", "?"], ["go-to", "Control+k"]] as const) {
      await page.keyboard.press(key);
      await this.#measureDialog(name);
    }
    await page.getByLabel("Created").selectOption("own");
    await this.#measureDialog("period");
    await page.goto(`${url}/#/keys`);
    await page.getByRole("button", { name: "New key…" }).click();
    await page.getByLabel("Name", { exact: true }).fill("customer-portal-production-europe-west");
    await page.keyboard.press("Enter");
    await page.locator(".secret").waitFor();
    await this.measure("dialog-secret");
  }

  /** On the phone also with all that its buttons fold away. */
  async measure(name: string): Promise<void> {
    const { page } = this;
    const check = async (where: string) => {
      for (const fault of await outOfReach(page)) this.faults.push(`${where}: ${fault}`);
      await picture(page, `reach-${where}`, { fullPage: !name.startsWith("dialog") });
    };
    const folded = "body:not(:has(dialog[open])) .phone-toggle[aria-expanded=false]";
    for (const screen of SCREENS) {
      await page.setViewportSize(screen);
      await check(`${screen.width}-${name}`);
    }
    if (await page.locator(folded).count() > 0) {
      await page.locator(folded).evaluateAll((all) => all.forEach((one) => one.click()));
      await check(`${SCREENS[1].width}-${name}-unfolded`);
    }
    await page.setViewportSize(SCREENS[0]);
  }

  /** Of buttons with the same label in one card or table, the first. */
  async openDialogs(name: string): Promise<void> {
    const buttons = this.page.locator("main button:enabled:visible", { hasText: /…$/ });
    const found = await buttons.evaluateAll((all) =>
      all.map((one) => [one.textContent, one.closest(".card")?.querySelector("h2")?.textContent])
    );
    const places = found.map(String);
    for (const [at, [label]] of found.entries()) {
      if (places.indexOf(places[at]!) < at) continue;
      const nth = found.slice(0, at).filter(([other]) => other === label).length;
      await buttons.getByText(label, { exact: true }).nth(nth).click();
      await this.#measureDialog(`${name}-${at}-${label.replace(/\W/g, "")}`);
      this.labels.add(label);
    }
  }

  async #measureDialog(name: string): Promise<void> {
    const dialog = this.page.locator("dialog[open]");
    await dialog.filter({ hasNotText: "Counting…" }).waitFor();
    await dialog.locator("details").evaluateAll((all) => all.forEach((one) => one.open = true));
    await this.measure(`dialog-${name}`);
    await dialog.evaluate((one) => one.close());
    await this.page.locator("dialog").waitFor({ state: "detached" });
  }
}
