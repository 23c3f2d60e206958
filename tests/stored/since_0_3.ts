/**
 * What the stores of 0.3.0 and later have besides: workflows in every kind of wait, a fan-out under way, unread
 * signals, ordered keys, a declared schedule, a job on a worker, encrypted secrets, and jobs from SQL in the inbox.
 * @module
 */
import assert from "node:assert/strict";
import { Application } from "../databases/application.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import { type Client, untilAvailable } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { finishHeld, isHeld, untilEndedOrHeld } from "../upgrades/left/held.ts";
import type { Addition, Opened } from "./world.ts";

const LONG = "3650d";
const ITEMS = 45;
const range = (length: number) => Array.from({ length }, (_, at) => at);

/** All that they really do goes to the ledger, so the ledger of a restored store shows what was repeated. */
const HANDLERS =
  `const note = (line) => Deno.writeTextFileSync("ledger", line + "\\n", { append: true });
const step = (ctx, name, result) => ctx.step(name, () => (note(ctx.jobId + " " + name), result));
const fault = (message) => Object.assign(new Error(message), { code: "E_OLD", stack: "" });
const handlers = {
  async checkout(ctx) {
    const reserved = await step(ctx, "reserve", { seats: [4, 5] });
    const coupon = await ctx.step("coupon", () => {
      note(ctx.jobId + " coupon");
      throw fault("expired");
    }).catch(({ code, message }) => code + " " + message);
    const price = await ctx.call("echo", 120, { name: "price" });
    const first = await ctx.waitFor("note");
    await ctx.sleep("${LONG}", { name: "cooling off" });
    const notes = [first, await ctx.waitFor("note"), await ctx.waitFor("note")];
    return await step(ctx, "ship", { reserved, coupon, price, notes });
  },
  async approval(ctx) {
    for (const turn of [1, 2]) {
      await step(ctx, "ask", turn);
      await ctx.sleep(1);
    }
    return await Promise.race([ctx.waitFor("answer", { timeout: "${LONG}" }), ctx.sleep("${LONG}")]);
  },
  caller: (ctx) => Promise.all([ctx.call("echo", "quick"), ctx.call("echo", "held", { queue: "held" })]),
  reader: (ctx) => ctx.waitFor("note"),
  async fan(ctx, total) {
    const batch = await ctx.callEach("item", Array.from({ length: total }, (_, at) => at), { concurrency: 3 });
    const ends = [];
    for await (const child of batch) ends.push(child.error?.message ?? child.result);
    return { failed: batch.failed, ends };
  },
  async item(ctx, at) {
    await step(ctx, "work", null);
    if (at === 2) throw Object.assign(fault("no such item"), { retryable: false });
    if (at >= 5 && at < 8) await ctx.waitFor("go");
    return at * at;
  },
  async booking(ctx, { key, at, waits }) {
    if (waits) await ctx.waitFor("go");
    note(key + " " + at);
  },
};
export default [
  ...Object.entries(handlers).map(([name, run]) => ({ name, isolation: "inline", run })),
  { name: "report", isolation: "inline", queue: "reports", schedule: { cron: "0 3 1 1 *", startAt: "2036-01-01T00:00:00Z" }, run() {} },
];`;

/** Enough jobs in one key for a second page of its line. */
const BOOKINGS = 10;
const booking = (key: string, at: number, more: object = {}) => ({
  id: `${key}-${at}`,
  name: "booking",
  queue: "accounts",
  concurrencyKey: key,
  payload: { key, at, waits: key === "ann" && at === 0 },
  ...more,
});

const WAITING = ["checkout", "approval", "caller", "fan", "ann-0"];
const KEYED_CALL =
  `select orrery.submit('echo', '"keyed"'::json, queue => 'shop', idempotency_key => 'order-9')`;
const SQL_CALLS = `
  select orrery.grant_submit('shop', '{accounts,shop}');
  set role shop;
  select orrery.submit('booking', jsonb_build_object('key', 'ann', 'at', at), id => 'ann-' || at,
    queue => 'accounts', concurrency_key => 'ann') from generate_series(${BOOKINGS}, ${
  BOOKINGS + 1
}) at;
  select orrery.submit('echo', '{"b": 1, "a": "ü"}'::json, id => 'from-sql', queue => 'shop', tags => '{sql}',
    priority => 2, options => '{"retry": {"attempts": 7}}');
  select orrery.submit('echo', id => 'from-sql-later', queue => 'shop', run_at => '2036-01-01T00:00:00Z');
  ${KEYED_CALL}`;

/** Returns the status: 202, or 200 for a repetition. */
async function signal(client: Client, path: string, json: unknown, key?: string): Promise<number> {
  const headers = key ? { "idempotency-key": key } : {};
  const { status, body } = await untilAvailable(() =>
    client.send(`/job/${path}`, { json, headers })
  );
  assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(body)}`);
  return status;
}

/** The children of the fan-out that wait for their signal. */
async function heldItems(client: Client): Promise<string[]> {
  return await eventually(async () => {
    const held = await client.list("name=item&state=scheduled");
    return held.length === 3 ? held.map(({ id }) => encodeURIComponent(id)) : undefined;
  }, { what: "three children that wait" });
}

async function fill(client: Client): Promise<void> {
  await ask(client, "PUT /queue/held", { paused: true });
  await ask(client, "PUT /queue/accounts", { perKey: { ordered: true } });
  for (const name of ["checkout", "approval", "caller"]) await client.submit({ id: name, name });
  await client.submit({ id: "fan", name: "fan", payload: ITEMS });
  await client.submit({ id: "reader", name: "reader", delay: LONG });
  for (const at of range(BOOKINGS)) await client.submit(booking("ann", at));
  await client.submit(booking("bob", 0, { delay: LONG }));
  await client.submit(booking("bob", 1, { priority: 9 }));
  for (const at of [1, 2, 3]) await signal(client, "checkout/signal/note", { at }, `note-${at}`);
  await signal(client, "reader/signal/note", "before its start");
  await heldItems(client);
  const awaited = {
    checkout: "cooling off",
    approval: "answer",
    fan: '"completed":4',
    "ann-0": "go",
  };
  for (const [id, text] of Object.entries({ ...awaited, caller: "echo" })) {
    await client.until(
      id,
      (job) => job.state === "scheduled" && JSON.stringify(job).includes(text),
      {
        what: `waits for ${text}`,
      },
    );
  }
  await eventually(async () => {
    const { body } = await client.get<{ waitingFor: unknown[] }>("/job/caller");
    return body.waitingFor?.length === 1 || undefined;
  }, { what: "the end of the first child" });
  await eventually(async () => (await client.get("/schedule/report")).status === 200 || undefined, {
    what: "the declared schedule",
  });
}

/** Hands a job to a worker that is never heard of again. */
async function finish(client: Client): Promise<undefined> {
  await client.submit({ id: "remote", name: "remote" });
  const worker = { id: "gone", handlers: [{ name: "remote" }], leaseMs: 5_000 };
  const { attempts } = await ask(client, "POST /work", {
    worker,
    poll: { number: 1, free: 1, waitMs: 20_000 },
  });
  assert.equal((attempts as unknown[]).length, 1);
}

async function assertWorkflowsGoOn(client: Client): Promise<void> {
  const result = async (id: string) => (await client.reach(id, "completed")).result;
  const terms = ["signal:answer", "sleep:cooling off", "child:item"];
  await eventually(async () => {
    const { body } = await client.get<{ waits: { waitingFor: string }[] }>(
      "/jobs/matches?by=waitingFor",
    );
    return terms.every((term) => body.waits.some((one) => one.waitingFor === term)) || undefined;
  }, { what: "the waiting jobs to be indexed" });
  const found = await Promise.all(terms.map((term) => client.list(`waitingFor=${term}`)));
  assert.deepEqual(found.flat().map(({ id }) => id), ["approval", "checkout", "fan"]);
  assert.equal(await signal(client, "checkout/signal/note", { at: 2 }, "note-2"), 200);
  await ask(client, "POST /job/checkout/run");
  assert.deepEqual(await result("checkout"), {
    reserved: { seats: [4, 5] },
    coupon: "E_OLD expired",
    price: 120,
    notes: [{ at: 1 }, { at: 2 }, { at: 3 }],
  });
  await signal(client, "approval/signal/answer", "yes");
  // It repeats the name of a step.
  assert.ok(isHeld(await untilEndedOrHeld(client, "approval")));
  assert.equal((await finishHeld(client, "approval")).result, "yes");
  await ask(client, "PUT /queue/held", { paused: false });
  assert.deepEqual(await result("caller"), ["quick", "held"]);
  await ask(client, "POST /job/reader/run");
  assert.equal(await result("reader"), "before its start");
  for (const id of await heldItems(client)) await signal(client, `${id}/signal/go`, null);
  const ends = range(ITEMS).map((at) => at === 2 ? "no such item" : at * at);
  assert.deepEqual(await result("fan"), { failed: 1, ends });
}

/** The calls become jobs with their options, and the role may still submit, to its namespaces only. */
async function assertInboxIsRead({ client, postgres }: Opened): Promise<void> {
  assert.ok(postgres);
  const job = await client.reach("from-sql", "completed");
  assert.equal(JSON.stringify(job.result), '{"b":1,"a":"ü"}');
  assert.deepEqual([job.queue, job.priority, job.maxAttempts], ["shop", 2, 7]);
  assert.equal((await client.job("from-sql-later")).runAt, "2036-01-01T00:00:00.000Z");
  await using shop = await Application.connect(
    `postgres://postgres@127.0.0.1:${postgres.port}/app`,
  );
  await shop.run("set role shop");
  assert.equal((await client.reach(await shop.value(KEYED_CALL), "completed")).result, "keyed");
  await client.reach(await shop.submit("'echo', queue => 'shop'"), "completed");
  await assert.rejects(shop.submit("'echo', queue => 'mail'"), /mail/);
  assert.equal((await client.list("queue=shop")).length, 4);
}

async function assertGoesOn(opened: Opened): Promise<void> {
  const { client, workspace, postgres } = opened;
  await assertWorkflowsGoOn(client);
  if (postgres !== undefined) await assertInboxIsRead(opened);

  const last = BOOKINGS + (postgres === undefined ? 0 : 2);
  await client.submit(booking("ann", last));
  await signal(client, "ann-0/signal/go", null);
  await ask(client, "POST /job/bob-0/run");
  await client.complete([{ id: `ann-${last}` }, { id: "bob-1" }]);

  const ledger = await workspace.ledger();
  const of = (key: string) => ledger.filter((line) => line.startsWith(`${key} `));
  assert.deepEqual(of("ann"), range(last + 1).map((at) => `ann ${at}`));
  assert.deepEqual(of("bob"), ["bob 0", "bob 1"]);
  assert.deepEqual([...of("checkout"), ...of("approval")], ["checkout ship"], "no stored step ran");
  const worked = ledger.filter((line) => line.endsWith(" work"));
  assert.deepEqual([worked.length, new Set(worked).size], [ITEMS - 8, ITEMS - 8]);

  const [failed] = await client.list("name=item&state=failed");
  await ask(client, `POST /job/${encodeURIComponent(failed!.id)}/retry`, {
    payload: 3,
    fromStart: true,
  });
  assert.equal((await client.reach(failed!.id, "completed")).result, 9);

  assert.equal((await client.send("/schedule/report", { method: "DELETE" })).status, 409);
  assert.equal((await client.submit({ name: "report" })).queue, "reports");

  await workspace.writeHandler(
    "remote",
    `export default { name: "remote", isolation: "inline", run() {} };`,
  );
  await ask(client, "POST /handlers/reload");
  const { attempts } = await client.reach("remote", "completed");
  assert.deepEqual(attempts.map(({ outcome }) => outcome), ["lost", "ok"]);
}

export const SINCE_0_3: Addition = {
  since: "0.3.0",
  files: { "handlers/workflows.ts": HANDLERS, "store-keys": `${btoa("k".repeat(32))}\n` },
  config: { security: { encryption: { keyFile: "store-keys" } } },
  read: [
    ...[...WAITING, "reader"].flatMap((id) => [`/job/${id}`, `/job/${id}/timeline`]),
    ...["/job/checkout/steps", `/job/ann-${BOOKINGS - 1}`, "/job/bob-1"],
    ...["/jobs?name=item", "/queue/held", "/schedule/report"],
  ],
  fill,
  finish,
  afterKill: async ({ postgres }) => void await postgres?.sql(SQL_CALLS),
  assertGoesOn,
};
