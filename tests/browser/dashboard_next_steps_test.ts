/** The dashboard shows what a task needs, and offers its next step. */
import assert from "node:assert/strict";
import type { Page } from "./deps.ts";
import { openPage } from "../support/browser.ts";
import { browserTest, runSteps, USUAL_LOOK, type Visit } from "../support/dashboard_look.ts";
import { send } from "../support/dashboard_node.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

/** Each level has a step and calls the next one. The last one's `pay` fails at first. */
const NESTED =
  `export default { name: "nested", isolation: "inline", async run(ctx, { depth, hold, fan }) {
  const booked = await ctx.step("book", () => "booked in attempt " + ctx.attempt);
  if (depth === 0) {
    await ctx.step("pay", () => { if (ctx.attempt === 1) throw new Error("declined"); });
    return booked;
  }
  const retry = { attempts: 1, ...(hold && depth === 1 && { exhausted: "hold" }) };
  const [next, options] = [{ depth: depth - 1, hold }, { name: "level " + (depth - 1), retry }];
  return fan ? (await ctx.callEach("nested", [next], options)).failed : await ctx.call("nested", next, options);
} };`;
const THROWS = `export default { name: "throws", isolation: "inline", run(ctx, { name, message }) {
  throw Object.assign(new Error(message), { name });
} };`;
const WAITS =
  `export default { name: "waits", isolation: "inline", run: (ctx) => ctx.waitFor("go") };`;
const ONCE = { retry: { attempts: 1 } };

browserTest("the dashboard offers the next step", async (test, browser) => {
  const channels = { ops: { type: "webhook", urlEnv: "ORRERY_NO_HOOK" } };
  const silence = [{ from: "22:00", to: "06:30", days: ["fri", "sat"], timezone: "Europe/Berlin" }];
  const rules = [{ on: ["node.lost"], channels: ["ops"], silence }];
  await using workspace = await Workspace.create({
    config: { webhooks: { allowPrivate: true }, alerts: { channels, rules } },
  });
  for (const [name, text] of Object.entries({ NESTED, THROWS, WAITS })) {
    await workspace.writeHandler(name.toLowerCase(), text);
  }
  const { node: { url }, client } = await workspace.serve();
  await runSteps(test, { ...await openPage(browser, USUAL_LOOK), url, client }, {
    "a rerun of a grandchild finishes the workflow": rerunsGrandchild,
    "a failed child's row retries it with its completed steps": retriesChild,
    "a waiting parent leads to the held job below it": leadsToHeldJob,
    "Failures finds an error as it is shown": findsShownError,
    "Failures takes search terms, and finds retrying jobs": takesTerms,
    "state: takes the name of every tab": takesEveryTab,
    "the list of jobs shows enough of an error to tell it from others": showsErrors,
    "a queue that only the API has limited is reset": resetsQueue,
    "Backfill says how many jobs it creates before it does": countsBackfill,
    "a schedule's ledger has pages": pagesLedger,
    "a text doesn't look like a number": quotesText,
    "a question about cancelling has one button that cancels": namesBothAnswers,
    "a calendar names its schedules": namesSchedules,
    "a failing webhook is tried now": triesWebhook,
    "quiet hours have their days and zone": showsQuietHours,
  });
});

function click(page: Page, name: string | RegExp): Promise<void> {
  return page.getByRole("button", { name, exact: true }).click();
}

async function openFailedWorkflow({ page, url, client }: Visit, id: string): Promise<void> {
  await send(client, "POST /job", { id, name: "nested", payload: { depth: 2 }, ...ONCE });
  await client.reach(id, "failed");
  await page.goto(`${url}/#/jobs/${id}`);
  await click(page, /^Child level 1/);
}

function resultShows(page: Page, text: string): Promise<void> {
  return page.getByLabel("Result", { exact: true }).getByText(text).waitFor();
}

async function rerunsGrandchild(visit: Visit): Promise<void> {
  const { page } = visit;
  await openFailedWorkflow(visit, "trip-1");
  await click(page, /^Child level 0/);
  await click(page, /^Step pay/);
  await page.locator(".branch .branch").getByRole("button", { name: "Rerun from this step…" })
    .click();
  await click(page, "Rerun the job");
  await resultShows(page, "booked in attempt 1");
}

async function retriesChild(visit: Visit): Promise<void> {
  const { page } = visit;
  await openFailedWorkflow(visit, "trip-2");
  await click(page, "Rerun from this step…");
  await page.getByRole("dialog").getByText(/repeats its completed steps/).waitFor();
  await page.keyboard.press("Escape");
  await click(page, "Retry the child");
  await resultShows(page, "booked in attempt 1");
}

async function leadsToHeldJob({ page, url, client }: Visit): Promise<void> {
  for (const [id, depth, fan] of [["near", 1], ["far", 3], ["wide", 2, true]] as const) {
    await send(client, "POST /job", { id, name: "nested", payload: { depth, fan, hold: true } });
    await page.goto(`${url}/#/jobs/${id}`);
    const note = page.locator(".note", { hasText: "is held" }).filter({ hasText: "declined" });
    await note.getByRole("link", { name: "Open the held job" }).click();
    await click(page, "Retry");
    await client.reach(id, "completed");
  }
}

async function search(page: Page, text: string): Promise<void> {
  await page.locator("[data-search]").fill(text);
  await page.keyboard.press("Enter");
}

async function lists(page: Page, ids: readonly string[]): Promise<void> {
  let shown: unknown[] = [];
  await eventually(async () => {
    shown = await page.locator(".job-list tbody tr")
      .evaluateAll((rows) => rows.map((row) => row.getAttribute("data-key")));
    return shown.toSorted().join() === ids.join() ? true : undefined;
  }, { what: () => `the jobs ${ids}, not ${shown}` });
}

async function findsShownError({ page, url, client }: Visit): Promise<void> {
  const payload = { name: "TypeError", message: "Invalid recipient" };
  await send(client, "POST /job", { id: "letter", name: "throws", payload, ...ONCE });
  await page.goto(`${url}/#/failures`);
  await search(page, await page.locator(".error-title", { hasText: "recipient" }).innerText());
  await lists(page, ["letter"]);
}

async function takesTerms({ page, url, client }: Visit): Promise<void> {
  const job = { name: "throws", payload: { name: "Error", message: "SMTP is down" } };
  const later = { retry: { attempts: 2, base: "1h", max: "1h" } };
  for (
    const [id, state, more] of [
      ["mail-1", "failed", { queue: "mail", tags: ["eu"], ...ONCE }],
      ["mail-2", "failed", { queue: "mail", ...ONCE }],
      ["news-1", "retrying", { queue: "news", ...later }],
    ] as const
  ) {
    await send(client, "POST /job", { id, ...job, ...more });
    await client.reach(id, state);
  }
  for (const [queue, ids] of [["mail", ["mail-1", "mail-2"]], ["news", ["news-1"]]] as const) {
    await page.goto(`${url}/#/failures`);
    await page.getByRole("heading", { name: "Failures" }).waitFor();
    await search(page, `queue:${queue} SMTP`);
    await lists(page, ids);
  }
  await page.goto(`${url}/#/failures?queue=mail`);
  await page.locator(".error-title").click();
  await lists(page, ["mail-1", "mail-2"]);
  await search(page, "tag:eu SMTP");
  await lists(page, ["mail-1"]);
  await click(page, "Dismiss matching…");
  await page.getByRole("heading", { name: "Dismiss 1 job?" }).waitFor();
}

async function takesEveryTab({ page, url, client }: Visit): Promise<void> {
  await send(client, "POST /job", { id: "patient", name: "waits", queue: "tabs" });
  await send(client, "POST /job", { id: "tomorrow", name: "waits", queue: "tabs", delay: "1d" });
  await client.reach("patient", "scheduled");
  await page.goto(`${url}/#/jobs?queue=tabs`);
  for (const [state, id] of [["waiting", "patient"], ["scheduled", "tomorrow"]] as const) {
    await search(page, `state:${state}`);
    await lists(page, [id]);
    await page.locator(".state-tabs [aria-current]", { hasText: state }).waitFor();
  }
}

async function showsErrors({ page, url, client }: Visit): Promise<void> {
  const message =
    "POST https://api.payments.example/v2/customers/cus_9f8e7d6c5b4a3f2e/charges answered HTTP 503";
  const { id } = await client.submit({
    name: "throws",
    queue: "billing.invoices.europe-west",
    payload: { name: "PaymentProviderError", message },
    ...ONCE,
  });
  await client.reach(id, "failed");
  await page.goto(`${url}/#/jobs?state=failed`);
  for (const width of [1280, 375]) {
    await page.setViewportSize({ width, height: 800 });
    const isCut = await page.locator(".excerpt", { hasText: message }).evaluate((one) =>
      one.scrollWidth > one.clientWidth || one.scrollHeight > one.clientHeight
    );
    assert.equal(isCut, false, `at ${width} px`);
  }
}

async function resetsQueue({ page, url, client }: Visit): Promise<void> {
  await send(client, "PUT /queue/exports", { concurrency: 3 });
  await page.goto(`${url}/#/queues`);
  await click(page, "Reset exports");
  assert.doesNotMatch(await page.getByRole("dialog").innerText(), /cluster\.json|file/);
  await click(page, "Reset the queue");
  await page.getByRole("button", { name: "Reset exports" }).waitFor({ state: "detached" });
  const { body } = await client.request<{ concurrency: unknown }>("/queue/exports");
  assert.equal(body.concurrency, null);
}

/** It is paused, so only backfills write to its ledger. */
async function pausedSchedule({ client }: Visit, id: string): Promise<void> {
  await send(client, `PUT /schedule/${id}`, { cron: "0 12 1 * *", job: { name: "echo" } });
  await send(client, `POST /schedule/${id}/pause`, {});
}

async function countsBackfill(visit: Visit): Promise<void> {
  const { page, url, client } = visit;
  await pausedSchedule(visit, "monthly");
  const may = { from: "2020-05-01T00:00:00Z", to: "2020-05-02T00:00:00Z" };
  await send(client, "POST /schedule/monthly/backfill", may);
  await page.goto(`${url}/#/schedules/monthly`);
  await click(page, "Backfill…");
  await page.getByRole("dialog").getByLabel("From").fill("2019-12-15T00:00");
  await page.getByRole("dialog").getByLabel("To", { exact: true }).fill("2020-12-15T00:00");
  await page.getByRole("dialog").locator(".primary").click();
  await page.getByRole("heading", { name: "Create 11 jobs?" }).waitFor();
  assert.equal((await client.list("scheduleId=monthly")).length, 1);
  await click(page, "Create the jobs");
  await page.getByText("Created 11 jobs").waitFor();
  assert.equal((await client.list("scheduleId=monthly")).length, 12);
}

async function pagesLedger(visit: Visit): Promise<void> {
  const { page, url, client } = visit;
  await pausedSchedule(visit, "long");
  const years = { from: "2016-01-01T00:00:00Z", to: "2020-12-31T00:00:00Z" };
  await send(client, "POST /schedule/long/backfill", years);
  await page.goto(`${url}/#/schedules/long`);
  const ledger = page.locator(".card", { hasText: "Ledger" });
  const entry = (month: string) => ledger.getByRole("link", { name: `long@${month}` }).waitFor();
  await entry("2020-12");
  await ledger.getByRole("button", { name: "Next" }).click();
  await entry("2016-01");
  assert.equal(await ledger.locator("tbody tr").count(), 10);
  await ledger.getByRole("button", { name: "First" }).click();
  await entry("2020-12");
}

async function quotesText({ page, url, client }: Visit): Promise<void> {
  const shown = [];
  for (const payload of [42, "42", true, "true", null, "null", [], "[]", "", '""']) {
    const { id } = await client.submit({ name: "echo", payload, delay: "1h" });
    await page.goto(`${url}/#/jobs/${id}`);
    await page.locator(".crumb", { hasText: id }).waitFor();
    shown.push(await page.getByLabel("Payload", { exact: true }).innerText());
  }
  assert.deepEqual(shown.slice(0, 2), ["42", '"42"']);
  assert.deepEqual([...new Set(shown)], shown);
}

async function namesBothAnswers({ page, url, client }: Visit): Promise<void> {
  const job = { name: "echo", delay: "1h" };
  await send(client, "POST /job", { id: "doubted", ...job });
  await send(client, "POST /flow", { id: "doubted-flow", jobs: [{ key: "one", job }] });
  for (const [what, path] of [["job", "jobs/doubted"], ["flow", "flows/doubted-flow"]]) {
    await page.goto(`${url}/#/${path}`);
    await click(page, "Cancel…");
    await page.getByRole("dialog").waitFor();
    assert.deepEqual(
      await page.getByRole("dialog").getByRole("button").allInnerTexts(),
      [`Keep the ${what}`, `Cancel the ${what}`],
    );
    await click(page, `Keep the ${what}`);
  }
}

async function namesSchedules({ page, url, client }: Visit): Promise<void> {
  for (const name of ["holidays", "strikes"]) {
    await send(client, `PUT /calendar/${name}`, { dates: ["2999-12-25"] });
    const schedule = { cron: "0 0 1 1 *", job: { name: "echo" }, exclude: { calendars: [name] } };
    await send(client, `PUT /schedule/without-${name}`, schedule);
  }
  await page.goto(`${url}/#/calendars/holidays`);
  await page.getByRole("link", { name: "without-holidays" }).waitFor();
  assert.equal(await page.locator('main a[href^="#/schedules/"]').count(), 1);
}

async function triesWebhook({ page, url, client }: Visit): Promise<void> {
  let isDown = true;
  await using receiver = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(null, { status: isDown ? 503 : 204, headers: { "retry-after": "3600" } }),
  );
  const address = `http://127.0.0.1:${receiver.addr.port}/`;
  await send(client, "POST /webhook", { id: "shop", url: address, queues: ["hooked"] });
  await send(client, "POST /job", { name: "echo", queue: "hooked" });
  await page.goto(`${url}/#/webhooks`);
  const tryNow = page.getByRole("button", { name: "Try now shop" });
  await tryNow.waitFor();
  isDown = false;
  await tryNow.click();
  await eventually(async () => {
    const { body } = await client.request<{ waiting: number }>("/webhook/shop");
    return body.waiting === 0 ? true : undefined;
  }, { what: "the delivery" });
  await tryNow.waitFor({ state: "detached" });
}

async function showsQuietHours({ page, url }: Visit): Promise<void> {
  await page.goto(`${url}/#/alerts`);
  await page.getByText("quiet Fri, Sat 22:00 to 06:30 Europe/Berlin").waitFor();
}
