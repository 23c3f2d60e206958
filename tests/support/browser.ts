/**
 * Browser: a real Chromium, and the checks of the dashboard's tests for every page.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { BROWSER, findProgram } from "../../tools/programs.ts";
import { HANGS_AFTER_MS } from "./eventually.ts";
import { lockNetwork } from "./network_lock.ts";
import { LONG } from "./test_length.ts";
import type { Browser, Page } from "../browser/deps.ts";

const AXE = fileURLToPath(new URL("./axe.min.js", import.meta.resolve("axe-core")));

/** The folder for screenshots, in long tests, to be viewed. */
const PICTURES = fileURLToPath(new URL("../../artefacts/dashboard/", import.meta.url));

/** Of every window, pixels. */
const HEIGHT = 900;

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

/** Flags that save processor time in a browser that lives for a minute, and change nothing that a page can see. */
export const THRIFTY: readonly string[] = [
  // Fewer processes, and fewer messages between them.
  "--disable-gpu",
  "--disable-software-rasterizer",
  "--in-process-gpu",
  "--enable-features=NetworkServiceInProcess2,CDPScreenshotNewSurface",
  "--disable-site-isolation-trials",
  "--renderer-process-limit=1",
  // Optimised code would not run long enough to pay for its compilation.
  "--js-flags=--no-turbofan,--no-maglev,--min-semi-space-size=32",
];

/** Starts it. Its own sandbox needs permissions that CI machines don't give. */
export async function startBrowser(executablePath: string, flags = THRIFTY): Promise<Browser> {
  // Not before, so that skipped tests don't pay for it.
  const { chromium } = await import("../browser/deps.ts");
  const lock = await lockNetwork("use");
  const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", ...flags] });
  return browser.once("disconnected", () => lock.close());
}

/** A new page in a context of its own, with a list of its errors. */
export async function openPage(
  browser: Browser,
  { theme, width }: Look,
): Promise<{ page: Page; complaints: string[] }> {
  const context = await browser.newContext({
    viewport: { width, height: HEIGHT },
    colorScheme: theme,
    reducedMotion: "reduce",
    ignoreHTTPSErrors: true,
  });
  context.setDefaultTimeout(HANGS_AFTER_MS);
  const page = await context.newPage();
  const complaints: string[] = [];
  page.on("console", (message) => {
    if (!["error", "warning"].includes(message.type())) return;
    complaints.push(`${message.text()} at ${message.location().url}`);
  });
  page.on("pageerror", (error) => complaints.push(error.stack ?? error.message));
  return { page, complaints };
}

/** Changes the theme and the width of an open page. */
export async function setLook(page: Page, { theme, width }: Look): Promise<void> {
  await page.emulateMedia({ colorScheme: theme });
  await page.setViewportSize({ width, height: HEIGHT });
}

/** Saves a screenshot of the page, in long tests. */
export async function picture(page: Page, name: string, { fullPage = false } = {}): Promise<void> {
  if (LONG) await page.screenshot({ path: `${PICTURES}${name}.png`, fullPage });
}

/**
 * Serious violations of WCAG 2 A and AA on the page, as axe finds them, one line each; `known` selects parts that have
 * been checked. Of rows and lines that differ only in digits it checks the first and the last. Long tests check all.
 */
export async function violations(page: Page, known: readonly string[] = []): Promise<string[]> {
  // Through the debugger, because the page's policy only allows its own scripts.
  if (!await page.evaluate(`"axe" in globalThis`)) {
    await page.evaluate(await Deno.readTextFile(AXE));
  }
  return await page.locator("tbody tr, .log-line").evaluateAll(
    async (rows, { known, all }) => {
      const { axe } = globalThis as unknown as {
        axe: { run(context: unknown, options: unknown): Promise<Found> };
      };
      interface Found {
        violations: {
          id: string;
          impact: string;
          nodes: { html: string; failureSummary: string }[];
        }[];
      }
      const tags = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];
      const alike = Map.groupBy(rows, (row) => row.outerHTML.replace(/\d+/g, "0"));
      const repeats = [...alike.values()].flatMap((same) => same.slice(1, -1));
      const found = await axe.run({ exclude: all ? [] : [...repeats, ...known] }, {
        runOnly: { type: "tag", values: tags },
        resultTypes: ["violations"],
        // Otherwise it fetches the page's styles again, which fails for a page from a disk.
        preload: location.protocol !== "file:",
      });
      return found.violations.filter(({ impact }) => ["serious", "critical"].includes(impact))
        .flatMap(({ id, nodes }) =>
          nodes.slice(0, 3).map(({ html, failureSummary }) =>
            `${id}: ${html.slice(0, 160)} ${failureSummary.slice(0, 200)}`
          )
        );
    },
    { known, all: LONG },
  );
}
