/**
 * What the stores of 0.4.0 and later have besides: undos in every state, stored errors of steps, a step between its
 * tries, a final checkpoint, a job that has continued as new, a schedule that is declared as paused, and suspects.
 * @module
 */
import assert from "node:assert/strict";
import { ask } from "../scenarios/mixed_traffic.ts";
import { type Client, type JobView, untilAvailable } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { finishHeld, isHeld, untilEndedOrHeld } from "../upgrades/left/held.ts";
import { assertSuspectsGoOn, makeSuspects, SUSPECT_PATHS } from "./suspects.ts";
import type { Addition, Opened } from "./world.ts";

const LONG = "3650d";
export const RETRY_LATE = { attempts: 2, backoff: "fixed", base: LONG, max: LONG, jitter: 0 };

/** All that they really do goes to the ledger. What fails in them works once the gate `mended` is open. */
const HANDLERS = `import { existsSync } from "node:fs";
const note = (line) => Deno.writeTextFileSync("ledger", line + "\\n", { append: true });
const step = (ctx, name, result, options) =>
  ctx.step(name, () => (note(ctx.jobId + " " + name), result), options);
class Declined extends RangeError {
  name = "Declined";
  stack = "";
  response = { status: 402 };
  cents = 250;
}
const failUntilMended = (fields) => {
  if (!existsSync("gates/mended")) throw Object.assign(new Declined("no funds"), fields);
};
const pay = (ctx, options) => ctx.step("pay", () => {
  note(ctx.jobId + " pay");
  failUntilMended();
  return "paid";
}, options);
const handlers = {
  async journey(ctx, { heldUndo, failingUndo, fails }) {
    await step(ctx, "quote", null);
    for (const part of ["flight", "hotel", "car"]) {
      const undo = { name: "unbook", queue: part === heldUndo ? "undos" : "default" };
      await step(ctx, part, { of: ctx.jobId, part, fails: part === failingUndo }, { undo });
    }
    if (fails) failUntilMended({ retryable: false });
    else await ctx.waitFor("go");
  },
  unbook(ctx, { of, part, fails }) {
    if (fails) failUntilMended({ retryable: false });
    note(of + " undo " + part);
  },
  async caught(ctx) {
    const error = await pay(ctx).catch((error) => error);
    await step(ctx, "remind", null);
    await ctx.waitFor("go");
    const { name, message, response, cents } = error;
    return { name, message, status: response?.status, cents };
  },
  async rethrown(ctx) {
    try {
      return await pay(ctx);
    } finally {
      await step(ctx, "audit", null);
    }
  },
  patient: (ctx) => pay(ctx, { retry: ${JSON.stringify(RETRY_LATE)} }),
  async pages(ctx) {
    for (let page = existsSync("gates/from-start") ? 0 : ctx.lastCheckpoint ?? 0; page < 5; page++) {
      await ctx.step("send", () => note("pages " + page));
      await ctx.checkpoint(page + 1);
      if (page === 2 || page === 3) await ctx.waitFor("after-" + page);
    }
  },
  async tally(ctx, before) {
    await step(ctx, "open " + before.length, null);
    if (before.length === 1) await ctx.waitFor("go");
    const amount = await ctx.waitFor("amount");
    const all = [...before, await step(ctx, "book", amount)];
    return all.length < 4 ? ctx.continueAsNew(all) : all;
  },
};
export default [
  ...Object.entries(handlers).map(([name, run]) => ({ name, isolation: "inline", run })),
  { name: "dormant", isolation: "inline", schedule: { every: "1s", paused: true }, run() {} },
];`;

/** The payloads of the jobs with undos, by id. */
const JOURNEYS = {
  booked: {},
  undoing: { heldUndo: "hotel" },
  undone: { fails: true },
  "undo-failed": { fails: true, failingUndo: "hotel" },
} as const;
const PARTS = ["flight", "hotel", "car"];

/** Returns the status: 202, or 200 for a repetition. */
async function sendAmount(client: Client, amount: number): Promise<number> {
  const request = { json: amount, headers: { "idempotency-key": `amount-${amount}` } };
  return (await untilAvailable(() => client.send("/job/tally/signal/amount", request))).status;
}

export function waitsFor(client: Client, id: string, name: string): Promise<JobView> {
  return client.until(id, (job) => {
    const { waitingFor } = job as { waitingFor?: { name: string }[] | null };
    return job.state === "scheduled" && waitingFor?.[0]?.name.includes(name) === true;
  }, { what: `waits for ${name}` });
}

/** Waits until the job that undoes this step is in `state`. */
function undoOf(
  client: Client,
  { of, part, state }: Readonly<Record<"of" | "part" | "state", string>>,
): Promise<JobView> {
  return eventually(
    async () =>
      (await client.list(`name=unbook&state=${state}`)).find(({ payload }) => {
        const undone = payload as { of: string; part: string };
        return undone.of === of && undone.part === part;
      }),
    { what: `the undo of ${part} of ${of} to be ${state}` },
  );
}

async function fill(client: Client): Promise<void> {
  await ask(client, "PUT /queue/undos", { paused: true });
  for (const [id, payload] of Object.entries(JOURNEYS)) {
    await client.submit({ id, name: "journey", payload });
  }
  for (const name of ["caught", "patient", "pages"]) await client.submit({ id: name, name });
  await client.submit({ id: "rethrown", name: "rethrown", retry: RETRY_LATE });
  await client.submit({ id: "tally", name: "tally", payload: [], delay: LONG });
  for (const amount of [10, 20, 30]) await sendAmount(client, amount);
  await ask(client, "POST /job/tally/run");
  for (const id of ["booked", "undoing", "caught", "tally"]) await waitsFor(client, id, "go");
  await waitsFor(client, "patient", "pay");
  await waitsFor(client, "pages", "after-2");
  await client.reach("rethrown", "retrying");
  await client.cancel("undoing");
  await undoOf(client, { of: "undoing", part: "hotel", state: "pending" });
  for (const  of of["undone", "undo-failed"]) {
    await undoOf(client, { of, part: "flight", state: "completed" });
  }
  await makeSuspects(client);
}

/** What a job and its undos have done since the store was restored. */
export async function workOf({ workspace }: Opened, id: string): Promise<string[]> {
  const lines = (await workspace.ledger()).filter((line) => line.startsWith(`${id} `));
  return lines.map((line) => line.slice(id.length + 1));
}

async function assertUndosGoOn(opened: Opened): Promise<void> {
  const { client } = opened;
  const retry = async (id: string) =>
    (await untilAvailable(() => client.send(`/job/${encodeURIComponent(id)}/retry`))).status;

  await client.cancel("booked");
  await undoOf(client, { of: "booked", part: "flight", state: "completed" });
  assert.deepEqual(await workOf(opened, "booked"), ["undo car", "undo hotel", "undo flight"]);

  assert.equal(await retry("undoing"), 409);
  await ask(client, "PUT /queue/undos", { paused: false });
  await undoOf(client, { of: "undoing", part: "flight", state: "completed" });
  assert.deepEqual(await workOf(opened, "undoing"), ["undo hotel", "undo flight"]);

  assert.equal(await retry("undone"), 200);
  await client.reach("undone", "completed");
  assert.deepEqual(await workOf(opened, "undone"), PARTS);

  assert.equal(await retry("undo-failed"), 409);
  const failed = await undoOf(client, { of: "undo-failed", part: "hotel", state: "failed" });
  assert.equal(await retry(failed.id), 200);
  await eventually(async () => await retry("undo-failed") === 200 || undefined, {
    what: "the job to learn that its undo has completed",
  });
  await client.reach("undo-failed", "completed");
  assert.deepEqual(await workOf(opened, "undo-failed"), ["undo hotel", ...PARTS]);
}

async function assertFailedStepsGoOn(opened: Opened): Promise<void> {
  const { client } = opened;
  await ask(client, "POST /job/caught/signal/go", null);
  assert.deepEqual(
    (await client.finish("caught")).result,
    { name: "Declined", message: "no funds", status: 402, cents: 250 },
  );
  assert.deepEqual(await workOf(opened, "caught"), []);
  for (const [id, attempt] of Object.entries({ rethrown: 2, patient: 1 })) {
    await ask(client, `POST /job/${id}/run`);
    const job = await client.finish(id);
    assert.deepEqual([job.result, job.attempt], ["paid", attempt], id);
    assert.deepEqual(await workOf(opened, id), ["pay"], id);
  }
}

/** Its steps have one name and no keys, and come after it has read its checkpoint, which is final. */
async function assertPagesGoOn(opened: Opened): Promise<void> {
  const { client, workspace } = opened;
  for (const page of [2, 3]) await ask(client, `POST /job/pages/signal/after-${page}`, null);
  assert.ok(isHeld(await untilEndedOrHeld(client, "pages")));
  await workspace.open("from-start");
  assert.equal((await finishHeld(client, "pages")).state, "completed");
  assert.deepEqual(await workOf(opened, "pages"), ["3", "4"]);
}

/** It is in its second run, with the unread signals and the signals' keys of the first. */
async function assertContinues(opened: Opened): Promise<void> {
  const { client } = opened;
  assert.deepEqual([await sendAmount(client, 10), await sendAmount(client, 40)], [200, 202]);
  await ask(client, "POST /job/tally/signal/go", null);
  assert.deepEqual((await client.finish("tally")).result, [10, 20, 30, 40]);
  assert.deepEqual(await workOf(opened, "tally"), ["book", "open 2", "book", "open 3", "book"]);
}

async function assertGoesOn(opened: Opened): Promise<void> {
  await opened.workspace.open("mended");
  await assertUndosGoOn(opened);
  await assertFailedStepsGoOn(opened);
  await assertPagesGoOn(opened);
  await assertContinues(opened);
  await assertSuspectsGoOn(opened.client);
  const { state, fired } = await ask(opened.client, "GET /schedule/dormant");
  assert.deepEqual([state, fired], ["paused", 0]);
}

export const SINCE_0_4: Addition = {
  since: "0.4.0",
  files: { "handlers/sagas.ts": HANDLERS },
  read: [
    ...[...Object.keys(JOURNEYS), "caught", "rethrown", "patient", "pages", "tally"]
      .flatMap((id) => [`/job/${id}`, `/job/${id}/timeline`]),
    ...["/job/caught/steps", "/job/tally/steps", "/schedule/dormant", ...SUSPECT_PATHS],
  ],
  fill,
  finish: () => Promise.resolve(undefined),
  assertGoesOn,
};
