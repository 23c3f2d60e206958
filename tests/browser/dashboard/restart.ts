/** All pages are open while their node, one of three, restarts. Things change meanwhile, and nobody clicks. */
import assert from "node:assert/strict";
import { freePort } from "../../../bench/harness/redis.ts";
import { createWorker } from "../../../sdk/typescript/worker.ts";
import { openPage } from "../../support/browser.ts";
import { type Client, untilAvailable } from "../../support/client.ts";
import { ClusterRig } from "../../support/cluster_rig.ts";
import { USUAL_LOOK } from "../../support/dashboard_look.ts";
import { eventually } from "../../support/eventually.ts";
import type { Browser, Page } from "../deps.ts";
import { KEYS } from "./keys.ts";

const APP = new URL("../../../dashboard/app.js", import.meta.url);
const OUTAGE = /The node is not responding/;
const TYPED = "half-done";
/** What each page shows after the changes, and not before. GROUP stands for the id of a group of failures. */
const PAGES: Readonly<Record<string, RegExp>> = {
  "/": /\b3 failed jobs need attention[^]*new-fault/,
  "/jobs?queue=work": /new-fault/,
  "/jobs/waits": /made by the worker/,
  "/failures": /new-fault/,
  "/failures/GROUP": /Jobs\s+2\b[^]*fails-again/,
  "/schedules": /new-schedule/,
  "/schedules/weekly": /Paused: new-note/,
  "/calendars": /new-calendar/,
  "/calendars/holidays": /2 dates/,
  "/webhooks": /new-hook/,
  "/handlers": /new-handler/,
  "/handlers/make": /made by the worker/,
  "/workers": /new-worker/,
  "/queues": /new-queue/,
  "/tenants": /new-tenant/,
  "/pauses": /new-queue/,
  "/flows": /new-flow/,
  "/flows/chain": /Completed\s+2\b/,
  "/cluster": / of 77\b/,
  "/connections": /new-broker/,
  "/alerts": /new-fault/,
  "/keys": /new-key/,
};
/** They keep what was typed. */
const EDITORS = ["/new/job", "/new/flow", "/new/schedule", "/import"];
/** It is opened during the outage. */
const LATE_EDITOR = "/schedules/weekly/edit";

const CONFIG = {
  security: { keys: KEYS },
  webhooks: { allowPrivate: true },
  alerts: {
    channels: { ops: { type: "webhook", urlEnv: "ORRERY_NO_HOOK" } },
    rules: [{ on: ["job.failed"], channels: ["ops"] }],
  },
};
const MAKE = { name: "make", queue: "work" };
const failing = (name: string) => ({ name, queue: "work", retry: { attempts: 1 } });

/** The dashboard's routes that none of the addresses above leads to. */
async function unknownRoutes(): Promise<string[]> {
  const [, table = ""] = /^const ROUTES = \[$(.*?)^\];/ms.exec(await Deno.readTextFile(APP)) ?? [];
  const routes = [...table.matchAll(/\/(\^.*\$)\//g)].map(([, source]) => source!);
  const paths = [...Object.keys(PAGES), ...EDITORS, LATE_EDITOR].map((one) => one.split("?")[0]!);
  assert.ok(routes.length >= paths.length, "the routes are found in app.js");
  return routes.filter((source) => !paths.some((path) => new RegExp(source).test(path)));
}

/** Sends requests that must succeed, also while shards move. */
async function sendAll(
  client: Client,
  requests: [request: string, json?: unknown][],
): Promise<void> {
  for (const [request, json = {}] of requests) {
    const [method = "", path = ""] = request.split(" ");
    const { status, body } = await untilAvailable(() => client.send(path, { method, json }));
    assert.ok(status < 300, `${request}: ${status} ${JSON.stringify(body)}`);
  }
}

const textOf = (page: Page) => page.locator("main").innerText();

async function until(page: Page, isRight: (text: string) => boolean): Promise<void> {
  let text = "";
  await eventually(async () => isRight(text = await textOf(page)) || undefined, {
    what: () => `${page.url()}, which shows:\n${text}`,
    everyMs: 500,
  });
}

export async function outlivesRestart(test: Deno.TestContext, browser: Browser): Promise<void> {
  assert.deepEqual(await unknownRoutes(), []);
  // Stands for a webhook's service and for a broker that is down.
  await using other = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(),
  );
  const otherAddress = `127.0.0.1:${other.addr.port}`;
  const port = freePort();
  await using rig = await ClusterRig.start(["a", "b", "c"], {
    config: CONFIG,
    key: "boss",
    args: { a: ["--http", `127.0.0.1:${port}`] },
  });
  await rig.untilBalanced();
  const [node, { client }] = [rig.nodes[0]!, rig.nodes[1]!];
  const { url } = node.process;
  await using workers = new AsyncDisposableStack();
  const startWorker = async (name: string, handlers: Record<string, () => unknown>) => {
    const worker = createWorker({
      url: rig.nodes.map(({ process }) => process.url),
      key: "boss",
      name,
      handlers: Object.entries(handlers).map(([name, run]) => ({ name, run })),
    });
    await worker.start();
    workers.defer(() => worker.stop());
  };
  await startWorker("steady", {
    make: () => "made by the worker",
    old: () => Promise.reject(new Error("old-fault")),
    new: () => Promise.reject(new Error("new-fault")),
  });
  const chain = [{ key: "first", job: { ...MAKE, delay: "1d" } }, {
    key: "second",
    job: MAKE,
    dependsOn: ["first"],
  }];
  await sendAll(client, [
    ["POST /job", { ...MAKE, id: "waits", delay: "1d" }],
    ["POST /job", { ...failing("old"), id: "fails" }],
    ["POST /flow", { id: "chain", jobs: chain }],
    ["PUT /schedule/weekly", { every: "7d", job: MAKE }],
    ["PUT /calendar/holidays", { dates: ["2040-01-01"] }],
  ]);
  const { failure } = await client.reach("fails", "failed") as { failure?: string };

  const errors: string[] = [];
  const open = async (path: string) => {
    // A context each, because a browser opens only six connections to a host.
    const { page } = await openPage(browser, USUAL_LOOK);
    page.on("pageerror", (error) => errors.push(`${path}: ${error.stack}`));
    await page.addInitScript(`sessionStorage.setItem("orrery.key", "boss")`);
    await page.goto(`${url}/#${path.replace("GROUP", failure!)}`);
    await page.locator("main:not(:has(.loading)) :is(h1, .failure)").first().waitFor();
    return page;
  };
  const pages = await Array.fromAsync(Object.entries(PAGES), async ([path, sign]) => {
    const page = await open(path);
    assert.doesNotMatch(await textOf(page), sign, path);
    return { path, page, sign };
  });
  const fieldOf = (page: Page) => page.locator("main form").getByLabel(/^Handler/).first();
  const editors = await Array.fromAsync(EDITORS, async (path) => {
    const page = await open(path);
    await fieldOf(page).fill(TYPED);
    return { path, page };
  });
  const late = await open("/nowhere");

  await node.process.end("SIGTERM");
  await late.evaluate(`location.hash = "${LATE_EDITOR}"`);
  await test.step("every page says that its node is away", async () => {
    for (const { page } of [...pages, { page: late }]) {
      await until(page, (text) => OUTAGE.test(text));
    }
  });
  await startWorker("new-worker", { "new-handler": () => null });
  await sendAll(client, [
    ["POST /job/waits/run"],
    ["POST /job/chain%2Ffirst/run"],
    ["POST /job", { ...failing("old"), id: "fails-again" }],
    ["POST /job", { ...failing("new"), id: "fails-anew" }],
    ["POST /flow", { id: "new-flow", jobs: [chain[0]] }],
    ["PUT /schedule/new-schedule", { every: "7d", job: MAKE }],
    ["POST /schedule/weekly/pause", { note: "new-note" }],
    ["PUT /calendar/new-calendar", { dates: ["2040-01-01"] }],
    ["PUT /calendar/holidays", { dates: ["2040-01-01", "2040-12-25"] }],
    ["POST /webhook", { id: "new-hook", url: `http://${otherAddress}/` }],
    ["PUT /queue/new-queue", { paused: true }],
    ["PUT /tenant/new-tenant", { concurrency: 3 }],
    ["POST /key", { name: "new-key", scopes: ["read"] }],
  ]);
  // No event will tell of these.
  for (const id of ["waits", "fails-again", "fails-anew"]) await client.finish(id);
  const broker = { type: "amqp", hosts: [otherAddress], namespaces: null };
  await rig.workspace.configure({ ...CONFIG, connections: { "new-broker": broker } });
  await rig.restart({ ...node, args: [...node.args, "--slots", "77"] });

  for (const { path, page, sign } of pages) {
    await test.step(path, async () => {
      await until(page, (text) => sign.test(text) && !OUTAGE.test(text));
      await page.locator(".failure").first().waitFor({ state: "detached" });
      await page.locator(".side .live").getByText(/^(Live|Polling)$/).waitFor();
      await page.context().close();
    });
  }
  for (const { path, page } of editors) {
    await test.step(path, async () => {
      assert.equal(await fieldOf(page).inputValue(), TYPED);
      assert.doesNotMatch(await textOf(page), OUTAGE);
    });
  }
  await test.step(LATE_EDITOR, async () => assert.equal(await fieldOf(late).inputValue(), "make"));
  assert.deepEqual(errors, []);
}
