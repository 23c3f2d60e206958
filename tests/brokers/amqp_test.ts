import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { isInstalled } from "../../tools/programs.ts";
import type { JobView } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { bodiesIn, closing, CONTRACT, receive, runSteps, SIGN_IN, type Steps } from "./contract.ts";
import { NODE_STEPS, statusOf, untilConnected } from "./node_steps.ts";
import { jobOnce, publishingSteps, type Scene } from "./publishing_steps.ts";
import { RabbitMqServer } from "./rabbitmq_server.ts";
import { brokerOf, messageOf, publishAll, subscriptionOf } from "./test_broker.ts";

const STEPS: Steps<RabbitMqServer> = {
  "an unroutable or forbidden message is a lasting error, and a full queue a passing one": async (
    server,
  ) => {
    const full = { arguments: { "x-max-length": 0, "x-overflow": "reject-publish" } };
    await server.admin(async (channel) => {
      await channel.assertExchange("forbidden", "fanout", { internal: true });
      await channel.assertQueue("full", full);
    });
    const send = (destination: string, key: string) =>
      publishAll(server, [messageOf({ destination, key }, { id: "id", body: "1" })]);
    await assert.rejects(send("", "nobody"), { code: "NO_ROUTE", retryable: false });
    await assert.rejects(send("forbidden", ""), { code: "ACCESS_REFUSED", retryable: false });
    await assert.rejects(send("", "full"), { message: /a queue is full/, retryable: true });
  },

  "messages have the same identity only if both their ids and their bodies are equal": async (
    server,
  ) => {
    const place = await server.create("identity");
    await publishAll(
      server,
      ["a", "a", "b"].map((body) => messageOf(place.address(), { id: "1", body })),
    );
    await publishAll(server, [messageOf(place.address(), { id: "", body: "no id" })]);
    const opening = brokerOf(server.connection).openConsumer(subscriptionOf(place));
    await using consumer = await closing(opening);
    const [one, same, other, none] = (await receive(consumer, 4)).map(({ identity }) => identity);
    assert.deepEqual([same, none], [one, null]);
    assert.notEqual(other, one);
  },

  "a message says whether it was delivered before": async (server) => {
    const place = await server.create("first");
    await publishAll(server, [messageOf(place.address(), { id: "1", body: "a" })]);
    for (const isFirst of [true, false]) {
      const opening = brokerOf(server.connection).openConsumer(subscriptionOf(place));
      await using consumer = await closing(opening);
      assert.equal((await receive(consumer, 1))[0]?.isFirstDelivery, isFirst);
    }
  },

  "a message says how it is compressed": async (server) => {
    const place = await server.create("packed");
    const message = messageOf(place.address(), { id: "1", body: gzipSync("{}") });
    await publishAll(server, [{ ...message, properties: { contentEncoding: "gzip" } }]);
    const opening = brokerOf(server.connection).openConsumer(subscriptionOf(place));
    await using consumer = await closing(opening);
    assert.equal((await receive(consumer, 1))[0]?.origin["contentEncoding"], "gzip");
  },

  "a virtual host that does not exist is named": async (server) => {
    await assert.rejects(brokerOf({ ...server.connection, vhost: "shop" }).openPublisher(), {
      message: /^RabbitMQ refuses the virtual host "shop": check `vhost`/,
    });
  },
};

/** An alarm keeps the connection down until it ends, raises the alert, and doubles no message. */
async function block({ server, client, alerted }: Scene<RabbitMqServer>): Promise<void> {
  const place = await server.create("blocked");
  const publish = async (body: string) =>
    await client.finish((await client.submit(jobOnce(server, place, body))).id);
  await untilConnected(client);
  assert.equal((await publish("before")).state, "completed");
  await server.setAlarm(true);
  const held: JobView[] = [];
  try {
    // The connection hears of the alarm at some message after it.
    await eventually(async () => {
      held.push(await client.submit(jobOnce(server, place, `held-${held.length}`)));
      return (await statusOf(client, "main")).state === "down" || undefined;
    }, { what: "the report that the connection is blocked" });
    assert.match(`${(await publish("refused")).error?.message}`, /blocks publishers: low on disk/);
    await alerted("RabbitMQ blocks publishers");
  } finally {
    await server.setAlarm(false);
  }
  await untilConnected(client);
  const ended = await Array.fromAsync(held, ({ id }) => client.finish(id));
  assert.equal((await publish("after")).state, "completed");
  const bodies = await bodiesIn(server, place);
  assert.deepEqual(bodies, [...new Set(bodies)]);
  assert.deepEqual(bodies.filter((body) => !body.startsWith("held")), ["after", "before"]);
  for (const [at, { state }] of ended.entries()) {
    assert.ok(state === "failed" || bodies.includes(`held-${at}`), `held-${at} is ${state}`);
  }
}

Deno.test("RabbitMQ", { ignore: !isInstalled("rabbitmq-server") }, async (test) => {
  await using server = await RabbitMqServer.start();
  await runSteps(test, {
    server,
    steps: { ...CONTRACT, ...SIGN_IN, ...STEPS, ...publishingSteps(block), ...NODE_STEPS },
  });
});
