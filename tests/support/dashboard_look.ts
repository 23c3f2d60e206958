/**
 * DashboardLook: checks of the dashboard's pages, whatever their content, in a browser.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Browser, Page } from "../browser/deps.ts";
import { findBrowser, setLook, startBrowser, violations } from "./browser.ts";
import type { Client } from "./client.ts";

const PROGRAM = await findBrowser();
/** Colours depend on the theme, space on the width: two combinations cover both of each. */
export const LOOKS = [{ theme: "light", width: 400 }, { theme: "dark", width: 1400 }] as const;
/** Where the look does not matter. */
export const USUAL_LOOK = { theme: "light", width: 1400 } as const;

/** A tab, and the node that it shows. */
export interface Visit {
  readonly page: Page;
  /** The tab's errors and warnings. A step takes out those that it expects. */
  readonly complaints: string[];
  readonly url: string;
  readonly client: Client;
}

/** A part of a test. */
export type Step = (visit: Visit, test: Deno.TestContext) => Promise<void>;

/** Runs steps in one tab until one fails, or leaves a complaint. None finds the page, toasts or look of another. */
export async function runSteps(
  test: Deno.TestContext,
  visit: Visit,
  steps: Readonly<Record<string, Step>>,
): Promise<void> {
  const { page, complaints, url } = visit;
  for (const [name, run] of Object.entries(steps)) {
    const passed = await test.step(name, async (step) => {
      await run(visit, step).catch(async (cause) => {
        const text = await page.evaluate("document.body.innerText.slice(0, 3000)").catch(String);
        throw new Error(`the step failed at ${page.url()}, which shows:\n${text}`, { cause });
      });
      assert.deepEqual(complaints, []);
    });
    if (!passed) return;
    await page.goto(`${url}/#/nowhere`);
    await page.getByText("No such page").waitFor();
    await page.evaluate(
      "localStorage.clear(); document.querySelector('.toasts')?.replaceChildren()",
    );
    await setLook(page, USUAL_LOOK);
  }
}

/** Registers a test with a browser; without one it is skipped. */
export function browserTest(
  name: string,
  run: (test: Deno.TestContext, browser: Browser) => Promise<void>,
): void {
  Deno.test({
    name,
    ignore: PROGRAM === undefined,
    // The browser's driver keeps its pipe and timers until the process ends.
    sanitizeOps: false,
    sanitizeResources: false,
    async fn(test) {
      const browser = await startBrowser(PROGRAM ?? "");
      await run(test, browser).finally(() => browser.close());
    },
  });
}

/** Whether anything exceeds the window on the right. */
function overflow(page: Page): Promise<number> {
  return page.evaluate(
    "document.documentElement.scrollWidth - document.documentElement.clientWidth",
  );
}

/** All problems of one page, as text. `known`: see {@link violations}. */
export async function faults(
  page: Page,
  complaints: string[],
  { name, known = [] }: { name: string; known?: readonly string[] },
): Promise<string[]> {
  const expected = name === "job-missing" ? /404/ : /^$/;
  const out = await overflow(page);
  return [
    ...await violations(page, known),
    ...(out > 0 ? [`sticks out by ${out} px`] : []),
    ...complaints.splice(0).filter((text) => !expected.test(text)),
  ];
}

/** Strips and drawings that are made to be moved sideways. */
const SIDEWAYS = ".side nav, .wait-links, .flow-graph";

/** Runs in the page. A link's text may be cut after its first letters; any other control must be whole. */
const OUT_OF_REACH = `(() => {
  const scope = [...document.querySelectorAll("dialog[open]")].at(-1) ?? document.body;
  const controls = [...scope.querySelectorAll("a[href]:not(.skip), button, input, select, textarea, summary")]
    .filter((one) => one.checkVisibility() && !one.closest("${SIDEWAYS}, .unseen"));
  const boxOf = (one) => {
    const { left, right, top, bottom } = one.getClientRects()[0];
    const isText = one.matches("a:not(.button)");
    return { left, top, bottom, right: isText ? Math.min(right, left + 40) : right };
  };
  const above = (one) => one && one !== document.body ? [one, ...above(one.parentElement)] : [];
  const floating = (one) => above(one).find((part) => getComputedStyle(part).position === "sticky");
  const isCovered = (one) => {
    const { left, right, top, bottom } = boxOf(one);
    const bar = floating(document.elementFromPoint((left + right) / 2, (top + bottom) / 2));
    return bar !== undefined && !bar.contains(one);
  };
  const sideways = (one) => {
    const { left, right } = boxOf(one);
    if (left < -1 || right > document.documentElement.clientWidth + 1) return "is off the screen";
    const isCut = above(one.parentElement).some((part) => {
      const box = part.getBoundingClientRect();
      return getComputedStyle(part).overflowX !== "visible" && (left < box.left - 1 || right > box.right + 1);
    });
    return isCut && "is in a hidden overflow";
  };
  // A dialog and a list of ticked rows scroll beneath their bars, which must then be in sight.
  const hasBar = scope !== document.body || document.querySelector(".tick :checked");
  const answers = scope === document.body ? [] : controls.filter((one) => one.matches(".end > button"));
  scrollTo(0, 0);
  scope.scrollTo(0, 0);
  const atRest = controls.map((one) =>
    sideways(one) || !hasBar && isCovered(one) && "is covered" ||
    answers.includes(one) && boxOf(one).bottom > scope.getBoundingClientRect().bottom && "is below the dialog's edge"
  );
  const found = controls.flatMap((one, at) => {
    if (!atRest[at]) one.scrollIntoView({ block: "nearest" });
    const fault = atRest[at] || isCovered(one) && "is covered when it has the focus";
    return fault ? JSON.stringify((one.textContent || one.ariaLabel || one.name || one.type).slice(0, 40)) + " " + fault : [];
  });
  for (const part of [scope, ...scope.querySelectorAll(".table-wrap")]) {
    const out = part.scrollWidth - part.clientWidth;
    if (out > 1) found.push((part.ariaLabel ?? part.localName) + " scrolls sideways by " + out + " px");
  }
  scrollTo(0, 0);
  scope.scrollTo(0, 0);
  document.querySelector(".side").scrollTo(0, 0);
  return [...new Set(found)];
})()`;

/** The controls of the page, or of its open dialog, that are off the screen, in a hidden overflow or under a bar. */
export function outOfReach(page: Page): Promise<string[]> {
  return page.evaluate(OUT_OF_REACH);
}
