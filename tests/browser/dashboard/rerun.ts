/** A job is rerun from a row of its timeline. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import { faults, type Visit } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";

export const INVOICE = `export default {
  name: "invoice",
  strict: true,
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
