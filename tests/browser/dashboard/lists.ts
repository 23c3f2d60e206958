/** A collected job while its list is open. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { picture, setLook } from "../../support/browser.ts";
import { faults, LOOKS, USUAL_LOOK, type Visit } from "../../support/dashboard_look.ts";

export const DIGEST = `export default { name: "digest", isolation: "inline",
  collect: { wait: "1h", size: 100 }, run: (_ctx, events) => events };`;

export async function followsList({ page, complaints, url, client }: Visit): Promise<void> {
  const add = (n: number) =>
    client.submit({ name: "digest", payload: { n }, collect: { key: "user-7" } });
  const sees = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const check = async (name: string) => {
    for (const look of [...LOOKS, USUAL_LOOK]) {
      await setLook(page, look);
      await picture(page, `${name}-${look.theme}-${look.width}`);
      assert.deepEqual(await faults(page, complaints, { name }), []);
    }
  };
  const { id } = await add(1);
  await page.goto(`${url}/#/jobs?name=digest`);
  await sees(/^Collecting 1 of 100 items for "user-7", due in/);
  await sees(/^Live$/);
  await add(2);
  await sees(/^Collecting 2 of 100 items/);
  await check("open-lists");

  await page.getByRole("link", { name: "digest", exact: true }).click();
  await sees(/^Collecting: 2 of 100 items for "user-7". The job is due in/);
  await add(3);
  await sees(/^Collecting: 3 of 100 items/);
  await sees('"n": 3');
  await check("open-list");

  // An item that arrives while the dialog is open is kept.
  await press("Change…");
  await sees("The payload can't be edited while its list is open");
  await picture(page, "open-list-change");
  await add(4);
  await page.getByLabel("Due", { exact: true }).fill(`${new Date().getFullYear() + 2}-06-01T12:00`);
  await press("Change");
  await sees(/^Changed$/);

  await sees(/^Collecting: 4 of 100 items/);
  await add(5);
  await sees(/^Collecting: 5 of 100 items/);
  await press("Cancel…");
  await sees("Its list of 5 items doesn't move to another job.");
  await page.keyboard.press("Escape");

  await page.goto(`${url}/#/import`);
  await page.getByLabel("Handler", { exact: true }).fill("digest");
  await page.getByLabel("Name of this import", { exact: true }).fill("events");
  const buffer = Buffer.from("collect.key,n\nuser-7,6\nuser-7,7\n");
  await page.getByLabel("File of jobs", { exact: true })
    .setInputFiles({ name: "events.csv", mimeType: "text/csv", buffer });
  await press("Submit 2 jobs");
  await sees("2 jobs submitted");
  await page.getByLabel("Name of this import", { exact: true }).fill("later");
  await sees("2 rows there already");

  const items = [1, 2, 3, 4, 5].map((n) => ({ n }));
  await page.goto(`${url}/#/jobs/${encodeURIComponent(id)}`);
  await sees(/^Collecting: 5 of 100 items/);
  // Other options close the list.
  await press("Change…");
  await page.getByLabel("Priority", { exact: true }).fill("7");
  await press("Change");
  await page.getByText(/^Collecting: /).waitFor({ state: "detached" });

  await page.getByRole("link", { name: "Duplicate" }).click();
  await sees("The copy runs with this whole list");
  await press("Submit the job");
  await sees(/^Submitted$/);
  const [copy, imported, original] = await client.list("name=digest");
  assert.deepEqual((await client.finish(copy!.id)).result, items);
  assert.deepEqual([original?.id, original?.state, original?.payload], [id, "scheduled", items]);
  // The import's tag gives its items a list of their own.
  assert.deepEqual(imported?.payload, [{ n: 6 }, { n: 7 }]);
}
