/**
 * What the stores of 0.7.0 and later have besides: pauses with an end, a cooldown, upfront flows, amended jobs, a rerun
 * that compares submitted jobs, and a schedule with the overlap `skip-unstarted`.
 * @module
 */
import assert from "node:assert/strict";
import { ask, reach } from "../scenarios/mixed_traffic.ts";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { workOf } from "./since_0_4.ts";
import type { Addition, Opened } from "./world.ts";

const HANDLERS = `import { existsSync } from "node:fs";
const note = (id, text) => Deno.writeTextFileSync("ledger", id + " " + text + "\\n", { append: true });
const handlers = {
  dozing() {},
  async refused(ctx) {
    if (ctx.lastCheckpoint !== null) return;
    await ctx.checkpoint(true);
    ctx.postpone("3650d", { pause: "key" });
  },
  building(ctx, payload) {
    if (payload === "fail") throw Object.assign(new Error("no bricks"), { stack: "" });
    note("house", ctx.jobId);
    return ctx.jobId;
  },
  resuming: (ctx, payload) => [payload, ctx.lastCheckpoint],
  async inviting(ctx) {
    const guests = await ctx.step("plan", () => existsSync("gates/more-guests") ? ["Ann", "Bob"] : ["Ann"]);
    for (const name of guests) await ctx.submit("inviting-one", name);
  },
  "inviting-one": (_ctx, name) => note("invited", name),
};
export default Object.entries(handlers).map(([name, run]) => ({ name, isolation: "inline", run }));`;

const LONG = "3650d";

/** Each pause with an end, the request that ends it early, and the job that waits for that. */
const PAUSES = [
  {
    pause: ["PUT /queue/closed", { paused: true, for: LONG }],
    resume: ["PUT /queue/closed", { paused: false }],
    job: { id: "of-timed-queue", name: "echo", queue: "closed" },
  },
  {
    pause: ["POST /handlers/pause", { name: "dozing", for: LONG }],
    resume: ["POST /handlers/resume", { name: "dozing" }],
    job: { id: "of-timed-handler", name: "dozing" },
  },
  {
    pause: ["POST /tenants/pause", { name: "initech", namespace: "bills", for: LONG }],
    resume: ["POST /tenants/resume", { name: "initech", namespace: "bills" }],
    job: { id: "of-timed-tenant", name: "echo", queue: "bills", concurrencyKey: "initech" },
  },
] as const;
const COOLED = { queue: "provider", concurrencyKey: "hooli" };

/** The jobs of an upfront flow. The first is deleted when it has completed, so only the flow has its result. */
const HOUSE = [
  { key: "ground", job: { retention: { completed: 0 } } },
  { key: "walls", job: { payload: "fail", retry: { attempts: 1 } }, dependsOn: ["ground"] },
  { key: "roof", job: {}, dependsOn: ["ground", "walls"] },
].map((one) => ({ ...one, jobId: one.key, job: { name: "building", ...one.job } }));

const AMENDMENT = { payload: "new", status: { by: "Ann" }, checkpoint: 40, log: ["corrected ü"] };
const RELEASED_KEY = { key: "amended-7" };

/** Waits until the job `inviting` and all that it has submitted have completed. */
async function untilInvited(client: Client): Promise<void> {
  const { submitted } = await reach(client, "/job/inviting", "completed");
  for (const id of submitted as string[]) await client.reach(id, "completed");
}

async function fill(client: Client): Promise<void> {
  for (const { pause: [request, json], job } of PAUSES) {
    await ask(client, request, json);
    await client.submit(job);
  }

  await ask(client, "POST /flow", { id: "house", upfront: true, jobs: HOUSE });
  await reach(client, "/flow/house", "failed");

  const job = { name: "resuming", payload: "old" };
  await client.submit({ ...job, id: "amended", delay: LONG, unique: RELEASED_KEY });
  // A job can't be amended until it has learnt that the key is its own.
  await eventually(async () => {
    const json = { ...AMENDMENT, releaseUniqueKey: true };
    return (await client.send("/job/amended/amend", { json })).status === 200 || undefined;
  }, { what: "the amendment" });
  await client.complete([await client.submit({ ...job, id: "amended-done" })]);
  await ask(client, "POST /job/amended-done/amend", AMENDMENT);

  await client.submit({ id: "inviting", name: "inviting", queue: "parties" });
  await untilInvited(client);
  await ask(client, "PUT /queue/parties", { paused: true });
  await ask(client, "POST /job/inviting/retry", { fromStep: "plan" });

  await ask(client, "PUT /schedule/unhurried", {
    every: "1h",
    startAt: "2036-01-01T00:00:00Z",
    overlap: "skip-unstarted",
    job: { name: "echo" },
  });
}

/** Stores the pauses that end while no node runs, so that the answers about them don't stay the same. */
async function finish(client: Client): Promise<undefined> {
  await client.submit({ id: "refused", name: "refused", ...COOLED });
  await client.reach("refused", "scheduled");
  await ask(client, "PUT /queue/reopened", { paused: true, for: "1m" });
  await client.submit({ id: "of-ended-pause", name: "echo", queue: "reopened" });
}

async function assertPausesEnd(client: Client): Promise<void> {
  await client.reach("of-ended-pause", "completed");
  for (const { resume: [request, json], job: { id } } of PAUSES) {
    assert.deepEqual((await client.job(id)).attempts, [], id);
    await ask(client, request, json);
    await client.reach(id, "completed");
  }
  // A cooldown lasts a day at most, so it is still in force only in a recording of today.
  await ask(client, `PUT /queue/${COOLED.queue}/cooldown`, { key: COOLED.concurrencyKey, for: 0 });
  await ask(client, "POST /job/refused/run");
  await client.reach("refused", "completed");
}

async function assertGoesOn(opened: Opened): Promise<void> {
  const { client } = opened;
  await assertPausesEnd(client);

  await ask(client, "POST /job/walls/retry", { payload: "bricks" });
  await reach(client, "/flow/house", "completed");
  assert.deepEqual(await workOf(opened, "house"), ["walls", "roof"]);

  await client.complete([await client.submit({ name: "echo", unique: RELEASED_KEY })]);
  await ask(client, "POST /job/amended/run");
  assert.deepEqual((await client.reach("amended", "completed")).result, ["new", 40]);

  await opened.workspace.open("more-guests");
  await ask(client, "PUT /queue/parties", { paused: false });
  await untilInvited(client);
  assert.deepEqual(await workOf(opened, "invited"), ["Bob"]);
}

export const SINCE_0_7: Addition = {
  since: "0.7.0",
  files: { "handlers/amendments.ts": HANDLERS },
  read: [
    ...PAUSES.map(({ job }) => `/job/${job.id}`),
    ...["amended", "amended-done"].flatMap((id) => [`/job/${id}`, `/job/${id}/logs`]),
    ...["/flow/house", "/flow/house/parents?job=roof", "/job/walls", "/job/roof"],
    ...["/queue/closed", "/job/inviting", "/job/inviting/timeline", "/schedule/unhurried"],
  ],
  fill,
  finish,
  assertGoesOn,
};
