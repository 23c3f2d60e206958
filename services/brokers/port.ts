/**
 * Broker: the interface that Kafka, RabbitMQ and SQS have in common. tests/brokers/contract.ts tests it for all three.
 *
 * Intuition: an adapter only translates. It has no queue, time-out or reconnection of its own: after an error, whoever
 * opened a publisher or consumer closes it and opens another.
 *
 * Invariants: broker.B1. A receipt means that the broker has confirmed the message.
 * broker.B2. A message that was received but not acknowledged is delivered again, with the same identity.
 * broker.B9. One call of `publish` stores a message with `isAtMostOnce` no more than once, also if an answer is lost.
 * @module
 */
import type { SecretSource } from "../../runtime/secrets/source.ts";
import type { ServerCheck } from "../../runtime/server_check_driver.ts";

export type BrokerType = "kafka" | "amqp" | "sqs";

/** A connection as the configuration has it. */
export interface ConnectionSettings {
  readonly type: BrokerType;
  /** Null: all. */
  readonly namespaces: readonly string[] | null;
  readonly hosts: readonly { readonly host: string; readonly port: number }[];
  readonly vhost: string;
  readonly region: string | null;
  readonly endpoint: string | null;
  readonly mechanism: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512" | null;
  /** A user name, or the id of an access key. */
  readonly user: string | null;
  readonly secret: SecretSource | null;
  readonly tls: {
    readonly caFile: string | null;
    readonly certFile: string | null;
    readonly keyFile: string | null;
    readonly serverName: string | null;
  } | null;
}

/** A connection whose files have been read. */
export interface Access extends Omit<ConnectionSettings, "secret" | "tls"> {
  readonly secret: string | null;
  /** Options for `node:tls`. */
  readonly tls: {
    readonly ca?: string;
    readonly cert?: string;
    readonly key?: string;
    readonly servername?: string;
    readonly checkServerIdentity: ServerCheck;
  } | null;
}

/** A message to publish. */
export interface Outgoing {
  /** The topic, exchange or queue. */
  readonly destination: string;
  /** Kafka's key, the routing key, or SQS's message group. */
  readonly key: string | null;
  /** The same for every attempt of a job, unless the job names its own. */
  readonly id: string;
  /** Null: a Kafka tombstone. */
  readonly body: Uint8Array | null;
  readonly headers: Readonly<Record<string, string>>;
  /** The headers that Orrery adds. A broker that limits headers leaves out those that don't fit. */
  readonly ownHeaders: Readonly<Record<string, string>>;
  /** It must not be sent again once the broker may have stored it. */
  readonly isAtMostOnce?: boolean;
  /** Kafka: a partition to use instead of the key's. */
  readonly partition?: number;
  /** RabbitMQ: further properties of the message. */
  readonly properties?: Readonly<Record<string, string | number>>;
}

/** Where a confirmed message is. It is the job's result. */
export type Receipt = Readonly<Record<string, string | number>>;

/** An error that a broker reported, or a failure to reach it. */
export class BrokerError extends Error {
  override readonly name = "BrokerError";
  /** The broker's own name for the error. */
  readonly code: string | undefined;
  /** False: the same message would be refused again. */
  readonly retryable: boolean;

  constructor(
    message: string,
    { code, retryable = true }: { code?: string | undefined; retryable?: boolean } = {},
  ) {
    super(message);
    this.code = code;
    this.retryable = retryable;
  }
}

/** A lasting refusal of several messages at once: any of them may be the cause, and others may have been stored. */
export class BatchRefused {
  constructor(readonly error: BrokerError) {}
}

export type PublishOutcome = Receipt | BrokerError | BatchRefused;

/** The bounds of one call of `publish`, and how many calls may be under way for one destination. */
export interface BatchLimits {
  readonly messages: number;
  readonly bytes: number;
  readonly concurrency: number;
}

export interface Publisher {
  readonly limits: BatchLimits;
  /** Sends messages that have the same destination, and returns an outcome for each (broker.B1). */
  publish(messages: readonly Outgoing[]): Promise<readonly PublishOutcome[]>;
  /** Rejects unless the broker answers and accepts the credentials. */
  check(): Promise<void>;
  /** Calls `listener` with the reason when the broker stops taking this publisher's messages, and with null when it goes on. */
  watchBlocking?(listener: (why: string | null) => void): void;
  close(): Promise<void>;
}

/** A received message. */
export interface Incoming {
  /** The same for a redelivery (broker.B2), in characters that job ids allow; null: the broker gives none. */
  readonly identity: string | null;
  /** The broker has never delivered it before, so a job of its identity is that of another message. */
  readonly isFirstDelivery?: boolean;
  /** Where it came from, in the broker's terms. */
  readonly origin: Readonly<Record<string, string | number>>;
  /** Kafka's key, or SQS's message group. */
  readonly key: Uint8Array | null;
  /** Bytes, or JSON values. */
  readonly headers: Readonly<Record<string, unknown>>;
  /** Null: a Kafka tombstone. */
  readonly body: Uint8Array | null;
}

/** What a consumer reads. */
export interface Subscription {
  /** The topic or queue. */
  readonly from: string;
  /** Kafka: the consumer group, and where it begins if it is new. */
  readonly group: string;
  readonly startAt: "earliest" | "latest";
}

export interface Consumer<Message extends Incoming = Incoming> {
  /** The next messages, at most `count`, those of one key in their order. It returns none if none comes for a while. */
  receive(count: number, signal: AbortSignal): Promise<readonly Message[]>;
  /** Stops deliveries until the next `receive`, and returns the messages that should not wait for that. */
  pause(): Promise<readonly Message[]>;
  /** Tells the broker that these messages, and all that were received before them, are taken care of. */
  acknowledge(messages: readonly Message[]): Promise<void>;
  /** How many messages wait in the broker, for all nodes together. Rejects if the consumer has to be replaced. */
  lag(): Promise<number>;
  close(): Promise<void>;
}

/** What each adapter's module exports. */
export interface Adapter {
  openPublisher(access: Access): Promise<Publisher>;
  openConsumer(access: Access, subscription: Subscription): Promise<Consumer>;
  /** Rejects unless the topic or queue exists. It consumes nothing. */
  checkSubscription(access: Access, subscription: Subscription): Promise<void>;
}
