/** A source whose handler collects, with a real node's services and a broker in memory. tests/brokers/ has real ones. */
import assert from "node:assert/strict";
import { RETENTION_DEFAULT } from "../../actors/job/spec.ts";
import { jobTemplate } from "../../gateway/jobs/job_request.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { Inbox } from "../../services/brokers/inbox.ts";
import type { Consumer, Incoming } from "../../services/brokers/port.ts";
import { Source } from "../../services/brokers/source.ts";
import { submitOne } from "../../services/jobs/submit/lists.ts";
import { protocolNode } from "../support/protocol_node.ts";

const VALUE_BYTES_MAX = 256 * 1024;
const encode = (text: string) => new TextEncoder().encode(text);

/** Reads these bodies. The first acknowledgement is lost, so they come twice. */
async function sourceOf(bodies: readonly string[]) {
  const { world, ask, pass, until } = await protocolNode();
  const { jobs } = world;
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
    return Promise.resolve({
      receive: (count, signal) => inbox.receive(() => unread.splice(0, count), signal),
      pause: () => Promise.resolve([]),
      acknowledge: () =>
        ++acknowledgements === 1 ? Promise.reject(new Error("lost")) : Promise.resolve(),
      lag: () => Promise.resolve(0),
      close: () => Promise.resolve(),
    });
  };
  const made = jobTemplate({ name: "index", collect: { wait: 3_600_000, size: 3 } }, {
    retention: RETENTION_DEFAULT,
    inheritsRetry: false,
    retryOf: () => undefined,
    valueBytesMax: VALUE_BYTES_MAX,
    takesItems: true,
  });
  assert.ok(made.ok);
  const events: unknown[] = [];
  const source = new Source({
    broker: { name: "main", openConsumer, describe: String },
    subscription: { from: "t", group: "g", startAt: "earliest" },
    rules: { name: "s", type: "amqp", format: "json", payload: "body", keyAsConcurrencyKey: false },
    handler: "index",
    waitingMax: 100,
    afterLargeBatch: () => {},
    template: () => made.template,
    counts: () => jobs.counts(),
    submit: (spec, naming) => submitOne(jobs, { spec, naming }),
    clock: world.clock,
    log: (_level, _message, fields) => void events.push(fields?.event),
  });
  source.start();
  while (acknowledgements < 2) await pass(1_000);
  await until(source.stop());
  const payloadsOf = async (name: string) =>
    (await ask<{ jobs: Job[] }>(`GET /jobs?name=${name}&order=oldest`)).jobs
      .map(({ payload }) => payload);
  return { counts: source.counts, events, payloadsOf };
}

Deno.test("redelivered messages join no list again, and new ones are no duplicates", async () => {
  const { counts, events, payloadsOf } = await sourceOf(["1", "2", "oops", "3", "4", "5"]);
  assert.deepEqual(await payloadsOf("index"), [[1, 2, 3], [4, 5]]);
  assert.equal((await payloadsOf("fail")).length, 1);
  assert.deepEqual(counts, { accepted: 5, redelivered: 6, unreadable: 1 });
  assert.ok(!events.includes("broker.duplicate"));
});

Deno.test("a message that leaves no room for its list's brackets is unreadable (collect.L2)", async () => {
  const text = (bytes: number) => "x".repeat(bytes - 2);
  const fitting = text(VALUE_BYTES_MAX - 2);
  const { payloadsOf } = await sourceOf([`"${fitting}x"`, `"${fitting}"`]);
  assert.deepEqual(await payloadsOf("index"), [[fitting]]);
  assert.match(JSON.stringify(await payloadsOf("fail")), /at most 262142 bytes/);
});
