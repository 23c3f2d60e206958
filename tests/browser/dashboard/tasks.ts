/** A week's ordinary tasks, done in the dashboard alone, on one node that is never restarted. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import type { Visit } from "../../support/dashboard_look.ts";
import { LONG_NUMBER } from "../../support/dashboard_node.ts";
import { eventually } from "../../support/eventually.ts";
import { Receiver } from "../../support/receiver.ts";
import { LONG } from "../../support/test_length.ts";
import { User } from "./user.ts";

/** The handler "bill", which the tasks need. */
export const BILL = `export default { name: "bill", async run(ctx, { customer, iban }) {
  if (!await ctx.step("read the account", () => iban ?? null)) throw new Error("customer " + customer + " has no IBAN");
} };`;
const WORKBOOK = new URL(
  "../../../services/import/workbook/testing/xlsxwriter.xlsx",
  import.meta.url,
);
const ROWS = LONG ? 5_000 : 600;

async function schedulesReport(user: User): Promise<void> {
  await user.follow("Schedules", "New schedule");
  await user.fill({ Name: "Nightly report" });
  await picture(user.page, "task-name");
  await user.press("Use nightly-report");
  assert.equal(await user.field("Name").inputValue(), "nightly-report");
  await user.fill({ Name: "nightly", Handler: "bill", Payload: '{"customer": 1}', At: "02:30" });
  await user.fill({ "Time zone": "berlin", "Must have succeeded by": "06:00" });
  await user.sees("Daylight saving starts");
  await user.page.getByText("clock changes and failures").click();
  await user.fill({ "Alert after failures in a row": "3" });
  await picture(user.page, "task-schedule");
  await user.press("Create the schedule");
  await user.sees("Every day at 02:30");
  for (const text of [/^Handlerbill$/, /^Missed runsrun once$/, "No runs yet"]) {
    await user.sees(text);
  }
  await user.sees("3 failures in a row");
  await user.sees(/^Must have succeeded by: no alert rule/);
  await picture(user.page, "task-schedule-saved");
  const { cron, timezone, succeedBy } = await user.stored("/schedule/nightly");
  assert.deepEqual([cron, timezone, succeedBy], ["30 2 * * *", "Europe/Berlin", "06:00"]);
}

async function seesBlockedSchedule(user: User): Promise<void> {
  // A problem takes minutes to arise.
  const since = new Date().toISOString();
  const problems = [{
    kind: "blocked",
    since,
    message: "a <b> hangs",
    advice: "end it",
    jobId: "j",
  }];
  const json = {
    schedules: [{ ...await user.stored("/schedule/nightly"), problems }],
    cursor: null,
  };
  await user.page.route(/schedules\?problems=true/, (route) => route.fulfill({ json }));
  await user.follow("Overview");
  await user.sees(/^The schedule nightly is blocked. A <b> hangs/);
  await user.page.waitForSelector('.note a[href="#/jobs/j"]');
  await user.follow("Schedules");
  await user.page.getByRole("combobox", { name: "Show" }).selectOption("With problems");
  await user.page.waitForSelector('tr[data-key="nightly"] .caution');
  await user.page.unrouteAll();
}

async function importsSheet(user: User): Promise<void> {
  const rows = Array.from({ length: ROWS }, (_, n) => `${n};acme;12,50;01.02.2099 09:00`);
  const titles = "customer;tenant;amount;due";
  const text = [titles, ...rows, "7;acme;1,00;soon"].join("\r\n");
  await user.follow("Jobs", "Import");
  await user.fill({ Handler: "bill", Queue: "sheet", "Name of this import": "feb" });
  await user.upload("File of jobs", { name: "customers.csv", text });
  await user.field("Field of due").selectOption("runAt");
  await user.sees(`Line ${ROWS + 2}: due is soon`);
  await picture(user.page, "task-import");
  const total = async () => (await user.stored("/jobs/counts?queue=sheet"))["total"];
  assert.equal(await total(), 0);
  const all = ROWS.toLocaleString("en");
  await user.press(`Submit ${all} jobs`);
  await user.sees(`${all} jobs submitted`);
  const mended = [titles, "7;acme;1,25;02.02.2099 09:00", ...rows].join("\r\n");
  await user.upload("File of jobs", { name: "customers.csv", text: mended });
  await user.sees(`${all} rows there already`);
  await user.press("Submit 1 job");
  await user.sees("1 job submitted");
  assert.equal(await total(), ROWS + 1);
  const [last] = (await user.stored("/jobs?tag=feb&limit=1"))["jobs"] as Record<string, unknown>[];
  assert.deepEqual(last?.["payload"], { customer: 7, tenant: "acme", amount: 1.25 });
}

async function importsWorkbook(user: User): Promise<void> {
  await user.follow("Jobs", "Import");
  await user.fill({ Handler: "bill", Queue: "sheet", "Name of this import": "orders" });
  await user.field("File of jobs").setInputFiles(WORKBOOK.pathname);
  await user.sees('choose one under "Sheet"');
  await user.field("Sheet").selectOption("Orders");
  await user.fill({ "Name of Email in the payload": "email" });
  await user.sees(/"email": "jm@example.com"/);
  await user.sees("hidden or filtered rows are imported too");
  await picture(user.page, "task-workbook");
  await user.press("Submit 3 jobs");
  await user.sees("3 jobs submitted");
  const jobs = JSON.stringify(await user.client.list("tag=orders"));
  assert.match(jobs, /"email":"jm@example.com","Amount":1234.5,"Zip":"01067"/);
}

async function mendsJob(user: User): Promise<void> {
  const job = { name: "bill", payload: { customer: 4711 }, retry: { attempts: 1 } };
  const { id } = await user.client.submit(job);
  await user.client.reach(id, "failed");
  await user.follow("Failures", "Error: customer 4711");
  await user.press("Edit and retry…");
  await user.fill({ Payload: '{"customer": 4711, "iban": DE89}' });
  await user.press("Run it again");
  await user.sees("is not JSON");
  await picture(user.page, "task-mend");
  await user.fill({ Payload: '{"customer": 4711, "iban": "DE89"}' });
  const warning = user.page.getByText('Completed steps ("read the account") keep the results');
  await warning.waitFor();
  await user.page.getByLabel("From the start").check();
  await warning.waitFor({ state: "detached" });
  await user.press("Run it again");
  await user.client.reach(id, "completed");
}

async function limitsTenant(user: User): Promise<void> {
  await user.follow("Queues");
  await user.press("Limit a tenant in mail");
  await user.fill({ Tenant: "acme", Concurrency: "2", "Rate limit": "100/year" });
  await user.press("Set");
  await user.page.waitForSelector('[data-path="rate"] [aria-invalid]');
  await picture(user.page, "task-limit-dialog");
  await user.fill({ "Rate limit": "1,000/min" });
  await user.press("Set");
  await user.sees("1000 per minute");
  const job = { name: "sleep", queue: "mail", payload: { ms: 600_000 } };
  await user.client.bulk(
    ["acme", "other"].flatMap((key) => [1, 2, 3].map(() => ({ ...job, concurrencyKey: key }))),
  );
  await eventually(async () => {
    const waiting = await user.client.list("queue=mail&state=pending");
    const isHeld = /key \\"acme\\" of .* at most 2/.test(JSON.stringify(waiting));
    return (waiting.length === 1 && isHeld) || undefined;
  }, { what: "one job that waits for its key" });
  await user.follow("Jobs", "Queues");
  await user.page.getByRole("row", { name: /other.*mail.*3.*no limit/ }).waitFor();
  await picture(user.page, "task-limit");
  await user.follow("other");
  await user.page.waitForSelector('.state-tabs [aria-current] b:text-is("3")');
  assert.equal(await user.field("Tenant").inputValue(), "other");
  await picture(user.page, "task-tenant-jobs");
}

async function spacesStarts(user: User): Promise<void> {
  const edit = async (button: string, fields: Record<string, string>) => {
    await user.press(button);
    await user.fill(fields);
    await user.press("Set");
  };
  await user.follow("Queues");
  await edit("Limits of mail", {
    "Rate limit": "10/s, burst 11",
    "Rate limit per tenant": "5/s burst 2",
    Weight: "4",
  });
  await user.sees("the burst must be a whole number from 1 to 10");
  await picture(user.page, "task-burst-dialog");
  await user.fill({ "Rate limit": "10/s, burst 1" });
  await user.press("Set");
  await user.sees("10 per second, burst 1");
  await edit("Limits of acme in mail", { "Rate limit": "1,000/min, burst 3" });
  await user.sees("1000 per minute, burst 3");
  // Changes of other fields keep the bursts and the weight.
  await edit("Limits of mail", { Concurrency: "77" });
  await user.sees("of 77");
  await user.sees("Weight: 4");
  await edit("Limits of acme in mail", { Concurrency: "66" });
  await user.page.getByRole("row", { name: /acme.*66/ }).waitFor();
  await picture(user.page, "task-burst");
  const { rate, perKey, keys } = await user.stored("/queue/mail");
  assert.deepEqual([rate, perKey, keys], [
    { limit: 10, per: "second", burst: 1 },
    { concurrency: null, rate: { limit: 5, per: "second", burst: 2 }, inherit: true },
    { acme: { concurrency: 66, rate: { limit: 1_000, per: "minute", burst: 3 } } },
  ]);
  await edit("Limits of mail", { Weight: "", Concurrency: "78" });
  await user.sees("of 78");
  assert.equal((await user.stored("/queue/mail"))["weight"], undefined);
}

async function pausesAll(user: User): Promise<void> {
  await user.follow("Queues");
  await user.press("Pause all…");
  await user.press("Pause the queues");
  await user.page.waitForSelector('tr[data-key="mail"] .badge.paused');
  assert.equal((await user.stored("/queue/mail"))["pausedBy"], "*");
  await picture(user.page, "task-pause");
  await user.follow("Overview");
  await user.sees("Latest failures");
  await user.sees("All queues are paused.");
  await user.press("Resume all");
  await user.follow("Queues");
  await user.page.waitForSelector('tr[data-key="mail"] .badge.active');
}

async function pausesEach(user: User): Promise<void> {
  const worker = { id: "3f9c01ab77", name: "<b>app", leaseMs: 600_000, handlers: [{ name: "x" }] };
  assert.equal((await user.client.send("/work", { json: { worker } })).status, 200);
  const places = {
    "tenant acme in mail": ["Queues"],
    "handler bill": ["Handlers", "bill"],
    "worker <b>app (3f9c01ab)": ["Workers"],
  };
  const resume = (what: string) => user.page.getByRole("button", { name: `Resume ${what}` }).last();
  for (const [what, links] of Object.entries(places)) {
    const [kind] = what.split(" ");
    await user.follow(...links);
    await user.press(`Pause ${what}`);
    await user.press(`Pause the ${kind}`);
    await resume(what).waitFor();
    await picture(user.page, `task-pause-${kind}`);
  }
  await user.follow("Overview");
  for (const what of Object.keys(places)) await user.sees(`${what} is paused.`);
  await picture(user.page, "task-pause-overview");
  await user.follow("Pauses");
  await user.page.getByRole("table", { name: "Pauses" }).waitFor();
  await picture(user.page, "task-pause-list");
  for (const what of Object.keys(places)) {
    await resume(what).click();
    await resume(what).waitFor({ state: "detached" });
  }
  await user.sees("No queue, handler, tenant or worker is paused");
}

async function pausesForATime(user: User): Promise<void> {
  const json = { for: "1h", key: "acme" };
  assert.equal(
    (await user.client.send("/queue/mail/cooldown", { method: "PUT", json })).status,
    200,
  );
  await user.follow("Queues");
  await user.press("Pause mail");
  await user.page.getByLabel("Resume after").fill("2h");
  await user.press("Pause the queue");
  await user.sees("Queue mail is paused. Ends:");
  await user.follow("Pauses");
  await user.sees("Cooldown on request");
  await user.press("Resume tenant acme in mail from its cooldown");
  await user.press("Resume queue mail");
  await user.sees("No queue, handler, tenant or worker is paused");
}

async function choosesEvents(user: User): Promise<void> {
  const event = (day: string, summary: string) =>
    `BEGIN:VEVENT\nUID:${day}\nDTSTART;VALUE=DATE:${day}\nSUMMARY:${summary}\nEND:VEVENT\n`;
  const events = event("20990101", "New Year") + event("20990103", "Working day");
  await user.follow("Calendars");
  await user.press("New calendar…");
  await user.fill({ Name: "days-off" });
  const text = `BEGIN:VCALENDAR\nVERSION:2.0\n${events}END:VCALENDAR\n`;
  await user.upload("Add from a file", { name: "days.ics", text });
  await user.page.getByText("Choose events").click();
  await user.fill({ "Title doesn't contain": "working" });
  await user.sees("Saving adds 1 date from 1 of 2 events");
  await picture(user.page, "task-events");
  await user.press("Save");
  await user.page.getByRole("heading", { name: "days-off" }).waitFor();
  assert.deepEqual((await user.stored("/calendar/days-off"))["dates"], ["2099-01-01"]);
}

async function tellsSlack(user: User): Promise<void> {
  await user.follow("Alerts");
  await user.press("New channel…");
  await user.fill({ Name: "ops", "Webhook URL": `${user.receiver.url}/slack` });
  await user.press("Save");
  await user.sees("The test was delivered to ops");
  await user.client.submit({ name: "bill", payload: { customer: 815 }, retry: { attempts: 1 } });
  await heard(user, "/slack", "customer 815 has no IBAN");
}

async function seesBrokenChannel(user: User): Promise<void> {
  user.receiver.answer(404);
  await user.press("New channel…");
  await user.fill({ Name: "gone", "Webhook URL": `${user.receiver.url}/gone` });
  await user.press("Save");
  await user.sees(/Last delivery failed.*404/);
  await user.client.submit({ name: "bill", queue: "late", payload: {}, retry: { attempts: 1 } });
  await user.sees(/^gone: (failed|retrying)/);
  await picture(user.page, "task-channel");
  user.receiver.answer(200);
}

async function editsSchedule(user: User): Promise<void> {
  const holiday = new Date(Date.now() + 100 * 86_400_000).toISOString().slice(0, 10);
  await user.follow("Calendars");
  await user.press("New calendar…");
  await user.fill({ Name: "holidays" });
  await user.upload("Add from a file", { name: "days.csv", text: `day\n${holiday}` });
  await user.sees("Added 1 date");
  await user.press("Save");
  await user.page.getByRole("heading", { name: "holidays" }).waitFor();
  const asked = async () => ({
    ...await user.stored("/schedule/nightly"),
    version: 0,
    nextAt: 0,
    fired: 0,
    last: 0,
  });
  const before = await asked() as Record<string, unknown>;
  await user.follow("Schedules", "nightly", "Edit");
  await user.page.getByText("Holidays, start and end").click();
  await user.field("holidays").check();
  await user.fill({ "Cron expression": "*/5 * * * *" });
  await user.sees("Skipped: an excluded date");
  await user.fill({ "Cron expression": "30 2 * * *" });
  await user.page.getByText("More job options").click();
  await user.fill({ Attempts: "1" });
  for (const name of ["JSON", "Form", "Save"]) await user.press(name);
  await user.sees("Ledger");
  assert.deepEqual(await asked(), {
    ...before,
    exclude: { dates: [], calendars: ["holidays"] },
    job: JSON.parse(JSON.stringify(before["job"]).replace(/"attempts":\d+/, '"attempts":1')),
  });
  await user.press("Trigger now");
  await user.sees("The last run failed: customer 1 has no IBAN");
  await user.follow("Schedules");
  await user.fill({ Search: "NIGHT" });
  await user.page.keyboard.press("Enter");
  await user.page.waitForSelector('tr[data-key="nightly"] .badge.failed');
}

async function worksByKeyboard(user: User): Promise<void> {
  const { page, page: { keyboard } } = user;
  const tabTo = async (label: string) => {
    const isThere = () => user.field(label).evaluate((node) => node.matches(":focus"));
    for (let tabs = 0; !await isThere(); tabs++) {
      assert.ok(tabs < 10, `Tab does not lead to ${label}`);
      await keyboard.press("Tab");
    }
  };
  await user.follow("Flows");
  await page.getByRole("heading", { name: "Flows", exact: true }).waitFor();
  await keyboard.type("cj");
  const typed = { Handler: "echo", Payload: `[${LONG_NUMBER}]`, "After a delay": "1 moon" };
  for (const [label, text] of Object.entries(typed)) {
    await tabTo(label);
    await keyboard.insertText(text);
  }
  await keyboard.press("Enter");
  await page.waitForSelector('[data-path="delay"] [aria-invalid]:focus');
  await keyboard.press("Control+a");
  await keyboard.insertText("1h");
  await keyboard.press("Control+Enter");
  await user.sees("Timeline");
  await keyboard.type("gj");
  await page.waitForSelector("tbody tr");
  await keyboard.type("j\n");
  await user.sees(LONG_NUMBER);
  await page.getByRole("button", { name: "Cancel…" }).press("Enter");
  await page.waitForSelector("dialog");
  await page.goBack();
  await page.waitForSelector("dialog", { state: "detached" });
}

async function startsFlowWithWebhook(user: User): Promise<void> {
  await user.follow("Webhooks");
  await user.press("New webhook…");
  await user.fill({ Name: "crm", URL: `${user.receiver.url}/crm`, Handlers: "noop" });
  await user.press("Create the webhook");
  await user.sees("whsec_");
  await user.press("I have copied it");
  await user.follow("Flows", "New flow");
  await user.fill({ Id: "order", Handler: "echo" });
  await user.press("Add a job");
  await user.fill({ Handler: "noop" });
  await user.page.getByRole("group", { name: "Graph of 2 jobs" }).waitFor();
  await picture(user.page, "task-flow");
  await user.press("Start the flow");
  await heard(user, "/crm", "order/noop");
  assert.match(JSON.stringify(await user.stored("/flow/order")), /"dependsOn":\[\{"key":"echo"/);
}

function heard({ receiver }: User, path: string, text: string) {
  return eventually(
    () => receiver.requests.find((one) => one.path === path && one.text.includes(text)),
    { what: `${text} at ${path}` },
  );
}

const TASKS = {
  "a nightly report that must have succeeded by 06:00 Berlin": schedulesReport,
  "a blocked schedule shows on the overview and in the list": seesBlockedSchedule,
  [`${ROWS} jobs from a spreadsheet, none twice`]: importsSheet,
  "a sheet of a workbook is chosen, and a column renamed": importsWorkbook,
  "a customer's failed job is mended and runs": mendsJob,
  "one tenant is held to two at once": limitsTenant,
  "rates get a burst, and keep it through other changes": spacesStarts,
  "all queues are paused and resumed": pausesAll,
  "a tenant, a handler and a worker are paused and resumed": pausesEach,
  "a pause with an end and a cooldown are ended early": pausesForATime,
  "Slack is told of a failure": tellsSlack,
  "a channel that can't be reached shows its error": seesBrokenChannel,
  ...(LONG && {
    "a schedule gets a calendar, keeps all else, and shows that it failed": editsSchedule,
    "a calendar gets the chosen events of an .ics file": choosesEvents,
    "a job is made and opened by keyboard": worksByKeyboard,
    "a flow is started, and a webhook hears of it": startsFlowWithWebhook,
  }),
};

/** On a node without jobs, with a queue "mail", that may send to private addresses. */
export async function doesTasks(
  { page, complaints, url, client }: Visit,
  test: Deno.TestContext,
): Promise<void> {
  await using receiver = Receiver.start();
  await page.goto(`${url}/#/`);
  const user = new User(page, client, receiver);
  for (const [name, task] of Object.entries(TASKS)) {
    if (!await test.step(name, () => task(user))) break;
  }
  const others = complaints.splice(0).filter((text) => !text.includes("status of 400"));
  assert.deepEqual(others, []);
}
