/** Importing files in the dashboard: no row runs twice by accident, and the dry run says what Submit does. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { openPage, picture, setLook } from "../support/browser.ts";
import { browserTest, faults, USUAL_LOOK, type Visit } from "../support/dashboard_look.ts";
import { send, startDashboardNode } from "../support/dashboard_node.ts";

const AGAIN = "Run rows again that were imported before";

/** Somebody on the page Import, whose jobs go to one queue. */
class Importer {
  constructor(readonly visit: Visit, readonly queue: string) {}

  /** Opens the page anew. */
  async open(lines: readonly string[], fields: Record<string, string> = {}): Promise<void> {
    const { page, url } = this.visit;
    await page.goto(`${url}/#/nowhere`);
    await page.getByText("No such page").waitFor();
    await page.goto(`${url}/#/import`);
    for (const [label, text] of Object.entries({ Handler: "echo", Queue: this.queue, ...fields })) {
      await page.getByLabel(label, { exact: true }).fill(text);
    }
    const file = { name: "rows.csv", mimeType: "text/csv", buffer: Buffer.from(lines.join("\n")) };
    await page.getByLabel("File of jobs").setInputFiles(file);
  }

  /** The report, once its headline is there. */
  async #report(headline: RegExp): Promise<string> {
    const report = this.visit.page.locator("[aria-live].stack");
    await report.getByText(headline).first().waitFor();
    return await report.innerText();
  }

  dryRun(): Promise<string> {
    return this.#report(/would be submitted|^The file: /);
  }

  get button() {
    return this.visit.page.getByRole("button", { name: /^Submit/ });
  }

  async submit(): Promise<string> {
    await this.button.click();
    return await this.#report(/^\d+ jobs? submitted/);
  }

  async payloads(): Promise<unknown[]> {
    return (await this.visit.client.list(`queue=${this.queue}`)).map(({ payload }) => payload);
  }
}

const CASES: Record<string, (user: Importer) => Promise<void>> = {
  async "a file that is imported again runs its rows again only by choice"(user) {
    const lines = ["customer,amount", "Ann,12.50", "Bob,7", "Bob,7"];
    await user.open(lines);
    assert.match(await user.submit(), /^3 jobs submitted/);
    await user.open(["amount;customer", "7;Bob", "12,5;Ann", "7;Bob"]);
    assert.match(await user.dryRun(), /^0 jobs would be[^]*Lines 2–4: imported before/);
    assert.ok(await user.button.isDisabled());
    await user.visit.page.getByLabel(AGAIN).check();
    assert.match(await user.submit(), /^3 jobs submitted/);
    assert.equal((await user.payloads()).length, 6);
    assert.ok(await user.button.isDisabled());
    assert.equal(await user.visit.page.getByLabel(AGAIN).isChecked(), false);
  },

  async "correcting a row repeats no other, even if that changes its column's type"(user) {
    const named = { "Name of this import": "post" };
    await user.open(["customer,zip", "Ann,1067", "Bob,20095", "Cy,80331"], named);
    await user.submit();
    await user.open(["customer,zip", "Ann,01067", "Bob,20095", "Cy,80331"], named);
    assert.match(await user.dryRun(), /^1 job would be/);
    await user.submit();
    const payloads = await user.payloads();
    assert.deepEqual([payloads.length, payloads[0]], [4, { customer: "Ann", zip: "01067" }]);
  },

  async "a row whose id belongs to another job or row is named"(user) {
    await user.open(["id,customer", "1,Ann", "2,Bob"]);
    await user.submit();
    await user.open(["id,product", "1,Saw", "2,Axe", "3,Nail", "3,Screw"]);
    const told = /Line 2: .*1 belongs to a different job[^]*Line 3: [^]*Line 5: .*row in line 4/;
    const dryRun = await user.dryRun();
    assert.match(dryRun, /^1 job would be/);
    assert.match(dryRun, told);
    assert.match(await user.submit(), told);
  },

  async "the dry run knows what the node would refuse, and what it has"(user) {
    const { page, complaints } = user.visit;
    const lines = ["id,n,collect.wait", "known,1,", ",2,1h", ",3,"];
    await send(user.visit.client, "POST /job", { id: "known", name: "echo", payload: { n: 1 } });
    await user.open(lines, { Queue: "no spaces!" });
    assert.match(await user.dryRun(), /^0 jobs would be[^]*Lines 2–4: queue/);
    await page.getByLabel("Queue", { exact: true }).fill("");
    await page.getByText("2 jobs would be submitted").waitFor();
    assert.match(await user.submit(), /^2 jobs submitted[^]*Line 2: a job with/);
    await user.open([...lines, ",ten,", ",5,", ",6,"], { Queue: "" });
    assert.match(await user.dryRun(), /^2 jobs would be[^]*Lines 3–4: imported before/);
    for (const width of [1280, 375]) {
      await page.setViewportSize({ width, height: 800 });
      await picture(page, `import-${width}`);
      assert.deepEqual(await faults(page, complaints, { name: "import" }), []);
    }
    await setLook(page, USUAL_LOOK);
  },

  async "valid rows go through beside bad ones, and a quote is reported where it opens"(user) {
    await user.open(["who,n", "Ann,1", "Bob,ten", "Cy, Jr.,3", "Di,4", '"Ed,5', "Flo,6", "Gus,7"]);
    const told = /Line 3: n is "ten"[^]*Line 4: [^]*Line 6: .*quote.*lines 6 to 8/;
    assert.match(await user.dryRun(), told);
    assert.match(await user.submit(), told);
    assert.deepEqual(await user.payloads(), [{ who: "Di", n: 4 }, { who: "Ann", n: 1 }]);
  },

  async "an import of the previous release is resumed under its name"(user) {
    const lines = ["n", "1", "2"];
    const content = btoa(lines.join("\n"));
    const { body } = await user.visit.client.request<{ jobs: { job: object; digest: string }[] }>(
      "/files/jobs",
      {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ content, name: "echo" }),
      },
    );
    const { job, digest } = body.jobs[0]!;
    await send(user.visit.client, "POST /job", { ...job, id: `old-${digest}`, queue: user.queue });
    await user.open(lines, { "Name of this import": "old" });
    assert.match(await user.dryRun(), /^1 job would be[^]*Line 2: imported before/);
  },

  async "Submit after a lost answer repeats nothing, also when rows are run again"(user) {
    const { page, complaints } = user.visit;
    await user.open(["n", "1", "2"]);
    await user.submit();
    await user.open(["n", "1", "2", "3"]);
    await page.getByLabel(AGAIN).check();
    await page.route(/\/jobs\/batch$/, async (route) => {
      await route.fetch();
      await route.abort();
    }, { times: 1 });
    assert.match(await user.submit(), /interrupted/);
    complaints.splice(0);
    await user.button.click();
    await page.getByText("Lines 2–4: imported before").waitFor();
    assert.equal((await user.payloads()).length, 5);
  },
};

browserTest("importing files in the dashboard", async (test, browser) => {
  const { workspace, node: { url }, client } = await startDashboardNode();
  await using _ = workspace;
  const visit = { ...await openPage(browser, USUAL_LOOK), url, client };
  for (const [at, [name, run]] of Object.entries(CASES).entries()) {
    await test.step(name, async () => {
      await run(new Importer(visit, `rows-${at}`));
      assert.deepEqual(visit.complaints.splice(0), []);
    });
  }
});
