/** Forms do what their user has typed, and nothing else. The browser is in New York. */
import assert from "node:assert/strict";
import { editTasks, knowsEveryForm } from "./dashboard/edits.ts";
import { KEYS } from "./dashboard/keys.ts";
import { User } from "./dashboard/user.ts";
import { openPage, picture } from "../support/browser.ts";
import { Client } from "../support/client.ts";
import { browserTest, runSteps, USUAL_LOOK } from "../support/dashboard_look.ts";
import { send } from "../support/dashboard_node.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";

const REPORT = `export default { name: "report", queue: "reports", priority: 4, tags: ["report"],
  retry: { attempts: 7, base: "3s" }, run() {} };`;
const DIGEST =
  `export default { name: "digest", queue: "digests", retry: { attempts: 2 }, run() {} };`;
const YEARLY = { cron: "0 9 1 1 *", timezone: "Europe/Berlin", job: { name: "echo" } };

async function edit(user: User, id: string, schedule: object): Promise<void> {
  await send(user.client, `PUT /schedule/${id}`, schedule);
  await user.visit(`/schedules/${id}/edit`);
  await user.field("Time zone").waitFor();
}

async function saved(user: User, id: string): Promise<Record<string, unknown>> {
  await user.press("Save");
  await user.sees("Ledger");
  return await user.stored(`/schedule/${id}`);
}

async function createsQueue(user: User): Promise<void> {
  await user.visit("/queues");
  await user.press("New queue…");
  await send(user.client, "PUT /queue/taken", { concurrency: 2 });
  await user.fill({ Name: "taken" });
  await user.press("Set");
  await user.sees("The queue taken already exists");
  await user.fill({ Name: "fresh" });
  await user.press("Set");
  await user.sees("Saved fresh");
  assert.equal((await user.stored("/queue/taken"))["concurrency"], 2);
  assert.match(JSON.stringify(await user.stored("/queue/fresh")), /"inherit":true/);
}

async function changesHandler(user: User): Promise<void> {
  const owns = [
    {},
    { queue: "mine", priority: 1, retry: { attempts: 5 }, retention: { failed: "90d" } },
    { retry: { attempts: 1, exhausted: "hold" } },
  ];
  const kinds = [(job: object) => ({ job }), (job: object) => ({
    flow: { jobs: [{ key: "only", job }] },
  })];
  for (const own of owns) {
    for (const kind of kinds) {
      const of = (name: string) => ({ cron: YEARLY.cron, ...kind({ ...own, name }) });
      await send(user.client, "PUT /schedule/wanted", of("digest"));
      const wanted = await user.stored("/schedule/wanted");
      await edit(user, "switched", of("report"));
      await user.fill({ Handler: "digest" });
      const { job, flow } = await saved(user, "switched");
      assert.deepEqual([job, flow], [wanted["job"], wanted["flow"]]);
    }
  }
}

async function followsDeploy(user: User, workspace: Workspace): Promise<void> {
  await send(user.client, "PUT /schedule/deployed", { ...YEARLY, job: { name: "digest" } });
  await workspace.writeHandler(
    "digest",
    DIGEST.replace("attempts: 2 }", "attempts: 9 }, priority: 6"),
  );
  await send(user.client, "POST /handlers/reload", {});
  await user.visit("/schedules/deployed/edit");
  await user.fill({ Payload: "1" });
  assert.match(
    JSON.stringify((await saved(user, "deployed"))["job"]),
    /"priority":6.*"attempts":9/,
  );
}

async function showsLateKey(user: User): Promise<void> {
  const left = Promise.withResolvers<void>();
  await user.page.route("**/key", (route) => left.promise.then(() => route.continue()), {
    times: 1,
  });
  await user.visit("/keys");
  await user.press("New key…");
  await user.fill({ Name: "late" });
  await Promise.all([user.page.waitForRequest("**/key"), user.press("Create the key")]);
  await user.page.keyboard.press("Escape");
  await user.page.locator("dialog").waitFor({ state: "detached" });
  left.resolve();
  await user.press("I have copied it");
}

async function changesRepeats(user: User): Promise<void> {
  const cron = () => user.field("Cron expression").inputValue();
  const repeat = (label: string) => user.field("Repeats").selectOption(label);
  await edit(user, "repeats", { ...YEARLY, cron: "15 9 * * MON-FRI" });
  await repeat("On days of the week");
  assert.equal(await cron(), "15 9 * * 1,2,3,4,5");
  const rules = [
    ["40 7 * * sat,0", "On days of the week", "40 7 * * 6,0"],
    ["5 18 L 3 *", "Every day", "5 18 * * *"],
    ["0 30 6 12 * *", "Every day", "30 6 * * *"],
  ] as const;
  for (const [typed, mode, made] of rules) {
    await repeat("By a cron expression");
    await user.fill({ "Cron expression": typed });
    await repeat(mode);
    assert.equal(await cron(), made);
  }
  await repeat("By an RRULE");
  await user.fill({ RRULE: "FREQ=DAILY;BYHOUR=21;BYMINUTE=5" });
  await repeat("Every day");
  assert.equal((await saved(user, "repeats"))["cron"], "5 21 * * *");
}

async function boundsInZone(user: User): Promise<void> {
  const unfold = () => user.page.getByText("Holidays, start and end").click();
  await edit(user, "bounds", { ...YEARLY, endAt: "2099-03-29T02:30" });
  await unfold();
  assert.equal(await user.field("Ends").inputValue(), "2099-03-29T02:30");
  await user.fill({ Starts: "2090-01-01T09:00", Ends: "2095-07-01T09:00" });
  const berlin = await saved(user, "bounds");
  assert.deepEqual([berlin["startAt"], berlin["endAt"]], [
    "2090-01-01T08:00:00.000Z",
    "2095-07-01T07:00:00.000Z",
  ]);
  await user.follow("Edit");
  await unfold();
  assert.equal(await user.field("Starts").inputValue(), "2090-01-01T09:00");
  await user.fill({ "Time zone": "Tokyo" });
  assert.equal((await saved(user, "bounds"))["startAt"], "2090-01-01T00:00:00.000Z");
}

async function backfillsInZone(user: User): Promise<void> {
  await send(user.client, "PUT /schedule/past", YEARLY);
  await user.visit("/schedules/past");
  await user.press("Backfill…");
  await user.fill({ From: "2024-01-01T09:00", To: "2023-01-01T10:00" });
  await user.page.keyboard.press("Enter");
  await user.sees("must not be before");
  assert.equal(await user.field("From").inputValue(), "2024-01-01T09:00");
  await user.fill({ To: "2024-01-01T10:00" });
  await user.page.keyboard.press("Enter");
  await user.press("Create the job");
  await user.sees("Created 1 job");
  assert.equal((await user.stored("/job/past@2024-01-01T08:00:00Z"))["name"], "echo");
}

async function addsFiles(user: User): Promise<void> {
  await send(user.client, "PUT /calendar/holidays", { dates: ["2099-01-01"] });
  await user.visit("/calendars/holidays");
  await user.press("Edit…");
  for (const [name, day] of [["a", "0501"], ["a", "1225"], ["wrong", "0707"]]) {
    const event = `UID:${day}\nDTSTART;VALUE=DATE:2099${day}\nSUMMARY:Day ${day}`;
    const text =
      `BEGIN:VCALENDAR\nVERSION:2.0\nBEGIN:VEVENT\n${event}\nEND:VEVENT\nEND:VCALENDAR\n`;
    await user.upload("Add from a file", { name: `${name}.ics`, text });
    await user.sees(`Day ${day}`);
  }
  assert.equal(await user.page.getByText("Saving adds 1 date").count(), 3);
  await picture(user.page, "edit-files");
  await user.press("Remove wrong.ics");
  await user.press("Save");
  await user.sees("3 dates");
  const { dates } = await user.stored("/calendar/holidays");
  assert.deepEqual(dates, ["2099-01-01", "2099-05-01", "2099-12-25"]);
}

async function keepsNewKey(user: User): Promise<void> {
  await user.visit("/keys");
  await user.press("New key…");
  await user.fill({ Name: "shop", "Expires (empty: never)": "soon" });
  await user.press("Create the key");
  await user.sees("must be a duration");
  assert.equal(await user.field("Name").inputValue(), "shop");
  await user.fill({ "Expires (empty: never)": "90d" });
  for (const name of [/^read/, /^write/]) await user.page.getByRole("checkbox", { name }).uncheck();
  await user.press("Create the key");
  await user.sees("choose at least one");
  await picture(user.page, "edit-key");
}

async function keepsDraft(user: User): Promise<void> {
  await edit(user, "draft", YEARLY);
  await user.fill({ "Time zone": "UTC", Payload: '{"half' });
  await user.page.getByText("Holidays, start and end").click();
  await user.page.locator("main").getByRole("link", { name: "Calendars" }).click();
  await user.sees("New calendar…");
  await send(user.client, "PUT /calendar/made", { dates: ["2099-01-01"] });
  await send(user.client, "PUT /schedule/draft", { ...YEARLY, count: 3 });
  await user.page.goBack();
  assert.equal(await user.field("Payload").inputValue(), '{"half');
  await picture(user.page, "edit-draft");
  await user.fill({ Payload: "1" });
  await user.field("made").check();
  const { timezone, count, exclude } = await saved(user, "draft");
  assert.deepEqual([timezone, count, exclude], ["UTC", 3, { dates: [], calendars: ["made"] }]);
  await user.follow("Edit");
  await user.fill({ Payload: "2" });
  await user.press("Cancel");
  await user.sees("Ledger");
  await user.follow("Edit");
  assert.equal(await user.field("Payload").inputValue(), "1");
}

async function switchesKindMeanwhile(user: User): Promise<void> {
  await edit(user, "kind", YEARLY);
  await send(user.client, "PUT /schedule/kind", { ...YEARLY, count: 3 });
  await user.page.getByLabel("Each run starts").selectOption("A flow of jobs");
  await user.press("Add a job");
  await user.fill({ Handler: "echo" });
  const { job, flow, count } = await saved(user, "kind");
  assert.deepEqual([job, typeof flow, count], [undefined, "object", 3]);
}

async function keepsDeleted(user: User): Promise<void> {
  await edit(user, "deleted", YEARLY);
  await user.fill({ Payload: "1" });
  await user.client.request("/schedule/deleted", { method: "DELETE" });
  await user.press("Save");
  await user.page.locator(".refusal p").waitFor();
  assert.equal((await user.client.request("/schedule/deleted")).status, 404);
  await user.press("Cancel");
}

async function namesWhatIsWrong(user: User): Promise<void> {
  const refused = async (button: string, path: string, message: RegExp) => {
    await user.press(button);
    const error = user.page.locator(`[data-path="${path}"] > .field-error`);
    assert.match(await error.textContent() ?? "", message);
  };
  await edit(user, "wrong", YEARLY);
  await user.field("Repeats").selectOption("At an interval");
  await refused("Save", "every", /^is required$/);
  await user.fill({ Interval: "10" });
  await refused("Save", "every", /^needs a unit, such as 10s, 10m or 10h$/);
  await user.fill({ Interval: "1 moon" });
  await refused("Save", "every", /^must be a duration \(such as/);
  await user.field("Repeats").selectOption("On days of the week");
  for (const day of ["Mon", "Tue", "Wed", "Thu", "Fri"]) await user.field(day).uncheck();
  await refused("Save", "weekdays", /^choose at least one$/);
  await user.sees("Say when it repeats");
  await user.press("JSON");
  await user.fill({ Request: JSON.stringify({ ...YEARLY, exclude: { calendars: ["absent"] } }) });
  await user.press("Save");
  await user.sees("there is no calendar absent: create it on the page Calendars");
  await user.press("Cancel");
  await user.visit("/calendars");
  await user.press("New calendar…");
  await user.fill({ Name: "bad", Dates: "2099-01-01, 2099-02-30, 2099-03-01" });
  await refused("Save", "dates", /^"2099-02-30" must be a valid date/);
}

async function renamesJob(user: User): Promise<void> {
  await user.visit("/new/flow");
  await user.fill({ Key: "pay", Handler: "echo" });
  for (const key of ["pack", "ship"]) {
    await user.press("Add a job");
    await user.fill({ Key: key, Handler: "echo" });
  }
  await user.page.getByLabel("Key", { exact: true }).nth(1).fill("");
  await user.page.keyboard.type("payslip");
  const after = await user.page.getByLabel("After", { exact: true }).all();
  assert.deepEqual(await Promise.all(after.map((one) => one.inputValue())), ["pay", "payslip"]);
  await user.press("Cancel");
}

async function findsZones(user: User): Promise<void> {
  const zones = { Kolkata: "Asia/Kolkata", kyiv: "Europe/Kyiv", "ho chi minh": "Asia/Ho_Chi_Minh" };
  for (const [city, zone] of Object.entries(zones)) {
    await edit(user, "zone", YEARLY);
    await user.fill({ "Time zone": city });
    assert.equal((await saved(user, "zone"))["timezone"], zone);
  }
}

const TASKS = {
  "a new queue's children inherit their tenant, and it replaces no queue": createsQueue,
  "a schedule's new handler brings its options, and the schedule's own stay": changesHandler,
  "an edit doesn't fix the options that a handler had before a deploy": followsDeploy,
  "another choice under Repeats keeps the time and the days": changesRepeats,
  "a schedule starts and ends in its own zone": boundsInZone,
  "a backfill is in the schedule's zone, and stays open after a refusal": backfillsInZone,
  "a calendar gets the dates of several files": addsFiles,
  "a new key's form stays open after a refusal": keepsNewKey,
  "a key is shown although its form was left before the answer": showsLateKey,
  "an edited schedule is kept during a visit to the calendars": keepsDraft,
  "a job becomes a flow beside a change from elsewhere": switchesKindMeanwhile,
  "saving doesn't bring back what was deleted": keepsDeleted,
  "a refusal names the field, the value and the page's controls": namesWhatIsWrong,
  "dependencies follow a renamed job": renamesJob,
  "cities that were renamed are zones": findsZones,
};

Deno.test("every form of the dashboard is known to the test of edits", knowsEveryForm);

browserTest("forms do what was typed, and undo nothing", async (test, browser) => {
  await using receiver = Receiver.start();
  await using workspace = await Workspace.create({
    config: { webhooks: { allowPrivate: true }, security: { keys: KEYS } },
  });
  await workspace.writeHandler("report", REPORT);
  await workspace.writeHandler("digest", DIGEST);
  const { url } = await workspace.start();
  const client = new Client(() => url, "boss");
  const { page, complaints } = await openPage(browser, USUAL_LOOK);
  const session = await page.context().newCDPSession(page);
  await session.send("Emulation.setTimezoneOverride", { timezoneId: "America/New_York" });
  await page.addInitScript('sessionStorage.setItem("orrery.key", "boss")');
  await page.goto(url);
  const user = new User(page, client, receiver);
  const steps = Object.entries({ ...TASKS, ...editTasks(receiver.url) }).map(([name, task]) => [
    name,
    async () => {
      await task(user, workspace);
      assert.deepEqual(complaints.splice(0).filter((text) => !/status of 40[04]/.test(text)), []);
    },
  ]);
  await runSteps(test, { page, complaints, url, client }, Object.fromEntries(steps));
});
