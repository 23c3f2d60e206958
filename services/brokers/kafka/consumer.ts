/**
 * KafkaConsumer: a member of a consumer group that commits offsets only when it is told to.
 *
 * Intuition: after a rebalance, messages of a partition that has moved may still be handed out here, and their offsets
 * are not committed. Its new owner reads them again, with the same identities.
 *
 * Aborted messages and the markers of transactions have offsets too, but are never handed out. The group commits past
 * them when nothing before them is left to acknowledge, so that they don't count as lag, on any node.
 * @module
 */
import type { Buffer } from "node:buffer";
import {
  type Access,
  BrokerError,
  type Consumer,
  type Incoming,
  type Subscription,
} from "../port.ts";
import { Inbox } from "../inbox.ts";
import { causesOf, describeTopic, errorOf, optionsOf, rethrow } from "./client.ts";
import type { Message, MessagesStream } from "./deps.ts";
import { GroupClient } from "./group_client.ts";

interface KafkaMessage extends Incoming {
  readonly origin: { topic: string; partition: number; offset: number; timestamp: number };
  readonly leaderEpoch: number;
}

/** The offset of the next message that a group reads in a partition. */
interface Position {
  readonly partition: number;
  readonly offset: bigint;
  readonly leaderEpoch: number;
}

/** Of one fetch, before decompression. Larger batches of a producer are still delivered. */
const FETCH_BYTES_MAX = 512 * 1024;
/** Of the bodies that one call of `receive` returns. */
const RECEIVE_BYTES_MAX = 4 * 1024 * 1024;
/** So many consecutive messages share a shard, because each shard that a commit touches costs Redis extra. */
const RUN = 16;
/** Asks for the first offset of a partition. */
const EARLIEST = -2n;
/** Begins the note of a committed offset, which goes on with the number of partitions that the topic had. */
const NOTE = "orrery partitions=";

export class KafkaConsumer implements Consumer<KafkaMessage> {
  readonly #inbox = new Inbox();
  readonly #client: GroupClient;
  readonly #topic: string;
  /** By partition: the offset after the last acknowledged message. */
  readonly #acknowledged = new Map<number, bigint>();
  #shape = { id: "", partitionsCount: 0 };
  #stream: MessagesStream<Buffer, Buffer, Buffer, Buffer> | undefined;

  private constructor(access: Access, { from, group }: Subscription) {
    this.#topic = from;
    this.#client = new GroupClient({
      ...optionsOf(access),
      groupId: group,
      autocommit: false,
      // The partitions of a killed node stand still for this long.
      sessionTimeout: 10_000,
      heartbeatInterval: 1_000,
      rebalanceTimeout: 20_000,
      leaveGroupTimeout: 1_500,
      maxWaitTime: 500,
      maxBytes: FETCH_BYTES_MAX,
      // The stream fetches again when it holds fewer messages, however large they are.
      highWaterMark: 64,
    });
    this.#client.on("error", (error) => this.#inbox.fail(errorOf(error)));
  }

  static async open(access: Access, subscription: Subscription): Promise<KafkaConsumer> {
    const consumer = new KafkaConsumer(access, subscription);
    try {
      await consumer.#subscribe(subscription);
      return consumer;
    } catch (error) {
      await consumer.close().catch(() => {});
      throw errorOf(error);
    }
  }

  receive(count: number, signal: AbortSignal): Promise<readonly KafkaMessage[]> {
    return this.#inbox.receive(() => this.#take(count), signal);
  }

  /** The stream stops fetching by itself, and Kafka does not mind how long its messages wait. */
  pause(): Promise<readonly KafkaMessage[]> {
    return Promise.resolve([]);
  }

  async acknowledge(messages: readonly KafkaMessage[]): Promise<void> {
    const last = new Map(messages.map((one) => [one.origin.partition, one]));
    const offsets = this.#own().flatMap((partition) => last.get(partition) ?? []).map((
      { origin: { partition, offset }, leaderEpoch },
    ) => ({ partition, offset: BigInt(offset + 1), leaderEpoch }));
    for (const { partition, offset } of offsets) this.#acknowledged.set(partition, offset);
    await this.#commit(offsets);
  }

  async lag(): Promise<number> {
    this.#inbox.throwIfFailed();
    const now = await describeTopic(this.#client, { topic: this.#topic, isFresh: true });
    // Only a new member makes the group assign new partitions.
    if (now.id !== this.#shape.id || now.partitionsCount !== this.#shape.partitionsCount) {
      throw new BrokerError(`the topic ${this.#topic} has new partitions, or was created again`);
    }
    const [committed, first, end] = await Promise.all([
      this.#committed(),
      this.#offsets(EARLIEST),
      this.#offsets(),
    ]).catch(rethrow);
    const next = first.map((offset, at) => larger(offset, committed[at]));
    const passed = this.#own().flatMap((partition) => this.#passed(partition, next[partition]));
    await this.#commit(passed);
    for (const { partition, offset } of passed) next[partition] = offset;
    return end.reduce((sum, offset, at) => sum + Math.max(0, Number(offset - (next[at] ?? 0n))), 0);
  }

  async close(): Promise<void> {
    this.#stream?.destroy();
    await this.#client.close(true).catch(() => {
      // A client that fails to leave its group stays open, and could join again and hold partitions.
      this.#client.memberId = null;
      return this.#client.close(true);
    });
  }

  async #subscribe({ from: topic, startAt }: Subscription): Promise<void> {
    this.#shape = await describeTopic(this.#client, { topic, isFresh: true });
    this.#client.note = NOTE + this.#shape.partitionsCount;
    if (startAt === "latest") await this.#skipOldMessages();
    const stream = await this.#client.consume({
      topics: [topic],
      mode: "committed",
      fallbackMode: "earliest",
    });
    this.#stream = stream;
    stream.on("readable", () => this.#inbox.notify());
    stream.on("error", (error) => this.#inbox.fail(errorOf(error)));
    stream.on("close", () => this.#inbox.fail(new BrokerError("the stream of messages has ended")));
  }

  /**
   * Commits where the partitions without an offset begin. Otherwise a restart before their first message would skip to a
   * later end. A partition that was added since a source last committed has no old messages.
   */
  async #skipOldMessages(): Promise<void> {
    const [first, end] = await Promise.all([this.#offsets(EARLIEST), this.#offsets()]);
    const committed = await this.#committed();
    const counts = this.#client.committedNotes.filter((note) => note.startsWith(NOTE))
      .map((note) => Number(note.slice(NOTE.length)));
    const known = counts.length === 0 ? Infinity : Math.max(...counts);
    const offsets = committed.flatMap((offset, partition) => {
      // Offsets without a note are committed again, to get one.
      if (offset >= 0n && counts.length > 0) return [];
      const start = offset >= 0n ? offset : (partition < known ? end : first)[partition] ?? 0n;
      return { topic: this.#topic, partition, offset: start, leaderEpoch: -1 };
    });
    if (offsets.length === 0) return;
    await this.#client.joinGroup();
    await this.#client.commit({ offsets });
    await this.#client.leaveGroup();
  }

  #own(): readonly number[] {
    return this.#client.assignments?.flatMap(({ partitions }) => partitions) ?? [];
  }

  /** Where fetching goes on, if that is after `next` and no message before it is left to acknowledge. */
  #passed(partition: number, next = 0n): Position[] {
    const offset = this.#stream?.offsetsToFetch.get(`${this.#topic}:${partition}`) ?? -1n;
    const done = larger(next, this.#acknowledged.get(partition));
    const isDone = done > (this.#client.lastFetched.get(partition) ?? -1n);
    return isDone && offset > next ? [{ partition, offset, leaderEpoch: -1 }] : [];
  }

  async #commit(positions: readonly Position[]): Promise<void> {
    if (positions.length === 0) return;
    const offsets = positions.map((position) => ({ topic: this.#topic, ...position }));
    await this.#client.commit({ offsets }).catch((error) => {
      if (!causesOf(error).some(({ needsRejoin }) => needsRejoin)) rethrow(error);
    });
  }

  /** By partition: the offset at a time, or the end. */
  async #offsets(timestamp?: bigint): Promise<readonly bigint[]> {
    const options = { topics: [this.#topic], ...(timestamp !== undefined && { timestamp }) };
    return (await this.#client.listOffsets(options)).get(this.#topic) ?? [];
  }

  /** By partition; -1 where the group has committed nothing. */
  async #committed(): Promise<readonly bigint[]> {
    const partitions = Array.from({ length: this.#shape.partitionsCount }, (_, at) => at);
    const topics = [{ topic: this.#topic, partitions }];
    return (await this.#client.listCommittedOffsets({ topics })).get(this.#topic) ?? [];
  }

  #take(count: number): KafkaMessage[] {
    const messages: KafkaMessage[] = [];
    const topicId = this.#shape.id.replace(/\W/g, "").slice(0, 8);
    for (let bytes = 0; messages.length < count && bytes < RECEIVE_BYTES_MAX;) {
      const message: Message | null = this.#stream?.read() ?? null;
      if (message === null) break;
      messages.push(incomingOf(message, topicId));
      bytes += message.value?.length ?? 0;
    }
    return messages;
  }
}

function larger(one: bigint, other = one): bigint {
  return one > other ? one : other;
}

function incomingOf(message: Message, topicId: string): KafkaMessage {
  const { topic, partition, leaderEpoch } = message;
  const offset = Number(message.offset);
  const createdMs = Number(message.timestamp);
  const timestamp = Number(message.metadata["appendedMs"] ?? createdMs);
  return {
    // A topic that is created again uses the same offsets, and so does a log that has lost its end.
    // What is before the @ decides a job's shard.
    identity: `${topicId}.${partition}.${offset - offset % RUN}@${offset}.${
      createdMs.toString(36)
    }`,
    origin: { topic, partition, offset, timestamp },
    key: message.key ?? null,
    headers: Object.fromEntries(
      message.headerEntries.map(([name, value]) => [String(name), value ?? null]),
    ),
    body: message.value ?? null,
    leaderEpoch,
  };
}
