/**
 * Contract: what every adapter must do with its real broker (services/brokers/port.ts).
 * @module
 */
import assert from "node:assert/strict";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { Batcher } from "../../services/brokers/batcher.ts";
import { BrokerError, type Consumer, type Incoming } from "../../services/brokers/port.ts";
import { eventually, HANGS_AFTER_MS } from "../support/eventually.ts";
import {
  brokerOf,
  messageOf,
  type Place,
  publishAll,
  subscriptionOf,
  type TestBroker,
} from "./test_broker.ts";

/** Steps of a test, by their titles. */
export type Steps<Server = TestBroker> = Readonly<
  Record<string, (server: Server) => Promise<void>>
>;

export const textOf = (value: unknown): string =>
  value instanceof Uint8Array ? new TextDecoder().decode(value) : String(value);

export async function receive(consumer: Consumer, count: number): Promise<readonly Incoming[]> {
  const signal = AbortSignal.timeout(120_000);
  const messages: Incoming[] = [];
  while (messages.length < count) {
    messages.push(...await consumer.receive(count - messages.length, signal));
  }
  return messages;
}

export async function closing<Client extends { close(): Promise<void> }>(
  opening: Promise<Client>,
): Promise<Client & AsyncDisposable> {
  const client = await opening;
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.close() });
}

/** The sorted bodies of all messages that have arrived by now. */
export async function bodiesIn(server: TestBroker, place: Place): Promise<readonly string[]> {
  await publishAll(server, [messageOf(place.address("k"), { id: "end", body: "end" })]);
  const opening = brokerOf(server.connection).openConsumer(subscriptionOf(place));
  await using consumer = await closing(opening);
  const bodies: string[] = [];
  while (!bodies.includes("end")) {
    const messages = await consumer.receive(10, AbortSignal.timeout(HANGS_AFTER_MS));
    await consumer.acknowledge(messages);
    bodies.push(...messages.map(({ body }) => textOf(body)));
  }
  return bodies.filter((body) => body !== "end").sort();
}

function batcherOf(publisher: ConstructorParameters<typeof Batcher>[0]): Batcher {
  return new Batcher(publisher, { clock: systemClock, failed: assert.ifError });
}

export const CONTRACT: Steps = {
  "a message arrives with its body and headers, over TLS with a password": async (server) => {
    const place = await server.create("secure");
    const broker = brokerOf(server.secureConnection);
    await using publisher = await closing(broker.openPublisher());
    await publisher.check();
    const message = messageOf(place.address("k"), { id: "job-1", body: '{"name":"Zoë 🎉"}' });
    await batcherOf(publisher).send({ ...message, headers: { tenant: "müller" } });

    await using consumer = await closing(broker.openConsumer(subscriptionOf(place)));
    const [{ body, headers, origin } = assert.fail()] = await receive(consumer, 1);
    assert.deepEqual(
      [body, headers["tenant"], headers["orrery-job-id"]].map(textOf),
      ['{"name":"Zoë 🎉"}', "müller", "job-1"],
    );
    assert.equal(origin["topic"] ?? origin["queue"], place.name);
  },

  "a certificate of an unknown authority is refused": async (server) => {
    const broker = brokerOf({ ...server.secureConnection, tls: {} });
    await assert.rejects(async () => {
      await using publisher = await closing(broker.openPublisher());
      await publisher.check();
    }, /certificate|UnknownIssuer/i);
  },

  "only unacknowledged messages come again, with the same identity (broker.B2)": async (server) => {
    const place = await server.create("again");
    const broker = brokerOf(server.connection);
    const send = (ids: readonly string[]) =>
      publishAll(server, ids.map((id) => messageOf(place.address("k"), { id, body: id })));
    const seen = (messages: readonly Incoming[]) =>
      messages.map(({ body, identity }) => `${textOf(body)} ${identity}`).sort();
    let open: readonly Incoming[];
    await send(["a", "b"]);
    {
      await using consumer = await closing(broker.openConsumer(subscriptionOf(place)));
      await consumer.acknowledge(await receive(consumer, 2));
      await send(["c", "d"]);
      open = await receive(consumer, 2);
    }

    await using consumer = await closing(broker.openConsumer(subscriptionOf(place)));
    assert.deepEqual(seen(await receive(consumer, 2)), seen(open));
    assert.deepEqual(open.map(({ body }) => textOf(body)).sort(), ["c", "d"]);
    assert.equal(new Set(open.map(({ identity }) => identity)).size, 2);
  },

  "the lag counts waiting messages, and a pause loses none or their order": async (server) => {
    const place = await server.create("lag", { isOrdered: true });
    const bodies = Array.from({ length: 30 }, (_, at) => `${at}`);
    await publishAll(server, bodies.map((id) => messageOf(place.address("k"), { id, body: id })));
    const opening = brokerOf(server.connection).openConsumer(subscriptionOf(place));
    await using consumer = await closing(opening);
    const lagIs = (wanted: number) =>
      eventually(async () => await consumer.lag() === wanted || undefined, {
        what: `a lag of ${wanted}`,
      });
    await lagIs(30);

    const taken: string[] = [];
    while (taken.length < 30) {
      const messages = [...await receive(consumer, 3), ...await consumer.pause()];
      await consumer.acknowledge(messages);
      taken.push(...messages.map(({ body }) => textOf(body)));
    }
    assert.deepEqual(taken, bodies);
    await lagIs(0);
  },

  "a message that is too large fails for good, and its neighbours arrive (broker.B3)": async (
    server,
  ) => {
    const place = await server.create("large");
    await using publisher = await closing(brokerOf(server.connection).openPublisher());
    const limits = { ...publisher.limits, bytes: Infinity };
    const batcher = batcherOf({
      limits,
      publish: (messages) => publisher.publish(messages),
      check: () => publisher.check(),
      close: () => publisher.close(),
    });
    const [before, large, after] = await Promise.allSettled(
      ["before", "x".repeat(server.tooLargeBytes), "after"]
        .map((body, at) => batcher.send(messageOf(place.address("k"), { id: `${at}`, body }))),
    );
    assert.deepEqual([before?.status, after?.status], ["fulfilled", "fulfilled"]);
    assert.ok(large?.status === "rejected" && large.reason instanceof BrokerError);
    assert.equal(large.reason.retryable, false, large.reason.message);
    assert.match(large.reason.message, /large|long/i);
  },

  "at-most-once messages arrive once beside those that are too large (broker.B3)": async (
    server,
  ) => {
    const place = await server.create("beside");
    await using publisher = await closing(brokerOf(server.connection).openPublisher());
    const sent: string[] = [];
    const batcher = batcherOf({
      limits: { ...publisher.limits, bytes: Infinity },
      publish(messages) {
        sent.push(...messages.map(({ id }) => id));
        return publisher.publish(messages);
      },
      check: () => publisher.check(),
      close: () => publisher.close(),
    });
    const outcomes = await Promise.allSettled(
      ["a", "b", "large", "c"].map((id) => {
        const body = id === "large" ? "x".repeat(server.tooLargeBytes) : id;
        return batcher.send({ ...messageOf(place.address("k"), { id, body }), isAtMostOnce: true });
      }),
    );
    assert.deepEqual(outcomes.map(({ status }) => status === "fulfilled"), [
      true,
      true,
      false,
      true,
    ]);
    assert.deepEqual(sent, ["a", "b", "large", "c"]);
    assert.deepEqual(await bodiesIn(server, place), ["a", "b", "c"]);
  },

  "a destination that does not exist is a lasting error, and harms no other": async (server) => {
    const place = await server.create("exists");
    const broker = brokerOf(server.connection);
    await using publisher = await closing(broker.openPublisher());
    const batcher = batcherOf(publisher);
    const good = batcher.send(messageOf(place.address(), { id: "good", body: "good" }));
    await assert.rejects(batcher.send(messageOf(server.nowhere, { id: "lost", body: "lost" })), {
      name: "BrokerError",
      retryable: false,
      message: /nowhere/,
    });
    await good;
    await broker.checkSubscription(subscriptionOf(place));
    const missing = subscriptionOf({ name: "nowhere" });
    await assert.rejects(broker.checkSubscription(missing), /nowhere/);
    await assert.rejects(broker.openConsumer(missing), /nowhere/);
  },
};

/** ElasticMQ does not check credentials. */
export const SIGN_IN: Steps<TestBroker & { otherSignIns(): Promise<TestBroker["connection"][]> }> =
  {
    "every way to sign in works, also with a client certificate": async (server) => {
      const place = await server.create("sign-in");
      for (const connection of await server.otherSignIns()) {
        const broker = brokerOf(connection);
        await using publisher = await closing(broker.openPublisher());
        await publisher.check();
        await broker.checkSubscription(subscriptionOf(place));
      }
    },

    "a wrong password is refused": async (server) => {
      Deno.env.set("ORRERY_WRONG_PASSWORD", "not-the-password");
      const wrong = { passwordFile: undefined, passwordEnv: "ORRERY_WRONG_PASSWORD" };
      await assert.rejects(async () => {
        const opening = brokerOf({ ...server.secureConnection, ...wrong }).openPublisher();
        await using publisher = await closing(opening);
        await publisher.check();
      }, /SASL_AUTHENTICATION_FAILED|ACCESS.REFUSED/);
    },
  };

/** Runs `steps` one after another. */
export async function runSteps<Server extends TestBroker>(
  test: Deno.TestContext,
  { server, steps }: {
    readonly server: Server;
    readonly steps: Steps<Server>;
  },
): Promise<void> {
  for (const [title, step] of Object.entries(steps)) await test.step(title, () => step(server));
}
