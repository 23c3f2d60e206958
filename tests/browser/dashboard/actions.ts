/** Users' actions in the dashboard, in a real browser. */
import assert from "node:assert/strict";
import { showsOutage } from "./health.ts";
import { completesHeldJob, decidesOnHeldJobs } from "./held.ts";
import { cancelsDependents, erasesCustomer } from "./erasing.ts";
import { findsSickWorker } from "./sick_worker.ts";
import { followsReplayWarning } from "./replay_warnings.ts";
import { picture, setLook, violations } from "../../support/browser.ts";
import type { Step, Visit } from "../../support/dashboard_look.ts";
import { HOSTILE, LONG_NUMBER, send, TRACE_ID } from "../../support/dashboard_node.ts";

async function acts({ page, complaints, url, client }: Visit): Promise<void> {
  await page.goto(`${url}/#/jobs/later`);
  await page.getByRole("button", { name: "Run now" }).click();
  await page.waitForSelector(".page-head .badge.completed");
  await page.getByRole("region", { name: "Result" }).getByText(LONG_NUMBER).waitFor();
  await page.getByRole("button", { name: "Delete…" }).click();
  await page.getByRole("button", { name: "Delete permanently" }).click();
  await page.waitForSelector(".pager");
  await page.goto(`${url}/#/jobs/echo-7`);
  await page.getByRole("button", { name: "Run again…" }).click();
  await page.getByRole("button", { name: "Run it again" }).click();
  await page.getByText("Attempt 2").waitFor();
  const inherits = { retry: { base: "1m", inherit: true } };
  await client.send("/job/order-7%2Fship", { method: "PATCH", json: inherits });
  await page.goto(`${url}/#/jobs/order-7%2Fship`);
  await page.getByRole("button", { name: "Change…" }).click();
  await page.getByLabel("Priority").fill("8");
  await page.getByRole("spinbutton", { name: "Attempts" }).fill("7");
  await page.getByRole("button", { name: "Change", exact: true }).click();
  await page.getByText("Changed", { exact: true }).waitFor();
  const { body: { retry } } = await client.get<{ retry: Record<string, unknown> }>(
    "/job/order-7%2Fship",
  );
  assert.deepEqual([retry["attempts"], retry["inherit"]], [7, [
    "backoff",
    "factor",
    "max",
    "jitter",
    "on",
    "notOn",
  ]]);
  await page.goto(`${url}/#/jobs/broken`);
  const trace = await page.getByRole("link", { name: "Open the trace" }).getAttribute("href");
  assert.equal(trace, `https://traces.example/trace/${TRACE_ID}`);
  await page.goto(`${url}/#/schedules/nightly/edit`);
  for (const name of ["JSON", "Form"]) await page.getByRole("button", { name }).click();
  assert.ok(await page.getByLabel("Repeats").isVisible());
  await page.goto(`${url}/#/schedules/nightly`);
  await page.getByRole("button", { name: "Pause…" }).click();
  await page.getByRole("button", { name: "Pause", exact: true }).click();
  await page.waitForSelector(".page-head .badge.paused");
  await page.getByRole("button", { name: "Delete…" }).click();
  await page.keyboard.press("Escape");
  await page.getByRole("heading", { name: "nightly" }).waitFor();
  await page.goto(`${url}/#/queues`);
  await page.getByRole("button", { name: "Limits of default" }).click();
  await page.getByLabel("Concurrency", { exact: true }).fill("7");
  await page.getByLabel("Rate limit", { exact: true }).fill("90 per minute");
  await page.getByLabel("Keep order").check();
  await page.getByRole("button", { name: "Set", exact: true }).click();
  await page.getByText("Per tenant: in order, with its children", { exact: true }).waitFor();
  await page.getByText("of 90 per minute").waitFor();
  await page.getByText("0 of 7 at once", { exact: true }).waitFor();
  await page.goto(`${url}/#/jobs?state=scheduled&queue=default`);
  await page.getByRole("button", { name: "Cancel matching…" }).click();
  await page.getByRole("button", { name: "Cancel them" }).click();
  await page.getByText("Cancelled 2 jobs", { exact: true }).waitFor();
  await client.submit({ id: "blocker", name: "echo", concurrencyKey: "acme", delay: "1d" });
  await client.submit({ id: "blocked", name: "echo", concurrencyKey: "acme" });
  await page.goto(`${url}/#/jobs/blocked`);
  await page.getByRole("link", { name: "Open the blocking job" }).click();
  await page.waitForSelector(".page-head .badge.scheduled");
  await page.getByRole("button", { name: "Run now" }).click();
  await client.reach("blocked", "completed");
  // The deleted job's page may have refreshed itself before the answer to the deletion came.
  assert.deepEqual(complaints.splice(0).filter((text) => !/ 404 .*\/job\/later\b/.test(text)), []);
}

async function signals({ page, url, client }: Visit): Promise<void> {
  await client.submit({ id: "waiter", name: "approve-order", payload: { text: HOSTILE } });
  await send(client, "POST /job/waiter/signal/other", HOSTILE);
  await page.goto(`${url}/#/jobs/waiter`);
  await page.getByRole("button", { name: "End the sleep" }).click();
  await page.locator(".note").getByText(/^Waiting for the signal "approval" until [-\d :]+ [\w/]+$/)
    .waitFor();
  await page.goto(`${url}/#/`);
  // The notes above the link are still arriving. If one moves it while the mouse button is down, the click is lost.
  await page.getByRole("link", { name: "signal approval 1" }).press("Enter");
  await page.getByRole("link", { name: "waiting 1" }).waitFor();
  const listed = page.locator("tbody tr");
  await listed.getByText("Waits for signal approval").waitFor();
  assert.deepEqual(await listed.locator(".badge").allTextContents(), ["waiting"]);
  await listed.getByRole("link", { name: "approve-order" }).click();
  await page.locator(".timeline").getByText('Waiting for the signal "approval"').waitFor();
  // Waits for a slot have rows only on a slow machine.
  const rows = page.locator(".timeline > li:not(.wait, .gap)");
  assert.deepEqual(
    await rows.locator(".badge").allTextContents(),
    ["completed", "completed", "completed", "failed", "completed", "waiting", "unread"],
  );
  const lefts = await rows.locator(".track i:visible")
    .evaluateAll((bars) => bars.map((bar) => (bar as { offsetLeft: number }).offsetLeft));
  assert.ok(lefts.length === 7 && lefts[0]! < lefts[3]! && lefts[3]! < lefts[5]!, `${lefts}`);
  await page.getByText("3 of 3 completed, 0 failed.").waitFor();
  await page.getByRole("button", { name: /^Child reserve/ }).focus();
  await page.keyboard.press("ArrowUp");
  // On a slow machine, such a row lies between the two.
  while (await page.locator(".timeline > li:is(.wait, .gap) :focus").count() > 0) {
    await page.keyboard.press("ArrowUp");
  }
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Show the long result" }).click();
  await page.getByRole("region", { name: "Result of long" }).waitFor();
  await picture(page, "job-waiting");
  assert.deepEqual(await violations(page), []);
  await page.getByRole("button", { name: /^Signal approval/ }).click();
  await page.getByRole("button", { name: "Send a signal…" }).click();
  await page.getByLabel("Body", { exact: true }).fill(`{"amount": ${LONG_NUMBER}}`);
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await page.waitForSelector(".page-head .badge.completed");
  await page.getByRole("region", { name: "Result of approval" }).getByText(LONG_NUMBER).waitFor();
  await page.getByRole("link", { name: "Open the first child" }).click();
  await page.getByRole("heading", { name: "echo" }).waitFor();
  assert.equal(await page.evaluate("globalThis.hurt"), undefined);
}

async function undoes({ page, url, client }: Visit): Promise<void> {
  await client.submit({ id: "trip", name: "book-trip", payload: { text: HOSTILE } });
  await page.goto(`${url}/#/jobs/trip`);
  await page.waitForSelector(".page-head .badge.waiting");
  await client.cancel("trip");
  const note = page.locator(".note", { hasText: `The step "${HOSTILE}" could not be undone.` });
  await page.locator(".timeline .undo.failed .err").waitFor();
  await note.getByRole("link").click();
  await page.getByRole("heading", { name: "fail", exact: true }).waitFor();
  assert.equal(await page.evaluate("globalThis.hurt"), undefined);
}

/** Forwards, backwards and by keyboard: the same jobs in the same order, even if others are submitted meanwhile. */
async function pages({ page, url, client }: Visit): Promise<void> {
  const shown = async (first: string) => {
    await page.waitForSelector(`tbody tr:first-child[data-key="${first}"]`);
    const keys = "[...document.querySelectorAll('tbody tr')].map((row) => row.dataset.key).join()";
    return await page.evaluate(keys) as string;
  };
  await page.goto(`${url}/#/jobs?tag=demo`);
  await shown("echo-119");
  await page.keyboard.press("n");
  const second = await shown("echo-69");
  await page.keyboard.press("n");
  await shown("echo-19");
  await send(client, "POST /job", { id: "new", name: "echo", tags: ["demo"], delay: "1h" });
  await page.keyboard.press("p");
  assert.equal(await shown("echo-69"), second);
  await page.reload();
  assert.equal(await shown("echo-69"), second);
  await page.keyboard.press("p");
  await shown("echo-119");
  await page.keyboard.press("p");
  await shown("new");
  assert.equal(await page.evaluate("location.hash"), "#/jobs?tag=demo");
  await page.getByLabel("Order").selectOption("oldest");
  await shown("echo-0");
  await page.keyboard.press("j");
  await page.keyboard.press("j");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Timeline" }).waitFor();
  assert.equal(await page.evaluate("location.hash"), "#/jobs/echo-1");
}

/** Events are visible at once, also in charts. */
async function isLive({ page, url, client }: Visit): Promise<void> {
  await page.goto(`${url}/#/?range=live`);
  await page.waitForSelector(".live-on");
  for (let n = 0; n < 30; n++) await send(client, "POST /job", { name: "echo", queue: "live" });
  for (const name of ["Throughput: submitted [1-9]", "Start lag: median \\d"]) {
    await page.getByRole("img", { name: new RegExp(name) }).waitFor();
  }
  await picture(page, "overview-live");
  await page.getByRole("button", { name: "Day" }).press("Enter");
  await page.getByLabel("Queue", { exact: true }).selectOption("orders");
  await page.waitForSelector('a[href="#/handlers/process-order?queue=orders"]');
  await page.getByRole("img", { name: "Failures: jobs failed 1," }).press("End");
  await page.getByRole("status").getByText("– now").waitFor();
  await page.goto(`${url}/#/handlers/sleep`);
  await page.getByRole("link", { name: /^[12] pending$/ }).waitFor();
  await page.goto(`${url}/#/queues`);
  await page.getByRole("link", { name: "live", exact: true }).waitFor();
  // The page's clock is stopped: it updates because of an event, not because of a timer.
  await page.evaluate("{ const now = performance.now(); performance.now = () => now; }");
  await send(client, "POST /job", { name: "echo", queue: "brand-new" });
  await page.getByRole("link", { name: "brand-new", exact: true }).waitFor();
  await page.evaluate("delete performance.now");
}

/** By keyboard: a group is ticked and dismissed; its job is restored. A search without end is stopped. */
async function triages({ page, url }: Visit): Promise<void> {
  await page.goto(`${url}/#/?queue=orders`);
  await page.getByRole("link", { name: "Open the inbox" }).click();
  await page.getByText(/order\.ts:\d/).waitFor();
  for (const key of ["j", "x", "a", "Tab", "Enter"]) await page.keyboard.press(key);
  await page.getByRole("heading", { name: "Dismiss 1 job?" }).waitFor();
  await page.keyboard.press("Enter");
  await page.getByText("No open failures").waitFor();
  assert.equal(await page.evaluate("document.activeElement.tagName"), "MAIN");
  await page.getByRole("link", { name: "Dismissed" }).click();
  await page.getByRole("link", { name: /^CarrierError/ }).click();
  await page.getByLabel("Select broken").press("x");
  await page.getByText("Thrown at").waitFor();
  assert.deepEqual(await violations(page), []);
  await page.getByRole("button", { name: "Restore 1…" }).click();
  await page.getByRole("button", { name: "Restore it" }).click();
  await page.getByRole("link", { name: "Show 1 failed job" }).waitFor();
  const json = { jobs: [], cursor: "more", previous: null };
  await page.route(/search=endless&limit=50$/, (route) => route.fulfill({ json }));
  await page.route(/cursor=more/, () => {});
  await page.goto(`${url}/#/jobs?search=endless`);
  await page.getByRole("button", { name: "Stop" }).click();
  await page.getByText("the search was stopped").waitFor();
  await page.unrouteAll();
  await page.getByLabel("Search").fill("broken");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Timeline" }).waitFor();
}

/** Jobs that come while the question is open were not agreed to; what a form doesn't change stays. */
async function doesNoMore({ page, url, client }: Visit): Promise<void> {
  const failing = { name: "fail", queue: "few", retry: { attempts: 1 } };
  await send(client, "POST /job", { ...failing, id: "counted" });
  // A duration would be copied.
  const expires = new Date(Date.now() + 10_800_000).toISOString();
  await send(client, "POST /job", { ...failing, id: "fails-later", delay: "1h", expires });
  await client.reach("counted", "failed");
  await page.goto(`${url}/#/failures?queue=few`);
  await page.getByRole("button", { name: "Dismiss…" }).click();
  await page.getByRole("heading", { name: "Dismiss 1 job?" }).waitFor();
  await send(client, "POST /job/fails-later/run", {});
  await client.reach("fails-later", "failed");
  await page.keyboard.press("Enter");
  assert.equal(
    await page.getByText(/^Dismissed \d/).textContent(),
    "Dismissed 1 job; left alone 1 job that arrived or ended meanwhile",
  );
  await page.goto(`${url}/#/jobs`);
  await page.getByRole("button", { name: "Cancel matching…" }).click();
  await page.getByRole("heading", { name: /^Cancel \d+ jobs/ }).waitFor();
  await send(client, "POST /job", { name: "echo", id: "spared", delay: "1h" });
  await page.getByRole("button", { name: "Cancel them" }).click();
  assert.match(await page.getByText(/^Cancelled \d/).textContent() ?? "", /^Cancelled [1-9]/);
  assert.equal((await client.request<{ state: string }>("/job/spared")).body.state, "scheduled");
  await page.goto(`${url}/#/new/job?from=fails-later`);
  await page.getByText("The expiry is not copied").waitFor();
  await send(client, "PUT /alerts/rules/one", {
    on: ["node.lost"],
    channels: ["ops"],
    groupBy: [],
  });
  const rules = async () => (await client.request("/alerts/rules")).body;
  const before = await rules();
  await page.goto(`${url}/#/alerts`);
  await page.getByRole("button", { name: /^Edit/ }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Nothing was changed").waitFor();
  assert.deepEqual(await rules(), before);
}

/** Counts by state, a saved view, the way back to it by keyboard, times in UTC, and its jobs as a file. */
async function browses({ page, url }: Visit): Promise<void> {
  await page.goto(`${url}/#/jobs?queue=reports.eu`);
  await page.getByRole("link", { name: "scheduled 1" }).click();
  await page.waitForSelector(".state-tabs [aria-current] .scheduled");
  await page.getByRole("button", { name: "Save view…" }).click();
  await page.keyboard.type("<b>Late\n");
  await page.getByRole("link", { name: "<b>Late" }).waitFor();
  await page.goto(`${url}/#/flows/order-7`);
  await page.waitForSelector("td .track .ok");
  await page.keyboard.press("Control+k");
  await page.keyboard.type("<b>la\n");
  await page.getByLabel("Clock").selectOption("utc");
  await page.locator("td time", { hasText: /:\d\d UTC$/ }).first().waitFor();
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: "Download" }).click(),
  ]);
  assert.ok((await Deno.readTextFile(await file.path())).includes(LONG_NUMBER));
  await page.getByLabel("Clock").selectOption("");
}

/** By keyboard: a typed query, a preview with folded JSON, other columns; then a copy with the same deadlines. */
async function readsInPlace({ page, url, client }: Visit): Promise<void> {
  const payload = { to: { lines: ["inner {", {}] }, last: [1] };
  const times = { delay: "1h", expires: "2h", sla: { startWithin: "5m" } };
  await send(client, "POST /job", { id: "nested", name: "echo", queue: "deep", payload, ...times });
  await page.goto(`${url}/#/jobs`);
  await page.getByLabel("Search").fill("state:faild");
  await page.keyboard.press("Enter");
  await page.waitForSelector("[data-search]:invalid");
  await page.getByLabel("Search").fill("state:failed carrier queue:orders since:2h");
  await page.keyboard.press("Enter");
  await page.waitForSelector("mark");
  assert.ok(page.url().endsWith("?state=failed&queue=orders&since=7200&search=carrier"));
  for (const key of "je") await page.keyboard.press(key);
  await page.getByRole("log").waitFor();
  await page.getByRole("button", { name: "Columns…" }).press("Enter");
  for (const name of ["Tags", "Due"]) await page.getByRole("checkbox", { name }).press("Space");
  await picture(page, "jobs-columns");
  await page.keyboard.press("Enter");
  await page.getByRole("cell", { name: "eu", exact: true }).waitFor();
  await page.getByRole("region", { name: "Stack" }).getByText("CarrierError").waitFor();
  await picture(page, "jobs-preview");
  await page.goto(`${url}/#/jobs?queue=deep`);
  await page.getByLabel("Preview of nested").click();
  assert.match(await page.locator("thead").innerText(), /Tags\s+Attempt\s+Took\s+Created/i);
  const json = page.getByRole("region", { name: "Payload" });
  assert.equal(await json.innerText(), JSON.stringify(payload, null, 2));
  await json.press("ArrowRight");
  await page.keyboard.press("Enter");
  assert.deepEqual(JSON.parse(await json.innerText()), { to: {}, last: [1] });
  await page.setViewportSize({ width: 400, height: 1100 });
  await picture(page, "jobs-preview-narrow");
  assert.deepEqual(await violations(page), []);
  await page.keyboard.press("e");
  assert.equal(await json.count(), 0);
  await page.goto(`${url}/#/jobs/nested`);
  await page.getByRole("button", { name: "Fold" }).press("Enter");
  await send(client, "POST /job/nested/run", {});
  await page.waitForSelector(".page-head .badge.completed");
  assert.deepEqual(JSON.parse(await json.innerText()), { to: {}, last: [] });
  assert.equal(await page.locator(":focus").textContent(), "Unfold");
  await send(client, "POST /job", { id: "timed", name: "echo", queue: "deep", ...times });
  await page.goto(`${url}/#/new/job?from=timed`);
  await page.getByRole("button", { name: "Submit the job" }).click();
  await page.waitForURL(/#\/jobs\//);
  const copy = await (await fetch(page.url().replace("#/jobs", "job"))).json();
  const minutes = (iso: string) => (Date.parse(iso) - Date.parse(copy.runAt)) / 60_000;
  assert.deepEqual([copy.expiresAt, copy.sla.startBy].map(minutes), [120, 5]);
  await send(client, "POST /job", { id: "placed", name: "echo", delay: "1h", keepPlace: true });
  for (const [delay, keepPlace] of [["", undefined], ["2h", true]] as const) {
    await page.goto(`${url}/#/new/job?from=placed`);
    assert.ok(await page.getByLabel("Keep its place").isChecked());
    await page.getByLabel("After a delay").fill(delay);
    await picture(page, "job-copy-keeps-place");
    await page.getByRole("button", { name: "Submit the job" }).click();
    await page.waitForURL(/#\/jobs\//);
    const placed = await (await fetch(page.url().replace("#/jobs", "job"))).json();
    assert.equal(placed.keepPlace, keepPlace);
    if (keepPlace) await send(client, `DELETE /job/${placed.id}`, undefined);
  }
  await send(client, "DELETE /job/placed", undefined);
}

/** A drag that begins on a job pans; a click opens it. */
async function zooms({ page, url }: Visit): Promise<void> {
  await setLook(page, { theme: "dark", width: 500 });
  await page.goto(`${url}/#/flows/order-7`);
  const [view, job] = [page.locator(".flow-graph"), page.locator(".flow-graph a").first()];
  const small = (await job.boundingBox())!;
  await view.press("+");
  await job.hover();
  const { x, y, width } = (await job.boundingBox())!;
  assert.ok(width > small.width * 1.2);
  await page.mouse.down();
  await page.mouse.move(x + width / 2 - 50, y + 25, { steps: 3 });
  await page.mouse.up();
  assert.ok((await job.boundingBox())!.x < x - 20);
  await picture(page, "flow-zoomed");
  await page.getByRole("button", { name: "Fit" }).click();
  assert.ok((await view.locator("svg").boundingBox())!.width < 500);
  await job.click();
  await page.waitForURL(/#\/jobs\//);
}

/** A file that failed to load is requested again. It needs a tab that has not loaded the dashboard yet. */
export async function loadsAgain({ page, complaints, url }: Visit): Promise<void> {
  // `page.route` would stop every request, and turn the cache off.
  const session = await page.context().newCDPSession(page);
  let asked = 0;
  session.on(
    "Fetch.requestPaused",
    ({ requestId }) =>
      asked++ < 2
        ? session.send("Fetch.failRequest", { requestId, errorReason: "Failed" })
        : session.send("Fetch.continueRequest", { requestId }),
  );
  await session.send("Fetch.enable", { patterns: [{ urlPattern: "*/pages/overview.js" }] });
  await page.goto(`${url}/#/`);
  await page.waitForSelector(".tile");
  assert.ok(asked >= 3, `asked ${asked} times`);
  await session.detach();
  assert.deepEqual(complaints.splice(0).filter((text) => !text.includes("ERR_FAILED")), []);
}

/** Users' texts stay texts on every page. */
async function staysInert({ page, complaints, url }: Visit): Promise<void> {
  const paths = [
    "/jobs/hostile",
    "/jobs",
    "/schedules/month-end",
    `/jobs/${encodeURIComponent(HOSTILE)}`,
  ];
  for (const path of paths) {
    await page.goto(`${url}/#${path}`);
    await page.waitForSelector(".card, .failure, tbody tr");
    await page.waitForSelector(".loading", { state: "detached" });
  }
  await page.goto(`${url}/#/jobs/hostile`);
  await page.getByText("packed item 12").last().waitFor();
  await page.getByText("onerror").first().waitFor();
  assert.equal(await page.evaluate("globalThis.hurt"), undefined);
  assert.equal(await page.evaluate("document.querySelectorAll('main img, main script').length"), 0);
  assert.deepEqual(complaints.splice(0).filter((text) => !/\b40[04]\b/.test(text)), []);
}

/** After the first key was created, every caller needs one: the tab that created it has it. */
async function makesFirstKey({ page, url }: Visit): Promise<void> {
  await page.goto(`${url}/#/keys`);
  // An older tab polls, and would be refused between the key's creation and its arrival.
  await page.reload();
  await page.getByRole("button", { name: "New key…" }).click();
  await page.getByLabel("Name", { exact: true }).fill("first");
  await page.getByRole("button", { name: "Create the key" }).click();
  await page.getByText("This tab uses it from now on.").waitFor();
  await page.getByRole("button", { name: "I have copied it" }).click();
  await page.getByRole("button", { name: "Revoke first" }).click();
  await page.getByText("You are signed in with it. No key could then create keys.").waitFor();
  await page.getByRole("button", { name: "Cancel" }).click();
  assert.equal((await fetch(`${url}/jobs`)).status, 401);
}

/** In this order, on a filled node: later ones change what earlier ones look at. */
export const ACTIONS: Readonly<Record<string, Step>> = {
  "charts and lists follow events": isLive,
  "views are saved, found and downloaded": browses,
  "jobs are read in the list": readsInPlace,
  "a graph is zoomed and panned": zooms,
  "failures are dismissed and restored": triages,
  "texts of users stay texts": staysInert,
  "paging forwards and backwards, also by keyboard, shows the same jobs": pages,
  "jobs are run, cancelled and traced, schedules paused, limits set": acts,
  "no more is changed than was agreed to": doesNoMore,
  "a waiting job is found, shows its timeline, and is signalled": signals,
  "an undo that has failed is named, and leads to its job": undoes,
  "held jobs are accepted and cancelled, alone and by group": decidesOnHeldJobs,
  "a job that is held instead of failed is completed": completesHeldJob,
  "a replay warning leads from the list of handlers to its job": followsReplayWarning,
  "a failing worker leads to its jobs, which are grouped while they retry": findsSickWorker,
  "one customer's jobs are cancelled, retried and deleted, after a preview": erasesCustomer,
  "deleting a job names its dependent, and cancels it": cancelsDependents,
  "queues and handlers show an outage, and counts open their jobs": showsOutage,
  "the first key is made, and used": makesFirstKey,
};
