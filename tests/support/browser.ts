/**
 * Browser: a real Chromium, and the checks of the dashboard's tests for every page.
 *
 * @module
 */
import { BROWSER, findProgram } from "../../tools/programs.ts";
import { HANGS_AFTER_MS } from "./eventually.ts";
import { LONG } from "./test_length.ts";
import { type Browser, chromium, type Page } from "../browser/deps.ts";

const AXE = new URL("./axe.min.js", import.meta.resolve("axe-core")).pathname;

/** The folder for screenshots, in long tests, to be viewed. */
const PICTURES = new URL("../../artefacts/dashboard/", import.meta.url).pathname;

/** A theme and a width. */
export interface Look {
  readonly theme: "dark" | "light";
  /** Pixels. */
  readonly width: number;
}

/** The browser's path; when there is none, prints what is skipped. */
export function findBrowser(): Promise<string | undefined> {
  const path = [BROWSER.name, ...BROWSER.or].map((name) => findProgram(name)).find(Boolean);
  if (path === undefined) {
    console.warn(`Skipped without a browser: apt-get install ${BROWSER.package}`);
  }
  return Promise.resolve(path);
}

/** Starts it. Its own sandbox needs permissions that CI machines don't give. */
export async function startBrowser(executablePath: string): Promise<Browser> {
  return await chromium.launch({ executablePath, args: ["--no-sandbox"] });
}

/** A new page in a context of its own, with a list of its errors. */
export async function openPage(
  browser: Browser,
  { theme, width }: Look,
): Promise<{ page: Page; complaints: string[] }> {
  const context = await browser.newContext({
    viewport: { width, height: 900 },
    colorScheme: theme,
    reducedMotion: "reduce",
    ignoreHTTPSErrors: true,
  });
  context.setDefaultTimeout(HANGS_AFTER_MS);
  const page = await context.newPage();
  const complaints: string[] = [];
  page.on("console", (message) => {
    if (["error", "warning"].includes(message.type())) complaints.push(message.text());
  });
  page.on("pageerror", (error) => complaints.push(error.stack ?? error.message));
  return { page, complaints };
}

/** Saves a screenshot of the page, in long tests. */
export async function picture(page: Page, name: string): Promise<void> {
  if (LONG) await page.screenshot({ path: `${PICTURES}${name}.png` });
}

/** Serious violations of WCAG 2 A and AA on the page, as axe finds them, one line each. */
export async function violations(page: Page): Promise<string[]> {
  // Through the debugger, because the page's policy only allows its own scripts.
  if (!await page.evaluate(`"axe" in globalThis`)) {
    await page.evaluate(await Deno.readTextFile(AXE));
  }
  return await page.evaluate(async () => {
    const { axe } = globalThis as unknown as { axe: { run(options: unknown): Promise<Found> } };
    interface Found {
      violations: {
        id: string;
        impact: string;
        nodes: { html: string; failureSummary: string }[];
      }[];
    }
    const tags = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];
    const found = await axe.run({
      runOnly: { type: "tag", values: tags },
      resultTypes: ["violations"],
    });
    return found.violations.filter(({ impact }) => ["serious", "critical"].includes(impact))
      .flatMap(({ id, nodes }) =>
        nodes.slice(0, 3).map(({ html, failureSummary }) =>
          `${id}: ${html.slice(0, 160)} ${failureSummary.slice(0, 200)}`
        )
      );
  });
}
