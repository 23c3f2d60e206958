/**
 * Brokers: how punctually scheduled messages arrive, how fast a Kafka source takes a backlog, and what a connection
 * costs a node. The nodes come from the installed package, and the brokers are those of `deno task test:brokers`.
 * @module
 */
import { closing } from "../../tests/brokers/contract.ts";
import { ElasticMqServer } from "../../tests/brokers/elasticmq_server.ts";
import { KafkaServer } from "../../tests/brokers/kafka_server.ts";
import { RabbitMqServer } from "../../tests/brokers/rabbitmq_server.ts";
import {
  brokerOf,
  messageOf,
  type Place,
  publishAll,
  subscriptionOf,
  type TestBroker,
} from "../../tests/brokers/test_broker.ts";
import type { Consumer } from "../../services/brokers/port.ts";
import type { ConnectionList } from "../../sdk/typescript/client/api_types.ts";
import { PROJECT } from "../application/project.ts";
import { type Store, type StoreName, STORES } from "../application/stores.ts";
import { processorMs } from "../harness/processor_time.ts";
import type { BenchOptions } from "../options.ts";
import {
  type NodeProcess,
  pause,
  peakMiB,
  residentMiB,
  send,
  startNodeProcess,
} from "../orrery/node_process.ts";
import { describe, short, table } from "../report.ts";
import { quantile, summarize } from "../stats.ts";

const MESSAGES_PER_SECOND = 500;
/** Messages that pass through a new broker first, because one in production has compiled its code long ago. */
const WARM_UP_MESSAGES = 2_000;
/** Jobs in one request to `POST /jobs`. */
const BULK_JOBS = 50_000;
const DECODER = new TextDecoder();

type Config = Readonly<Record<string, unknown>>;

async function startNode(store: Store, config: Config): Promise<NodeProcess & AsyncDisposable> {
  await Deno.writeTextFile(`${PROJECT}/brokers.json`, JSON.stringify(config));
  const node = await startNodeProcess(store.url, { more: ["--config", "brokers.json"] });
  return { ...node, [Symbol.asyncDispose]: () => node.stop("SIGTERM") };
}

async function statusOf(node: NodeProcess) {
  return (await send(node, "GET", "/connections") as ConnectionList).connections[0];
}

async function untilConnected(node: NodeProcess): Promise<void> {
  while (((await statusOf(node))?.state ?? "connected") !== "connected") await pause();
}

async function submitAll(node: NodeProcess, lines: string): Promise<void> {
  const headers = { "content-type": "application/x-ndjson" };
  const response = await fetch(new URL("/jobs", node.url), {
    method: "POST",
    headers,
    body: lines,
  });
  const text = await response.text();
  if (!response.ok || !text.includes('"rejected":0')) throw new Error(text.slice(-500));
}

/** The time from a message's due time until a consumer in this process has it. */
export async function measureBrokerLag({ stores, seconds }: BenchOptions): Promise<string[]> {
  const rows: string[][] = [];
  for (const [title, Server] of [["Kafka", KafkaServer], ["RabbitMQ", RabbitMqServer]] as const) {
    await using server = await Server.start();
    const place = await server.create("due");
    const opening = brokerOf(server.connection).openConsumer(subscriptionOf(place));
    await using consumer = await closing(opening);
    await warmUp(server, { place, consumer });
    for (const name of stores) {
      await using store = await STORES[name]();
      await using node = await startNode(store, { connections: { main: server.connection } });
      await untilConnected(node);
      const count = seconds * MESSAGES_PER_SECOND;
      const firstMs = Date.now() + 3_000 + count / 2;
      const jobs = Array.from({ length: count }, (_, at) => {
        const dueMs = firstMs + at * 1_000 / MESSAGES_PER_SECOND;
        const payload = {
          connection: "main",
          ...place.target(`key-${at}`),
          body: Math.ceil(dueMs),
        };
        return JSON.stringify({ name: server.type, runAt: new Date(payload.body), payload });
      });
      await submitAll(node, jobs.join("\n"));
      const usedMs = processorMs(node.pid);
      const lags = await lagsOf(consumer, count);
      const us = (processorMs(node.pid) - usedMs) / count * 1_000;
      const figures = [0, 0.5, 0.99, 1].map((part) => short(quantile(lags, part)));
      rows.push([title, name, short(count), ...figures, short(us)]);
    }
  }
  return table([
    "broker",
    "store",
    "messages",
    "least, ms",
    "p50",
    "p99",
    "most",
    "node, µs a message",
  ], rows);
}

async function warmUp(
  server: TestBroker,
  { place, consumer }: { readonly place: Place; readonly consumer: Consumer },
): Promise<void> {
  await using publisher = await closing(brokerOf(server.connection).openPublisher());
  const received = lagsOf(consumer, WARM_UP_MESSAGES);
  for (let at = 0; at < WARM_UP_MESSAGES; at++) {
    await publisher.publish([messageOf(place.address(`${at}`), { id: `${at}`, body: "0" })]);
  }
  await received;
}

/** Receives messages whose bodies are their due times. */
async function lagsOf(consumer: Consumer, count: number): Promise<number[]> {
  const lags: number[] = [];
  const { signal } = new AbortController();
  let acknowledged = 0;
  while (lags.length < count) {
    const messages = await consumer.receive(count, signal);
    const nowMs = Date.now();
    for (const { body } of messages) lags.push(nowMs - Number(DECODER.decode(body ?? undefined)));
    // Seldom, and without waiting: a commit would delay the next messages.
    if (lags.length - acknowledged < 100 && lags.length < count) continue;
    acknowledged = lags.length;
    void consumer.acknowledge(messages).catch(() => {});
  }
  return lags;
}

const bodyOf = (at: number) =>
  `{"order":${at},"customer":"customer-${at % 1_000}","total":${at % 9_000}.5,"currency":"EUR"}`;

/** A source beside bulk submission of the same payloads. The jobs' queue is paused in both, so all of them wait. */
export async function measureKafkaSource({ stores, jobs }: BenchOptions): Promise<string[]> {
  await using server = await KafkaServer.start();
  const place = await server.create("backlog");
  await publishAll(
    server,
    function* () {
      for (let at = 0; at < jobs; at++) {
        const message = messageOf(place.address(`${at % 1_000}`), { id: "", body: bodyOf(at) });
        yield { ...message, ownHeaders: {} };
      }
    }(),
  );
  const rows: string[][] = [];
  for (const name of stores) {
    const bulk = await intake(name, {}, (node) => submitInBulk(node, jobs));
    const source = { connection: "main", ...place.source, job: { name: "noop" }, waitingMax: jobs };
    const config = { connections: { main: server.connection }, sources: { [name]: source } };
    const taken = await intake(name, config, (node) => untilTaken(node, jobs));
    for (const [way, { rate, us, peak }] of [["bulk", bulk], ["source", taken]] as const) {
      rows.push([name, way, short(rate), (rate / bulk.rate).toFixed(2), short(us), short(peak)]);
    }
  }
  return table(["store", "from", "jobs a second", "of bulk", "node, µs a job", "peak MiB"], rows);
}

/** Resolves when the node has all jobs, with their number since `start`. */
type Intake = (node: NodeProcess) => Promise<{ readonly jobs: number; readonly start: Mark }>;
type Mark = ReturnType<typeof markOf>;

const markOf = (node: NodeProcess) => ({ atMs: performance.now(), usedMs: processorMs(node.pid) });

async function intake(name: StoreName, config: Config, work: Intake) {
  await using store = await STORES[name]();
  {
    await using first = await startNode(store, {});
    await send(first, "PUT", "/queue/default", { paused: true });
  }
  await using node = await startNode(store, config);
  const { jobs, start } = await work(node);
  const end = markOf(node);
  return {
    rate: jobs / (end.atMs - start.atMs) * 1_000,
    us: (end.usedMs - start.usedMs) / jobs * 1_000,
    peak: peakMiB(node.pid),
  };
}

async function submitInBulk(node: NodeProcess, jobs: number): ReturnType<Intake> {
  const bodies: string[] = [];
  for (let from = 0; from < jobs; from += BULK_JOBS) {
    const line = (_: unknown, at: number) => `{"name":"noop","payload":${bodyOf(from + at)}}`;
    bodies.push(Array.from({ length: Math.min(BULK_JOBS, jobs - from) }, line).join("\n"));
  }
  const start = markOf(node);
  for (const body of bodies) await submitAll(node, body);
  return { jobs, start };
}

/** From the source's first job, because loading the client and joining the group take the same time for any backlog. */
async function untilTaken(node: NodeProcess, jobs: number): ReturnType<Intake> {
  const accepted = async () => (await statusOf(node))?.sources[0]?.messages.accepted ?? 0;
  let before = 0;
  while ((before = await accepted()) === 0) await pause();
  const start = markOf(node);
  while (await accepted() < jobs) await new Promise((resume) => setTimeout(resume, 100));
  return { jobs: jobs - before, start };
}

/** Start time and memory of an idle node, without a connection and with one of each type. */
export async function measureBrokerStart({ pairs, store: name }: BenchOptions): Promise<string[]> {
  const rows: string[][] = [];
  for (const Server of [undefined, KafkaServer, RabbitMqServer, ElasticMqServer]) {
    await using server = await Server?.start();
    const [readyMs, resident]: [number[], number[]] = [[], []];
    for (let run = 0; run < pairs; run++) {
      await using store = await STORES[name]();
      await using node = await startNode(store, { connections: { main: server?.connection } });
      await untilConnected(node);
      readyMs.push(node.readyMs);
      resident.push(residentMiB(node.pid));
    }
    rows.push([
      server?.type ?? "none",
      describe(summarize(readyMs)),
      describe(summarize(resident)),
    ]);
  }
  return table(["connection", "ready after, ms", "MiB"], rows);
}
