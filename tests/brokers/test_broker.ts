/**
 * TestBroker: what the tests and benchmarks need of a real Kafka, RabbitMQ or ElasticMQ that they have started.
 * @module
 */
import { SECTIONS } from "../../config/schema.ts";
import { Broker } from "../../services/brokers/broker.ts";
import type { BrokerType, Outgoing, Subscription } from "../../services/brokers/port.ts";
import { eventually } from "../support/eventually.ts";
import type { LossyProxy } from "./lossy_proxy.ts";

type Fields = Readonly<Record<string, unknown>>;

/** A topic or queue. */
export interface Place {
  readonly name: string;
  /** The fields of a source that reads it. */
  readonly source: Fields;
  /** The fields of a job's payload that publishes to it. */
  target(key?: string): Fields;
  /** The same for a publisher. */
  address(key?: string): Pick<Outgoing, "destination" | "key">;
}

export interface TestBroker extends AsyncDisposable {
  readonly type: BrokerType;
  /** A connection as in `cluster.json`. */
  readonly connection: Fields;
  /** The same with TLS and a password from a file. */
  readonly secureConnection: Fields;
  /** The same as `connection`, through `lossy`. */
  readonly lossyConnection: Fields;
  readonly lossy: LossyProxy;
  /** The variables of nodes that use it. */
  readonly env: Readonly<Record<string, string>>;
  /** It refuses a message of this size. */
  readonly tooLargeBytes: number;
  /** `isOrdered`: it keeps the order of each key. */
  create(name: string, options?: { readonly isOrdered?: boolean }): Promise<Place>;
  /** The address of a topic, exchange or queue that does not exist. */
  readonly nowhere: Pick<Outgoing, "destination" | "key">;
  /** Kills the server, or cuts its connections. */
  kill(): Promise<void>;
  /** Resolves when it answers again, with its data. */
  restart(): Promise<void>;
}

/** Options of the JVM that start it quickly. */
export const JAVA_FLAGS = ["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"] as const;

/** The product's own access to a connection of `cluster.json`. */
export function brokerOf(connection: Fields): Broker {
  const { test } = SECTIONS.connections.parse({ test: connection });
  return new Broker("test", test!);
}

export function subscriptionOf({ name }: Pick<Place, "name">, group = name): Subscription {
  return { from: name, group, startAt: "earliest" };
}

/** A message whose job's id is `id`. */
export function messageOf(
  address: Pick<Outgoing, "destination" | "key">,
  { id, body }: { readonly id: string; readonly body: string | Uint8Array },
): Outgoing {
  const bytes = typeof body === "string" ? new TextEncoder().encode(body) : body;
  return { ...address, id, body: bytes, headers: {}, ownHeaders: { "orrery-job-id": id } };
}

/** Publishes messages with one destination, in their order. */
export async function publishAll(
  { connection }: Pick<TestBroker, "connection">,
  messages: Iterable<Outgoing>,
): Promise<void> {
  const publisher = await brokerOf(connection).openPublisher();
  try {
    const next = Iterator.from(messages);
    while (true) {
      const batch: Outgoing[] = [];
      for (let one; batch.length < publisher.limits.messages && !(one = next.next()).done;) {
        batch.push(one.value);
      }
      if (batch.length === 0) return;
      for (const outcome of await publisher.publish(batch)) {
        if (outcome instanceof Error) throw outcome;
        if ("error" in outcome) throw outcome.error;
      }
    }
  } finally {
    await publisher.close();
  }
}

/** A server's process, which writes its output to a file. */
export class ServerProcess {
  readonly #child: Deno.ChildProcess;
  #isOver = false;

  constructor(
    command: readonly string[],
    private readonly options: { readonly dir: string; readonly env?: Record<string, string> },
  ) {
    const { dir: cwd, env = {} } = options;
    const args = ["-c", 'exec "$@" >>output 2>&1', "sh", ...command];
    this.#child = new Deno.Command("sh", { args, cwd, env, stdin: "null" }).spawn();
    void this.#child.status.then(() => this.#isOver = true);
  }

  /** Waits until `connection` works. Rejects with the server's output if it ends instead. */
  async answering(connection: Fields): Promise<void> {
    await eventually(async () => {
      if (this.#isOver) throw new Error(`the server has ended:\n${this.#output()}`);
      const publisher = await brokerOf(connection).openPublisher().catch(() => undefined);
      return await publisher?.check().then(() => true, () => undefined)
        .finally(() => publisher.close().catch(() => {}));
    }, { what: () => `an answer of the server:\n${this.#output()}`, everyMs: 200 });
  }

  async ended(): Promise<void> {
    if (!(await this.#child.status).success) throw new Error(this.#output());
  }

  async kill(): Promise<void> {
    if (!this.#isOver) this.#child.kill("SIGKILL");
    await this.#child.status;
  }

  #output(): string {
    const text = Deno.readTextFileSync(`${this.options.dir}/output`);
    return text.length < 4_000 ? text : `${text.slice(0, 2_000)}\n…\n${text.slice(-2_000)}`;
  }
}
