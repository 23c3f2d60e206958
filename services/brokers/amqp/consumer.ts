/**
 * AmqpConsumer: consumes a queue with manual acknowledgements.
 *
 * Intuition: a pause cancels the subscription and hands out what has arrived. Messages that stayed unacknowledged would
 * run into RabbitMQ's consumer time-out again and again, and a quorum queue drops them after 20 deliveries.
 * @module
 */
import { Inbox } from "../inbox.ts";
import { type Access, BrokerError, type Consumer, type Incoming } from "../port.ts";
import { connect, errorOf, rethrow } from "./client.ts";
import type { Channel, ChannelModel, Message } from "./deps.ts";
import { identityOf } from "./identity.ts";

interface AmqpMessage extends Incoming {
  readonly delivery: Message;
}

/** Unacknowledged messages that a node holds at most. */
const PREFETCH = 256;

export class AmqpConsumer implements Consumer<AmqpMessage> {
  readonly #arrived: Message[] = [];
  /** Null: not subscribed. */
  #tag: string | null = null;

  private constructor(
    private readonly queue: string,
    private readonly parts: { connection: ChannelModel; channel: Channel; inbox: Inbox },
  ) {}

  static async open(access: Access, queue: string): Promise<AmqpConsumer> {
    const inbox = new Inbox();
    const connection = await connect(access, (error) => inbox.fail(error));
    try {
      const channel = await connection.createChannel();
      channel.on("error", (error) => inbox.fail(errorOf(error)));
      await channel.checkQueue(queue);
      await channel.prefetch(PREFETCH);
      return new AmqpConsumer(queue, { connection, channel, inbox });
    } catch (error) {
      await connection.close().catch(() => {});
      throw errorOf(error);
    }
  }

  async receive(count: number, signal: AbortSignal): Promise<readonly AmqpMessage[]> {
    const { channel, inbox } = this.parts;
    inbox.throwIfFailed();
    this.#tag ??= (await channel.consume(this.queue, (message) => {
      if (message === null) inbox.fail(new BrokerError(`the queue ${this.queue} is gone`));
      else this.#arrived.push(message);
      inbox.notify();
    }).catch(rethrow)).consumerTag;
    return await inbox.receive(() => this.#take(count), signal);
  }

  async pause(): Promise<readonly AmqpMessage[]> {
    this.parts.inbox.throwIfFailed();
    if (this.#tag !== null) await this.parts.channel.cancel(this.#tag);
    this.#tag = null;
    return this.#take(Infinity);
  }

  acknowledge(messages: readonly AmqpMessage[]): Promise<void> {
    return Promise.try(() => {
      this.parts.inbox.throwIfFailed();
      const last = messages.at(-1);
      if (last !== undefined) this.parts.channel.ack(last.delivery, true);
    });
  }

  async lag(): Promise<number> {
    this.parts.inbox.throwIfFailed();
    return (await this.parts.channel.checkQueue(this.queue).catch(rethrow)).messageCount;
  }

  async close(): Promise<void> {
    // Closing the channel first lets RabbitMQ handle the last acknowledgements.
    await this.parts.channel.close().catch(() => {});
    await this.parts.connection.close();
  }

  #take(count: number): AmqpMessage[] {
    return this.#arrived.splice(0, count).map((delivery) => incomingOf(delivery, this.queue));
  }
}

function incomingOf(delivery: Message, queue: string): AmqpMessage {
  const { content: body, fields: { exchange, routingKey }, properties } = delivery;
  const { messageId, correlationId, replyTo, type, contentType, contentEncoding } = properties;
  const named = Object.entries({
    messageId,
    correlationId,
    replyTo,
    type,
    contentType,
    contentEncoding,
  })
    .filter(([, value]) => value !== undefined);
  return {
    identity: identityOf(delivery, queue),
    isFirstDelivery: !delivery.fields.redelivered,
    origin: { queue, exchange, routingKey, ...Object.fromEntries(named) },
    key: null,
    headers: properties.headers ?? {},
    body,
    delivery,
  };
}
