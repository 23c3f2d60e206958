/** What pages say of things that are paused, have ended, or have changed since. */
import assert from "node:assert/strict";
import { createWorker } from "../../../sdk/typescript/worker.ts";
import { picture } from "../../support/browser.ts";
import { faults, type Step } from "../../support/dashboard_look.ts";
import { send } from "../../support/dashboard_node.ts";
import { eventually, pause } from "../../support/eventually.ts";
import { IDLE_MS_MIN } from "../../../dashboard/timeline/idle.js";

export const TRUTH_CONFIG = {
  alerts: {
    channels: { ops: { type: "webhook", urlEnv: "ORRERY_NO_HOOK" } },
    rules: [{ on: ["job.failed"], match: { queue: ["alerting"] }, channels: ["ops"] }],
  },
};

/** Its child is held, and it fails at a signal. */
export const PARENT = `
export default { name: "parent", isolation: "inline", retry: { attempts: 1 }, async run(ctx) {
  await Promise.all([
    ctx.call("fail", null, { name: "held", retry: { attempts: 1, exhausted: "hold" } }),
    ctx.waitFor("give-up").then(() => { throw new Error("given up"); }),
  ]);
} };`;

const ONCE = { name: "fail", retry: { attempts: 1 } };

export const TRUTH_STEPS: Record<string, Step> = {
  async "an emptied group says where its jobs are"({ page, url, client }) {
    for (const id of ["lost-1", "lost-2"]) {
      await client.submit({ ...ONCE, id, queue: "groups" });
      await client.reach(id, "failed");
    }
    await page.goto(`${url}/#/failures?queue=groups`);
    await page.locator(".error-title").click();
    for (const [verb, kind] of [["Dismiss", "dismissed"], ["Restore", "failed"]]) {
      await page.getByRole("button", { name: `${verb} all…` }).click();
      await page.getByRole("button", { name: `${verb} them` }).click();
      const there = page.getByRole("link", { name: `Show 2 ${kind} jobs` });
      await there.waitFor();
      assert.doesNotMatch(await page.getByRole("main").innerText(), /No job is left/);
      await there.click();
      await page.getByRole("link", { name: "lost-1" }).waitFor();
    }
    for (const id of ["lost-1", "lost-2"]) {
      await send(client, `POST /job/${id}/complete`, { result: null });
    }
    await page.getByText("No job is left with this error").waitFor();
  },

  async "a paused schedule has no next runs"({ page, url, client }) {
    await send(client, "PUT /schedule/weekly", { every: "7d", job: { name: "echo" } });
    await page.goto(`${url}/#/schedules/weekly`);
    await page.locator(".fires time").first().waitFor();
    await send(client, "POST /schedule/weekly/pause", {});
    await page.locator(".page-head .badge.paused").waitFor();
    assert.doesNotMatch(await page.getByRole("main").innerText(), /\bin \d+ [dhms]\b/);
    await page.getByRole("button", { name: "Resume" }).click();
    await page.locator(".fires time").first().waitFor();
  },

  async "an ended schedule can't be paused"({ page, url, client }) {
    await send(client, "PUT /schedule/once", {
      rrule: "FREQ=SECONDLY;COUNT=1",
      startAt: new Date(Date.now() + 2_000).toISOString(),
      job: { name: "echo" },
    });
    await page.goto(`${url}/#/schedules/once`);
    await page.locator(".page-head .badge.ended").waitFor();
    assert.equal(await page.getByRole("button", { name: "Pause…" }).count(), 0);
  },

  async "a resolved incident can't be silenced"({ page, url, client }) {
    await client.submit({ ...ONCE, queue: "alerting" });
    await page.goto(`${url}/#/alerts?status=firing`);
    await page.getByRole("button", { name: /^Silence / }).first().waitFor();
    const { body } = await client.get<{ alerts: { id: string }[] }>("/alerts?status=firing");
    await send(client, `POST /alerts/${encodeURIComponent(body.alerts[0]!.id)}/close`, {});
    await page.goto(`${url}/#/alerts?status=resolved`);
    await page.getByRole("region", { name: "Resolved" }).waitFor();
    assert.equal(await page.getByRole("button", { name: /^Silence / }).count(), 0);
  },

  async "a flow shows a paused tenant's job as pending"({ page, complaints, url, client }) {
    await send(client, "POST /tenants/pause", { name: "acme" });
    const jobs = [{ key: "late", job: { name: "echo", concurrencyKey: "acme" } }];
    await send(client, "POST /flow", { id: "paused", jobs });
    await page.goto(`${url}/#/flows/paused`);
    await page.locator("tbody .badge").getByText("pending").waitFor();
    await page.getByText('tenant "acme" is paused').waitFor();
    assert.equal(await page.locator("main .card .running").count(), 0);
    assert.deepEqual(await faults(page, complaints, { name: "flow" }), []);
    await send(client, "POST /tenants/resume", { name: "acme" });
    await page.locator("tbody .badge.completed").waitFor();
  },

  async "a flow that has ended shows what became of a failed job"({ page, url, client }) {
    const jobs = [{ key: "weak", job: ONCE }, {
      key: "next",
      job: { name: "echo" },
      dependsOn: [{ key: "weak", onFailure: "ignore" }],
    }];
    await send(client, "POST /flow", { id: "ended", jobs });
    await page.goto(`${url}/#/flows/ended`);
    await page.locator(".page-head .badge.completed").waitFor();
    await page.locator("tbody .badge.failed").waitFor();
    await send(client, "POST /job/ended%2Fweak/complete", { result: null });
    await page.getByText("The flow still counts it as failed").waitFor();
    await picture(page, "flow-retried");
    assert.equal(await page.locator("main :is(.badge, svg a).failed").count(), 0);
    assert.doesNotMatch(await page.locator(".facts").innerText(), /Failed/);
  },

  async "a fallback counts as a handler's worker"({ page, url, client }) {
    const worker = createWorker({ url, handlers: [], queues: ["any"], fallback: () => "done" });
    await worker.start();
    try {
      await client.complete([await client.submit({ name: "whatever", queue: "any" })]);
      await page.goto(`${url}/#/handlers/whatever`);
      await page.getByText("The fallback of a worker runs its jobs in the queue any.").waitFor();
      await page.goto(`${url}/#/handlers`);
      await page.getByRole("row", { name: /whatever/ }).getByText("by a fallback in any").waitFor();
    } finally {
      await worker.stop();
    }
  },

  async "the job of a stopped worker waits for a worker"({ page, url, client }) {
    const worker = createWorker({ url, handlers: [{ name: "thumbnail", run: () => "done" }] });
    await worker.start();
    await worker.stop();
    await client.submit({ id: "orphan", name: "thumbnail" });
    await page.goto(`${url}/#/jobs/orphan`);
    await page.locator(".note").getByText(/no node or connected worker has the handler "thumbnail"/)
      .waitFor();
  },

  async "a queue that is resumed while all are paused stays paused"({ page, url, client }) {
    await send(client, "POST /queues/pause", {});
    for (const [list, name] of [["queues", "Resume mail"], ["pauses", "Resume queue mail"]]) {
      await client.queue("mail", { paused: true });
      await page.goto(`${url}/#/${list}`);
      await page.evaluate("document.querySelector('.toasts')?.replaceChildren()");
      await page.getByRole("button", { name: name!, exact: true }).click();
      assert.equal(
        await page.locator(".toast").innerText(),
        "mail stays paused until all queues are resumed",
      );
    }
    await send(client, "POST /queues/resume", {});
  },

  async "a parent that has given up waits for its children, not for a slot"({ page, url, client }) {
    await client.submit({ id: "parent", name: "parent" });
    await eventually(async () => {
      const { body } = await client.get<{ failures: { held: boolean }[] }>("/failures");
      return body.failures.some(({ held }) => held) || undefined;
    }, { what: "the child to be held" });
    await send(client, "POST /job/parent/signal/give-up", null);
    const held = await eventually(async () => {
      const { waiting } = await client.job("parent");
      return waiting?.reason === "held-child"
        ? (waiting as { blockedBy?: string }).blockedBy
        : undefined;
    }, { what: "the parent to give up" });
    // Shorter waits have no row.
    await pause(IDLE_MS_MIN);
    const waits = page.locator(".timeline .entry").filter({ hasText: /^\s*(Wait|Gap)/ });
    await page.goto(`${url}/#/jobs/parent`);
    await waits.last().waitFor();
    assert.match(await waits.last().innerText(), /for its children/);
    await client.cancel(held);
    await client.reach("parent", "failed");
    await page.reload();
    await waits.last().waitFor();
    assert.match(await waits.last().innerText(), /for its children/);
  },
};
