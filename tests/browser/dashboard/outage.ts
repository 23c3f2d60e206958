/** Two tenants' jobs fail on a sound worker, and the pages say whose they are. */
import assert from "node:assert/strict";
import type { Route } from "../deps.ts";
import { picture } from "../../support/browser.ts";
import { faults, type Step } from "../../support/dashboard_look.ts";
import type { Answer } from "../../support/protocol_node.ts";

/** Time for the page to draw an answer, if it were to. */
const DRAW_MS = 200;

export const OUTAGE_STEPS: Record<string, Step> = {
  async "failures name their tenants, and not the worker"({ page, complaints, url, client }) {
    const keys = [...Array(6).fill("globex"), "initech", "initech", "hooli", "hooli"];
    const job = { name: "deliver", queue: "hooks", retry: { attempts: 1 } };
    await client.bulk(keys.map((key, at) => ({ ...job, id: `${key}-${at}`, concurrencyKey: key })));
    const worker = { id: "lone", leaseMs: 300_000, handlers: [{ name: "deliver" }] };
    const work = async (body: object) =>
      (await client.send<Answer>("/work", { json: { worker, ...body } })).body;
    const failed = { kind: "failed", error: { name: "HttpError", message: "status 503" } };
    for (let number = 1, free = keys.length; free > 0; number++) {
      const { attempts } = await work({ poll: { number, free, waitMs: 1_000 } });
      const reports = attempts.map(({ token, jobId }) => ({
        token,
        ...jobId.startsWith("hooli") ? { kind: "completed" } : failed,
      }));
      if (reports.length > 0) await work({ reports });
      free -= attempts.length;
    }
    const sees = async (name: string, text: string) => {
      await page.getByText(text).first().waitFor();
      await picture(page, `outage-${name}`);
      assert.deepEqual(await faults(page, complaints, { name }), []);
      return await page.getByRole("main").innerText();
    };
    await page.goto(`${url}/#/workers`);
    assert.doesNotMatch(await sees("workers", "8 of 10"), /failing/);
    await page.goto(`${url}/#/queues`);
    await sees("queues", "initech");
    const row = page.getByRole("row").filter({ hasText: "globex" });
    assert.equal(await row.locator('[data-label="Failed"]').innerText(), "6");
    await page.goto(`${url}/#/failures?queue=hooks`);
    assert.doesNotMatch(await sees("inbox", "tenants globex, initech"), /on worker/);
    await page.getByRole("link", { name: /HttpError/ }).click();
    await sees("group", "globex (6), initech (2)");
    await page.getByRole("link", { name: "initech", exact: true }).click();
    await page.getByText(/^2 jobs/).waitFor();
  },

  async "a click counts although the page is read again while the button is down"({ page, url }) {
    const holds = [
      [() => page.mouse.down(), () => page.mouse.up()],
      [() => page.keyboard.down(" "), () => page.keyboard.up(" ")],
    ] as const;
    const cases = [
      ["queues", /^Limits of hooks/, holds[0]],
      ["queues", /^Limits of hooks/, holds[1]],
      ["workers", /^Pause worker/, holds[0]],
    ] as const;
    for (const [name, label, [down, up]] of cases) {
      await page.goto(`${url}/#/${name}`);
      const button = page.getByRole("button", { name: label }).first();
      await button.waitFor();
      const read = Promise.withResolvers<Route>();
      await page.route(`${url}/${name}`, read.resolve, { times: 1 });
      const held = await read.promise;
      await page.waitForTimeout(DRAW_MS);
      await button.hover();
      await button.focus();
      await down();
      await held.continue();
      await (await held.request().response())?.finished();
      await page.waitForTimeout(DRAW_MS);
      await up();
      await page.getByRole("dialog").waitFor();
      await page.keyboard.press("Escape");
    }
  },
};
