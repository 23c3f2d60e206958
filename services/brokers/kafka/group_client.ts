/**
 * GroupClient: the client's consumer, with three things that Kafka has but the client leaves out: where the readable
 * messages of a fetch end, the broker's timestamps, and the note that goes with a committed offset.
 * @module
 */
import type { Buffer } from "node:buffer";
import { type API, type Callback, Consumer, type FetchOptions, kGetApi } from "./deps.ts";

/** Attributes of a batch: it has the broker's timestamp; it marks the end of a transaction. */
const LOG_APPEND_TIME = 1 << 3;
const CONTROL = 1 << 5;

type Fetch = FetchOptions<Buffer, Buffer, Buffer, Buffer>;
type Fetched = Awaited<ReturnType<Consumer["fetch"]>>;

interface OffsetTopic {
  readonly partitions: readonly { committedMetadata?: string; readonly metadata?: string | null }[];
}

/** Older brokers answer for one group. */
interface OffsetAnswer {
  readonly topics?: readonly OffsetTopic[];
  readonly groups?: readonly OffsetAnswer[];
}

/** For one topic. */
export class GroupClient extends Consumer {
  /** By partition: the highest offset of a fetched message, without aborted ones and the markers of transactions. */
  readonly lastFetched = new Map<number, bigint>();
  /** Is stored with each committed offset. */
  note = "";
  /** Those of the offsets that were listed last. */
  committedNotes: readonly string[] = [];

  /** On a topic with `LogAppendTime`, each message gets `metadata.appendedMs`. */
  override fetch(options: Fetch, callback: Callback<Fetched>): void;
  override fetch(options: Fetch): Promise<Fetched>;
  override fetch(options: Fetch, callback?: Callback<Fetched>): Promise<Fetched> | void {
    if (callback === undefined) return super.fetch(options);
    super.fetch(options, (error, fetched) => {
      if (!error && fetched !== undefined) this.#inspect(fetched);
      callback(error, fetched);
    });
  }

  override [kGetApi]<Request extends unknown[], Answer>(
    name: string,
    callback: Callback<API<Request, Answer>>,
  ): void {
    if (name !== "OffsetCommit" && name !== "OffsetFetch") return super[kGetApi](name, callback);
    super[kGetApi]<Request, Answer>(name, (error, api) => {
      if (api === undefined) return callback(error);
      const noting = (...args: unknown[]) => {
        if (name === "OffsetCommit") this.#addNotes(args.at(-2) as readonly OffsetTopic[]);
        const done = args.pop() as Callback<OffsetAnswer>;
        Reflect.apply(api, undefined, [...args, (error: Error | null, answer?: OffsetAnswer) => {
          if (name === "OffsetFetch" && answer) this.committedNotes = notesOf(answer);
          done(error, answer);
        }]);
      };
      callback(null, Object.assign(noting, api));
    });
  }

  #inspect({ responses }: Fetched): void {
    for (const { partitionIndex, records: batches } of responses.flatMap((one) => one.partitions)) {
      for (const { attributes, firstOffset, maxTimestamp, records } of batches ?? []) {
        const last = records.at(-1);
        if (attributes & CONTROL || last === undefined) continue;
        const offset = firstOffset + BigInt(last.offsetDelta);
        if (offset > (this.lastFetched.get(partitionIndex) ?? -1n)) {
          this.lastFetched.set(partitionIndex, offset);
        }
        if (!(attributes & LOG_APPEND_TIME)) continue;
        const metadata = { appendedMs: Number(maxTimestamp) };
        for (const record of records) Object.assign(record, { metadata });
      }
    }
  }

  #addNotes(topics: readonly OffsetTopic[]): void {
    for (const one of topics.flatMap(({ partitions }) => partitions)) {
      one.committedMetadata = this.note;
    }
  }
}

function notesOf({ groups, topics = groups?.[0]?.topics ?? [] }: OffsetAnswer): readonly string[] {
  return topics.flatMap(({ partitions }) => partitions).map(({ metadata }) => metadata ?? "");
}
