/** A workflow's timeline opens to its children, level by level. */
import assert from "node:assert/strict";
import type { Locator, Page } from "../deps.ts";
import { picture, setLook } from "../../support/browser.ts";
import { faults, type Step, type Visit } from "../../support/dashboard_look.ts";
import { HOSTILE, send } from "../../support/dashboard_node.ts";
import type { Open } from "./job_layout.ts";

const handler = (name: string, body: string) =>
  `import { opened } from "./_gates.ts";
const pause = (ms) => new Promise((resume) => setTimeout(resume, ms));
const fail = (message) => Promise.reject(Object.assign(new Error(message), { retryable: false }));
export default { name: "${name}", isolation: "inline", async run(ctx, input) { ${body} } };`;

export const TREE_HANDLERS = {
  order: handler(
    "order",
    `await ctx.step("check the stock", () => pause(30));
    await ctx.call("ship", input);
    await ctx.submit("echo", null, { delay: "1d" });`,
  ),
  ship: handler(
    "ship",
    `await ctx.step(${JSON.stringify(HOSTILE)}, () => pause(20));
    await ctx.sleep(200, { name: "until pickup" });
    await ctx.call("label", input, { retry: { attempts: 2, base: "300ms", jitter: 0 } });`,
  ),
  label: handler(
    "label",
    `if (ctx.attempt === 1) throw new Error("the printer is busy");
    await ctx.step("render", () => pause(20));
    await opened(input);
    await ctx.step("print", () => pause(20));`,
  ),
  album: handler(
    "album",
    `await ctx.callEach("photo", Array.from({ length: input }, (_, n) => n), { concurrency: 50 });`,
  ),
  photo: handler(
    "photo",
    `if (input === 33) await fail("not an image");
    await ctx.step("resize", () => input === 41 && opened("photo"));`,
  ),
  nest: handler(
    "nest",
    `if (input > 0) return await ctx.call("nest", input - 1); await ctx.step("core", () => 1);`,
  ),
  mixed: handler(
    "mixed",
    `await ctx.call("echo", 1, { name: "gone" });
    await ctx.call("echo", 2, { name: "secret", queue: "vault" });
    await ctx.call("loop", 1);
    await ctx.step("book", () => 1, { undo: { name: "photo" } });
    await fail("sold out");`,
  ),
  sender: handler(
    "sender",
    `await ctx.submit("echo", 1, { id: "taken" });
    await ctx.submit("echo", 2, { collect: { key: "all", wait: "1h" } });
    ctx.call("shaky", "detached", { name: "left", detached: true }).catch(() => {});
    await ctx.callEach("shaky", ["item"], { name: "items" }).catch(() => {});`,
  ),
  shaky: handler(
    "shaky",
    `if (input === "detached") await opened(input);
    if (ctx.attempt === 1) await fail("not yet");`,
  ),
  loop: handler(
    "loop",
    `await ctx.step("round " + input, () => 1); if (input < 3) await ctx.continueAsNew(input + 1);`,
  ),
};

export function treeSteps(open: Open): Record<string, Step> {
  return {
    "the slow grandchild is found in place, and followed": (visit) => findsGrandchild(visit, open),
    "a fan-out costs a page, and its slow and failed children are found": (visit) =>
      pagesFanOut(visit, open),
    "a deep tree is walked with the keyboard": walksDeepTree,
    "rows claim only what is known, and follow a retry": (visit) => claimsLittle(visit, open),
    "undos, continued, deleted and forbidden children open too, without values": opensOddChildren,
  };
}

const row = (page: Page, name: RegExp) => page.getByRole("button", { name });
const barOf = (head: Locator) => head.locator(".track i").first();

/** The paths that the page asks for from now on. */
function requestsOf(page: Page): string[] {
  const paths: string[] = [];
  page.on("request", (request) => paths.push(new URL(request.url()).pathname));
  return paths;
}

async function looksRight({ page, complaints }: Visit, name: string): Promise<void> {
  for (const look of [{ theme: "dark", width: 390 }, { theme: "light", width: 1400 }] as const) {
    await setLook(page, look);
    await picture(page, `${name}-${look.width}`);
    assert.deepEqual(await faults(page, complaints, { name }), []);
  }
}

async function findsGrandchild(visit: Visit, open: Open): Promise<void> {
  const { page, url, client } = visit;
  const asked = requestsOf(page);
  await send(client, "POST /job", { id: "order-1", name: "order", payload: "label" });
  await page.goto(`${url}/#/jobs/order-1`);
  await row(page, /^Child ship/).waitFor();
  assert.deepEqual(asked.filter((path) => path.includes("~")), []);
  await row(page, /^Child ship/).click();
  await row(page, /^Child label/).click();
  await row(page, /^Attempt 2 .* running run time/).waitFor();
  await row(page, /^Step render .*completed/).waitFor();
  await page.getByText("its time includes any outage of the nodes").waitFor();
  const [sleep, retry, render] = [
    /^Sleep until pickup/,
    /^Wait for a retry waiting time 300 ms/,
    /^Step render/,
  ]
    .map((name) => barOf(row(page, name))) as [Locator, Locator, Locator];
  const patterns = await Promise.all(
    [sleep, retry, render].map((bar) => bar.getAttribute("class")),
  );
  assert.deepEqual(patterns, ["is-waiting", "is-waiting", "is-working"]);
  // All levels share one axis.
  const tracks = await page.locator(".timeline .track").evaluateAll((all) =>
    all.map((track) => `${track.getBoundingClientRect().left} ${track.clientWidth}`)
  );
  assert.equal(new Set(tracks).size, 1);
  const lefts = await Promise.all(
    [barOf(row(page, /^Step check/)), sleep, retry, render].map(async (bar) =>
      (await bar.boundingBox())!.x
    ),
  );
  assert.deepEqual(lefts, [...new Set(lefts)].sort((one, other) => one - other));
  await looksRight(visit, "tree");

  await row(page, /^Step render/).focus();
  await open("label");
  await page.waitForSelector(".page-head .badge.completed");
  await row(page, /^Step print .*completed/).waitFor();
  assert.match(await page.locator(":focus").innerText(), /render/);
  await row(page, /^Submitted 1 job/).click();
  await row(page, /^Job echo scheduled/).click();
  await row(page, /^Wait until it is due/).waitFor();

  // The submitted job is still asked for. The others have ended, and are closed.
  await row(page, /^Child ship/).click();
  const { submitted } = (await client.request<{ submitted: string[] }>("/job/order-1")).body;
  const polled = `/job/${submitted[0]!.replace("/", ",")}`;
  const poll = () => page.waitForResponse(`${url}${polled}/timeline`);
  // The first may have begun before the click.
  await poll();
  await poll();
  asked.length = 0;
  await poll();
  assert.deepEqual(asked.filter((path) => path.includes("~") && !path.startsWith(polled)), []);
  await row(page, /^Child ship/).click();
  await row(page, /^Step print/).waitFor();
  assert.equal(await page.getByText(HOSTILE).count(), 1);
  assert.equal(await page.evaluate("globalThis.hurt"), undefined);
}

async function pagesFanOut(visit: Visit, open: Open): Promise<void> {
  const { page, url, client } = visit;
  await send(client, "POST /job", { id: "album-1", name: "album", payload: 45 });
  await page.goto(`${url}/#/jobs/album-1`);
  await page.locator(".timeline").getByText(
    "43 of 45 completed, 1 failed or cancelled, 1 unfinished",
  ).waitFor();
  const asked = requestsOf(page);
  const items = () => page.locator(".timeline .item > .entry b").allTextContents();
  const view = page.getByLabel("Children to show");
  await row(page, /^Children photo/).click();
  await page.getByText("20 of 45").waitFor();
  assert.equal(new Set(asked.filter((path) => path.includes("~"))).size, 20);
  await page.getByRole("button", { name: "Next" }).click();
  await row(page, /^Item 39 /).waitFor();
  await page.getByLabel("From item").fill("43");
  await page.keyboard.press("Enter");
  await page.getByText("2 of 45").waitFor();
  assert.deepEqual(await items(), ["43", "44"]);

  await view.selectOption("Failed");
  await page.getByText("Error: not an image").waitFor();
  assert.deepEqual(await items(), ["33"]);
  await page.getByText("A filter doesn't find children that were deleted").waitFor();
  await view.selectOption("Running");
  await row(page, /^Item 41 .*running/).click();
  await row(page, /^Attempt 1 .*running/).waitFor();
  await looksRight(visit, "tree-fan-out");
  await open("photo");
  await row(page, /^Step resize .*completed/).waitFor();
  await row(page, /^Item 41 .*completed/).waitFor();

  const { jobs } = (await client.request<{ jobs: Record<string, string>[] }>(
    "/jobs?name=photo&limit=100",
  )).body;
  const took = (job: Record<string, string>) =>
    Date.parse(job.finishedAt!) - Date.parse(job.firstStartedAt!);
  const longest = Math.max(...jobs.map(took));
  const slowest = jobs.filter((job) => took(job) === longest).map((job) => String(job.payload));
  await view.selectOption("Slow");
  await page.getByText("Slow leaves out a child's time before a retry or repair").waitFor();
  await page.getByLabel("Took at least").fill(String(longest / 1_000));
  await page.keyboard.press("Enter");
  await page.getByText(`${slowest.length} found`, { exact: true }).waitFor();
  assert.deepEqual((await items()).sort(), slowest.sort());
}

async function claimsLittle({ page, complaints, url, client }: Visit, open: Open): Promise<void> {
  await send(client, "POST /job", { id: "taken", name: "echo" });
  await send(client, "POST /job", { id: "sender-1", name: "sender" });
  await client.reach("sender-1", "completed");
  await page.goto(`${url}/#/jobs/sender-1`);
  await row(page, /^Submitted 2 jobs/).click();
  await page.getByText("Another job has this id.").waitFor();
  await page.getByText("No job that your key may read has this id. An item of a list").waitFor();
  assert.equal(await row(page, /^Job echo/).count(), 0);

  await row(page, /^Child left not awaited/).click();
  await open("detached");
  await page.getByText("This job's state is now failed.").waitFor();
  await row(page, /^Children items/).click();
  await row(page, /^Item 0 .*failed/).waitFor();
  for (const { id } of await client.list("name=shaky")) {
    await send(client, `POST /job/${encodeURIComponent(id)}/retry`, { fromStart: true });
  }
  await row(page, /^Item 0 .*completed/).waitFor();
  await page.getByText("This job's state is now completed.").waitFor();
  await picture(page, "tree-unknown");
  // The page would go on asking for the missing job.
  await page.goto(`${url}/#/queues`);
  await page.getByRole("heading", { name: "Queues", level: 1 }).waitFor();
  assert.deepEqual(complaints.splice(0).filter((text) => !text.includes("404")), []);
}

async function walksDeepTree(visit: Visit): Promise<void> {
  const { page, url, client } = visit;
  await send(client, "POST /job", { id: "nest-1", name: "nest", payload: 8 });
  await client.reach("nest-1", "completed");
  await page.goto(`${url}/#/jobs/nest-1`);
  const children = row(page, /^Child (level \d )?nest/);
  for (let depth = 0; depth < 8; depth++) await children.nth(depth).press("ArrowRight");
  await row(page, /^Step level 9 core/).waitFor();
  await looksRight(visit, "tree-deep");
  await page.keyboard.press("ArrowRight");
  assert.match(await page.locator(":focus").innerText(), /level 9/);
  await page.keyboard.press("ArrowLeft");
  assert.match(await page.locator(":focus").innerText(), /level 8\s+nest/);
  await page.keyboard.press("ArrowLeft");
  assert.equal(await row(page, / core /).count(), 0);
  assert.equal(await page.locator('.timeline .entry[tabindex="0"]').count(), 1);
}

async function opensOddChildren({ page, complaints, url, client }: Visit): Promise<void> {
  await send(client, "POST /job", { id: "mixed-1", name: "mixed", queue: "shop" });
  await client.reach("mixed-1", "failed");
  const gone = (await client.list("name=echo&queue=shop"))[0]!;
  await send(client, "POST /jobs/purge", { ids: [gone.id] });
  const hidden = ["(hidden from the scope observe)"];
  const standIns = new Map<string, unknown>([["payload", hidden], ["result", hidden], [
    "message",
    "(message hidden)",
  ]]);
  await page.route(/\/job\/[^/]+(\/timeline)?$|\/dashboard\/settings$/, async (route) => {
    const response = await route.fetch({
      headers: { ...route.request().headers(), authorization: "Bearer shop" },
    });
    const isNested = route.request().url().includes("~") && response.ok();
    const json = JSON.parse(
      await response.text(),
      (name, value) => isNested && value !== null && standIns.get(name) || value,
    );
    await route.fulfill({ response, json: isNested ? { ...json, valuesHidden: true } : json });
  });
  await page.goto(`${url}/#/jobs/mixed-1`);
  // The page asks for the key's namespaces only once.
  await page.reload();
  for (const name of [/^Child gone/, /^Child secret/, /^Child loop/, /^Undo book completed/]) {
    await row(page, name).click();
  }
  await row(page, /^Step round 3 completed/).waitFor();
  await page.getByText("This is run 3 of the job").waitFor();
  await row(page, /^Step resize completed/).waitFor();
  const unread = page.getByText(
    "This job was deleted or never created, or your key may not read it.",
  );
  await unread.nth(1).waitFor();
  await picture(page, "tree-odd");
  assert.doesNotMatch(await page.locator(".timeline").innerText(), /undefined/);
  await page.unrouteAll({ behavior: "wait" });
  assert.deepEqual(complaints.splice(0).filter((text) => !text.includes("404")), []);
}
