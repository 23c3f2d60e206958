/** Nobody locks themselves out or drops work without being asked, and a lost answer makes no second job. */
import assert from "node:assert/strict";
import { setup } from "../../gateway/testing/setup.ts";
import { openPage } from "../support/browser.ts";
import { Client } from "../support/client.ts";
import { browserTest, USUAL_LOOK } from "../support/dashboard_look.ts";
import { send } from "../support/dashboard_node.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";
import type { Page } from "./deps.ts";

interface Tab {
  readonly page: Page;
  readonly url: string;
  /** With the key that the tab holds. */
  readonly client: () => Promise<Client>;
}

const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();

/** The next request to `path` arrives, but its answer doesn't. */
function loseAnswer(page: Page, path: string) {
  return page.route(`**${path}`, async (route) => {
    await route.fetch();
    await route.abort();
  }, { times: 1 });
}

async function jobsOf(client: Client, query: string): Promise<readonly { id: string }[]> {
  return (await client.request<{ jobs: { id: string }[] }>(`/jobs?${query}`)).body.jobs;
}

async function triggersOnce({ page, url, client }: Tab): Promise<void> {
  const job = { name: "echo", queue: "nightly" };
  await send(await client(), "PUT /schedule/nightly", { every: "1d", overlap: "allow", job });
  await page.goto(`${url}/#/schedules/nightly`);
  let triggers = 0;
  page.on("request", (request) => triggers += Number(request.url().endsWith("/trigger")));
  await page.getByRole("button", { name: "Trigger now" }).dblclick();
  await page.getByText("Created nightly@").first().waitFor();
  assert.equal(triggers, 1);
  assert.equal((await jobsOf(await client(), "queue=nightly")).length, 1);
}

async function joinsSlowRequest({ page, url }: Tab): Promise<void> {
  await page.goto(`${url}/#/schedules/nightly`);
  const answer = Promise.withResolvers<void>();
  let triggers = 0;
  await page.route("**/trigger", async (route) => {
    triggers++;
    await answer.promise;
    await route.continue();
  });
  await page.evaluate("document.querySelector('.toasts')?.replaceChildren()");
  for (let times = 0; times < 2; times++) await press(page, "Trigger now");
  answer.resolve();
  await page.getByText("Created nightly@").first().waitFor();
  // Enter is held down.
  await page.getByRole("button", { name: "Trigger now" }).focus();
  const answered = page.waitForResponse("**/trigger");
  await page.keyboard.down("Enter");
  await answered;
  for (let times = 0; times < 3; times++) await page.keyboard.down("Enter");
  await page.keyboard.up("Enter");
  await page.reload();
  assert.equal(triggers, 2);
}

async function submitsOnce({ page, url, client }: Tab): Promise<void> {
  const loseRequest = () => page.route("**/job", (route) => route.abort(), { times: 1 });
  const losses = [loseRequest, () => loseAnswer(page, "/job")];
  for (const [kind, options] of [{}, { unique: { key: "k" } }].entries()) {
    for (const [at, lose] of losses.entries()) {
      const queue = `lost-${kind}-${at}`;
      await page.goto(`${url}/#/new/job?queue=${queue}`);
      await press(page, "JSON");
      await page.getByLabel("Request", { exact: true })
        .fill(JSON.stringify({ name: "echo", queue, ...options }));
      await lose();
      await press(page, "Submit the job");
      await page.locator(".refusal p").waitFor();
      // A unique job that has ended holds its key no more.
      const api = await client();
      for (const { id } of await jobsOf(api, `queue=${queue}`)) await api.reach(id, "completed");
      await press(page, "Submit the job");
      await page.waitForURL(/#\/jobs\//);
      const jobs = await jobsOf(api, `queue=${queue}`);
      assert.equal(jobs.length, 1, queue);
      await api.reach(jobs[0]!.id, "completed");
    }
  }
}

async function linksToFirstJob({ page, url, client }: Tab): Promise<void> {
  await page.goto(`${url}/#/new/job?name=echo&queue=edited`);
  await loseAnswer(page, "/job");
  await press(page, "Submit the job");
  await page.locator(".refusal p").waitFor();
  await page.getByLabel("After a delay").fill("1h");
  await press(page, "Submit the job");
  const [first] = await jobsOf(await client(), "queue=edited");
  await page.locator(`.refusal a[href="#/jobs/${first?.id}"]`).waitFor();
  assert.equal((await jobsOf(await client(), "queue=edited")).length, 1);
  await press(page, "Submit the job");
  await page.waitForURL(/#\/jobs\//);
  assert.equal((await jobsOf(await client(), "queue=edited")).length, 2);
}

async function asksBeforeSkipping({ page, url, client }: Tab): Promise<void> {
  await using receiver = Receiver.start();
  const api = await client();
  await send(api, "POST /webhook", { id: "in", url: receiver.url, states: ["completed"] });
  await send(api, "POST /webhook/in/pause", {});
  await send(api, "POST /job", { name: "echo" });
  const waiting = async () => (await api.request<{ waiting: number }>("/webhook/in")).body.waiting;
  await eventually(async () => await waiting() > 0 || undefined, { what: () => "an event" });
  await page.goto(`${url}/#/webhooks`);
  await press(page, "Replay in");
  await page.getByLabel("From").fill("2099-01-01T00:00");
  await press(page, "Replay");
  await page.getByText("is in the future").waitFor();
  // The field has whole seconds, and the browser has this process's zone.
  const soon = Temporal.Now.plainDateTimeISO().add({ seconds: 2 });
  await page.getByLabel("From").fill(soon.toString({ smallestUnit: "second" }).replace(/:00$/, ""));
  await press(page, "Replay");
  await page.getByText(/skips \d+ event/).waitFor();
  assert.ok(await waiting() > 0);
  await press(page, "Skip and replay");
  await page.getByText("Replaying").waitFor();
  assert.equal(await waiting(), 0);
}

async function warnsOfLastNode({ page, url }: Tab): Promise<void> {
  await page.goto(`${url}/#/cluster`);
  await page.getByRole("button", { name: /^Drain / }).click();
  const text = await page.getByRole("dialog").innerText();
  assert.match(text, /no job runs/);
  assert.doesNotMatch(text, /hands its shards/);
}

async function makesFullFirstKey({ page, url, client }: Tab): Promise<void> {
  await page.goto(`${url}/#/keys`);
  await press(page, "New key…");
  await page.getByLabel("Name", { exact: true }).fill("root");
  await press(page, "Create the key");
  await Promise.all([page.waitForEvent("load"), press(page, "I have copied it")]);
  const scopes = ["work", "metrics", "alerts"];
  await send(await client(), "POST /key", { name: "worker", scopes });
}

async function keepsLastAdministrator({ page, url, client }: Tab): Promise<void> {
  const api = await client();
  const expiring = { name: "expired", scopes: ["admin"], expires: "1ms" };
  await send(api, "POST /key", expiring);
  await page.goto(`${url}/#/keys`);
  await press(page, "Change root");
  await page.getByRole("checkbox", { name: /^admin/ }).uncheck();
  await press(page, "Change");
  await page.getByText(/no other valid key can create keys/).waitFor();
  await page.getByRole("checkbox", { name: /^admin/ }).check();
  await page.getByLabel("Expires").fill("2020-01-01T00:00:00Z");
  await press(page, "Change");
  await page.getByText("is in the past").waitFor();
  await page.getByLabel("Expires").fill("");
  await page.getByRole("checkbox", { name: /^work/ }).uncheck();
  await press(page, "Change");
  await page.getByText("No key could then create keys with the scope work").waitFor();
  await page.reload();
  await press(page, "Revoke root");
  await page.getByText("No key could then create keys.").waitFor();
  assert.equal((await api.request<{ scopes: string[] }>("/me")).body.scopes.length, 6);
}

async function refusesQuotedKey({ page, url }: Tab): Promise<void> {
  await page.goto(`${url}/#/keys`);
  const key = await page.evaluate<string>("sessionStorage.getItem('orrery.key')");
  await press(page, "Sign out");
  const enter = async (text: string) => {
    await page.getByLabel("API key", { exact: true }).fill(text);
    await page.keyboard.press("Enter");
  };
  await enter(`“${key}”`);
  await page.getByText(/not accepted.*quotation marks/).waitFor();
  await page.reload();
  await page.getByText(/not accepted.*quotation marks/).waitFor();
  await enter(key);
  await page.getByText("key root").waitFor();
}

async function revokesDots({ page }: Tab): Promise<void> {
  const { gateway, keys } = setup();
  await keys.create("..", { scopes: ["read"], namespaces: null, expiresMs: null, rate: null }, "a");
  const stop = new AbortController();
  const options = { hostname: "127.0.0.1", port: 0, onListen() {}, signal: stop.signal };
  const { addr } = Deno.serve(options, (request) => gateway.fetch(request));
  using _ = { [Symbol.dispose]: () => stop.abort() };
  await page.goto(`http://127.0.0.1:${addr.port}/#/keys`);
  await press(page, "Revoke ..");
  await press(page, "Revoke the key");
  await page.getByText(".. is revoked").waitFor();
  assert.deepEqual((await keys.list()).keys, []);
}

const STEPS = {
  "a double click triggers a schedule once": triggersOnce,
  "so does a second click before the answer, and Enter that is held down": joinsSlowRequest,
  "New job makes one job after a lost request, and after a lost answer": submitsOnce,
  "after a lost answer and an edit, New job links to the job that exists": linksToFirstJob,
  "a replay asks before it skips events, and none begins in the future": asksBeforeSkipping,
  "draining the only node says that no job runs then": warnsOfLastNode,
  "the first key can create a worker's key": makesFullFirstKey,
  "the only administrator's key isn't given up without a word": keepsLastAdministrator,
  "a key in quotation marks is refused as a key": refusesQuotedKey,
  "a key that is named .. is revoked": revokesDots,
};

browserTest("the dashboard repeats, drops and locks nothing by accident", async (test, browser) => {
  await using workspace = await Workspace.create({
    config: { webhooks: { allowPrivate: true, allowHttp: true } },
  });
  const { url } = await workspace.start();
  const { page } = await openPage(browser, USUAL_LOOK);
  const client = async () => {
    const key = await page.evaluate<string | null>("sessionStorage.getItem('orrery.key')");
    return new Client(() => url, key ?? undefined);
  };
  for (const [name, step] of Object.entries(STEPS)) {
    await page.goto(`${url}/#/nowhere`);
    await test.step(name, () => step({ page, url, client }));
  }
});
