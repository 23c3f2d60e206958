/**
 * SqsPublisher: sends messages in batches of ten.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import {
  type Access,
  BatchRefused,
  BrokerError,
  type Outgoing,
  type Publisher,
  type PublishOutcome,
} from "../port.ts";
import { clientOf, errorOf, refusalOf } from "./client.ts";
import type { SendMessageBatchRequestEntry, SQS } from "./deps.ts";
import { urlOf } from "./queue_url.ts";

/** The attributes that SQS allows a message. */
const ATTRIBUTES_MAX = 10;
const DEDUPLICATION_ID_CHARS_MAX = 128;
/** Queues whose URLs are remembered. */
const URLS_MAX = 1_000;
const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });

export class SqsPublisher implements Publisher {
  readonly limits = { messages: 10, bytes: 256 * 1024, concurrency: 10 };
  readonly #client: SQS;
  /** For the messages of at-most-once jobs. */
  readonly #onceClient: SQS;
  readonly #urls = new Map<string, string>();

  constructor(private readonly access: Access) {
    this.#client = clientOf(access);
    this.#onceClient = clientOf(access, { mayRepeat: false });
  }

  async publish(messages: readonly Outgoing[]): Promise<readonly PublishOutcome[]> {
    const queue = messages[0]?.destination ?? "";
    let QueueUrl: string;
    try {
      QueueUrl = await this.#urlOf(queue);
    } catch (error) {
      return messages.map(() => errorOf(error));
    }
    try {
      const Entries = messages.map(entryOf);
      const client = messages.some((one) => one.isAtMostOnce) ? this.#onceClient : this.#client; // (broker.B9)
      const { Successful, Failed } = await client.sendMessageBatch({ QueueUrl, Entries });
      return Entries.map(({ Id }) => {
        const sent = Successful?.find((one) => one.Id === Id);
        if (sent !== undefined) return { queue, messageId: sent.MessageId ?? "" };
        const { Code = "Unconfirmed", Message = "", SenderFault } = Failed?.find((one) =>
          one.Id === Id
        ) ?? {};
        const { message, retryable } = refusalOf(Code, Message);
        const mayPass = retryable && (!SenderFault || /Throttl/.test(Code));
        return new BrokerError(message, { code: Code, retryable: mayPass });
      });
    } catch (thrown) {
      const error = errorOf(thrown);
      return messages.map(() => error.retryable ? error : new BatchRefused(error));
    }
  }

  async check(): Promise<void> {
    await this.#client.listQueues({ MaxResults: 1 }).catch((thrown) => {
      const error = errorOf(thrown);
      // SQS has recognised the credentials, which need not be allowed to list queues.
      if (!error.code?.startsWith("AccessDenied")) throw error;
    });
  }

  close(): Promise<void> {
    this.#onceClient.destroy();
    return Promise.resolve(this.#client.destroy());
  }

  async #urlOf(queue: string): Promise<string> {
    const url = this.#urls.get(queue) ?? await urlOf(this.#client, { ...this.access, queue });
    if (this.#urls.size >= URLS_MAX) this.#urls.clear();
    this.#urls.set(queue, url);
    return url;
  }
}

function entryOf(message: Outgoing, at: number): SendMessageBatchRequestEntry {
  const { destination, key, id, body, headers, ownHeaders } = message;
  const room = Math.max(0, ATTRIBUTES_MAX - Object.keys(headers).length);
  const attributes = [...Object.entries(headers), ...Object.entries(ownHeaders).slice(0, room)];
  return {
    Id: String(at),
    MessageBody: UTF8.decode(body ?? undefined),
    MessageAttributes: Object.fromEntries(
      attributes.map(([name, StringValue]) => [name, { DataType: "String", StringValue }]),
    ),
    ...(key !== null && { MessageGroupId: key }),
    ...(destination.endsWith(".fifo") &&
      { MessageDeduplicationId: id.length > DEDUPLICATION_ID_CHARS_MAX ? sha256(id) : id }),
  };
}
