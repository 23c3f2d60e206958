/** The dashboard in a real browser, with keys from which values are hidden. */
import assert from "node:assert/strict";
import { VIEWS } from "../../gateway/observe/observed_routes.ts";
import { shownBy } from "../../gateway/observe/view.ts";
import { openPage, picture, setLook } from "../support/browser.ts";
import { Client } from "../support/client.ts";
import {
  browserTest,
  faults,
  LOOKS,
  runSteps,
  USUAL_LOOK,
  type Visit,
} from "../support/dashboard_look.ts";
import { eventually } from "../support/eventually.ts";
import { type Ask, PLANTED, startShop } from "../support/observed_shop.ts";
import type { Browser, Page } from "./deps.ts";

/** The patterns of all pages, so that a new page must be visited too. */
const ROUTES = Array.from(
  Deno.readTextFileSync(new URL("../../dashboard/app.js", import.meta.url))
    .matchAll(/^ {2}\[\/(\^.*\$)\/, \w+Page,/gm),
  ([, pattern]) => new RegExp(pattern!),
);
/** No link leads an observer there, but a colleague's address or a shortcut may. */
const CLOSED = [
  ...["/new/job?from=paid", "/new/schedule?from=nightly", "/schedules/nightly/edit", "/new/flow"],
  ...["/import", "/connections", "/webhooks", "/keys"],
  ...[
    "/jobs?search=ann",
    "/jobs?where=card%3Dann",
    "/failures/any?search=ann",
    "/schedules?search=n",
  ],
];
/** The buttons that ask the node for nothing, or only for what an observer may see. */
const HARMLESS =
  /^(Filter|Columns…|Hide child jobs|Save view…|First|Previous|Next|Hour|Day|Week|Copy|Fit|100 %|[+−-]|Go|)$/;
/** What a page makes of a field that isn't there. */
const MISREAD =
  /undefined|NaN|\[object|No result|No log lines|"payload"(?!:\s*\[\s*"\(hidden from)/;

interface Watched extends Visit {
  /** Waits for the answers so far, and takes out those that are refusals or have the planted text. */
  readonly badAnswers: () => Promise<string[]>;
  /** Waits until no request is under way. */
  readonly settled: () => Promise<void>;
}

async function tabOf(
  browser: Browser,
  key: string,
  node: Pick<Visit, "url" | "client">,
): Promise<Watched> {
  const tab = await openPage(browser, USUAL_LOOK);
  await tab.page.addInitScript(`sessionStorage.setItem("orrery.key", "${key}")`);
  const verdicts: Promise<string[]>[] = [];
  const open = new Set<unknown>();
  tab.page.on("request", (request) => open.add(request));
  tab.page.on("requestfailed", (request) => open.delete(request));
  tab.page.on("requestfinished", (request) => open.delete(request));
  tab.page.on("response", (response) => {
    const asked = response.url().slice(node.url.length);
    if (response.status() >= 400) {
      verdicts.push(Promise.resolve([`${asked}: ${response.status()}`]));
    } else if (response.headers()["content-type"]?.includes("event-stream")) {
      open.delete(response.request());
      verdicts.push(Promise.resolve([`${asked}: a stream`]));
    } else if (response.request().resourceType() === "fetch") {
      // A page that is left gives up its requests, and has then got nothing.
      const body = response.text().catch(() => "");
      verdicts.push(body.then((text) => text.includes(PLANTED) ? [`${asked}: a value`] : []));
    }
  });
  return {
    ...tab,
    ...node,
    badAnswers: async () => (await Promise.all(verdicts.splice(0))).flat(),
    async settled() {
      await tab.page.waitForSelector("main .loading", { state: "detached" });
      await eventually(() => Promise.resolve(open.size === 0 || undefined), {
        what: () => "the answers",
      });
    },
  };
}

async function go({ page, url, settled }: Watched, path: string): Promise<void> {
  await page.goto(`${url}/#/nowhere`);
  await page.getByText("No such page").waitFor();
  await page.goto(`${url}/#${path}`);
  await page.locator("main h1").waitFor();
  await settled();
}

/** Opens the previews of a list, and a timeline down to its last child. */
async function unfold({ page, settled }: Watched, selector: string): Promise<void> {
  const open =
    `[...document.querySelectorAll('${selector}[aria-expanded="false"]')].map((one) => one.click()).length`;
  while (await page.evaluate<number>(open) > 0) {
    await page.getByText("Loading…").first().waitFor({ state: "detached" });
    await settled();
  }
}

const mainText = (page: Page) => page.locator("main").innerText();

/** Lists that differ only in the values of their filters are one page. So are a workflow's children. */
function kindOf(path: string): string {
  return path.replace(/=[^&]*/g, "").replace(/^(\/jobs\/[^%]*)%2F.*/, "$1/child");
}

/** Follows every link that the pages show, and returns the paths that it has visited. */
async function followLinks(tab: Watched, name: string): Promise<string[]> {
  const { page, complaints } = tab;
  const paths = new Map([["/", "/"]]);
  const found: string[] = [];
  for (const [kind, path] of paths) {
    await go(tab, path);
    await unfold(tab, path === "/jobs" ? ".opener button" : ".timeline .entry");
    const text = await mainText(page);
    const buttons = await page.locator("main .button:visible").allInnerTexts();
    found.push(...[
      ...await tab.badAnswers(),
      ...complaints.splice(0),
      ...text.startsWith("Values are hidden.") ? [] : ["it doesn't say that values are hidden"],
      ...text.includes("Not available") ? ["a link leads to it, but it is closed"] : [],
      ...MISREAD.exec(text) ?? [],
      ...await page.locator("main .failure").allInnerTexts(),
      ...buttons.filter((label) => !HARMLESS.test(label)).map((label) => `it offers ${label}`),
    ].map((fault) => `${path}: ${fault}`));
    await picture(page, `${name}${kind.replace(/\W+/g, "-")}`);
    const links = await page.locator('#app a[href^="#/"]:visible')
      .evaluateAll((all) => all.map((one) => one.getAttribute("href")!.slice(1)));
    for (const link of links) if (!paths.has(kindOf(link))) paths.set(kindOf(link), link);
  }
  assert.deepEqual(found, []);
  return [...paths.values()];
}

async function showsEveryPage(tab: Watched): Promise<void> {
  const visited = await followLinks(tab, "observer");
  for (const path of CLOSED) {
    await go(tab, path);
    assert.match(await mainText(tab.page), /Not available[^]*needs the scopes? (read|admin)/, path);
  }
  await picture(tab.page, "observer-closed");
  assert.deepEqual(await tab.badAnswers(), []);
  const paths = [...visited, ...CLOSED].map((path) => path.split("?")[0]!);
  assert.ok(ROUTES.length > 20);
  assert.deepEqual(ROUTES.filter((route) => !paths.some((path) => route.test(path))), []);
}

async function findsFailure(tab: Watched): Promise<void> {
  const { page, complaints } = tab;
  await go(tab, "/failures?queue=shop");
  await page.getByRole("row").filter({ hasText: "tenant acme" })
    .getByRole("link", { name: "CardError: (message hidden)" }).click();
  await page.getByRole("heading", { name: "CardError in invoice" }).waitFor();
  await page.getByRole("link", { name: "declined", exact: true }).click();
  await page.locator(".timeline .step.failed").getByText("charge").waitFor();
  await page.getByRole("button", { name: /reserve/ }).click();
  await page.getByText("The result is hidden.").waitFor();
  for (const look of LOOKS) {
    await setLook(page, look);
    await picture(page, `observer-job-${look.theme}`);
    assert.deepEqual(await faults(page, complaints, { name: "job" }), []);
  }
  await go(tab, "/jobs/nameless");
  await page.getByText("(name hidden): (message hidden)").first().waitFor();
  assert.deepEqual(await tab.badAnswers(), []);
}

/** `error` is what this key may see of it. */
async function readsAlerts(tab: Watched, error: RegExp, name: string): Promise<void> {
  const { page, complaints } = tab;
  await go(tab, "/");
  await page.locator(".alert-line").first().waitFor();
  for (const text of await page.locator(".alert-line a").allInnerTexts()) assert.match(text, error);
  for (const look of LOOKS) {
    await setLook(page, look);
    await picture(page, `${name}-alerts-${look.theme}`);
    assert.deepEqual(await faults(page, complaints, { name: "overview" }), []);
  }
}

async function findsJobs(tab: Watched): Promise<void> {
  const { page } = tab;
  const search = async (text: string) => {
    await go(tab, "/jobs");
    await page.getByLabel("Search", { exact: true }).fill(text);
    await page.keyboard.press("Enter");
  };
  await search("4111");
  await page.locator("input:invalid").waitFor();
  assert.match(
    await page.evaluate<string>(`document.querySelector("input:invalid").validationMessage`),
    /scope read/,
  );
  await search("tag:order:4711");
  await page.getByText(/^1 job, created/).waitFor();
  await search("stuck");
  await page.getByText(/^Waiting: .*paused/).waitFor();
  await page.keyboard.press("Control+k");
  await page.getByLabel("Name or id").fill("ann");
  await page.getByText("job with this id").waitFor();
  assert.equal(await page.getByText("search in").count(), 0);
  await go(tab, "/jobs/order");
  await page.getByRole("button", { name: /parcels/ }).click();
  await page.locator(".timeline .item.failed").getByText("CardError: (message hidden)").waitFor();
  assert.deepEqual(await tab.badAnswers(), []);
}

async function seesWarnings(tab: Watched, ask: Ask): Promise<void> {
  const { page } = tab;
  await go(tab, "/handlers/order");
  await page.getByRole("table", { name: "Replay warnings" }).getByRole("row")
    .filter({ hasText: "(message hidden)" }).getByRole("link", { name: "order" }).waitFor();
  // A problem takes minutes to arise.
  const problem = { kind: "blocked", since: new Date().toISOString(), jobId: "stuck" };
  const problems = [{ ...problem, message: PLANTED, advice: PLANTED }];
  const schedules = [{ ...await ask("GET /schedule/nightly") as object, problems }];
  const json = shownBy(VIEWS.listSchedules!.answer, { schedules, cursor: null });
  await page.route(/schedules\?problems=true/, (route) => route.fulfill({ json }));
  await go(tab, "/");
  await page.getByText(/^The schedule nightly is blocked. \(message hidden\)/)
    .getByRole("link", { name: "Open the job" }).click();
  await page.getByText(/^Waiting: .*paused/).waitFor();
  await page.unrouteAll();
  assert.deepEqual(await tab.badAnswers(), []);
}

async function followsChanges(tab: Watched, ask: Ask): Promise<void> {
  const { page } = tab;
  await go(tab, "/jobs?queue=shop.mail");
  await ask("POST /job", { id: "later", name: "digest", queue: "shop.mail" });
  await page.getByRole("link", { name: "digest" }).click();
  await page.getByText(/^Waiting: /).waitFor();
  await ask("DELETE /job/later");
  await page.locator(".page-head .badge.cancelled").waitFor();
  assert.deepEqual(await tab.badAnswers(), []);
}

browserTest(
  "an observer sees every page without values, and is refused nothing",
  async (test, browser) => {
    await using shop = await startShop();
    const node = { url: shop.url, client: new Client(() => shop.url, "boss") };

    const support = await tabOf(browser, "support", node);
    await runSteps(test, support, {
      "every page": () => showsEveryPage(support),
      "the failing handler, step and tenant are found": () => findsFailure(support),
      "an alert on the overview names its handler and its error's class": async () => {
        await readsAlerts(
          support,
          /^job\.failed (invoice|resize): (\w+Error|\(name hidden\)): \(message hidden\)$/,
          "observer",
        );
        assert.deepEqual(await support.badAnswers(), []);
      },
      "jobs are found without a search": () => findsJobs(support),
      "a replay warning and a blocked schedule are shown": () => seesWarnings(support, shop.ask),
      "pages follow changes without events": () => followsChanges(support, shop.ask),
    });
    await support.page.close();
    await test.step("an observer of one namespace", async () => {
      const tab = await tabOf(browser, "shop-support", node);
      assert.ok((await followLinks(tab, "observer-of-shop")).includes("/jobs/declined"));
      await tab.page.close();
    });
    await test.step("an open page follows when its key becomes an observer's", async () => {
      const reader = { name: "moved", scopes: ["read"] };
      const { key } = await shop.ask("POST /key", reader) as { key: string };
      const tab = await tabOf(browser, key, node);
      await go(tab, "/jobs/order");
      await tab.page.getByRole("heading", { name: "Log" }).waitFor();
      await shop.ask("PUT /key/moved", { scopes: ["observe"] });
      await tab.page.getByText("Values are hidden.", { exact: true }).waitFor();
      await tab.settled();
      assert.doesNotMatch(await mainText(tab.page), MISREAD);
      await tab.page.close();
    });
    await test.step("a reader's alert has the error's message too", async () => {
      const tab = await tabOf(browser, "boss", node);
      await readsAlerts(
        tab,
        /^job\.failed (invoice|resize) failed after .*: .+: .*(was declined|no space left)$/,
        "reader",
      );
      await tab.page.close();
    });
    await test.step("the same checks find the values that a reader gets, who can make such a key", async () => {
      const tab = await tabOf(browser, "boss", node);
      await go(tab, "/jobs/declined");
      assert.ok((await tab.badAnswers()).includes("/job/declined: a value"));
      assert.doesNotMatch(await mainText(tab.page), /hidden/);
      await go(tab, "/keys");
      await tab.page.getByRole("button", { name: "New key…" }).click();
      await tab.page.getByLabel("Name", { exact: true }).fill("desk");
      await tab.page.getByRole("checkbox", { name: /^observe/ }).check();
      await picture(tab.page, "observer-new-key");
      await tab.page.getByRole("button", { name: "Create the key" }).click();
      await tab.page.getByRole("button", { name: "I have copied it" }).click();
      await tab.page.getByRole("row", { name: /^desk API observe all/ }).waitFor();
    });
  },
);
