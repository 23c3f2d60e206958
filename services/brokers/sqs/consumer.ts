/**
 * SqsConsumer: receives by long polling, and acknowledges by deleting.
 *
 * Intuition: a request gives ten messages at most, so several are made at once while many wait. That keeps the
 * order of a FIFO group, because SQS gives out none of its messages while earlier ones are not deleted.
 * @module
 */
import type { Access, Consumer, Incoming } from "../port.ts";
import { clientOf, refusalOf, rethrow } from "./client.ts";
import type { Message, SQS } from "./deps.ts";
import { urlOf } from "./queue_url.ts";

interface SqsMessage extends Incoming {
  readonly receiptHandle: string;
}

const REQUEST_MESSAGES_MAX = 10;
const REQUESTS_MAX = 10;
/** The longest wait that SQS allows, s. */
const POLL_S = 20;
/** A poll that takes longer than this has lost its connection, ms. */
const POLL_MS_MAX = (POLL_S + 10) * 1_000;
const ENCODER = new TextEncoder();

export class SqsConsumer implements Consumer<SqsMessage> {
  /** About how many messages wait: the last lag, less those received since. A request that finds none holds up the others. */
  #waiting = 0;

  private constructor(
    private readonly client: SQS,
    private readonly queue: { readonly name: string; readonly url: string },
  ) {}

  static async open(access: Access, name: string): Promise<SqsConsumer> {
    const client = clientOf(access);
    try {
      return new SqsConsumer(client, {
        name,
        url: await urlOf(client, { ...access, queue: name }),
      });
    } catch (error) {
      client.destroy();
      throw error;
    }
  }

  async receive(count: number, signal: AbortSignal): Promise<readonly SqsMessage[]> {
    const size = Math.min(count, REQUEST_MESSAGES_MAX);
    const worthwhile = Math.floor(Math.min(count, this.#waiting) / size);
    const length = Math.max(1, Math.min(REQUESTS_MAX, worthwhile));
    const request = {
      QueueUrl: this.queue.url,
      MaxNumberOfMessages: size,
      // With 0, SQS would use the queue's own waiting time.
      WaitTimeSeconds: length > 1 ? 1 : POLL_S,
      MessageAttributeNames: ["All"],
      MessageSystemAttributeNames: ["MessageGroupId" as const, "SentTimestamp" as const],
    };
    const abortSignal = AbortSignal.any([signal, AbortSignal.timeout(POLL_MS_MAX)]);
    const answers = await Promise.all(
      Array.from({ length }, () => this.client.receiveMessage(request, { abortSignal })),
    ).catch(rethrow);
    const messages = answers.flatMap(({ Messages = [] }) => Messages);
    const isDrained = answers.some(({ Messages = [] }) => Messages.length === 0);
    this.#waiting = isDrained ? 0 : this.#waiting - messages.length;
    return messages.map((message) => incomingOf(message, this.queue.name));
  }

  pause(): Promise<readonly SqsMessage[]> {
    return Promise.resolve([]);
  }

  async acknowledge(messages: readonly SqsMessage[]): Promise<void> {
    const requests = [];
    for (let from = 0; from < messages.length; from += REQUEST_MESSAGES_MAX) {
      const Entries = messages.slice(from, from + REQUEST_MESSAGES_MAX)
        .map(({ receiptHandle }, at) => ({ Id: String(at), ReceiptHandle: receiptHandle }));
      requests.push(this.client.deleteMessageBatch({ QueueUrl: this.queue.url, Entries }));
    }
    const failed = (await Promise.all(requests).catch(rethrow)).flatMap((one) => one.Failed ?? []);
    // After its visibility time-out, a message is delivered again and deleted then.
    const refused = failed.find(({ Code = "" }) => Code.startsWith("AccessDenied"));
    if (refused !== undefined) throw refusalOf(refused.Code ?? "", refused.Message ?? "");
  }

  async lag(): Promise<number> {
    const { Attributes } = await this.client.getQueueAttributes({
      QueueUrl: this.queue.url,
      AttributeNames: ["ApproximateNumberOfMessages"],
    }).catch(rethrow);
    return this.#waiting = Number(Attributes?.ApproximateNumberOfMessages ?? 0);
  }

  close(): Promise<void> {
    return Promise.resolve(this.client.destroy());
  }
}

function incomingOf(message: Message, queue: string): SqsMessage {
  const { MessageId: messageId = "", Attributes = {}, MessageAttributes = {} } = message;
  const { MessageGroupId: group, SentTimestamp } = Attributes;
  return {
    identity: messageId.replace(/[^\w-]/g, "_"),
    origin: { queue, messageId, timestamp: Number(SentTimestamp ?? 0) },
    key: group === undefined ? null : ENCODER.encode(group),
    headers: Object.fromEntries(
      Object.entries(MessageAttributes)
        .map(([name, { StringValue, BinaryValue }]) => [name, StringValue ?? BinaryValue]),
    ),
    body: ENCODER.encode(message.Body ?? ""),
    receiptHandle: message.ReceiptHandle ?? "",
  };
}
