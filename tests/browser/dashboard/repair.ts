/** Many jobs are rerun from a step, and flows are resumed from their failed jobs. */
import assert from "node:assert/strict";
import { picture } from "../../support/browser.ts";
import { faults, type Visit } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";
import { eventually } from "../../support/eventually.ts";

export const PARCEL = `export default {
  name: "parcel",
  isolation: "inline",
  async run(ctx, how) {
    await ctx.step("charge", () => "paid", how === "refunded" ? { undo: "echo" } : {});
    await ctx.step("tax", () => 16);
    if (how && ctx.attempt === 1) throw Object.assign(new Error(how), { retryable: false });
    await ctx.step("ship", () => "shipped");
  },
};`;

function toolsOf({ page, complaints }: Visit) {
  return {
    click: (name: string) => page.getByRole("button", { name, exact: true }).click(),
    async shows(text: string, name: string) {
      await page.getByText(text).first().waitFor();
      await picture(page, name);
      assert.deepEqual(await faults(page, complaints, { name }), []);
    },
  };
}

export async function rerunsMany(visit: Visit): Promise<void> {
  const { page, url, client } = visit;
  const { click, shows } = toolsOf(visit);
  const parcel = async (id: string, payload?: string) => {
    await send(client, "POST /job", { name: "parcel", id, payload });
    await client.reach(id, payload ? "failed" : "completed");
  };
  await Promise.all([parcel("wrong-1"), parcel("wrong-2"), parcel("lost", "refunded")]);
  await page.goto(`${url}/#/jobs/lost`);
  await page.getByText('the step "charge" was undone').waitFor();
  const fixMs = Math.ceil((Date.now() + 1) / 1_000) * 1_000;
  await eventually(() => Date.now() > fixMs + 10 || undefined, { what: "the next second" });
  await parcel("right");

  await page.goto(`${url}/#/jobs?name=parcel`);
  await click("Rerun matching…");
  await page.getByRole("dialog").getByRole("textbox", { name: "Step" }).fill("tax");
  const local = await page.evaluate((ms) => new Date(ms).toLocaleString("sv"), fixMs);
  await page.getByLabel("Fixed at").fill(local.replace(" ", "T").replace(/:00$/, ""));
  await shows("Rerun jobs from a step", "repair-form");
  await click("Preview");
  await shows("ship runs again", "repair-preview");
  await click("Rerun them");
  await shows("Reran 2 jobs", "repair-done");
  await page.getByText("A repetition won't cure this: lost").waitFor();
  await click("Close");
  await click("Rerun matching…");
  await click("Preview");
  await shows("Nothing to rerun", "repair-repeated");
  await click("Close");
  const runOf = async (id: string) => (await client.get<{ run: number }>(`/job/${id}`)).body.run;
  assert.deepEqual(await Promise.all(["wrong-1", "wrong-2", "right"].map(runOf)), [2, 2, 1]);
}

export async function resumesFlows(visit: Visit): Promise<void> {
  const { page, url, client } = visit;
  const { click, shows } = toolsOf(visit);
  const reach = (id: string, state: string) =>
    eventually(
      async () =>
        (await client.get<{ state: string }>(`/flow/${id}`)).body.state === state || undefined,
      { what: `the flow ${id} to be ${state}` },
    );
  const ids = ["one", "edited", "rerun", "many-1", "many-2"];
  for (const id of ids) {
    const first = { job: { name: "parcel", queue: "chains", payload: "down" } };
    await send(client, "POST /flow", {
      id,
      jobs: [first, {
        job: { name: "echo" },
        dependsOn: [{ key: "parcel", onFailure: "compensate" }],
      }],
    });
    await reach(id, "failed");
  }
  const open = async (id: string) => {
    await page.goto(`${url}/#/jobs/${id}%2Fparcel`);
    await page.getByRole("link", { name: id, exact: true }).first().waitFor();
  };
  const resume = async (name: string, confirm: string) => {
    await page.getByRole("checkbox", { name: /^Resume the flow/ }).check();
    await shows("despite a compensation", name);
    await click(confirm);
    await page.getByRole("dialog").waitFor({ state: "detached" });
  };
  await open("one");
  await click("Retry…");
  await resume("resume-one", "Retry it");
  await open("edited");
  await click("Edit and retry…");
  await resume("resume-edited", "Run it again");
  await open("rerun");
  await page.getByRole("button", { name: /^Step tax/ }).click();
  await click("Rerun from this step…");
  await resume("resume-rerun", "Rerun the job");
  await page.setViewportSize({ width: 400, height: 800 });
  await page.goto(`${url}/#/jobs?queue=chains`);
  await click("Actions");
  await shows("Rerun matching…", "repair-narrow");
  await click("Retry matching…");
  await resume("resume-many", "Retry them");
  for (const id of ids) await reach(id, "completed");
}
