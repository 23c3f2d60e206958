/** The manual's site, built by its command and opened from the disk. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { readPages } from "../../tools/manual_links.ts";
import { MANUALS } from "../../tools/manuals.ts";
import { addressOf } from "../../tools/site/addresses.ts";
import { openPage, setLook, violations } from "../support/browser.ts";
import { browserTest, USUAL_LOOK } from "../support/dashboard_look.ts";
import type { Page } from "./deps.ts";
import { differencesFromMarkdown } from "./site_blocks.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** One of the first three results must be this guide or its reference, and the anchor must begin so. */
const QUESTIONS: Readonly<Record<string, string>> = {
  "retry failed job": "repairs",
  "exponential backoff": "retries",
  "rate limit per user": "queues",
  "cron timezone": "schedules",
  "stalled job": "job-states",
  "graceful shutdown": "workers",
  "concurrencyKey": "queues",
  "dead letter queue": "questions#is-there-a-dead",
  "prevent duplicate jobs": "unique-jobs",
  "priorities": "queues",
  "worker pull or push": "questions#do-workers-pull",
  "add children to flow at runtime": "questions#can-i-add-jobs",
  "schedule every 10 seconds": "schedules",
  "cron less than 60 seconds": "schedules",
  "delayed job process offline": "questions#is-a-delayed-job",
  "micro services results": "questions#can-i-submit-jobs",
  "web hook when job is done": "webhooks",
  "run jobs on heroku": "questions#does-orrery-run-on-heroku",
  "kuberne": "kubernetes",
  "promethues": "metrics",
};

async function build(out: string): Promise<{ success: boolean; printed: string }> {
  const args = ["task", "--quiet", "site", "--out", out];
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd: ROOT })
    .output();
  return { success, printed: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr) };
}

/** Of links, pictures, styles and scripts. Only a link may leave the site. */
function brokenAddresses(site: URL): string[] {
  const pages = new Map(
    readdirSync(site, { recursive: true, encoding: "utf8" }).filter((path) =>
      path.endsWith(".html")
    )
      .map((path) => new URL(path, site)).map((url) => [url.href, readFileSync(url, "utf8")]),
  );
  const leadsSomewhere = (target: URL) => {
    const [file = "", anchor] = target.href.split("#");
    if (anchor !== undefined) {
      return pages.get(file)?.includes(` id="${decodeURIComponent(anchor)}"`);
    }
    return pages.has(file) || (file.startsWith(site.href) && existsSync(target));
  };
  return [...pages].flatMap(([url, html]) =>
    [...html.matchAll(/<(\w+) [^<>]*?\b(?:href|src)="([^"]*)"/g)]
      .filter(([, tag, link = ""]) =>
        !(tag === "a" && /^https?:/.test(link)) && !leadsSomewhere(new URL(link, url))
      ).map(([, , link]) => `${url}: ${link}`)
  );
}

/** The addresses and manuals of the results in the reader's own manuals. */
async function search(page: Page, words: string): Promise<{ address: string; manual: string }[]> {
  await page.getByRole("searchbox").fill("");
  await page.locator(".results a").first().waitFor({ state: "detached" });
  await page.getByRole("searchbox").fill(words);
  await page.locator(".results a").first().waitFor();
  return await page.getByRole("list", { name: "For this manual" }).locator("a:first-child")
    .evaluateAll((links) =>
      links.map((link) => ({ address: link.href, manual: link.querySelector("small").textContent }))
    );
}

browserTest("the manual's site", async (test, browser) => {
  const out = Deno.makeTempDirSync({ prefix: "orrery-site-" });
  using _ = { [Symbol.dispose]: () => rmSync(out, { recursive: true }) };
  const site = pathToFileURL(`${out}/`);

  await test.step("a folder with other files is refused, and keeps them", async () => {
    Deno.writeTextFileSync(`${out}/notes.txt`, "");
    const { success, printed } = await build(out);
    assert.match(printed, /has files, and is no complete site/);
    assert.ok(!success);
    Deno.removeSync(`${out}/notes.txt`);
  });

  const earlier = ["assets/search-data.js", "assets/old.css", ".git/HEAD"];
  for (const path of earlier) {
    Deno.mkdirSync(dirname(`${out}/${path}`), { recursive: true });
    Deno.writeTextFileSync(`${out}/${path}`, "");
  }
  const { success, printed } = await build(out);
  assert.ok(success && printed.includes(`Open ${site}docs/index.html`), printed);
  const { page, complaints } = await openPage(browser, USUAL_LOOK);
  page.on("request", (request) => {
    if (!request.url().startsWith(site.href)) complaints.push(`it asks for ${request.url()}`);
  });
  await page.route(/^https?:/, (route) => route.abort());
  const visit = (path: string) => page.goto(new URL(addressOf(path), site).href);
  const step = (name: string, run: () => void | Promise<void>) =>
    test.step(name, async () => {
      await run();
      assert.deepEqual(complaints.splice(0), []);
    });

  await step("an earlier site is replaced, but its repository stays", () => {
    assert.deepEqual(earlier.map((path) => existsSync(`${out}/${path}`)), [true, false, true]);
  });

  await step("every link and anchor leads somewhere", () => {
    assert.deepEqual(brokenAddresses(site), []);
  });

  await step("what looks like a template or a tag stays text", () => {
    const lost = [...readPages(ROOT)].flatMap(([path, markdown]) => {
      const html = readFileSync(new URL(addressOf(path), site), "utf8");
      const text = html.replaceAll(/<[^>]+>/g, "").replaceAll("&lt;", "<").replaceAll("&gt;", ">");
      return (markdown.match(/\{\{[\w .]*|\{%|<\w+>/g) ?? []).filter((part) => !text.includes(part))
        .map((part) => `${path}: ${part}`);
    });
    assert.deepEqual(lost, []);
  });

  await step("each page has the code blocks, tables and diagrams of its Markdown", async () => {
    assert.deepEqual(await differencesFromMarkdown(page, site, readPages(ROOT)), []);
  });

  await step("a button copies a block of code, as it is in the Markdown", async () => {
    await visit("CONTRIBUTING.md");
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await page.getByRole("button", { name: "Copy" }).first().click();
    await page.getByRole("button", { name: "Copied" }).waitFor();
    const [block] = readPages(ROOT).get("CONTRIBUTING.md")!.match(/(^ {4}.*\n)+/m)!;
    assert.equal(
      await page.evaluate("navigator.clipboard.readText()"),
      block.replaceAll(/^ {4}/gm, "").trimEnd(),
    );
  });

  await step("common questions find their pages, and only in the reader's manual", async () => {
    await visit("docs/README.md");
    await page.keyboard.press("/");
    const missed: string[] = [];
    for (const [words, guide] of Object.entries(QUESTIONS)) {
      const results = await search(page, words);
      const first = results.slice(0, 3).map(({ address }) => address);
      if (!first.some((one) => one.includes(guide.replace(/^[^#]*/, "/$&.html")))) {
        missed.push(`${words}: ${first}`);
      }
      assert.ok(results.every(({ manual }) => manual === "Server and TypeScript"), words);
    }
    assert.deepEqual(missed, []);
  });

  await step("another manual comes first only for its own subject", async () => {
    const first = async (words: string) => {
      await search(page, words);
      return await page.locator(".results small").first().innerText();
    };
    assert.equal(await first("django"), "Python");
    assert.equal(await first("sleep in workflow"), "Server and TypeScript");
    assert.equal(await first("celery"), "Migrating");
    assert.equal(await first("advance time"), "Server and TypeScript");
    await page.getByRole("searchbox").fill("qqqqqqqq");
    await page.getByText("No page of this manual has these words.").waitFor();
  });

  await step("an input method keeps its keys while it composes a word", async () => {
    await search(page, "retry");
    const box = page.getByRole("searchbox");
    for (const isComposing of [true, false]) {
      await box.dispatchEvent("keydown", { key: "ArrowDown", isComposing });
      assert.equal(await page.locator("input:focus").count(), isComposing ? 1 : 0);
    }
  });

  await step("Enter leads to an option's row", async () => {
    await page.getByRole("searchbox").fill("orrery_queue_rate_limit");
    await page.getByRole("searchbox").press("Enter");
    await page.waitForURL((url) => !url.pathname.endsWith("/index.html"));
    assert.match(
      (await page.locator("tr:target").allInnerTexts()).join(),
      /^orrery_queue_rate_limit/,
      page.url(),
    );
  });

  await step("Python has its own sidebar, and finds its pages and the server's", async () => {
    await visit("docs/python/tasks.md");
    const sidebar = page.getByRole("navigation", { name: "Pages" });
    assert.equal(
      await sidebar.locator("[aria-current]").getAttribute("href"),
      "../../docs/python/tasks.html",
    );
    assert.equal(await sidebar.locator("a[href*='/go/'], a[href*='nextjs']").count(), 0);
    await page.getByRole("button", { name: "Search" }).click();
    const manuals = new Set((await search(page, "retry a task")).map(({ manual }) => manual));
    assert.deepEqual(manuals, new Set(["Python", "Server and TypeScript"]));
  });

  await step("pages fit a phone, whose menu leads to the others", async () => {
    await setLook(page, { theme: "light", width: 390 });
    const wide = [
      "README.md",
      "BENCHMARKS.md",
      "docs/reference/configuration.md",
      "docs/cluster.md",
      "design/remote-workers.md",
    ];
    for (const path of [...wide, ...MANUALS.map(({ index }) => index), "docs/tour.md"]) {
      await visit(path);
      assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390, path);
    }
    await page.getByRole("button", { name: "Menu" }).click();
    await page.getByRole("navigation", { name: "Manuals" }).getByText("Go", { exact: true })
      .click();
    await page.waitForURL(/docs\/go\/index\.html$/);
  });

  await step("a page and the search are accessible, in light and dark", async () => {
    await visit("docs/retries.md");
    const looks = [{ theme: "light", width: 390 }, { theme: "dark", width: 1400 }] as const;
    for (const look of looks) {
      await setLook(page, look);
      assert.deepEqual(await violations(page), []);
      await page.getByRole("button", { name: "Search" }).click();
      await search(page, "holidays");
      assert.deepEqual(await violations(page), []);
      await page.getByRole("button", { name: "Close" }).click();
    }
  });
});
