/** A job is rerun from a row of its timeline. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import { faults, type Visit } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";

export const INVOICE = `export default {
  name: "invoice",
  async run(ctx, items) {
    for (const key of items ?? []) await ctx.call("echo", key, { name: "pack", key });
    await ctx.step("charge", () => "paid", { undo: "echo" });
    const tax = await ctx.step("tax", () => "tax of attempt " + ctx.attempt);
    await ctx.step("print", () => "printed", { undo: "echo" });
    await ctx.waitFor("approval");
    await ctx.waitFor("payment");
    return tax;
  },
};`;

export const EMBED = `export default {
  name: "embed",
  isolation: "inline",
  async run(ctx, item) {
    const fail = (message) => Promise.reject(Object.assign(new Error(message), { retryable: false }));
    if (item !== null) return item > 3 && ctx.attempt === 1 ? fail("down") : item;
    const { failed } = await ctx.callEach("embed", [1, 2, 3, 4, 5]);
    return failed > 0 ? fail(failed + " of 5 failed") : "all embedded";
  },
};`;

/** It runs in a sandbox. */
export const IMPORT = `export default {
  name: "import",
  async run(ctx, item) {
    const fail = (message) => Promise.reject(Object.assign(new Error(message), { retryable: false }));
    if (item !== null) return (item === 1 || item === 2) && ctx.attempt === 1 ? fail("down") : item;
    const rows = Array.from({ length: 30 }, (_, row) => row);
    const { failed } = await ctx.callEach("import", rows, { concurrency: 1, maxFailures: 2 });
    return failed > 0 ? fail("too many rows have failed") : "all imported";
  },
};`;

export const CHECKOUT = `export default {
  name: "checkout",
  async run(ctx) {
    const fail = () => Promise.reject(Object.assign(new Error("down"), { retryable: false }));
    const booked = await ctx.step("book", () => "booked in attempt " + ctx.attempt);
    await ctx.step("pay", () => ctx.attempt === 1 ? fail() : null)
      .finally(() => ctx.step("notify", () => null));
    return booked;
  },
};`;

export async function passesBlock({ page, complaints, url, client }: Visit): Promise<void> {
  await send(client, "POST /job", { name: "checkout", id: "cart" });
  await client.reach("cart", "failed");
  await page.goto(`${url}/#/jobs/cart`);
  await page.getByRole("button", { name: /^Step pay/ }).click();
  await page.getByRole("button", { name: "Retry only this step…" }).click();
  await page.getByRole("dialog").getByText(/runs again with its idempotency key/).waitFor();
  await picture(page, "past-block-dialog");
  assert.deepEqual(await faults(page, complaints, { name: "retry past a block" }), []);
  await page.getByRole("button", { name: "Retry the step" }).click();
  await page.getByLabel("Result", { exact: true }).getByText("booked in attempt 1").waitFor();
  await page.reload();
}

export async function showsSkippedItems({ page, complaints, url, client }: Visit): Promise<void> {
  await send(client, "POST /job", { name: "import", id: "rows" });
  await client.reach("rows", "failed");
  await page.goto(`${url}/#/jobs/rows`);
  await page.getByText(
    "1 of 30 completed, 2 failed or cancelled, 27 skipped after too many failures",
  ).waitFor();
  await picture(page, "skipped-row");
  await page.getByRole("button", { name: "Retry the failed and skipped items…" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText(/keep the maxFailures with which they began/).waitFor();
  await dialog.getByText("(27 times) creates the child job of an item that was skipped").waitFor();
  await picture(page, "skipped-dialog");
  assert.deepEqual(await faults(page, complaints, { name: "repair of skipped items" }), []);
  await page.getByRole("button", { name: "Retry the items" }).click();
  await page.getByLabel("Result", { exact: true }).getByText("all imported").waitFor();
  await page.getByText("30 of 30 completed, 0 failed.").waitFor();
  await page.reload();
}

export async function repairsFanOut({ page, complaints, url, client }: Visit): Promise<void> {
  await send(client, "POST /job", { name: "embed", id: "upload" });
  await client.reach("upload", "failed");
  await page.goto(`${url}/#/jobs/upload`);
  await page.getByRole("button", { name: "Retry the failed items…" }).waitFor();
  await picture(page, "repair-row");
  for (const [name, children] of [["List all", 5], ["List the failed ones", 2]] as const) {
    await page.getByRole("link", { name }).click();
    await page.getByText(`${children} jobs, created`).waitFor();
    await page.getByTitle("Open its parent").first().click();
  }
  await page.reload();
  await page.getByRole("button", { name: "Retry the failed items…" }).click();
  await page.getByRole("dialog").waitFor();
  await picture(page, "repair-dialog");
  assert.deepEqual(await faults(page, complaints, { name: "repair of a fan-out" }), []);
  assert.deepEqual(await page.getByRole("dialog").getByRole("listitem").allTextContents(), [
    "embed (2 times) retries the child job of a failed or cancelled item, with its stored steps",
    "embed (3 times) keeps the result of an item that has completed",
  ]);
  await page.getByRole("button", { name: "Retry the items" }).click();
  await page.getByLabel("Result", { exact: true }).getByText("all embedded").waitFor();
  assert.equal((await client.list("name=embed")).length, 6);
  assert.equal((await client.list("name=embed&level=child")).length, 5);
  await page.goto(`${url}/#/jobs?name=embed`);
  await page.getByText("6 jobs, created").waitFor();
  await page.getByRole("button", { name: "Hide child jobs" }).click();
  await page.getByText("1 job, created").waitFor();
  await page.reload();
}

export async function rerunsFromStep({ page, complaints, url, client }: Visit): Promise<void> {
  for (const id of ["paid", "refunded"]) await send(client, "POST /job", { name: "invoice", id });
  for (const name of ["approval", "payment"]) {
    await send(client, `POST /job/paid/signal/${name}`, 1);
  }
  await client.reach("paid", "completed");
  const open = async (id: string) => {
    await page.goto(`${url}/#/jobs/${id}`);
    await page.getByRole("button", { name: /^Step tax/ }).click();
    await picture(page, `rerun-row-${id}`);
    await page.getByRole("button", { name: "Rerun from this step…" }).click();
    await page.getByRole("dialog").waitFor();
    await picture(page, `rerun-dialog-${id}`);
    assert.deepEqual(await faults(page, complaints, { name: `rerun of ${id}` }), []);
  };
  await open("paid");
  assert.deepEqual(await page.getByRole("dialog").getByRole("listitem").allTextContents(), [
    "tax runs again, with a new idempotency key",
    "print runs again, with a new idempotency key",
    "approval is given to the job again",
    "payment is given to the job again",
    "print is undone only if the job fails, and once for both runs if their undos' payloads are equal",
  ]);
  await page.getByRole("button", { name: "Rerun the job" }).click();
  await page.getByText('The job was rerun from the step "tax"').waitFor();
  await page.getByLabel("Result", { exact: true }).getByText("tax of attempt 2").waitFor();
  await picture(page, "rerun-done");

  await send(client, "POST /job", { name: "invoice", id: "parcels", payload: ["a", "b"] });
  for (const name of ["approval", "payment"]) {
    await send(client, `POST /job/parcels/signal/${name}`, 1);
  }
  await client.reach("parcels", "completed");
  await page.goto(`${url}/#/jobs/parcels`);
  await page.getByRole("button", { name: /^Child pack \[key a/ }).click();
  await page.getByRole("button", { name: "Rerun from this step…" }).click();
  await page.getByText(/the undos of these steps run.*"charge", "print"/).waitFor();
  const warning = page.getByText(/other items run again too.*"pack"/);
  await warning.waitFor();
  await picture(page, "rerun-warnings");
  await page.getByLabel("Keep the steps of other items.").check();
  await warning.waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Rerun the job" }).click();
  await page.getByLabel("Result", { exact: true }).getByText("tax of attempt 2").waitFor();
  const packed = (await client.list("name=echo")).filter(({ id }) => id.startsWith("parcels/"));
  assert.deepEqual(packed.map(({ payload }) => payload).sort(), ["a", "a", "b"]);

  await client.reach("refunded", "scheduled");
  await client.cancel("refunded");
  await page.goto(`${url}/#/jobs/refunded`);
  await page.getByText('the step "charge" was undone').waitFor();
  await page.setViewportSize({ width: 400, height: 800 });
  await open("refunded");
  await page.getByRole("dialog").getByText('The step "charge" was undone, so no later').waitFor();
  await page.getByRole("button", { name: "OK" }).click();
}
