/** Keys in the dashboard: each key only sees the actions that it may use, and some keys can create others. */
import assert from "node:assert/strict";
import { hashOfKey } from "../../../services/keys/key_ring.ts";
import type { Page } from "../deps.ts";
import { tryRequest } from "../../support/api_reference.ts";
import { picture, setLook } from "../../support/browser.ts";
import { faults, LOOKS, type Visit } from "../../support/dashboard_look.ts";

const keyOf = (name: string, scopes: string[]) => ({ name, scopes, sha256: hashOfKey(name) });
/** For the node's configuration; each key is its own name. */
export const KEYS = [keyOf("reader", ["read"]), keyOf("boss", ["read", "write", "admin", "work"])];

/** In a narrow window a key is created, shown once, narrowed and revoked. Each stage is checked in both looks. */
export async function managesKeys({ page, complaints, url }: Visit): Promise<void> {
  const [narrow, wide] = LOOKS;
  const seen = async (name: string) => {
    for (const look of [wide, narrow]) {
      await setLook(page, look);
      const where = `${name}-${look.theme}-${look.width}`;
      await picture(page, where);
      const found = await faults(page, complaints, { name });
      assert.deepEqual(found.map((fault) => `${where}: ${fault}`), []);
    }
  };
  await setLook(page, narrow);
  await page.goto(`${url}/#/keys`);
  await page.getByRole("cell", { name: "reader", exact: true }).waitFor();
  await page.getByRole("button", { name: "New key…" }).click();
  await page.getByLabel("Name", { exact: true }).fill("shop");
  await page.getByLabel("Namespaces").fill("billing, mail.eu");
  await page.getByLabel("Expires").fill("90d");
  await seen("key-new");
  await page.getByRole("button", { name: "Create the key" }).click();
  const key = (await page.locator(".secret .mono").textContent())?.split(" ")[0] ?? "";
  await seen("key-made");
  for (let times = 0; times < 2; times++) await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Copy the key" }).waitFor();
  const listed = () => fetch(`${url}/jobs`, { headers: { authorization: `Bearer ${key}` } });
  assert.equal((await listed()).status, 200);
  await page.getByRole("button", { name: "I have copied it" }).click();
  await page.getByRole("button", { name: "Change shop" }).click();
  await page.getByRole("checkbox", { name: "write" }).uncheck();
  await page.getByLabel("Namespaces").fill("billing");
  await page.getByRole("button", { name: "Change", exact: true }).click();
  await page.getByText("Saved shop").waitFor();
  await page.getByText("mail.eu").waitFor({ state: "detached" });
  await seen("keys");
  await page.getByRole("button", { name: "Revoke shop" }).click();
  await page.getByRole("button", { name: "Revoke the key" }).click();
  await page.getByText("shop is revoked").waitFor();
  assert.equal((await listed()).status, 401);
  assert.ok(!(await page.content()).includes(key));
}

/** Swagger UI sends the key that is entered, stays within the page's policy, and loads nothing from outside. */
export async function triesRequests({ page: dashboard, url }: Visit): Promise<void> {
  await using page = await dashboard.context().newPage();
  const [origins, complaints] = [new Set<string>(), [] as string[]];
  page.on("request", (request) => origins.add(new URL(request.url()).origin));
  page.on("console", (message) => complaints.push(message.text()));
  page.on("pageerror", (error) => complaints.push(error.message));
  await page.setViewportSize({ width: 1_200, height: 900 });
  await page.goto(`${url}/docs`);
  await page.getByRole("button", { name: "Authorize", exact: true }).click();
  await page.locator(".auth-container input").first().fill("reader");
  await page.getByRole("button", { name: "Apply credentials" }).first().click();
  await page.locator(".close-modal").click();
  const { status, text } = await tryRequest(page, "dashboardSettings");
  assert.equal(status, "200");
  assert.match(text, /"name": "reader"/);
  await page.getByText("Needs any valid key.").waitFor();
  await picture(page, "api-reference");
  assert.deepEqual([...origins], [url]);
  assert.deepEqual(complaints, []);
}

async function enterKey(page: Page, key: string): Promise<void> {
  const field = page.getByLabel("API key");
  await field.fill(key);
  await field.press("Enter");
}

/** The key is sent as a header and stays in the tab; forbidden actions are not shown. It ends signed in as "boss". */
export async function signsIn({ page, complaints, url }: Visit): Promise<void> {
  await page.goto(`${url}/#/queues`);
  const enter = (key: string) => enterKey(page, key);
  await page.getByLabel("API key").press("Escape");
  await page.getByRole("button", { name: "Sign in" }).click();
  await enter("wrong");
  await page.getByText("The API key was not accepted").waitFor();
  await enter("reader");
  await page.getByRole("link", { name: "mail", exact: true }).waitFor();
  await page.getByText("key reader").waitFor();
  await page.goto(`${url}/#/jobs`);
  await page.getByText("No jobs yet").waitFor();
  assert.equal(await page.getByRole("button", { name: "Cancel matching…" }).isVisible(), false);
  assert.equal(await page.getByRole("link", { name: "API keys" }).isVisible(), false);
  await page.getByRole("button", { name: "Sign out" }).click();
  await enter("boss");
  await page.getByText("key boss").waitFor();
  assert.equal(await page.getByRole("button", { name: "Cancel matching…" }).isVisible(), true);
  assert.equal(await page.evaluate("Object.values(localStorage).join()"), "");
  assert.equal(await page.evaluate("document.cookie"), "");
  assert.deepEqual(complaints.splice(0).filter((text) => !text.includes("status of 401")), []);
}

/** For a tab whose node has ended. */
export async function missesNode({ page, complaints }: Visit): Promise<void> {
  page.removeAllListeners("console"); // Every request fails from now on.
  complaints.length = 0;
  await page.evaluate("location.hash = '#/queues'");
  await page.getByText("The node is not responding").first().waitFor();
  await page.getByRole("button", { name: "Try again" }).first().waitFor();
}
