import assert from "node:assert/strict";
import { isInstalled } from "../../tools/programs.ts";
import { bodiesIn, closing, CONTRACT, receive, runSteps, type Steps, textOf } from "./contract.ts";
import { ElasticMqServer } from "./elasticmq_server.ts";
import { NODE_STEPS } from "./node_steps.ts";
import { jobOnce, publishingSteps, type Scene } from "./publishing_steps.ts";
import { brokerOf, messageOf, publishAll, subscriptionOf } from "./test_broker.ts";

const STEPS: Steps<ElasticMqServer> = {
  "a FIFO queue drops a job's second message, and the group is the message's key": async (
    server,
  ) => {
    const place = await server.create("once", { isOrdered: true });
    for (const id of ["1", "1", "2"]) {
      await publishAll(server, [messageOf(place.address("customer-7"), { id, body: id })]);
    }
    const opening = brokerOf(server.connection).openConsumer(subscriptionOf(place));
    await using consumer = await closing(opening);
    assert.equal(await consumer.lag(), 2);
    const messages = await receive(consumer, 2);
    assert.deepEqual(messages.map(({ key, body }) => `${textOf(key)} ${textOf(body)}`), [
      "customer-7 1",
      "customer-7 2",
    ]);
  },

  "a queue's URL must be one of the connection's server": async (server) => {
    const place = await server.create("by-url");
    const urlAt = (origin: string) => `${origin}/000000000000/${place.name}`;
    const send = (destination: string, body: string) =>
      publishAll(server, [messageOf({ destination, key: null }, { id: body, body })]);
    await send(urlAt(server.connection.endpoint), "endpoint");
    await send(urlAt(server.origin), "its own name");
    const other = urlAt(server.lossyConnection.endpoint);
    const refusal = { message: /is not on the connection's server/, retryable: false };
    await assert.rejects(send(other, "other"), refusal);
    const subscription = subscriptionOf({ name: other });
    await assert.rejects(brokerOf(server.connection).checkSubscription(subscription), refusal);
    assert.deepEqual(await bodiesIn(server, place), ["endpoint", "its own name"]);
  },
};

/** A FIFO queue takes the message of a job that has the id of a purged one. */
async function reuseId({ server, client }: Scene): Promise<void> {
  const place = await server.create("reused", { isOrdered: true });
  for (const body of ["first", "second"]) {
    await client.submit({ ...jobOnce(server, place, body), id: "own" });
    const { state, error } = await client.finish("own");
    assert.equal(state, "completed", error?.message);
    assert.equal((await client.send("/job/own/purge")).status, 200);
  }
  assert.deepEqual(await bodiesIn(server, place), ["first", "second"]);
}

Deno.test("SQS", { ignore: !isInstalled("elasticmq-java") }, async (test) => {
  await using server = await ElasticMqServer.start();
  await runSteps(test, {
    server,
    steps: { ...CONTRACT, ...STEPS, ...publishingSteps(reuseId), ...NODE_STEPS },
  });
});
