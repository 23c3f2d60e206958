/**
 * What the stores of 0.9.0 and later have besides: open and closed lists with their receipts, an ended and a growing
 * stream, kept places, a job that waits for its parent's rerun, a child that knows its caller's turn, a webhook's event
 * that is aside, a paused queue that follows the configuration, and an item from SQL.
 * @module
 */
import assert from "node:assert/strict";
import { ask, reach } from "../scenarios/mixed_traffic.ts";
import { type Client, untilAvailable } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { StreamReader } from "../support/stream_reader.ts";
import { waitsFor, workOf } from "./since_0_4.ts";
import { type Addition, type Opened, SIGNING_SECRET } from "./world.ts";

const LONG = "3650d";

const HANDLERS = `import { existsSync } from "node:fs";
const handlers = {
  async narrating(ctx, waits) {
    await ctx.step("draft", async () => {
      await ctx.emit("draft " + ctx.attempt);
      if (ctx.attempt === 1) throw Object.assign(new Error("cut off"), { stack: "" });
      await ctx.emit({ words: ["ü", null] });
    });
    if (waits) await ctx.waitFor("go");
    await ctx.step("ending", () => ctx.emit("the end"));
  },
  queueing: (ctx) => Deno.writeTextFileSync("ledger", "counter " + ctx.jobId + "\\n", { append: true }),
  printing: () => existsSync("gates/edition") ? "second" : "first",
  binding: (ctx) => ctx.parents.print.result + " edition",
  auditing: (ctx) => ctx.call("sampling", null, { queue: "samples" }),
  sampling: (ctx) => ctx.call("echo", "entry", { queue: "accounts", concurrencyKey: "cash" }),
};
export default Object.entries(handlers).map(([name, run]) => ({ name, isolation: "inline", run }));`;

const ITEM = { name: "echo", queue: "bulletins" };
const COLLECT = { wait: LONG, size: 5 };
/**
 * The list `open` lacks two items, of which PostgreSQL has one in its inbox. Its first item is long, so that the later
 * ones are stored as its tail. The list `full` has run.
 */
const LISTS = { open: ["x".repeat(100), "ü", { n: [null] }], full: [1, 2, 3, 4, 5] };
const ITEM_CALL = `select orrery.submit('echo', '"from SQL"'::json, queue => '${ITEM.queue}',
  options => '${JSON.stringify({ collect: { ...COLLECT, key: "open" } })}')`;

const DRAFT = ["draft 2", { words: ["ü", null] }];

/** In the order of their submission, which is also the order in which they must run. */
const AT_COUNTER = ["place-taken", "place-reserved", "place-last"];

const PICKY = { states: ["completed"], queues: ["picky"] };

function addItem(client: Client, key: keyof typeof LISTS, at: number, payload: unknown) {
  const item = { ...ITEM, payload, collect: { ...COLLECT, key } };
  return untilAvailable(() => client.post(item, { "idempotency-key": `${key}-${at}` }));
}

function untilWebhookHas(client: Client, waiting: number) {
  return eventually(async () => {
    const webhook = await ask(client, "GET /webhook/picky");
    return webhook["waiting"] === waiting ? webhook : undefined;
  }, { what: `${waiting} waiting events` });
}

async function fillLists(client: Client): Promise<void> {
  for (const key of ["open", "full"] as const) {
    for (const [at, payload] of LISTS[key].entries()) {
      const { status, body } = await addItem(client, key, at, payload);
      assert.ok(status < 300, JSON.stringify(body));
      if (at + 1 === COLLECT.size) await client.complete([body]);
    }
  }
  await client.submit({ ...ITEM, id: "whole-list", payload: [1], collect: false, delay: LONG });
}

async function fillStreams(client: Client): Promise<void> {
  const job = { name: "narrating", retry: { attempts: 2, base: 1 } };
  await client.complete([await client.submit({ ...job, id: "narrated", payload: false })]);
  await client.submit({ ...job, id: "narrating", payload: true });
  await waitsFor(client, "narrating", "go");
}

async function fillPlaces(client: Client): Promise<void> {
  await ask(client, "PUT /queue/counter", { paused: true });
  for (const id of AT_COUNTER) {
    const delayed = id !== "place-last" && { delay: LONG, keepPlace: true };
    await client.submit({ id, name: "queueing", queue: "counter", ...delayed });
  }
  await ask(client, "POST /job/place-taken/run");
  await client.reach("place-taken", "pending");
}

async function fillRerun(client: Client): Promise<void> {
  await ask(client, "POST /flow", {
    id: "book",
    jobs: [
      { key: "print", job: { name: "printing", queue: "press" } },
      { key: "bind", job: { name: "binding" }, dependsOn: ["print"] },
    ],
  });
  await reach(client, "/flow/book", "completed");
  await ask(client, "PUT /queue/press", { paused: true });
  await ask(client, "POST /jobs/retry", { flowId: "book", fromStart: true });
  await client.reach("book/bind", "scheduled");
}

async function fillCallersTurn(client: Client): Promise<void> {
  await ask(client, "PUT /queue/accounts", { perKey: { ordered: true } });
  await ask(client, "PUT /queue/samples", { paused: true });
  await client.submit({ id: "audit", name: "auditing", queue: "accounts", concurrencyKey: "cash" });
  await eventually(async () => (await client.list("queue=samples"))[0], { what: "the child" });
  await client.reach("audit", "scheduled");
}

async function fillWebhook(client: Client): Promise<void> {
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) =>
      new Response(null, { status: (await request.json()).subject === "unwanted" ? 422 : 200 }),
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  await ask(client, "POST /webhook", { id: "picky", url, secret: SIGNING_SECRET, ...PICKY });
  await ask(client, "POST /webhook/picky/pause");
  for (const [at, id] of ["unwanted", "wanted"].entries()) {
    await client.submit({ id, name: "echo", queue: "picky" });
    await untilWebhookHas(client, at + 1);
  }
  await ask(client, "POST /webhook/picky/resume");
  assert.match(JSON.stringify(await untilWebhookHas(client, 1)), /set aside/);
  await ask(client, "POST /webhook/picky/pause");
}

async function fill(client: Client): Promise<void> {
  await fillLists(client);
  await fillStreams(client);
  await fillPlaces(client);
  await fillRerun(client);
  await fillCallersTurn(client);
  await fillWebhook(client);
}

async function assertListsGoOn({ client, postgres }: Opened): Promise<void> {
  const repeat = async (key: keyof typeof LISTS) => {
    const { status, body } = await addItem(client, key, 1, LISTS[key][1]);
    assert.equal(status, 200, `the receipt of an item of the list ${key}`);
    return body.id;
  };
  assert.deepEqual((await client.job(await repeat("full"))).result, LISTS.full);

  const id = await repeat("open");
  const fourth = postgres === undefined ? "over HTTP" : "from SQL";
  if (postgres === undefined) await addItem(client, "open", 3, fourth);
  await client.until(id, ({ payload }) => (payload as unknown[]).length === 4, {
    what: "has four items",
  });
  assert.equal((await addItem(client, "open", 4, "last")).body.id, id);
  assert.deepEqual((await client.reach(id, "completed")).result, [...LISTS.open, fourth, "last"]);

  await ask(client, "POST /job/whole-list/run");
  assert.deepEqual((await client.reach("whole-list", "completed")).result, [1]);
}

async function assertStreamsGoOn(client: Client): Promise<void> {
  await ask(client, "POST /job/narrating/signal/go", null);
  for (const id of ["narrated", "narrating"]) {
    await client.reach(id, "completed");
    const reader = new StreamReader(async (headers) => {
      const { status, body } = await client.request<string>(`/job/${id}/stream`, { headers });
      return new Response(body, { status });
    });
    assert.deepEqual(await reader.readToEnd(), [...DRAFT, "the end"], id);
  }
}

/** Only the configuration gives the queue its concurrency of 1, and a pause has not ended that. */
async function assertPlacesAreKept(opened: Opened): Promise<void> {
  const { client } = opened;
  await ask(client, "POST /job/place-reserved/run");
  await client.reach("place-reserved", "pending");
  await ask(client, "PUT /queue/counter", { paused: false });
  await client.complete(AT_COUNTER.map((id) => ({ id })));
  assert.deepEqual(await workOf(opened, "counter"), AT_COUNTER);
}

async function assertRerunKeepsOrder({ client, workspace }: Opened): Promise<void> {
  await workspace.open("edition");
  await ask(client, "PUT /queue/press", { paused: false });
  assert.equal((await client.reach("book/bind", "completed")).result, "second edition");
}

/** The grandchild names the key whose turn the first job has, and would wait for that job for ever. */
async function assertCallersTurnIsKnown(client: Client): Promise<void> {
  await ask(client, "PUT /queue/samples", { paused: false });
  assert.equal((await client.reach("audit", "completed")).result, "entry");
}

/** Three days after the recording, the event is lost instead of sent. The one that was taken never counts again. */
async function assertOnlyAsideEventIsLeft(client: Client): Promise<void> {
  await using receiver = Receiver.start();
  await ask(client, "PUT /webhook/picky", { url: receiver.url, ...PICKY });
  await ask(client, "POST /webhook/picky/resume");
  const { lost } = await untilWebhookHas(client, 0);
  const sent = receiver.requests.map(({ body }) => body["subject"]);
  assert.deepEqual([lost, sent], sent.length === 0 ? [1, []] : [0, ["unwanted"]]);
}

async function assertGoesOn(opened: Opened): Promise<void> {
  const { client } = opened;
  await assertListsGoOn(opened);
  await assertStreamsGoOn(client);
  await assertPlacesAreKept(opened);
  await assertRerunKeepsOrder(opened);
  await assertCallersTurnIsKnown(client);
  await assertOnlyAsideEventIsLeft(client);
}

export const SINCE_0_9: Addition = {
  since: "0.9.0",
  files: { "handlers/streams.ts": HANDLERS },
  config: { queues: { counter: { concurrency: 1 } } },
  read: [
    ...["whole-list", "narrated", "narrating", ...AT_COUNTER, "book%2Fbind", "audit"]
      .map((id) => `/job/${id}`),
    ...[`/jobs?queue=${ITEM.queue}&state=completed`, "/flow/book", "/queue/counter"],
  ],
  fill,
  finish: () => Promise.resolve(undefined),
  afterKill: async ({ postgres }) => void await postgres?.sql(ITEM_CALL),
  assertGoesOn,
};
