/** A job's stream on its page. */
import assert from "node:assert/strict";
import type { Page } from "../deps.ts";
import { picture, setLook } from "../../support/browser.ts";
import { faults, LOOKS, type Step, type Visit } from "../../support/dashboard_look.ts";
import { HOSTILE, LONG_NUMBER, send } from "../../support/dashboard_node.ts";
import { eventually } from "../../support/eventually.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import type { Open } from "./job_layout.ts";

const ANSWER = `import { opened } from "./_gates.ts";
export default { name: "answer", isolation: "inline", retry: { attempts: 1 }, async run(ctx) {
  await ctx.step("plan", async () => {
    for (const value of ["Let me ", "look.", { tool: "<b>search</b>" }, null, "\\u001b[31mred\\u0000 "]) {
      await ctx.emit(value);
    }
    await ctx.emit(${JSON.stringify(HOSTILE)});
  });
  await ctx.step("<i>answer</i>", async () => {
    await ctx.emit("Attempt " + ctx.attempt);
    await opened("answer-" + ctx.attempt);
    if (ctx.attempt === 1) throw new Error("The model is overloaded");
    await ctx.emit(" is done.");
  });
} };`;

/** Emits 100 lines before each gate. */
const LINES = `import { opened } from "./_gates.ts";
export default { name: "lines", isolation: "inline", async run(ctx) {
  await ctx.step("write", async () => {
    for (let n = 1; n <= 500; n++) {
      await ctx.emit("This is line " + n + ".\\n");
      if (n % 100 === 0) await opened("lines-" + n);
    }
  });
} };`;

/** Nearly 8 MiB: 20,000 short lines, and then one line of emojis, whose halves are at odd and even places. */
const longChunks = () => [
  ...Array.from({ length: 20_000 }, (_, n) => `${n} ${"word ".repeat(60)}\n`),
  ...Array.from({ length: 20 }, () => `x${"😀".repeat(10_000)}`),
];

const LONG = `export default { name: "long", isolation: "inline", async run(ctx) {
  await ctx.step("write", async () => { for (const chunk of (${longChunks})()) await ctx.emit(chunk); });
} };`;

export const STREAM_HANDLERS = { answer: ANSWER, lines: LINES, long: LONG };

export function streamSteps(open: Open): Record<string, Step> {
  return {
    "chunks are text, a failed try is taken back, and a retry and a rerun go on": (visit) =>
      followsTries(visit, open),
    "the end is followed until the reader scrolls or selects, also across a break": (visit) =>
      keepsPlace(visit, open),
    "a stream near its limit is shown whole, and only what is in view is laid out": showsLong,
    "numbers keep their digits, and a stream that breaks off says why": tellsWhy,
  };
}

const streamOf = (page: Page) => page.getByRole("region", { name: "Stream" });

/** Waits until the page shows exactly these steps with these texts. */
async function shows(page: Page, ...steps: [step: string, text: string][]): Promise<void> {
  let shown = "";
  await eventually(async () => {
    shown = await page.evaluate(`JSON.stringify([...document.querySelectorAll(".stream-step")].map(
      ({ children: [name, ...blocks] }) => [name.textContent, blocks.map((one) => one.textContent).join("")]
    ))`);
    return shown === JSON.stringify(steps) || undefined;
  }, { what: () => `another stream than ${shown.slice(0, 1_000)}` });
}

async function followsTries({ page, complaints, url, client }: Visit, open: Open): Promise<void> {
  const plan: [string, string] = [
    "plan",
    `Let me look.\n{"tool":"<b>search</b>"}\nnull\n␛[31mred␀ ${HOSTILE}`,
  ];
  const answer = (text: string): [string, string] => ["<i>answer</i>", text];
  // The page is open before the job has a stream.
  await send(client, "POST /job", { id: "asked", name: "answer", delay: "1h" });
  await page.goto(`${url}/#/jobs/asked`);
  await page.getByRole("button", { name: "Run now" }).waitFor();
  assert.equal(await streamOf(page).count(), 0);
  await page.getByRole("button", { name: "Run now" }).click();
  await shows(page, plan, answer("Attempt 1"));
  for (const look of LOOKS) {
    await setLook(page, look);
    await picture(page, `job-stream-${look.theme}-${look.width}`);
    assert.deepEqual(await faults(page, complaints, { name: "stream" }), []);
  }
  assert.equal(await streamOf(page).locator("img, script, b, i").count(), 0);
  await open("answer-1");
  await shows(page, plan);

  await page.getByRole("button", { name: "Retry", exact: true }).click();
  await shows(page, plan, answer("Attempt 2"));
  await page.reload();
  await shows(page, plan, answer("Attempt 2"));
  await open("answer-2");
  await shows(page, plan, answer("Attempt 2 is done."));
  await page.waitForSelector(".page-head .badge.completed");

  await page.getByRole("button", { name: /^Step <i>answer.*completed/ }).click();
  await page.getByRole("button", { name: "Rerun from this step…" }).click();
  await page.getByRole("button", { name: "Rerun the job" }).click();
  await shows(page, plan, answer("Attempt 3"));
  await client.cancel("asked");
  await shows(page, plan);
  await page.waitForSelector(".page-head .badge.cancelled");

  // Somebody else starts it anew, and it ends before the page looks.
  await open("answer-3");
  await open("answer-4");
  await send(client, "POST /job/asked/retry", { fromStart: true });
  await client.reach("asked", "completed");
  await shows(page, plan, answer(`Attempt ${(await client.job("asked")).attempt} is done.`));
  assert.equal(await page.evaluate("globalThis.hurt"), undefined);
}

async function keepsPlace({ page, complaints, url, client }: Visit, open: Open): Promise<void> {
  await using proxy = new TcpProxy(() => Number(new URL(url).port));
  await send(client, "POST /job", { id: "poem", name: "lines" });
  await page.goto(`http://127.0.0.1:${proxy.port}/#/jobs/poem`);
  const [box, toEnd] = [streamOf(page), page.getByRole("button", { name: "Go to the end" })];
  const BOX = `document.querySelector('[aria-label="Stream"]')`;
  const reachesEnd = () =>
    eventually(
      async () =>
        await page.evaluate(`${BOX}.scrollHeight - ${BOX}.scrollTop - ${BOX}.clientHeight < 3`) ||
        undefined,
      { what: () => "the end of the stream" },
    );
  const top = () => page.evaluate(`${BOX}.scrollTop`);
  const arrives = async (lines: number) => {
    const text = Array.from({ length: lines }, (_, n) => `This is line ${n + 1}.\n`).join("");
    await shows(page, ["write", text]);
    await page.evaluate(
      "new Promise((go) => requestAnimationFrame(() => requestAnimationFrame(go)))",
    );
  };
  await arrives(100);
  await open("lines-100");
  await arrives(200);
  await reachesEnd();

  await page.evaluate(`${BOX}.scrollTop = 300`);
  await toEnd.waitFor();
  proxy.refuse();
  await page.getByText("The node is not responding").waitFor();
  await open("lines-200");
  proxy.heal();
  await arrives(300);
  await page.getByText("The node is not responding").waitFor({ state: "detached" });
  assert.equal(await top(), 300);
  await toEnd.click();
  await open("lines-300");
  await arrives(400);
  await reachesEnd();

  await box.dblclick({ position: { x: 20, y: 200 } });
  const before = await top();
  await open("lines-400");
  await arrives(500);
  await open("lines-500");
  await page.waitForSelector(".page-head .badge.completed");
  assert.equal(await page.evaluate("String(getSelection()).trim()"), "This");
  assert.equal(await top(), before);
  await page.goto(`${url}/#/nowhere`);
  assert.deepEqual(complaints.splice(0).filter((text) => !text.includes("net::ERR_")), []);
}

async function showsLong({ page, url, client }: Visit): Promise<void> {
  await send(client, "POST /job", { id: "novel", name: "long" });
  await client.reach("novel", "completed");
  await page.goto(`${url}/#/jobs/novel`);
  const text = longChunks().join("");
  await eventually(
    async () =>
      await page.evaluate(`document.querySelector(".stream-step")?.textContent.length`) ===
        "write".length + text.length || undefined,
    { what: () => "the whole stream" },
  );
  await shows(page, ["write", text]);
  const blocks: { isLaidOut: boolean; isWhole: boolean }[] = await page.evaluate(`
    [...document.querySelectorAll(".stream-step p")].map((block) => {
      const probe = block.appendChild(document.createElement("span"));
      const isLaidOut = probe.checkVisibility({ contentVisibilityAuto: true });
      probe.remove();
      return { isLaidOut, isWhole: block.textContent.isWellFormed() };
    })`);
  assert.ok(blocks.length > 100 && blocks.filter(({ isLaidOut }) => isLaidOut).length < 10);
  assert.ok(blocks.every(({ isWhole }) => isWhole));
  // A finished job is read from its start.
  assert.equal(await streamOf(page).evaluate((box) => box.scrollTop), 0);
}

/** The answers are those of a node whose store has lost the end of the stream. */
async function tellsWhy({ page, url }: Visit): Promise<void> {
  const chunk = `event: chunk\nid: 1\ndata: {"step":"count","value":[${LONG_NUMBER}]}\n\n`;
  const bye = `event: bye\ndata: {"detail":"it is damaged"}\n\n`;
  await page.route("**/job/asked/stream", (route) =>
    route.fulfill({
      contentType: "text/event-stream",
      body: "last-event-id" in route.request().headers() ? bye : chunk + bye,
    }));
  await page.goto(`${url}/#/jobs/asked`);
  await page.getByText("The stream broke off (it is damaged)").waitFor();
  await shows(page, ["count", `[${LONG_NUMBER}]\n`]);
}
