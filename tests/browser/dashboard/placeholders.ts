/** The placeholders of the dashboard's filters can be read in full. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import type { Visit } from "../../support/dashboard_look.ts";

/** A filtered list of jobs has one more link in the row of its fields. */
const PATHS = ["/jobs", "/jobs?state=failed", "/failures", "/handlers", "/schedules", "/flows"];

/** The placeholders that are cut off. A field's own text overflows where its placeholder does. */
const CUT = `[...document.querySelectorAll("main input[placeholder]")].filter((input) => {
  input.value = input.placeholder;
  const isCut = input.scrollWidth > input.clientWidth;
  input.value = "";
  return isCut;
}).map((input) => input.placeholder)`;

export async function placeholdersFit({ page, url }: Visit): Promise<void> {
  const cut: string[] = [];
  for (const [at, path] of PATHS.entries()) {
    await page.goto(`${url}/#/nowhere`);
    await page.getByText("No such page").waitFor();
    await page.goto(`${url}/#${path}`);
    await page.locator("main input[placeholder]").first().waitFor();
    await page.waitForSelector(".loading", { state: "detached" });
    await picture(page, `placeholders-${at}`);
    cut.push(...(await page.evaluate<string[]>(CUT)).map((text) => `${path}: ${text}`));
  }
  assert.deepEqual(cut, []);
}
