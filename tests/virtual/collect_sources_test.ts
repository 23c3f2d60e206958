/** A source whose handler collects, with a real node's services and a broker in memory. tests/brokers/ has real ones. */
import assert from "node:assert/strict";
import { RECEIPT_KIND } from "../../actors/job/collect/receipts_driver.ts";
import { RETENTION_DEFAULT } from "../../actors/job/spec.ts";
import { jobTemplate } from "../../gateway/jobs/job_request.ts";
import { Fault } from "../../runtime/fault.ts";
import { needsRoom } from "../../runtime/store/batch.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { Inbox } from "../../services/brokers/inbox.ts";
import type { BrokerType, Consumer, Incoming } from "../../services/brokers/port.ts";
import { Source } from "../../services/brokers/source.ts";
import { submitOne } from "../../services/jobs/submit/lists.ts";
import { Receipts } from "../../services/jobs/submit/receipts.ts";
import { type Json, protocolNode } from "../support/protocol_node.ts";

type Node = Awaited<ReturnType<typeof protocolNode>>;

const VALUE_BYTES_MAX = 256 * 1024;
const encode = (text: string) => new TextEncoder().encode(text);

/** Reads these bodies. The first acknowledgement is lost, so they come twice. */
async function sourceOf(
  bodies: readonly string[],
  { type = "amqp", config, before, meanwhile }: {
    readonly type?: BrokerType;
    readonly config?: Json;
    readonly before?: (node: Node) => Promise<void>;
    /** Runs before the messages come again, or while the source is refused. */
    readonly meanwhile?: (node: Node, source: Source) => Promise<void>;
  } = {},
) {
  const node = await protocolNode(config);
  const { world, ask, pass, until } = node;
  const { jobs, system, clock } = world;
  const done = Promise.withResolvers<void>();
  let acknowledgements = 0;
  const openConsumer = (): Promise<Consumer> => {
    const unread = bodies.map((body, at): Incoming => ({
      identity: `${at}`,
      isFirstDelivery: acknowledgements === 0,
      origin: { messageId: `${at}` },
      key: null,
      headers: {},
      body: encode(body),
    }));
    const inbox = new Inbox();
    return (acknowledgements === 0 ? Promise.resolve() : done.promise).then(() => ({
      receive: (count, signal) => inbox.receive(() => unread.splice(0, count), signal),
      pause: () => Promise.resolve([]),
      acknowledge: () =>
        ++acknowledgements === 1 ? Promise.reject(new Error("lost")) : Promise.resolve(),
      lag: () => Promise.resolve(0),
      close: () => Promise.resolve(),
    }));
  };
  const made = jobTemplate({ name: "index", collect: { wait: 3_600_000, size: 3 } }, {
    retention: RETENTION_DEFAULT,
    retryOf: () => undefined,
    valueBytesMax: VALUE_BYTES_MAX,
    takesItems: true,
  });
  assert.ok(made.ok);
  const events: unknown[] = [];
  const source = new Source({
    broker: { name: "main", openConsumer, describe: String },
    subscription: { from: "t", group: "g", startAt: "earliest" },
    rules: { name: "s", type, format: "json", payload: "body", keyAsConcurrencyKey: false },
    handler: "index",
    waitingMax: 100,
    afterLargeBatch: () => {},
    template: () => made.template,
    receipts: new Receipts({ system, clock }),
    counts: () => jobs.counts(),
    submit: (spec, naming) => submitOne(jobs, { spec, naming }),
    clock: world.clock,
    log: (_level, _message, fields) => void events.push(fields?.event),
  });
  await before?.(node);
  source.start();
  while (acknowledgements === 0 && source.paused === null) await pass(1_000);
  await meanwhile?.(node, source);
  done.resolve();
  while (acknowledgements < 2) await pass(1_000);
  await pass(1_000);
  await until(source.stop());
  const payloadsOf = async (name: string) =>
    (await ask<{ jobs: Job[] }>(`GET /jobs?name=${name}&order=oldest`)).jobs
      .map(({ payload }) => payload);
  return { node, counts: source.counts, events, payloadsOf };
}

Deno.test("redelivered messages join no list again, and new ones are no duplicates", async () => {
  const { counts, events, payloadsOf } = await sourceOf(["1", "2", "oops", "3", "4", "5"]);
  assert.deepEqual(await payloadsOf("index"), [[1, 2, 3], [4, 5]]);
  assert.equal((await payloadsOf("fail")).length, 1);
  assert.deepEqual(counts, { accepted: 5, redelivered: 6, unreadable: 1 });
  assert.ok(!events.includes("broker.duplicate"));
});

Deno.test("messages join no list that has other options", async () => {
  const { payloadsOf } = await sourceOf(["1", "2"], {
    async before({ submit }) {
      await submit({
        name: "index",
        payload: 0,
        delivery: "at-most-once",
        collect: { wait: "1h" },
      });
    },
  });
  assert.deepEqual(await payloadsOf("index"), [[0], [1, 2]]);
});

Deno.test("a message that leaves no room for its list's brackets is unreadable (collect.L2)", async () => {
  const text = (bytes: number) => "x".repeat(bytes - 2);
  const fitting = text(VALUE_BYTES_MAX - 2);
  const { payloadsOf } = await sourceOf([`"${fitting}x"`, `"${fitting}"`]);
  assert.deepEqual(await payloadsOf("index"), [[fitting]]);
  assert.match(JSON.stringify(await payloadsOf("fail")), /at most 262142 bytes/);
});

/** Purges all jobs, and counts the receipts of the queue a quarter of an hour later. */
async function receiptsAfterPurge({ ask, pass, world }: Node): Promise<number> {
  await ask("POST /jobs/purge", { all: true, queued: true });
  await pass(900_000);
  return (await world.store.tallies(RECEIPT_KIND)).get("items:default") ?? 0;
}

for (const [type, left] of [["kafka", 0], ["sqs", 0], ["amqp", 4]] as const) {
  Deno.test(`a purge leaves ${left} receipts of four acknowledged messages of ${type}`, async () => {
    const { node } = await sourceOf(["1", "2", "3", "4"], { type });
    assert.equal(await receiptsAfterPurge(node), left);
  });
}

Deno.test("a message that isn't acknowledged is recognised long after its list's purge", async () => {
  const { counts, payloadsOf } = await sourceOf(["1", "2", "3", "4"], {
    type: "kafka",
    meanwhile: async (node) => assert.equal(await receiptsAfterPurge(node), 4),
  });
  assert.deepEqual([counts.accepted, await payloadsOf("index")], [4, []]);
});

Deno.test("at a full quota, messages wait in their broker until there is room", async () => {
  const bodies = Array.from({ length: 7 }, () => `"${"x".repeat(200_000)}"`);
  const { counts } = await sourceOf(bodies, {
    config: { namespaces: { default: { storageMiB: 1 } } },
    async meanwhile({ ask }, source) {
      assert.match(source.paused ?? "", /storage quota/);
      assert.ok(source.counts.accepted < bodies.length);
      await ask("POST /jobs/purge", { all: true, queued: true });
    },
  });
  assert.equal(counts.accepted, bodies.length);
});

Deno.test("so do those for an open list in a full store (store.S9)", async () => {
  let isFull = true;
  const { payloadsOf } = await sourceOf(["1"], {
    async before({ submit, world: { store } }) {
      await submit({ name: "index", payload: 0, collect: { wait: 3_600_000, size: 3 } });
      const apply = store.apply.bind(store);
      const full = new Fault("store.apply", "full", { message: "OOM" });
      store.apply = (batch) =>
        isFull && batch.some(needsRoom) ? Promise.reject(full) : apply(batch);
    },
    meanwhile(_node, source) {
      assert.equal(source.counts.accepted, 0);
      isFull = false;
      return Promise.resolve();
    },
  });
  assert.deepEqual(await payloadsOf("index"), [[0, 1]]);
});
