/** Keys in the dashboard: each key only sees the actions that it may use, and some keys can create others. */
import assert from "node:assert/strict";
import { hashOfKey } from "../services/keys/key_ring.ts";
import type { Browser, Page } from "./browser/deps.ts";
import { openPage, picture } from "./support/browser.ts";
import { browserTest, faults, LOOKS } from "./support/dashboard_look.ts";
import { startDashboardNode } from "./support/dashboard_node.ts";

/** A key is created, shown once, narrowed and revoked; keys without the permission don't see these actions. */
async function managesKeys(browser: Browser, url: string): Promise<void> {
  const wrong: string[] = [];
  for (const look of LOOKS) {
    const { page, complaints } = await openPage(browser, look);
    const told = `${look.theme}-${look.width}`;
    const seen = async (name: string) => {
      await picture(page, `${name}-${told}`);
      for (const fault of await faults(page, complaints, name)) {
        wrong.push(`${name} ${told}: ${fault}`);
      }
    };
    await page.goto(`${url}/#/keys`);
    await enterKey(page, "boss");
    complaints.splice(0); // The refusal of the request without a key.
    await page.getByRole("cell", { name: "reader", exact: true }).waitFor();
    await page.getByRole("button", { name: "New key…" }).click();
    await page.getByLabel("Name", { exact: true }).fill(told);
    await page.getByLabel("Namespaces").fill("billing, mail.eu");
    await page.getByLabel("Expires").fill("90d");
    await seen("key-new");
    await page.getByRole("button", { name: "Make the key" }).click();
    const key = (await page.locator(".secret .mono").textContent())?.split(" ")[0] ?? "";
    await seen("key-made");
    for (let times = 0; times < 2; times++) await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Copy the key" }).waitFor();
    const listed = () => fetch(`${url}/jobs`, { headers: { authorization: `Bearer ${key}` } });
    assert.equal((await listed()).status, 200);
    await page.getByRole("button", { name: "I have it" }).click();
    await page.getByRole("button", { name: `Change ${told}` }).click();
    await page.getByRole("checkbox", { name: "write" }).uncheck();
    await page.getByLabel("Namespaces").fill("billing");
    await page.getByRole("button", { name: "Change", exact: true }).click();
    await page.getByText(`${told} is changed`).waitFor();
    await page.getByText("mail.eu").waitFor({ state: "detached" });
    await seen("keys");
    await page.getByRole("button", { name: `Revoke ${told}` }).click();
    await page.getByRole("button", { name: "Revoke the key" }).click();
    await page.getByText(`${told} is revoked`).waitFor();
    assert.equal((await listed()).status, 401);
    assert.ok(!(await page.content()).includes(key));
    await page.context().close();
  }
  assert.deepEqual(wrong, []);
}

async function enterKey(page: Page, key: string): Promise<void> {
  const field = page.getByLabel("API key");
  await field.fill(key);
  await field.press("Enter");
}

/** The key is sent as a header and stays in the tab; forbidden actions are not shown. */
async function signsIn(browser: Browser): Promise<void> {
  const keyOf = (name: string, scopes: string[]) => ({ name, scopes, sha256: hashOfKey(name) });
  const keys = [keyOf("reader", ["read"]), keyOf("boss", ["read", "write", "admin"])];
  const { workspace, node } = await startDashboardNode({ security: { keys } });
  await using _ = workspace;
  const { page } = await openPage(browser, { theme: "light", width: 1400 });
  await page.goto(`${node.url}/#/queues`);
  const enter = (key: string) => enterKey(page, key);
  await page.getByLabel("API key").press("Escape");
  await page.getByRole("button", { name: "Sign in" }).click();
  await enter("wrong");
  await page.getByText("did not take the key").waitFor();
  await enter("reader");
  await page.getByRole("link", { name: "mail", exact: true }).waitFor();
  await page.getByText("key reader").waitFor();
  await page.goto(`${node.url}/#/jobs`);
  await page.getByText("No jobs yet").waitFor();
  assert.equal(await page.getByRole("button", { name: "Cancel matching…" }).isVisible(), false);
  assert.equal(await page.getByRole("link", { name: "Keys" }).isVisible(), false);
  await page.getByRole("button", { name: "Sign out" }).click();
  await enter("boss");
  await page.getByText("key boss").waitFor();
  assert.equal(await page.getByRole("button", { name: "Cancel matching…" }).isVisible(), true);
  assert.equal(await page.evaluate("Object.values(localStorage).join()"), "");
  assert.equal(await page.evaluate("document.cookie"), "");
  await managesKeys(browser, node.url);
  await node.end("SIGKILL");
  await page.evaluate("location.hash = '#/queues'");
  await page.getByText("The node does not answer").first().waitFor();
  await page.getByRole("button", { name: "Try again" }).first().waitFor();
  await page.context().close();
}

browserTest(
  "a key is asked for, stays in the tab, and says what is offered: to some, to make others",
  (_test, browser) => signsIn(browser),
);
