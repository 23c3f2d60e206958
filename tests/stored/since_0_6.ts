/**
 * What the stores of 0.6.0 and later have besides: reruns, statuses, large values, a signal with a key, inherited keys and
 * retry rules, a job with both an id and a unique key, and the cluster's name.
 * @module
 */
import assert from "node:assert/strict";
import { ask } from "../scenarios/mixed_traffic.ts";
import type { Client } from "../support/client.ts";
import { waitsFor, workOf } from "./since_0_4.ts";
import type { Addition, Opened } from "./world.ts";

const HANDLERS = `
const note = (id, text) => Deno.writeTextFileSync("ledger", id + " " + text + "\\n", { append: true });
const step = (ctx, name) => ctx.step(name, () => note(ctx.jobId, name));
const handlers = {
  async taxing(ctx) {
    await step(ctx, "charge");
    await step(ctx, "tax");
    ctx.status({ stage: "taxed" });
    await ctx.waitFor("go");
    await step(ctx, "ship");
  },
  async bulky(ctx, text) {
    const twice = await ctx.step("double", () => (note(ctx.jobId, "double"), text + text));
    await ctx.waitFor("go");
    return twice + text;
  },
  async approving(ctx) {
    await ctx.waitFor("go");
    return [await ctx.waitFor("approved", { key: "eu" }), await ctx.call("tenant", null)];
  },
  tenant: (ctx) => ctx.concurrencyKey,
};
export default Object.entries(handlers).map(([name, run]) => ({ name, isolation: "inline", strict: true, run }));`;

export const CLUSTER_NAME = "shop-production";
const LARGE = "row ü ".repeat(50_000);
const UNIQUE = { key: "approval-7" };

const go = (client: Client, id: string) => ask(client, `POST /job/${id}/signal/go`, null);

async function fill(client: Client): Promise<void> {
  await ask(client, "PUT /queue/tenants", { perKey: { inherit: true } });
  const jobs = [
    { id: "taxed", name: "taxing" },
    { id: "retaxed", name: "taxing" },
    { id: "bulky", name: "bulky", payload: LARGE },
    { id: "bulky-done", name: "bulky", payload: LARGE },
    {
      id: "approving",
      name: "approving",
      queue: "tenants",
      concurrencyKey: "globex",
      unique: UNIQUE,
      retry: { attempts: 7, inherit: true },
    },
  ];
  for (const job of jobs) await waitsFor(client, (await client.submit(job)).id, "go");
  await ask(client, "POST /job/approving/signal/approved?key=eu", "by Ann");
  for (const id of ["taxed", "bulky-done"]) {
    await go(client, id);
    await client.reach(id, "completed");
  }
  await client.cancel("retaxed");
  await ask(client, "POST /job/retaxed/retry", { fromStep: "tax" });
  await waitsFor(client, "retaxed", "go");
}

async function assertGoesOn(opened: Opened): Promise<void> {
  const { client } = opened;
  const assertEnds = async (id: string, result: unknown, work: readonly string[]) => {
    const job = await client.reach(id, "completed");
    assert.deepEqual([job.result, await workOf(opened, id)], [result, work], id);
  };
  assert.equal((await client.post({ name: "echo", unique: UNIQUE })).status, 409);
  for (const id of ["retaxed", "bulky", "approving"]) await go(client, id);
  await assertEnds("retaxed", null, ["ship"]);
  assert.deepEqual((await ask(client, "GET /job/retaxed"))["status"], { stage: "taxed" });
  await assertEnds("bulky", LARGE.repeat(3), []);
  await assertEnds("approving", ["by Ann", "globex"], []);
  await ask(client, "POST /job/taxed/retry", { fromStep: "ship" });
  await assertEnds("taxed", null, ["ship"]);
}

export const SINCE_0_6: Addition = {
  since: "0.6.0",
  files: { "handlers/reruns.ts": HANDLERS },
  config: { cluster: { name: CLUSTER_NAME } },
  read: [
    ...["taxed", "retaxed", "bulky", "bulky-done", "approving"]
      .flatMap((id) => [`/job/${id}`, `/job/${id}/timeline`]),
    ...["/job/bulky/steps", "/queue/tenants"],
  ],
  fill,
  finish: () => Promise.resolve(undefined),
  assertGoesOn,
};
