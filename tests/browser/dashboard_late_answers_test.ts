/** What the dashboard does about answers that come late or never. The tests move the page's clock. */
import assert from "node:assert/strict";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { FULL_SCOPES } from "../../services/access/permissions.ts";
import { User } from "./dashboard/user.ts";
import type { Page } from "./deps.ts";
import { openPage } from "../support/browser.ts";
import { Client } from "../support/client.ts";
import { browserTest, USUAL_LOOK } from "../support/dashboard_look.ts";
import { send } from "../support/dashboard_node.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";

const NIGHTLY = { cron: "0 0 1 1 *", overlap: "allow", job: { name: "echo" } };

/** Runs in the page. The next request whose address matches `late.address` arrives, but its answer waits. */
const LATE = `{
  const realFetch = fetch;
  const late = globalThis.late = { address: null, release: null };
  addEventListener("click", () => late.isClick = true, { capture: true });
  globalThis.fetch = async (address, init) => {
    const isLate = late.address?.test(address) && (late.isPoll || late.isClick);
    if (isLate) late.address = null;
    const response = await realFetch(address, init);
    if (!isLate) return response;
    const text = await response.text();
    await new Promise((resolve, reject) => {
      late.release = resolve;
      init.signal?.addEventListener("abort", () => reject(init.signal.reason));
    });
    return new Response(text, response);
  };
}`;

/** Holds back the answer to the request that a click of `cause` makes, or else the page itself. Returns its release. */
async function delay(page: Page, address: RegExp, cause?: () => unknown) {
  await page.evaluate(
    `Object.assign(late, { address: ${address}, release: null, isPoll: ${!cause}, isClick: false })`,
  );
  await cause?.();
  await eventually(async () => await page.evaluate("late.release !== null") || undefined, {
    what: `a request to ${address}`,
  });
  // The page has dealt with this answer by the time of a later one, and of the end of its wait for a click.
  return () =>
    page.evaluate(`late.release();
      fetch("./docs").then(() => new Promise((resume) => setTimeout(resume, 200)))`);
}

function loseAnswer(page: Page, path: string) {
  return page.route(`**${path}`, async (route) => {
    await route.fetch();
    await route.abort();
  }, { times: 1 });
}

async function outlivesHangingRead(user: User): Promise<void> {
  const { page, client } = user;
  await user.visit("/calendars");
  await user.sees("No calendars");
  await delay(page, /\/calendars$/);
  await send(client, "PUT /calendar/meanwhile", { dates: ["2099-01-01"] });
  await page.clock.fastForward("01:00");
  await user.sees("meanwhile");
}

async function outlivesHangingWrite(user: User): Promise<void> {
  const { page, client } = user;
  await send(client, "PUT /schedule/hangs", NIGHTLY);
  await user.visit("/schedules/hangs");
  await delay(page, /\/trigger$/, () => user.press("Trigger now"));
  await page.clock.fastForward("03:00");
  await user.sees("this may have been done");
  await user.press("Trigger now");
  await user.sees(/Your earlier try, \d+ m.* ago, had arrived/);
  assert.equal((await client.list("scheduleId=hangs")).length, 1);
}

async function replacesSilentStream(user: User): Promise<void> {
  const { page } = user;
  await user.visit("/jobs");
  await page.locator(".side").getByText("Live", { exact: true }).waitFor();
  await Promise.all([page.waitForRequest("**/events"), page.clock.fastForward("01:00")]);
}

async function repeatsOnPurpose(user: User): Promise<void> {
  const { page, client } = user;
  await send(client, "PUT /schedule/twice", NIGHTLY);
  await user.visit("/schedules/twice");
  for (const times of [0, 1]) {
    await user.press("Trigger now");
    await page.locator(".toast", { hasText: "Created twice@" }).waitFor();
    await page.evaluate("document.querySelector('.toasts').replaceChildren()");
    assert.equal((await client.list("scheduleId=twice")).length, times + 1);
  }
  await client.submit({ id: "listens", name: "echo", delay: "1d" });
  await user.visit("/jobs/listens");
  for (let times = 0; times < 2; times++) {
    await user.press("Send a signal…");
    await user.fill({ Signal: "go" });
    const [answer] = await Promise.all([page.waitForResponse("**/signal/go"), user.press("Send")]);
    assert.equal(answer.status(), 202);
    await page.locator("dialog").waitFor({ state: "detached" });
  }
}

async function pausesAgain(user: User): Promise<void> {
  const { page, client, receiver } = user;
  await send(client, "POST /webhook", { id: "crm", url: receiver.url, names: ["none"] });
  await user.visit("/webhooks");
  const release = await delay(page, /\/pause$/, () => user.press("Pause crm"));
  await user.press("Resume crm");
  await user.press("Pause crm");
  await release();
  await user.sees("Paused: events are kept");
  await eventually(
    async () => (await user.stored("/webhook/crm"))["status"] === "paused" || undefined,
    { what: "the second pause" },
  );
}

async function opensNoLateDialog(user: User): Promise<void> {
  const { page, client } = user;
  await client.submit({ id: "later", name: "echo", delay: "1d" });
  await client.complete([await client.submit({ id: "done", name: "echo" })]);
  await send(client, "PUT /queue/mail", { concurrency: 2 });
  await send(client, "POST /key", { name: "ci", scopes: ["read"] });
  await send(client, "PUT /schedule/past", NIGHTLY);
  const backfill = async () => {
    await user.press("Backfill…");
    await user.fill({ From: "2020-06-01T00:00", To: "2022-06-01T00:00" });
    await user.press("Backfill");
  };
  const openers = [
    ["/jobs/later", /\/jobs\/cancel$/, () => user.press("Cancel…")],
    ["/jobs/later", /\/steps$/, () => user.press("Change…")],
    ["/jobs/done", /\/job\/done$/, () => user.press("Run again…")],
    ["/queues", /\/reset$/, () => user.press("Reset mail")],
    ["/keys", /\/keys$/, () => user.press("Revoke ci")],
    ["/schedules/past", /\/backfill$/, backfill],
  ] as const;
  const opened = [];
  for (const [path, address, open] of openers) {
    await user.visit(path);
    await page.locator("main :is(.facts, tbody)").first().waitFor();
    const release = await delay(page, address, open);
    await user.visit("/flows");
    await release();
    opened.push(...await page.locator("dialog h2").allInnerTexts());
  }
  assert.deepEqual(opened, []);

  await user.visit("/jobs/later");
  const release = await delay(page, /\/jobs\/cancel$/, () => user.press("Cancel…"));
  await user.press("Cancel…");
  await user.sees("Cancel this job?");
  await release();
  assert.equal(await page.locator("dialog").count(), 1);
}

async function advisesOnLostSecret(user: User): Promise<void> {
  const { page, receiver } = user;
  const things = [
    ["webhook", { Name: "lost", URL: receiver.url }, /delete it and create it again/],
    ["key", { Name: "lost" }, /revoke it/],
  ] as const;
  for (const [thing, fields, advice] of things) {
    await user.visit(`/${thing}s`);
    await user.press(`New ${thing}…`);
    await user.fill(fields);
    await loseAnswer(page, `/${thing}`);
    for (const refusal of ["its answer was lost", "may have taken effect"]) {
      await user.press(`Create the ${thing}`);
      await user.sees(refusal);
      assert.match(await page.locator(".refusal").innerText(), advice);
    }
  }
}

async function finishesNewChannel(user: User): Promise<void> {
  const { page, receiver } = user;
  await user.visit("/alerts");
  await user.press("New channel…");
  await user.field("Type").selectOption("Webhook");
  await user.fill({ Name: "ops", URL: receiver.url });
  await loseAnswer(page, "/alerts/channels/ops");
  await user.press("Save");
  await user.sees("its answer was lost");
  await user.press("Save");
  await user.sees("Saved the channel ops");
  assert.match(JSON.stringify(await user.stored("/alerts/rules")), /"channels":\["ops"\]/);
}

async function keepsDraftFromNextKey(user: User): Promise<void> {
  const { page } = user;
  await user.visit("/new/job");
  await user.fill({ Payload: '"private"' });
  await user.visit("/flows");
  await page.evaluate(`sessionStorage.setItem("orrery.key", "revoked")`);
  await user.fill({ "API key": "colleague" });
  await user.press("Sign in");
  await user.sees("key colleague");
  await user.visit("/new/job");
  assert.equal(await user.field("Payload").inputValue(), "");
}

async function showsNoCountEarly(user: User): Promise<void> {
  const { page, client } = user;
  await send(client, "PUT /queue/shared", { keys: { acme: { concurrency: 1 } } });
  await client.submit({ name: "echo", queue: "shared", concurrencyKey: "acme", delay: "1d" });
  const release = await delay(page, /\/jobs\/matches/, () => user.follow("Queues"));
  const scheduled = page.getByRole("region", { name: "Tenants" }).locator(
    '[data-label="Scheduled"]',
  );
  assert.equal(await scheduled.innerText(), "…");
  await release();
  await scheduled.getByText("1").waitFor();
}

const TASKS = {
  "a tenant has no counts before they have come": showsNoCountEarly,
  "a page is current again after a reading that hangs": outlivesHangingRead,
  "a write that hangs is given up, and has one effect when it is repeated": outlivesHangingWrite,
  "a stream that has fallen silent is opened again": replacesSilentStream,
  "a trigger or a signal that has been answered can be sent again": repeatsOnPurpose,
  "Pause, Resume and Pause end in a pause, although the first answer is late": pausesAgain,
  "a late answer opens no dialog on another page, and no second one": opensNoLateDialog,
  "a form says what to do about a secret that was lost with its answer": advisesOnLostSecret,
  "a new channel gets its rule after a lost answer": finishesNewChannel,
  "what was typed isn't shown to the next key": keepsDraftFromNextKey,
};

browserTest("the dashboard copes with late and lost answers", async (test, browser) => {
  await using receiver = Receiver.start();
  const keys = ["boss", "colleague"]
    .map((name) => ({ name, scopes: FULL_SCOPES, sha256: hashOfKey(name) }));
  await using workspace = await Workspace.create({
    config: { webhooks: { allowPrivate: true, allowHttp: true }, security: { keys } },
  });
  const { url } = await workspace.start();
  const { page } = await openPage(browser, USUAL_LOOK);
  await page.clock.install();
  await page.addInitScript(`sessionStorage.setItem("orrery.key", "boss"); ${LATE}`);
  const user = new User(page, new Client(() => url, "boss"), receiver);
  for (const [name, task] of Object.entries(TASKS)) {
    await page.goto("about:blank");
    await page.goto(`${url}/#/nowhere`);
    await test.step(name, () => task(user));
  }
});
