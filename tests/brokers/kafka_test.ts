import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { isInstalled } from "../../tools/programs.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { closing, CONTRACT, receive, runSteps, SIGN_IN, type Steps, textOf } from "./contract.ts";
import { Producer } from "./deps.ts";
import { KafkaServer, PARTITIONS } from "./kafka_server.ts";
import { NODE_STEPS, statusOf, untilConnected, untilCount } from "./node_steps.ts";
import { publishingSteps } from "./publishing_steps.ts";
import { brokerOf, messageOf, publishAll, subscriptionOf } from "./test_broker.ts";

const JAVA_PRODUCER = fileURLToPath(new URL("./JavaProducer.java", import.meta.url));

const RECORDER = `
import { appendFileSync } from "node:fs";
export default {
  name: "record",
  isolation: "inline",
  run(ctx, { key, n }) {
    appendFileSync("ledger", \`\${key} \${n} \${ctx.jobId}\\n\`);
  },
};`;

const STEPS: Steps<KafkaServer> = {
  "keys land on the Java client's partitions, whose compressed and committed messages are read":
    async (server) => {
      const place = await server.create("java");
      await server.java([JAVA_PRODUCER, server.address, place.name]);
      const broker = brokerOf(server.connection);
      await using consumer = await closing(broker.openConsumer(subscriptionOf(place)));
      const theirs = await receive(consumer, 100);
      const codecs = new Set(theirs.map(({ body }) => textOf(body)));
      assert.deepEqual([...codecs].sort(), ["gzip", "lz4", "none", "snappy", "zstd"]);
      // What is not acknowledged counts as lag, but neither aborted messages nor markers do after that.
      assert.ok(await consumer.lag() >= 100);
      await consumer.acknowledge(theirs);
      await eventually(async () => await consumer.lag() === 0 || undefined, { what: "no lag" });

      await using publisher = await closing(broker.openPublisher());
      const ours = await publisher.publish(
        theirs.map(({ key }) => messageOf(place.address(textOf(key)), { id: "id", body: "ours" })),
      );
      assert.deepEqual(
        ours.map((receipt) => "partition" in receipt ? receipt.partition : receipt),
        theirs.map(({ origin }) => origin["partition"]),
      );
      const read = await receive(consumer, 100);
      const places = (all: readonly object[]) =>
        all.map((one) => JSON.stringify(one, ["topic", "partition", "offset"])).sort();
      assert.deepEqual(places(ours), places(read.map(({ origin }) => origin)));
    },

  "a topic that the user may not write, and a partition that does not exist, are lasting errors":
    async (server) => {
      const place = await server.create("private");
      // Once a topic has a rule, it is closed to all other users.
      const rule = { resourceType: 2, resourceName: place.name, resourcePatternType: 3 } as const;
      const grant = { principal: "User:bob", host: "*", operation: 2, permissionType: 3 } as const;
      await server.admin((admin) => admin.createAcls({ creations: [{ ...rule, ...grant }] }));
      const message = messageOf(place.address(), { id: "id", body: "1" });
      const send = () => publishAll({ connection: server.secureConnection }, [message]);
      const { code, retryable } = await eventually(() => send().catch((error) => error), {
        what: "the refusal",
      });
      assert.deepEqual([code, retryable], ["TOPIC_AUTHORIZATION_FAILED", false]);
      await assert.rejects(publishAll(server, [{ ...message, partition: 6 }]), {
        message: "the topic private has no partition 6, only 0 to 5",
        retryable: false,
      });
    },

  "a new group that starts at the latest message misses none while it is away": async (server) => {
    const place = await server.create("latest");
    const send = (body: string) =>
      publishAll(server, [messageOf(place.address("k"), { id: body, body })]);
    const open = () =>
      closing(
        brokerOf(server.connection).openConsumer({ ...subscriptionOf(place), startAt: "latest" }),
      );
    await send("old");
    await (await open()).close();
    await send("new");
    await using consumer = await open();
    assert.deepEqual((await receive(consumer, 1)).map(({ body }) => textOf(body)), ["new"]);
  },

  "with latest, a partition without an offset begins at its end, unless it was added since": async (
    server,
  ) => {
    const place = await server.create("partly");
    const send = (partition: number, body: string) =>
      publishAll(server, [{ ...messageOf(place.address(), { id: body, body }), partition }]);
    const open = () =>
      closing(
        brokerOf(server.connection).openConsumer({ ...subscriptionOf(place), startAt: "latest" }),
      );
    await send(0, "unread");
    await send(PARTITIONS - 1, "old");
    await server.admin((admin) =>
      admin.alterConsumerGroupOffsets({
        groupId: place.name,
        topics: [{ name: place.name, partitionOffsets: [{ partition: 0, offset: 0n }] }],
      })
    );
    await (await open()).close();
    await server.admin((admin) =>
      admin.createPartitions({
        topics: [{ name: place.name, count: PARTITIONS + 1, assignments: null }],
      })
    );
    await eventually(() => send(PARTITIONS, "added").then(() => true, () => undefined), {
      what: "the new partition",
    });
    await using consumer = await open();
    assert.equal(await consumer.lag(), 2);
    const bodies = (await receive(consumer, 2)).map(({ body }) => textOf(body));
    assert.deepEqual(bodies.sort(), ["added", "unread"]);
  },

  "a message has the broker's timestamp if its topic says so": async (server) => {
    const configs = [{ name: "message.timestamp.type", value: "LogAppendTime" }];
    const place = await server.create("appended", { configs });
    const producer = new Producer({ clientId: "test", bootstrapBrokers: [server.address] });
    const beforeMs = Date.now();
    await producer.send({ messages: [{ topic: place.name, timestamp: 1_000n }] })
      .finally(() => producer.close());
    const opening = brokerOf(server.connection).openConsumer(subscriptionOf(place));
    await using consumer = await closing(opening);
    const [{ origin, identity } = assert.fail()] = await receive(consumer, 1);
    assert.ok(Number(origin["timestamp"]) >= beforeMs, JSON.stringify(origin));
    // Nodes of 0.3.0 must recognise it.
    assert.ok(identity?.endsWith(`.${(1_000).toString(36)}`), `${identity}`);
  },

  "rebalances across three nodes make one job of each message, in the order of its key": async (
    server,
  ) => {
    const place = await server.create("rebalance");
    const job = { name: "record", queue: "ordered" };
    await using rig = await ClusterRig.start([], {
      config: {
        queues: { ordered: { perKey: { ordered: true } } },
        connections: { main: server.connection },
        sources: { keyed: { connection: "main", ...place.source, job, keyAsConcurrencyKey: true } },
      },
    });
    await rig.workspace.writeHandler("record", RECORDER);
    const first = await rig.add("a");
    await untilConnected(first.client);

    // Messages keep coming while two nodes join, one is killed and one is drained.
    const keys = Array.from({ length: 40 }, (_, at) => `key-${at}`);
    let rounds = 0;
    let isLoading = true;
    const loading = (async () => {
      await using publisher = await closing(brokerOf(server.connection).openPublisher());
      for (; isLoading; rounds++) {
        const outcomes = await publisher.publish(
          keys.map((key) =>
            messageOf(place.address(key), { id: key, body: JSON.stringify({ key, n: rounds }) })
          ),
        );
        assert.ok(outcomes.every((one) => "offset" in one));
        // A slow machine gets fewer messages, not a longer backlog.
        do await pause(250); while (
          isLoading && (await rig.workspace.ledger()).length < rounds * keys.length - 600
        );
      }
    })();
    const takes = (node: typeof first, more = 1) => {
      let before: number | undefined;
      return eventually(async () => {
        const accepted = (await statusOf(node.client, "main")).sources[0]?.messages.accepted ?? 0;
        return accepted >= (before ??= accepted) + more || undefined;
      }, { what: `messages for node ${node.name}`, everyMs: 200 });
    };
    try {
      await takes(first);
      const [second, third] = await Promise.all([rig.add("b"), rig.add("c")]);
      await Promise.all([takes(second, 50), takes(third, 50)]);
      await second.process.end("SIGKILL");
      await takes(third, 50);
      await third.process.end();
      await takes(first, 200);
    } finally {
      isLoading = false;
      await loading;
    }

    const total = rounds * keys.length;
    await untilCount(first.client, { queue: "ordered", state: "completed", count: total });
    await eventually(
      async () => (await statusOf(first.client, "main")).sources[0]?.lag === 0 || undefined,
      { what: "the end of the topic", everyMs: 200 },
    );
    assert.equal((await first.client.counts()).total, total);
    const runs = (await rig.workspace.ledger()).map((line) => line.split(" "));
    assert.equal(new Set(runs.map(([, , id]) => id)).size, total);
    for (const key of keys) {
      // The killed node's attempts run again, before the key's next job.
      const numbers = runs.filter(([one]) => one === key).map(([, n]) => Number(n))
        .filter((n, at, all) => n !== all[at - 1]);
      assert.deepEqual(numbers, Array.from({ length: rounds }, (_, n) => n), key);
    }
    console.log(`rebalance: ${total} messages, ${total} jobs, ${runs.length} runs`);
  },
};

Deno.test("Kafka", { ignore: !isInstalled("kafka-java") }, async (test) => {
  await using server = await KafkaServer.start();
  await runSteps(test, {
    server,
    steps: { ...CONTRACT, ...SIGN_IN, ...STEPS, ...publishingSteps(), ...NODE_STEPS },
  });
});
