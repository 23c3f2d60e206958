/** The pages of jobs that have got signals by their unique key. */
import assert from "node:assert/strict";
import { createClient } from "../../../sdk/typescript/client.ts";
import { picture } from "../../support/browser.ts";
import { faults, type Visit } from "../../support/dashboard_look.ts";
import { eventually } from "../../support/eventually.ts";

/** A handler that reads one signal, and fails if its body says so. */
export const READS_ONE = `export default {
  name: "reads-one",
  retry: { attempts: 1 },
  async run(ctx) {
    if (await ctx.waitFor("change", { timeout: 1 }) === "bad") throw new Error("no such product");
  },
};`;

export async function showsFateOfSignals({ page, complaints, url }: Visit): Promise<void> {
  const client = createClient({ url });
  await client.queues.put("carts", { paused: true });
  const jobs = [];
  for (const body of ["good", "bad", "stray", "stray"]) {
    const signal = { name: body === "stray" ? body : "change", body };
    jobs.push(
      await client.submit("reads-one", null, { queue: "carts", unique: { key: "cart" }, signal }),
    );
  }
  await client.queues.put("carts", { paused: false });
  const first = await client.job(jobs[0]!.id).ended();

  for (let job = first; job.signals?.successor;) {
    // A successor exists a moment after the end of the job before it.
    const successor = client.job(job.signals.successor);
    await eventually(() => successor.get().catch(() => undefined), { what: "the successor" });
    job = await successor.ended();
  }

  await page.goto(`${url}/#/jobs/${encodeURIComponent(first.id)}`);
  const next = page.getByRole("link", { name: "Open its successor" });
  await next.waitFor();
  await picture(page, "signals-handed-on");
  assert.deepEqual(await faults(page, complaints, { name: "handed on" }), []);

  await next.click();
  await page.getByText("may still have been handling the signal “change”").waitFor();
  await page.getByRole("link", { name: first.id, exact: true }).waitFor();
  await next.click();
  await page.getByText("This job has left 2 signals unread").waitFor();
  await picture(page, "signals-unread");
  assert.deepEqual(await faults(page, complaints, { name: "unread" }), []);
}
