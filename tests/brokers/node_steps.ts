/**
 * NodeSteps: what a real node must do with each broker, as its users see it.
 * @module
 */
import assert from "node:assert/strict";
import { loadConfig } from "../../config/load.ts";
import { checkConnections } from "../../node/doctor/connections.ts";
import { Client, type JobView } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { OtlpCollector } from "../support/otlp_collector.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";
import type { Steps } from "./contract.ts";
import { messageOf, publishAll } from "./test_broker.ts";

/** The payload of a job from a source with `"payload": "message"`. */
export interface Envelope {
  readonly body: { readonly n: number };
  readonly key: string | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly [origin: string]: unknown;
}

export const envelopeOf = (job: JobView): Envelope => job.payload as Envelope;

/** Waits until `count` or more jobs of a queue are in a state. */
export function untilCount(
  client: Client,
  { queue, state, count }: { queue: string; state: string; count: number },
): Promise<number> {
  let seen: unknown;
  return eventually(async () => {
    const { queues } = await client.counts();
    seen = queues;
    const found = queues[queue]?.[state] ?? 0;
    return found >= count ? found : undefined;
  }, { what: () => `${count} ${state} jobs in ${queue}; there are ${JSON.stringify(seen)}` });
}

/** A handler whose lists are due only when they are full. */
const INDEX =
  `export default { name: "index", isolation: "inline", collect: { wait: "1h", size: 5 },
  run: (_ctx, items) => items };`;

const LATE = `export default { name: "late", isolation: "inline", sla: { cancelAfter: "200ms" },
  run: (ctx) => ctx.waitFor("never") };`;

const MESSAGES = 10_000;
/** The jobs that a node runs at once: so many may be published twice by one fault. */
const SLOTS = 100;

export const NODE_STEPS: Steps = {
  "the doctor finds a missing secret and a missing topic or queue": async (server) => {
    const { source } = await server.create("doctor");
    const sourceOf = (from: object) => ({ connection: "good", job: { name: "noop" }, ...from });
    const secret = server.type === "sqs" ? "secretAccessKeyFile" : "passwordFile";
    const config = {
      connections: {
        good: server.secureConnection,
        bad: { ...server.secureConnection, [secret]: "/missing" },
      },
      sources: {
        there: sourceOf(source),
        absent: sourceOf({ [Object.keys(source).join()]: "nowhere" }),
      },
    };
    const loaded = loadConfig({ args: [], env: {}, readFile: () => JSON.stringify(config) });
    assert.ok(loaded.kind === "config");
    const findings = await Array.fromAsync(checkConnections(loaded.config));
    assert.deepEqual(findings.map(({ level, subject }) => `${level} ${subject}`), [
      "ok connections.good",
      "ok sources.there",
      "error sources.absent",
      "error connections.bad",
    ]);
    assert.match(`${findings[2]?.message} ${findings[3]?.message}`, /nowhere.*\/missing/s);
  },

  "a message's job has the deadline that its handler declares": async (server) => {
    const { source, address } = await server.create("late");
    await using workspace = await Workspace.create({
      config: {
        connections: { main: server.connection },
        sources: { late: { connection: "main", ...source, job: { name: "late", queue: "in" } } },
      },
    });
    await workspace.writeHandler("late", LATE);
    const { client } = await workspace.serve({ env: server.env });
    await publishAll(server, [messageOf(address(), { id: "late", body: "1" })]);
    await untilCount(client, { queue: "in", state: "cancelled", count: 1 });
    const errors = (await client.list("queue=in")).map(({ error }) => error?.name);
    assert.deepEqual(errors, ["JobDeadlineExceeded"]);
  },

  "a job becomes a message, and the message a job": async (server) => {
    const [place, flood] = [await server.create("trip"), await server.create("flood")];
    const into = (queue: string) => ({ connection: "main", job: { name: "echo", queue } });
    await using collector = OtlpCollector.start();
    await using receiver = Receiver.start();
    await using workspace = await Workspace.create({
      config: {
        alerts: {
          channels: { ops: { type: "webhook", url: receiver.url, allowPrivate: true } },
          rules: [{ on: ["source.backlog"], threshold: { depth: 10 }, channels: ["ops"] }],
        },
        connections: {
          main: server.connection,
          billing: { ...server.connection, namespaces: ["billing"] },
        },
        sources: {
          trip: { ...into("in"), ...place.source, payload: "message" },
          flood: { ...into("flood"), ...flood.source, waitingMax: 20 },
        },
      },
    });
    const { node, client } = await workspace.serve({
      env: { ...server.env, OTEL_EXPORTER_OTLP_ENDPOINT: collector.url },
    });
    const publish = async (payload: object, queue = "out") => {
      const all = { connection: "main", ...place.target("k"), ...payload };
      return await client.finish(
        (await client.submit({ name: server.type, queue, payload: all })).id,
      );
    };

    const body = JSON.parse('{"n":1}');
    body.big = (JSON as unknown as { rawJSON(text: string): unknown })
      .rawJSON("12345678901234567890");
    const sent = await publish({ body, headers: { tenant: "a" } });
    assert.equal(sent.state, "completed", JSON.stringify(sent));
    await untilCount(client, { queue: "in", state: "completed", count: 1 });
    const [job = assert.fail()] = await client.list("queue=in");
    const { traceparent, ...headers } = envelopeOf(job).headers;
    assert.deepEqual(headers, { tenant: "a", "orrery-job-id": sent.id });
    const [traceId, next] = [sent, job].map((one) => "traceId" in one && one.traceId);
    assert.deepEqual([traceparent?.split("-")[1], next], [traceId, traceId]);
    const text = await (await fetch(`${node.url}/job/${job.id}`)).text();
    assert.ok(text.includes('"body":{"n":1,"big":12345678901234567890}'), text);

    // Unreadable messages fail and are kept whole, and the next one is not held up.
    const unreadable = ["not json", "x".repeat(server.type === "sqs" ? 200_000 : 600_000)];
    await publishAll(
      server,
      [...unreadable, '{"n":2}']
        .map((body, at) => messageOf(place.address("k"), { id: `raw-${at}`, body })),
    );
    await untilCount(client, { queue: "in", state: "completed", count: 2 });
    await untilCount(client, { queue: "in", state: "failed", count: 2 });
    const failed = await client.list("tag=unreadable-message");
    const kept = await Promise.all(
      failed.map(async ({ id }) => (await client.job(id)).payload as { bodyBase64: string }),
    );
    const bodies = kept.map(({ bodyBase64 }) => atob(bodyBase64)).sort();
    assert.ok(bodies.join() === unreadable.join(), `${bodies.map(({ length }) => length)} bytes`);
    const failures = failed.map(({ error }) => error?.message);
    for (const message of failures) {
      assert.match(`${message}`, /^the source trip can't read a message: .*(topic|queue) "trip"/);
    }
    assert.ok(failures.some((message) => message?.includes("is not JSON")));

    // Mistakes and refusals are not retried.
    for (
      const [payload, message] of [
        [{ connection: "billing", body: 1 }, /not available to jobs in the queue out/],
        [{ connection: "other", body: 1 }, /there is no connection other/],
        [{}, /the payload needs/],
      ] as const
    ) {
      const { state, error, attempts } = await publish(payload);
      assert.deepEqual([state, attempts.length], ["failed", 1]);
      assert.match(`${error?.message}`, message);
    }
    assert.equal((await publish({ connection: "billing", body: 1 }, "billing")).state, "completed");

    // A full queue pauses its source, which leaves the rest with the broker.
    await client.queue("flood", { paused: true });
    const numbers = Array.from({ length: 600 }, (_, at) => `${at}`);
    await publishAll(server, numbers.map((id) => messageOf(flood.address(), { id, body: id })));
    const paused = await eventually(async () => {
      const { sources } = await statusOf(client, "main");
      return sources.find(({ name, state }) => name === "flood" && state === "paused");
    }, { what: "the source's pause" });
    assert.match(`${paused.pausedBecause}`, /20 or more jobs wait in the queue flood/);
    const { queues } = await client.counts();
    // RabbitMQ has sent up to 256 messages ahead, twice.
    assert.ok((queues["flood"]?.["pending"] ?? 0) <= (server.type === "amqp" ? 20 + 512 : 20));
    await eventually(
      () => receiver.requests.find(({ text }) => text.includes("waiting for source flood")),
      { what: "the alert about the source's lag" },
    );
    const metrics = await (await fetch(`${node.url}/metrics`)).text();
    assert.match(metrics, /^orrery_source_paused\{connection="main",source="flood"\} 1$/m);
    await client.queue("flood", { paused: false });
    await untilCount(client, { queue: "flood", state: "completed", count: 600 });

    // A user's own handler with the built-in one's name gets its jobs.
    await workspace.writeHandler(
      "mine",
      `export default { name: "${server.type}", isolation: "inline", run: () => "mine" };`,
    );
    node.signal("SIGHUP");
    await eventually(async () => (await publish({})).result === "mine" || undefined, {
      what: "a job for the user's handler",
      everyMs: 200,
    });

    assert.deepEqual(await node.end(), { code: 0, signal: null });
    assert.equal(node.errors, "");
  },

  "a handler that collects gets the messages of each key as lists": async (server) => {
    const place = await server.create("lists", { isOrdered: true });
    const hasKeys = server.type !== "amqp";
    const source = { connection: "main", job: { name: "index" }, keyAsConcurrencyKey: hasKeys };
    await using workspace = await Workspace.create({
      config: {
        connections: { main: server.connection },
        sources: { lists: { ...source, ...place.source, waitingMax: 2 } },
      },
    });
    await workspace.writeHandler("index", INDEX);
    const { node, client } = await workspace.serve({ env: server.env });
    await client.queue("default", { paused: true });
    const numbers = Array.from({ length: 60 }, (_, at) => at);
    const keyOf = (n: number) => n % 2 === 0 ? "even" : "odd";
    const messages = numbers.map((n) =>
      messageOf(place.address(keyOf(n)), { id: `${n}`, body: `${n}` })
    );
    const unreadable = messageOf(place.address("odd"), { id: "bad", body: "not json" });
    await publishAll(server, messages.toSpliced(45, 0, unreadable));

    // Lists count as jobs, so more messages than `waitingMax` have been taken.
    const { messages: taken } = await eventually(
      async () => (await statusOf(client, "main")).sources.find(({ state }) => state === "paused"),
      { what: "the source's pause" },
    );
    assert.ok(taken.accepted >= 10, `${taken.accepted}`);
    await client.queue("default", { paused: false });
    await untilCount(client, { queue: "default", state: "completed", count: 12 });
    await untilCount(client, { queue: "default", state: "failed", count: 1 });
    const lists = await client.list("name=index&order=oldest") as (JobView & {
      readonly concurrencyKey: string | null;
    })[];
    for (const key of hasKeys ? ["even", "odd"] : [null]) {
      assert.deepEqual(
        lists.filter(({ concurrencyKey }) => concurrencyKey === key).flatMap(({ result }) =>
          result
        ),
        numbers.filter((n) => key === null || keyOf(n) === key),
      );
    }
    const [failed] = await client.list("tag=unreadable-message");
    assert.match(`${failed?.error?.message}`, /it is not JSON/);
    const counts = (await statusOf(client, "main")).sources[0]?.messages;
    assert.deepEqual([counts?.accepted, counts?.unreadable], [60, 1]);
    assert.deepEqual(await node.end(), { code: 0, signal: null });
  },

  "10,000 messages survive a killed node and a killed broker, which is down at the next start":
    async (server) => {
      const place = await server.create("faults");
      const source = { connection: "main", job: { name: "noop", queue: "in" }, payload: "message" };
      await using workspace = await Workspace.create({
        config: {
          connections: { main: server.connection },
          sources: { faults: { ...source, ...place.source } },
        },
      });
      let node = await workspace.start({ env: server.env });
      const client = new Client(() => node.url);
      const restartNode = async () => {
        await node.end("SIGKILL");
        node = await workspace.start({ env: server.env });
      };
      const submit = async (from: number, to: number) => {
        const jobs = Array.from({ length: to - from }, (_, at) => ({
          name: server.type,
          queue: "out",
          retry: { attempts: 100, base: "2s", max: "5s" },
          payload: { connection: "main", ...place.target(`k${at % 50}`), body: { n: from + at } },
        }));
        assert.equal((await client.bulk(jobs)).body.accepted, jobs.length);
      };
      const arrived = (count: number) =>
        untilCount(client, { queue: "in", state: "completed", count });

      // The first half: the broker is killed while messages flow in both directions.
      await submit(0, 100);
      await arrived(1);
      await client.queue("out", { paused: true });
      await submit(100, MESSAGES / 2);
      await client.queue("out", { paused: false });
      await arrived(500);
      await server.kill();
      await node.line(({ event }) => event === "broker.down", { what: "the broker's loss" });
      await client.queue("out", { paused: true });
      await server.restart();
      await untilConnected(client);
      await client.queue("out", { paused: false });
      await arrived(MESSAGES / 2 - 1_000);

      // The second half: the node is killed, and starts again while the broker is down.
      await submit(MESSAGES / 2, MESSAGES);
      await arrived(MESSAGES / 2 + 500);
      node.signal("SIGKILL");
      await server.kill();
      await restartNode();
      await client.queue("out", { paused: true });
      await client.complete([await client.submit({ name: "noop" })]);
      const down = await eventually(async () => {
        const status = await statusOf(client, "main");
        return [status, ...status.sources].every(({ state }) => state === "down")
          ? status
          : undefined;
      }, { what: "the report that the broker is down" });
      assert.ok(down.lastError?.message);
      await server.restart();
      await untilConnected(client);
      await client.queue("out", { paused: false });

      await untilCount(client, { queue: "out", state: "completed", count: MESSAGES });
      await arrived(MESSAGES);
      const received = await eventually(async () => {
        if ((await statusOf(client, "main")).sources[0]?.lag !== 0) return undefined;
        const jobs = (await client.list("queue=in")).map(envelopeOf);
        return new Set(jobs.map(({ body }) => body.n)).size === MESSAGES ? jobs : undefined;
      }, { what: "a job for every message", everyMs: 500 });

      const origins = received.map(({ partition, offset, messageId }) =>
        `${partition} ${offset} ${messageId}`
      );
      assert.equal(new Set(origins).size, received.length, "a redelivery became a second job");
      // A job that was published twice is recognised by its id in RabbitMQ, but is two messages elsewhere.
      const twice = received.length - MESSAGES;
      assert.ok(twice <= (server.type === "amqp" ? 0 : 2 * SLOTS), `${twice} duplicates`);
      console.log(`${server.type}: ${MESSAGES} arrived, ${twice} were published twice`);
      assert.equal(node.errors, "");
    },
};

interface Status {
  readonly name: string;
  readonly state: string;
  readonly lastError: { readonly message: string } | null;
}

interface ConnectionStatus extends Status {
  readonly sources: readonly (Status & {
    lag: number | null;
    pausedBecause: string | null;
    messages: { accepted: number; unreadable: number };
  })[];
}

export async function statusOf(client: Client, name: string): Promise<ConnectionStatus> {
  const { body } = await client.get<{ connections: ConnectionStatus[] }>("/connections");
  return body.connections.find((one) => one.name === name) ?? assert.fail(JSON.stringify(body));
}

export async function untilConnected(client: Client): Promise<void> {
  let status: ConnectionStatus | undefined;
  await eventually(async () => {
    status = await statusOf(client, "main");
    return [status, ...status.sources].every(({ state }) => state === "connected") || undefined;
  }, { what: () => `a connection; it is ${JSON.stringify(status)}`, everyMs: 100 });
}
