/**
 * What the stores of 0.10.0 and later have besides: each kind of waiting workflow whose handler wasn't strict, signals
 * for a unique key, deadlines that cancel, a fan-out with skipped items, a queue's weight, a handler that requires a
 * list's key, and a key that only observes.
 * @module
 */
import assert from "node:assert/strict";
import { ask } from "../scenarios/mixed_traffic.ts";
import { RECORDED_KINDS } from "../upgrades/left/kinds.ts";
import { LeftJobs } from "../upgrades/left/left_jobs.ts";
import { type Client, untilAvailable } from "../support/client.ts";
import { waitsFor, workOf } from "./since_0_4.ts";
import type { Addition, Opened } from "./world.ts";

const LONG = "3650d";

const HANDLERS = `import { existsSync } from "node:fs";
const handlers = {
  async basket(ctx) {
    const item = await ctx.waitFor("add");
    await ctx.waitFor("pay");
    await ctx.step("pack", () => Deno.writeTextFileSync("ledger", "basket " + item + "\\n", { append: true }));
  },
  async weighing(ctx) {
    const options = { name: "weigh", concurrency: 1, maxFailures: 1 };
    const { failed } = await ctx.callEach("weighing-one", [1, 2, 3], options);
    if (failed > 0) throw Object.assign(new Error("not weighed"), { retryable: false, stack: "" });
  },
  "weighing-one"(ctx, item) {
    if (item === 2 && !existsSync("gates/scales")) {
      throw Object.assign(new Error("no scales"), { retryable: false, stack: "" });
    }
    Deno.writeTextFileSync("ledger", "weighed " + item + "\\n", { append: true });
  },
};
export default [
  ...Object.entries(handlers).map(([name, run]) => ({ name, isolation: "inline", run })),
  { name: "summary", isolation: "inline", collect: { wait: "1h", requireKey: true }, run() {} },
];`;

async function addToBasket(client: Client, body: string): Promise<string> {
  const signal = { name: "add", body };
  const job = await ask(client, "POST /job", { name: "basket", unique: { key: "ann" }, signal });
  return String(job["id"]);
}

async function fill(client: Client): Promise<void> {
  await new LeftJobs(client, { kinds: RECORDED_KINDS }).leave();
  await waitsFor(client, await addToBasket(client, "tea"), "pay");
  await addToBasket(client, "jam");
  await client.submit({ id: "in-time", name: "echo", delay: "3000d", sla: { cancelAfter: LONG } });
  await client.submit({ id: "too-late", name: "absent", sla: { cancelAfter: "50ms" } });
  await client.finish("too-late");
  await client.submit({ id: "weighing", name: "weighing" });
  await client.reach("weighing", "failed");
  await ask(client, "PUT /queue/heavy", { weight: 3 });
  await ask(client, "PUT /alerts/rules/late", { on: ["sla.cancel"], channels: ["pager"] });
}

/** The signal that the first job never read goes to its successor. */
async function assertSignalsGoOn(opened: Opened): Promise<void> {
  const { client } = opened;
  const [first] = await client.list("name=basket");
  await ask(client, `POST /job/${first!.id}/signal/pay`, null);
  await client.reach(first!.id, "completed");
  const next = await addToBasket(client, "milk");
  await ask(client, `POST /job/${encodeURIComponent(next)}/signal/pay`, null);
  await client.reach(next, "completed");
  assert.deepEqual(await workOf(opened, "basket"), ["tea", "jam"]);
}

async function assertSkippedItemsRun(opened: Opened): Promise<void> {
  await opened.workspace.open("scales");
  await ask(opened.client, "POST /job/weighing/retry", { fromStep: "weigh", onlyFailed: true });
  await opened.client.reach("weighing", "completed");
  assert.deepEqual(await workOf(opened, "weighed"), ["2", "3"]);
}

async function assertGoesOn(opened: Opened): Promise<void> {
  const { client, workspace } = opened;
  await new LeftJobs(client, { kinds: RECORDED_KINDS }).assertGoOn(workspace);
  await assertSignalsGoOn(opened);
  await assertSkippedItemsRun(opened);
  // This ends its incident, which may be that of the last alert.
  await ask(client, "POST /jobs/purge", { ids: ["too-late"] });
  await ask(client, "POST /job/in-time/run");
  await client.reach("in-time", "completed");
  assert.equal((await untilAvailable(() => client.post({ name: "summary" }))).status, 400);
  assert.match(JSON.stringify(await ask(client, "GET /keys")), /"scopes":\["observe"\]/);
}

export const SINCE_0_10: Addition = {
  since: "0.10.0",
  files: {
    "handlers/shop.ts": HANDLERS,
    "handlers/left.js": Deno.readTextFileSync(
      new URL("../upgrades/left/handlers.js", import.meta.url),
    ),
  },
  read: [
    ...[
      ...Object.keys(RECORDED_KINDS).map((kind) => `left.${kind}`),
      "in-time",
      "too-late",
      "weighing",
    ]
      .flatMap((id) => [`/job/${id}`, `/job/${id}/timeline`]),
    ...["/jobs?name=basket", "/queue/heavy"],
  ],
  fill,
  finish: () => Promise.resolve(undefined),
  withKey: async (client) =>
    void await ask(client, "POST /key", { name: "support", scopes: ["observe"] }),
  assertGoesOn,
};
