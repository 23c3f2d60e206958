/**
 * What the stores of 0.8.0 and later have besides: fan-outs before, in and after a repair, fresh idempotency keys, strict
 * signals, counted postponements, an upfront flow with erased and counted results, another in an ordered key, a
 * throttle's released turn, and calls from SQL with `queue-one` and `maxPostponements`.
 * @module
 */
import assert from "node:assert/strict";
import { ask, reach } from "../scenarios/mixed_traffic.ts";
import { type Client, untilAvailable } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { waitsFor, workOf } from "./since_0_4.ts";
import type { Addition, Opened } from "./world.ts";

const LONG = "3650d";
const LONG_MS = 3650 * 86_400_000;

const HANDLERS = `import { existsSync } from "node:fs";
const note = (id, text) => Deno.writeTextFileSync("ledger", id + " " + text + "\\n", { append: true });
const turns = {};
const handlers = {
  async embedding(ctx, queue) {
    const items = [..."aBcDe"].map((text) => ({ of: ctx.jobId, text }));
    const batch = await ctx.callEach("embedding-one", items, { name: "embed", queue, concurrency: 1 });
    const ends = [];
    for await (const child of batch) ends.push(child.result ?? child.state);
    return ends;
  },
  "embedding-one"(ctx, { of, text }) {
    note(of, text + " in " + ctx.queue);
    if (text >= "a" || existsSync("gates/capitals")) return text;
    throw Object.assign(new Error("no capitals"), { retryable: false, stack: "" });
  },
  async paying(ctx) {
    const first = await ctx.step("key", () => ctx.idempotencyKey);
    await ctx.waitFor("go");
    return [first, ctx.idempotencyKey];
  },
  receipt: (ctx) => ctx.idempotencyKey,
  async signing(ctx) {
    return [await ctx.waitFor("signed", { key: "eu" }), await ctx.waitFor("signed")];
  },
  async voting(ctx) {
    const options = await ctx.step("plan", () => existsSync("gates/regions") ? { key: "eu" } : {});
    return await ctx.waitFor("vote", options);
  },
  async insisting(ctx) {
    // In 0.9.0, a new checkpoint resets the count of cooldowns. So the turns are counted in memory.
    if (!ctx.lastCheckpoint) await ctx.checkpoint(4);
    note(ctx.jobId, ctx.lastCheckpoint);
    turns[ctx.jobId] = (turns[ctx.jobId] ?? 0) + 1;
    if (turns[ctx.jobId] === 4) ctx.postpone("${LONG}");
    else ctx.postpone(1, { pause: "key" });
  },
  repeating: (_ctx, [text, times]) => text.repeat(times),
  driving: (ctx) => note("route", ctx.jobId),
};
export default Object.entries(handlers).map(([name, run]) => ({ name, isolation: "inline", run }));`;

/** Each fan-out has a queue of its own for its children. */
const FAN_OUTS = ["unrepaired", "repairing", "repaired"] as const;
const REPAIR = { fromStep: "embed", onlyFailed: true };

/** The results of this flow fill the quota of its namespace, although their jobs are deleted. */
const KEPT_CHARS = 1_100_000;
const UNKEPT = { retention: { completed: 0 } };
const ARCHIVE = [
  { key: "personal", job: { payload: ["Ann", 1] } },
  { key: "scanned", job: { payload: ["x", KEPT_CHARS], ...UNKEPT } },
  {
    key: "indexed",
    job: { payload: ["i", 1], queue: "shelf" },
    dependsOn: ["personal", "scanned"],
  },
].map((one) => ({
  ...one,
  jobId: one.key,
  job: { name: "repeating", queue: "archive", ...one.job },
}));

/** The first job waits in a paused queue, and the others wait for it without a place in their ordered key. */
const ON_ROAD = { name: "driving", queue: "road", concurrencyKey: "truck" };
const ROUTE = [
  { key: "load", job: { name: "driving", queue: "depot" } },
  ...["north", "south", "home"].map((key) => ({ key, job: ON_ROAD, dependsOn: ["load"] })),
].map((one) => ({ ...one, jobId: one.key }));

const THROTTLED = { name: "echo", queue: "digests", throttle: { key: "digest-1", every: LONG } };

const queueOneCall = (payload: number): string =>
  `select orrery.submit('echo', '${payload}'::json, queue => 'syncs',
    options => '{"unique": {"key": "sync-1", "onConflict": "queue-one"}}')`;
/** Its queue is paused, so that it can't fail before the lists of jobs are compared. */
const LIMITED_CALL =
  `select orrery.submit('insisting', id => 'insisting-from-sql', queue => 'syncs',
  options => '{"maxPostponements": 0}')`;

const pathOf = (id: string): string => `/job/${encodeURIComponent(id)}`;

async function resultOf(client: Client, id: string): Promise<unknown> {
  return (await reach(client, pathOf(id), "completed"))["result"];
}

/** A flow creates its jobs after it has answered. */
async function untilCreated(client: Client, id: string): Promise<void> {
  await eventually(async () => (await client.get(pathOf(id))).status === 200 || undefined, {
    what: `the job ${id}`,
  });
}

async function logOf(client: Client, id: string): Promise<string> {
  return JSON.stringify(await ask(client, `GET /job/${id}/logs`));
}

/** Waits until the only job that waits in the queue `syncs` has this payload, and returns its id. */
function untilSyncHas(client: Client, payload: number): Promise<string> {
  return eventually(async () => {
    const jobs = await client.list("queue=syncs&name=echo");
    return jobs.length === 1 && jobs[0]!.payload === payload ? jobs[0]!.id : undefined;
  }, { what: `one job with the payload ${payload}` });
}

/** The purge closes an incident, so it comes first: the last alert must be of one that is still open. */
async function fillFanOuts(client: Client): Promise<void> {
  const embed = async (id: typeof FAN_OUTS[number]) =>
    await client.complete([await client.submit({ id, name: "embedding", payload: id })]);

  await embed("unrepaired");
  // Only the options that the fan-out has stored can create these children again.
  const failed = await client.list("queue=unrepaired&state=failed");
  assert.equal(failed.length, 2);
  await ask(client, "POST /jobs/purge", { ids: failed.map(({ id }) => id) });

  await embed("repaired");
  await ask(client, "POST /job/repaired/retry", REPAIR);
  await client.reach("repaired", "completed");

  await embed("repairing");
  await ask(client, "PUT /queue/repairing", { paused: true });
  await ask(client, "POST /job/repairing/retry", REPAIR);
  await eventually(async () => (await client.list("queue=repairing&state=pending"))[0], {
    what: "the first retried child",
  });
  await waitsFor(client, "repairing", "embed");
}

async function fillKeysAndSignals(client: Client): Promise<void> {
  await client.submit({ id: "paying", name: "paying" });
  await waitsFor(client, "paying", "go");
  await ask(client, "POST /flow", {
    id: "transfer",
    jobs: [
      { key: "pay", job: { name: "paying" } },
      { key: "receipt", job: { name: "receipt" }, dependsOn: ["pay"] },
    ],
  });
  await untilCreated(client, "transfer/pay");
  await reach(client, pathOf("transfer/pay"), "scheduled");

  await client.submit({ id: "signing", name: "signing" });
  await waitsFor(client, "signing", "signed");
  await ask(client, "POST /job/signing/signal/signed", "without a key");
  await client.submit({ id: "voting", name: "voting" });
  await ask(client, "POST /job/voting/signal/vote", "without a key");
  await client.reach("voting", "completed");
}

async function fillUpfrontFlows(client: Client): Promise<void> {
  for (const queue of ["shelf", "depot"]) {
    await ask(client, `PUT /queue/${queue}`, { paused: true });
  }
  await ask(client, "POST /flow", { id: "archive", upfront: true, jobs: ARCHIVE });
  await untilCreated(client, "indexed");
  await reach(client, "/job/indexed", "pending");
  await ask(client, "POST /jobs/purge", { ids: ["personal"], descendants: true });

  await ask(client, "PUT /queue/road", { perKey: { ordered: true } });
  await ask(client, "POST /flow", { id: "route", upfront: true, jobs: ROUTE });
  for (const { jobId } of ROUTE) await untilCreated(client, jobId);
  await ask(client, "PATCH /job/home", { delay: LONG });
}

async function fill(client: Client, { postgres }: Pick<Opened, "postgres">): Promise<void> {
  await fillFanOuts(client);
  await fillKeysAndSignals(client);
  await fillUpfrontFlows(client);

  const job = { name: "insisting", queue: "insisting", concurrencyKey: "umbrella" };
  await client.submit({ ...job, id: "insisting", maxPostponements: 5 });
  await client.until(
    "insisting",
    ({ runAt }) => Date.parse(`${runAt}`) > Date.now() + LONG_MS / 2,
    {
      what: "is postponed for long",
    },
  );

  await client.complete([await client.submit(THROTTLED)]);
  const { id } = await client.submit(THROTTLED);
  await client.cancel(id);
  assert.equal((await ask(client, "POST /jobs/purge", { ids: [id] }))["matched"], 1);

  if (postgres === undefined) return;
  await ask(client, "PUT /queue/syncs", { paused: true });
  for (const payload of [1, 2]) await postgres.sql(queueOneCall(payload));
  await untilSyncHas(client, 2);
}

async function assertRepairsGoOn(opened: Opened): Promise<void> {
  const { client, workspace } = opened;
  await workspace.open("capitals");
  await ask(client, "PUT /queue/repairing", { paused: false });
  for (const id of ["unrepaired", "repaired"]) {
    const { warnings = [] } = await ask(client, `POST /job/${id}/retry`, REPAIR);
    assert.doesNotMatch(`${warnings}`, /one item at a time/);
  }
  for (const id of FAN_OUTS) {
    assert.deepEqual(await resultOf(client, id), [..."aBcDe"], id);
    assert.deepEqual(await workOf(opened, id), [`B in ${id}`, `D in ${id}`]);
  }
}

async function assertKeysStay(client: Client): Promise<void> {
  for (const id of ["paying", "transfer/pay"]) {
    await ask(client, `POST ${pathOf(id)}/signal/go`, null);
    const [then, now] = await resultOf(client, id) as [string, string];
    assert.match(then, /#[0-9a-f]{12}$/);
    assert.equal(now, then);
  }
  await untilCreated(client, "transfer/receipt");
  assert.match(`${await resultOf(client, "transfer/receipt")}`, /^transfer\/receipt#[0-9a-f]{12}$/);
}

async function assertSignalsStayStrict({ client, workspace }: Opened): Promise<void> {
  await ask(client, "POST /job/signing/signal/signed?key=eu", "with a key");
  assert.deepEqual(await resultOf(client, "signing"), ["with a key", "without a key"]);

  // The rerun returns the signal to the mailbox, where a wait with a key must leave it.
  await workspace.open("regions");
  await ask(client, "POST /job/voting/retry", { fromStep: "plan" });
  await waitsFor(client, "voting", "vote");
  await ask(client, "POST /job/voting/signal/vote?key=eu", "with a key");
  assert.equal(await resultOf(client, "voting"), "with a key");
}

/** The job has used four of its five postponements, and three of the four cooldowns that cause a warning. */
async function assertPostponementsCount(opened: Opened): Promise<void> {
  const { client } = opened;
  assert.doesNotMatch(await logOf(client, "insisting"), /cooldowns/);
  await ask(client, "POST /job/insisting/run");
  assert.equal((await client.reach("insisting", "failed")).error?.name, "TooManyPostponements");
  assert.deepEqual(await workOf(opened, "insisting"), ["4", "4"]);
  assert.match(await logOf(client, "insisting"), /has asked for 4 cooldowns/);
}

async function assertKeptResultsCount(client: Client): Promise<void> {
  const { parents } = await ask(client, "GET /flow/archive/parents?job=indexed");
  const results = (parents as { result: string | null }[]).map(({ result }) => result);
  assert.deepEqual(results, [null, "x".repeat(KEPT_CHARS)]);

  const submit = () => untilAvailable(() => client.post({ name: "echo", queue: "archive" }));
  const refusal = await submit();
  assert.equal(refusal.status, 429);
  assert.match(JSON.stringify(refusal.body), /storage quota of 1 MiB/);

  await ask(client, "PUT /queue/shelf", { paused: false });
  await reach(client, "/flow/archive", "completed");
  await ask(client, "POST /jobs/purge", { ids: ["indexed"], descendants: true });
  await eventually(async () => (await submit()).status === 202 || undefined, {
    what: "room in the quota",
    everyMs: 250,
  });
}

async function assertRouteKeepsOrder(opened: Opened): Promise<void> {
  const { client } = opened;
  await client.complete([await client.submit({ ...ON_ROAD, id: "errand" })]);
  await ask(client, "PUT /queue/depot", { paused: false });
  await client.reach("south", "completed");
  await client.until("home", ({ runAt }) => Date.parse(`${runAt}`) > Date.now(), {
    what: "waits for its own time",
  });
  assert.deepEqual(await workOf(opened, "route"), ["errand", "load", "north", "south"]);
  await ask(client, "POST /job/home/run");
  await reach(client, "/flow/route", "completed");
}

/** The next job takes the turn of the purged one, and doesn't wait for a further period. */
async function assertTurnIsFree(client: Client): Promise<void> {
  const [first] = await client.list("queue=digests");
  const { runAt } = await client.submit(THROTTLED);
  const periods = (Date.parse(`${runAt}`) - Date.parse(`${first!.runAt}`)) / LONG_MS;
  assert.equal(Math.round(periods), 1);
}

async function assertSqlCallsGoOn({ client, postgres }: Opened): Promise<void> {
  assert.ok(postgres);
  // This node numbers its calls from the start, and the stored job's higher number must not outrank them.
  await untilSyncHas(client, 2);
  await postgres.sql(queueOneCall(3));
  const id = await untilSyncHas(client, 3);
  await ask(client, "PUT /queue/syncs", { paused: false });
  assert.equal(await resultOf(client, id), 3);

  const { error } = await client.reach("insisting-from-sql", "failed");
  assert.equal(error?.name, "TooManyPostponements");
}

async function assertGoesOn(opened: Opened): Promise<void> {
  const { client, postgres } = opened;
  await assertRepairsGoOn(opened);
  await assertKeysStay(client);
  await assertSignalsStayStrict(opened);
  await assertPostponementsCount(opened);
  await assertKeptResultsCount(client);
  await assertRouteKeepsOrder(opened);
  await assertTurnIsFree(client);
  if (postgres !== undefined) await assertSqlCallsGoOn(opened);
}

export const SINCE_0_8: Addition = {
  since: "0.8.0",
  files: { "handlers/repairs.ts": HANDLERS },
  config: { namespaces: { archive: { storageMiB: 1 } } },
  releaseConfig: {
    jobs: { freshIdempotencyKeys: true, strictSignalKeys: true },
    namespaces: { archive: { storageMiB: 1, strictStorage: true } },
  },
  read: [
    ...[...FAN_OUTS, "paying", "signing", "voting", "insisting"]
      .flatMap((id) => [`/job/${id}`, `/job/${id}/timeline`]),
    ...["/job/signing/logs", "/flow/transfer", "/flow/archive", "/job/indexed"],
    ...["/flow/route", "/job/north", "/job/home"],
  ],
  fill,
  finish: () => Promise.resolve(undefined),
  afterKill: async ({ postgres }) => void await postgres?.sql(LIMITED_CALL),
  assertGoesOn,
};
