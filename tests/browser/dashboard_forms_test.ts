/** Editors, dialogs and their pages with odd texts, at the least and the greatest width, and for a key that only reads. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Browser, Page } from "./deps.ts";
import { type Look, openPage, picture } from "../support/browser.ts";
import type { Client } from "../support/client.ts";
import { browserTest, faults } from "../support/dashboard_look.ts";
import { HOSTILE, send, startDashboardNode } from "../support/dashboard_node.ts";
import { Receiver } from "../support/receiver.ts";
import { LONG } from "../support/test_length.ts";

const ID = "x".repeat(200);
const NAME = "n".repeat(60);
const ODD = `🧾 فاتورة العميل 7 ${ID} ${HOSTILE}`;

/** A page, what is there when it is complete, and the button of a dialog. */
const VIEWS: Readonly<Record<string, readonly [path: string, seen: string, opens?: string]>> = {
  job: [`/jobs/${ID}`, ".attempt"],
  "job-again": [`/jobs/${ID}`, ".attempt", "Edit and retry…"],
  "job-new": [`/new/job?from=${ID}`, ".editor pre"],
  "job-change": ["/jobs/later", ".facts", "Change…"],
  jobs: ["/jobs", "tbody tr"],
  failures: ["/failures", ".error-title"],
  import: ["/import", ".editor"],
  schedules: ["/schedules", ".badge.failed"],
  schedule: [`/schedules/${NAME}`, ".note.bad"],
  "schedule-edit": [`/schedules/${NAME}/edit`, ".fires"],
  "schedule-flow": ["/schedules/orders", ".flow-graph"],
  "schedule-flow-edit": ["/schedules/orders/edit", ".fires"],
  calendars: ["/calendars", "tbody tr", "New calendar…"],
  calendar: [`/calendars/${NAME}`, ".facts"],
  queues: ["/queues", ".card tbody tr"],
  "queue-limits": ["/queues", "tbody tr", "Limits of mail"],
  workers: ["/workers", "text=Running jobs, longest first"],
  connections: ["/connections", "text=No connection is configured"],
  webhooks: ["/webhooks", ".facts"],
  "webhook-edit": ["/webhooks", ".facts", `Edit ${NAME}`],
  "channel-new": ["/alerts", "tbody tr", "New channel…"],
  "rule-new": ["/alerts", "tbody tr", "New rule…"],
};

async function fill(client: Client, receiver: Receiver): Promise<void> {
  const job = { name: "fail", payload: { message: ODD }, retry: { attempts: 1 } };
  await send(client, "POST /job", { ...job, id: ID, queue: NAME, tags: [NAME] });
  await send(client, "POST /job", { ...job, id: "later", delay: "1d" });
  await send(client, `PUT /calendar/${NAME}`, {
    dates: ["2027-01-01", "2027-05-01", "2028-01-01"],
  });
  const timing = {
    cron: "30 2 * * 1-5",
    timezone: "Europe/Berlin",
    exclude: { calendars: [NAME] },
  };
  await send(client, `PUT /schedule/${NAME}`, { ...timing, succeedBy: "06:00", job });
  const echo = { job: { name: "echo" } };
  const jobs = [
    { ...echo, key: "charge" },
    { ...echo, key: "ship", dependsOn: ["charge"] },
    { ...echo, key: "refund", dependsOn: ["charge", { key: "ship", onFailure: "compensate" }] },
  ];
  await send(client, "PUT /schedule/orders", { every: "6h", flow: { jobs } });
  for (const id of [NAME, "orders"]) await send(client, `POST /schedule/${id}/trigger`, {});
  await send(client, "PUT /queue/mail", { keys: { [NAME]: { concurrency: 2 } } });
  await send(client, "POST /webhook", { id: NAME, url: `${receiver.url}/${ID}`, description: ODD });
  for (const name of [NAME, "absent"]) await send(client, "POST /job", { name });
  const worker = {
    id: "w1",
    name: NAME,
    host: HOSTILE,
    leaseMs: 300_000,
    handlers: [{ name: NAME }],
  };
  await send(client, "POST /work", { worker, poll: { number: 1, free: 1, waitMs: 20_000 } });
  await client.reach(ID, "failed");
}

async function chooseSheet(page: Page): Promise<void> {
  const buffer = Buffer.from(`name\t🧾${ID}\tالعميل\necho\t${ID}\tفاتورة\n!\tb\tc`);
  await page.getByLabel("File of jobs").setInputFiles({ name: ID, mimeType: "text/csv", buffer });
  await page.waitForSelector(".figure");
}

async function looksRight(browser: Browser, url: string, look: Look): Promise<void> {
  const { page, complaints } = await openPage(browser, look);
  const wrong: string[] = [];
  page.on("request", (one) => one.url().startsWith(url) || wrong.push(`loads ${one.url()}`));
  for (const [name, [path, seen, opens]] of Object.entries(VIEWS)) {
    await page.goto(`${url}/#${path}`);
    await page.waitForSelector(seen);
    if (name === "import") await chooseSheet(page);
    if (opens !== undefined) {
      await page.getByRole("button", { name: opens }).press("Enter");
      await page.waitForSelector("dialog :focus");
    }
    await page.evaluate("document.querySelectorAll('details').forEach((one) => one.open = true)");
    await picture(page, `odd-${name}-${look.theme}-${look.width}`);
    const found = await faults(page, complaints, { name });
    const isCut =
      "[...document.querySelectorAll('dialog')].some((d) => d.scrollWidth > d.clientWidth)";
    if (await page.evaluate(isCut)) found.push("its dialog is too narrow");
    if (await page.evaluate("document.getAnimations().length > 0")) found.push("something moves");
    wrong.push(...found.map((fault) => `${name}: ${fault}`));
    await page.keyboard.press("Escape");
  }
  assert.equal(await page.evaluate("globalThis.hurt"), undefined);
  await page.context().close();
  assert.deepEqual(wrong, []);
}

async function offersNothing(browser: Browser, url: string, key: string): Promise<void> {
  const { page } = await openPage(browser, { theme: "dark", width: 1400 });
  await page.goto(url);
  await page.getByLabel("API key").fill(key);
  await page.keyboard.press("Enter");
  await page.getByText("key reader").waitFor();
  for (const [name, [path, seen]] of Object.entries(VIEWS)) {
    if (path === "/webhooks") continue;
    await page.goto(`${url}/#${path}`);
    await page.waitForSelector(
      /new|edit|import/.test(path) ? "text=You have read-only access" : seen,
    );
    await picture(page, `reader-${name}`);
    const offered = page.locator("main .button:visible:not(.pager *, .filters *)");
    assert.deepEqual(
      await offered.filter({ hasNotText: /^(Download|Columns…|Hide child jobs)$/ })
        .allTextContents(),
      [],
      name,
    );
  }
  assert.equal(await page.getByRole("link", { name: "Webhooks" }).count(), 0);
}

if (LONG) {
  browserTest(
    "forms and their pages bear odd texts, and readers get none",
    async (test, browser) => {
      await using receiver = Receiver.start();
      const { workspace, node: { url }, client } = await startDashboardNode();
      await using _ = workspace;
      await fill(client, receiver);
      for (
        const look of [{ theme: "dark", width: 400 }, { theme: "light", width: 2200 }] as const
      ) {
        await test.step(`${look.theme}, ${look.width} px`, () => looksRight(browser, url, look));
      }
      const makeKey = async (body: unknown, headers = {}) =>
        (await client.request<{ key: string }>("/key", {
          method: "POST",
          body: JSON.stringify(body),
          headers: { "content-type": "application/json", ...headers },
        })).body.key;
      const boss = await makeKey({ name: "boss", scopes: ["read", "write", "admin"] });
      const key = await makeKey({ name: "reader", scopes: ["read"] }, {
        authorization: `Bearer ${boss}`,
      });
      await test.step("a key that may only read", () => offersNothing(browser, url, key));
    },
  );
}
