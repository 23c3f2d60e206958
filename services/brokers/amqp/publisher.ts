/**
 * AmqpPublisher: publishes persistent messages, and waits for RabbitMQ's confirms.
 *
 * Intuition: RabbitMQ refuses a message by closing its channel, so each batch has a channel to itself. It also confirms
 * a message that no queue took, after it has returned it.
 * @module
 */
import { Buffer } from "node:buffer";
import {
  type Access,
  BatchRefused,
  BrokerError,
  type Outgoing,
  type Publisher,
  type PublishOutcome,
} from "../port.ts";
import { connect, errorOf } from "./client.ts";
import type { ChannelModel, ConfirmChannel, Message } from "./deps.ts";

/** Channels that stay open for later batches. */
const IDLE_CHANNELS_MAX = 16;

export class AmqpPublisher implements Publisher {
  /** Several batches at once, because a confirm waits for the disk. */
  readonly limits = { messages: 200, bytes: 4 * 1024 * 1024, concurrency: 8 };
  readonly #idle: PublishingChannel[] = [];
  #connection!: ChannelModel;
  #problem: BrokerError | null = null;
  /** Why RabbitMQ takes no messages; null: it does. */
  #blocked: string | null = null;
  /** How often that has changed. */
  #blockings = 0;
  #listener: ((why: string | null) => void) | undefined;

  static async open(access: Access): Promise<AmqpPublisher> {
    const publisher = new AmqpPublisher();
    publisher.#connection = await connect(access, (error) => publisher.#problem ??= error);
    publisher.#connection
      .on("blocked", (why) => publisher.#block(`RabbitMQ blocks publishers: ${why}`))
      .on("unblocked", () => publisher.#block(null));
    return publisher;
  }

  async publish(messages: readonly Outgoing[]): Promise<readonly PublishOutcome[]> {
    await this.check();
    const blockings = this.#blockings;
    if (this.#blocked !== null) return refused(messages, this.#blocked);
    const channel = this.#idle.pop() ??
      new PublishingChannel(await this.#connection.createConfirmChannel());
    // A channel that was asked for just before an alarm opens after it, when the jobs may long have failed.
    const outcomes = blockings === this.#blockings
      ? await channel.publish(messages)
      : refused(messages, "RabbitMQ blocked publishers before the message was sent");
    if (channel.isOpen && this.#idle.length < IDLE_CHANNELS_MAX) this.#idle.push(channel);
    else channel.close();
    return outcomes;
  }

  /** Heartbeats find a silent broker, so there is nothing to ask. */
  check(): Promise<void> {
    return this.#problem === null ? Promise.resolve() : Promise.reject(this.#problem);
  }

  watchBlocking(listener: (why: string | null) => void): void {
    this.#listener = listener;
  }

  close(): Promise<void> {
    return this.#connection.close();
  }

  #block(why: string | null): void {
    this.#blocked = why;
    this.#blockings++;
    this.#listener?.(why);
  }
}

function refused(messages: readonly Outgoing[], why: string): readonly BrokerError[] {
  return messages.map(() => new BrokerError(why));
}

/** A channel that carries one batch at a time. */
class PublishingChannel {
  isOpen = true;
  #refusal: BrokerError | null = null;
  /** The reasons for the returned messages of the present batch, by their jobs' ids. */
  readonly #returned = new Map<unknown, string>();

  constructor(private readonly channel: ConfirmChannel) {
    channel.on("error", (error) => this.#refusal = errorOf(error));
    channel.on("close", () => this.isOpen = false);
    channel.on("return", ({ properties, fields }: Message) => {
      const { replyText } = fields as { readonly replyText?: string };
      this.#returned.set(properties.headers?.["orrery-job-id"], replyText ?? "NO_ROUTE");
    });
  }

  async publish(messages: readonly Outgoing[]): Promise<readonly PublishOutcome[]> {
    this.#returned.clear();
    const confirmed = await Promise.all(messages.map((message) => this.#send(message)));
    return messages.map((message, at) => this.#outcomeOf(message, confirmed[at] === true));
  }

  close(): void {
    if (this.isOpen) this.channel.close().catch(() => {});
  }

  #send(message: Outgoing): Promise<boolean> {
    const { destination, key, id, body, headers, ownHeaders, properties } = message;
    const options = {
      ...properties,
      messageId: id,
      headers: { ...headers, ...ownHeaders },
      persistent: true,
      mandatory: true,
    };
    return new Promise((resolve) => {
      const content = Buffer.from(body ?? []);
      this.channel.publish(destination, key ?? "", content, options, (error) => resolve(!error));
    });
  }

  #outcomeOf(message: Outgoing, isConfirmed: boolean): PublishOutcome {
    const { destination: exchange, key, id: messageId, ownHeaders } = message;
    const routingKey = key ?? "";
    const code = this.#returned.get(ownHeaders["orrery-job-id"]);
    if (code !== undefined) {
      return new BrokerError(
        `${code}: the exchange "${exchange}" has no queue for the routing key "${routingKey}"`,
        { code, retryable: false },
      );
    }
    if (isConfirmed) return { exchange, routingKey, messageId };
    if (this.#refusal?.retryable === false) return new BatchRefused(this.#refusal);
    return this.#refusal ?? new BrokerError(
      this.isOpen
        ? "RabbitMQ rejected the message: a queue is full or unavailable"
        : "the connection to RabbitMQ was lost before it confirmed the message",
    );
  }
}
