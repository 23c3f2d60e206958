/**
 * What the stores of 0.5.0 and later have besides: held jobs, an accepted change, patches, keys, a step's cursor, the
 * undo of a call, a checkpoint's note and submissions, pauses of handlers and tenants, a burst, and metadata.
 * @module
 */
import assert from "node:assert/strict";
import { ask } from "../scenarios/mixed_traffic.ts";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { finishHeld, isHeld, untilEndedOrHeld } from "../upgrades/left/held.ts";
import { RETRY_LATE, waitsFor, workOf } from "./since_0_4.ts";
import type { Addition, Opened } from "./world.ts";

/** A job of `deploy` switches the others to their new code. A node on a restored store has the old code again. */
const HANDLERS = `import { existsSync } from "node:fs";
const note = (id, text) => Deno.writeTextFileSync("ledger", id + " " + text + "\\n", { append: true });
const step = (ctx, name) => ctx.step(name, () => note(ctx.jobId, name));
let isDeployed = false;
const strict = {
  deploy() {
    isDeployed = true;
    // The stack of a stored mismatch would name a folder of this machine.
    Error.stackTraceLimit = 0;
  },
  async shortened(ctx) {
    if (!isDeployed) await step(ctx, "charge");
    await ctx.waitFor("approved");
    await ctx.waitFor("go");
    await step(ctx, "ship");
  },
  async patching(ctx) {
    const isPatched = isDeployed && ctx.patched("fraud-check");
    if (isPatched) await step(ctx, "check");
    await step(ctx, "charge");
    await ctx.waitFor("go");
    return isPatched;
  },
  exporting: (ctx) => ctx.step("rows", async () => {
    const { cursor, saveCursor, idempotencyKey } = ctx.currentStep();
    await ctx.step("open", () => note(ctx.jobId, "open"), { key: "eu" });
    if (cursor !== null) return { row: cursor.row, hasSameKey: cursor.idempotencyKey === idempotencyKey };
    await saveCursor({ row: 40, idempotencyKey });
    throw new Error("the export broke off");
  }, { key: "eu", retry: ${JSON.stringify(RETRY_LATE)} }),
  async renting(ctx) {
    await ctx.call("echo", { of: ctx.jobId, text: "returned" }, { key: 7, undo: "noting" });
    await ctx.waitFor("go");
  },
  noting: (_ctx, { of, text }) => note(of, text),
  resting() {},
};
export default [
  ...Object.entries(strict).map(([name, run]) => ({ name, isolation: "inline", strict: true, run })),
  {
    name: "announcing",
    isolation: "inline",
    async run(ctx) {
      if (existsSync("gates/announce-again") || ctx.lastCheckpoint === null) {
        await ctx.submit("noting", { of: ctx.jobId, text: "announced" });
        await ctx.checkpoint("submitted");
      }
      await ctx.waitFor("go");
    },
  },
];`;

/** Jobs of `shortened`, which the deploy holds. */
const HELD = ["held-back", "held-on", "accepted"];
const METADATA = { tenant: "acme", "request-id": "r-ü7" };
/** Each pause, and the job that waits for its end. */
const PAUSES = [
  ["handlers", { name: "resting" }, { id: "of-paused-handler", name: "resting" }],
  [
    "tenants",
    { name: "acme", namespace: "reports" },
    { id: "of-paused-tenant", name: "echo", queue: "reports", concurrencyKey: "acme" },
  ],
] as const;

async function deploy(client: Client): Promise<void> {
  await client.complete([await client.submit({ name: "deploy" })]);
}

/** Waits until the job is held, and puts its next try off. */
async function hold(client: Client, id: string): Promise<void> {
  await ask(client, `POST /job/${id}/signal/approved`, null);
  await eventually(async () => {
    if ((await ask(client, `GET /job/${id}`))["heldSince"] === null) return undefined;
    const request = { method: "PATCH", json: { delay: RETRY_LATE.base } };
    return (await client.send(`/job/${id}`, request)).status === 200 || undefined;
  }, { what: `the hold of ${id}` });
}

async function fill(client: Client): Promise<void> {
  const leave = async (id: string, name: string, wait = "go") => {
    await client.submit({ id, name });
    await waitsFor(client, id, wait);
  };
  for (const id of HELD) await leave(id, "shortened", "approved");
  await leave("unpatched", "patching");
  await deploy(client);
  await leave("patched", "patching");
  for (const id of HELD) await hold(client, id);
  await ask(client, "POST /job/accepted/retry", { acceptChange: true });
  await waitsFor(client, "accepted", "go");
  await leave("exporting", "exporting", "rows");
  for (const name of ["renting", "announcing"]) await leave(name, name);
  for (const [kind, pause, job] of PAUSES) {
    await ask(client, `POST /${kind}/pause`, pause);
    await client.submit({ ...job, metadata: METADATA });
  }
  await ask(client, "PUT /queue/even", { rate: { limit: 10, per: "second", burst: 2 } });
}

async function assertGoesOn(opened: Opened): Promise<void> {
  const { client } = opened;
  const assertEnds = async (id: string, result: unknown, work: readonly string[]) => {
    const job = await client.reach(id, "completed");
    assert.deepEqual([job.result, job.attempt, await workOf(opened, id)], [result, 1, work], id);
  };
  const go = (id: string) => ask(client, `POST /job/${id}/signal/go`, null);

  await ask(client, "POST /job/held-back/retry");
  await go("held-back");
  await assertEnds("held-back", null, ["ship"]);

  await deploy(client);
  await ask(client, "POST /job/held-on/retry", { acceptChange: true });
  for (const id of ["held-on", "accepted", "patched", "unpatched", "announcing"]) await go(id);
  await assertEnds("held-on", null, ["ship"]);
  await assertEnds("accepted", null, ["ship"]);
  await assertEnds("patched", true, []);
  await assertEnds("unpatched", false, []);

  // Its wait has no key, and comes after it has read its checkpoint.
  assert.ok(isHeld(await untilEndedOrHeld(client, "announcing")));
  await opened.workspace.open("announce-again");
  assert.equal((await finishHeld(client, "announcing")).state, "completed");

  await ask(client, "POST /job/exporting/run");
  await assertEnds("exporting", { row: 40, hasSameKey: true }, []);

  await client.cancel("renting");
  for (const [id, text] of Object.entries({ renting: "returned", announcing: "announced" })) {
    await eventually(async () => `${await workOf(opened, id)}` === text || undefined, {
      what: `${id} to have ${text}`,
    });
  }

  for (const [kind, pause, { id }] of PAUSES) {
    assert.deepEqual((await client.job(id)).attempts, [], id);
    await ask(client, `POST /${kind}/resume`, pause);
    await client.reach(id, "completed");
    assert.deepEqual((await ask(client, `GET /job/${id}`))["metadata"], METADATA);
  }
}

export const SINCE_0_5: Addition = {
  since: "0.5.0",
  files: { "handlers/deploys.ts": HANDLERS },
  read: [
    ...[...HELD, "patched", "unpatched", "exporting", "renting", "announcing"]
      .flatMap((id) => [`/job/${id}`, `/job/${id}/timeline`]),
    ...PAUSES.map(([, , { id }]) => `/job/${id}`),
    "/queue/even",
  ],
  fill,
  finish: () => Promise.resolve(undefined),
  assertGoesOn,
};
