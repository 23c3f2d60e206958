/**
 * StorageGroup: the part of a store that lies in one slot: some shards, with their actors, indexes and fences, and a
 * copy of the sessions, so that a takeover is atomic. Each call is one script, or one command, except for large reads.
 *
 * The driver merges the answers of several groups.
 * @module
 */
import { type ActorId, type InstanceId, type NodeName, type ShardId, shardOf } from "../../ids.ts";
import {
  REDIS_ENTRIES_MAX,
  REDIS_FIND_VISITS_MAX,
  REDIS_PLACES_MAX,
  REDIS_READ_BYTES_MAX,
  REDIS_SHORT_LANE_MAX,
} from "../../limits.ts";
import { LARGE_LABEL, type Snapshot } from "../../snapshot.ts";
import { DigestCache } from "../digest_cache_driver.ts";
import type {
  AcquireOutcome,
  Claimant,
  Fence,
  FindQuery,
  JournalLine,
  JournalQuery,
  LabelsQuery,
  LoadOptions,
  Renewal,
  RenewOptions,
  Reservation,
  Session,
  WriteOutcome,
} from "../port.ts";
import type { RedisCalls, ScriptArgument } from "./link/calls.ts";
import {
  acquiredOf,
  fenceOf,
  type NumberedWrite,
  outcomesOf,
  pack,
  packWrites,
  renewalOf,
  type SeparateParts,
  serialOf,
  shapeOf,
  snapshotOf,
} from "./codec.ts";
import { type Due, dueOf } from "./due_parts.ts";
import type { FoundPart } from "./found_parts.ts";
import { type LaneSource, placesBy, type PlacesQuery } from "./lane_reader.ts";
import type { ScriptName } from "./scripts.ts";

const TEXT = new TextDecoder();
/** Serials whose ids are kept together, as in prelude.lua. */
const NAMES_BUCKET = 128;

/** Selects a span of time and a number of entries for one script. */
export interface DueRequest {
  readonly keyed: boolean | undefined;
  readonly fromMs: number;
  readonly toMs: number;
  readonly most: number;
}

/** One script's answer about a span of time. */
export interface DuePart {
  /** How many of the requested shards it has read. */
  readonly dealtWith: number;
  /** Every due actor of these shards before this moment is in `found`. */
  readonly completeToMs: number;
  readonly found: readonly Due[];
}

/** Numbers and texts in turn. */
type Numbered = readonly (number | Uint8Array)[];
type LoadAnswer = [records: readonly (Uint8Array | null)[], bodies: Numbered, shapes: Numbered];
type SessionAnswer = [
  node: Uint8Array,
  boot: Uint8Array,
  until: Uint8Array,
  digest: Uint8Array,
  contact: Uint8Array | null,
];

/** `fields`: shards and their packed fences in turn. */
function fencesOf(fields: readonly Uint8Array[]): Fence[] {
  return Array.from(
    { length: fields.length / 2 },
    (_, at) => fenceOf(Number(TEXT.decode(fields[2 * at])) as ShardId, fields[2 * at + 1]!),
  );
}

function byNumber<Value>(list: Numbered, read: (text: Uint8Array) => Value): Map<number, Value> {
  const values = new Map<number, Value>();
  for (let at = 0; at < list.length; at += 2) {
    values.set(list[at] as number, read(list[at + 1] as Uint8Array));
  }
  return values;
}

export class StorageGroup implements LaneSource {
  readonly #fences = new DigestCache<readonly Fence[]>();
  readonly #contacts = new DigestCache<string>();

  /** `prefix`: see group_mapping.ts. */
  constructor(
    private readonly calls: RedisCalls,
    private readonly prefix: string,
    private readonly shards: number,
  ) {}

  /** Applies a batch; `newest`: the group's highest serial then. */
  apply(
    batch: readonly NumberedWrite[],
  ): Promise<{ readonly outcomes: readonly WriteOutcome[]; readonly newest: number }> {
    const writes = batch.length;
    return this.#apply("apply", batch).then((answer) => outcomesOf(answer as number[], writes));
  }

  /** Resolves when the replicas have all earlier writes of the server (redis.RC3). */
  async confirm(): Promise<void> {
    await this.#apply("confirm", []);
  }

  #apply(op: string, batch: readonly NumberedWrite[]): Promise<unknown> {
    return this.#run(op, "apply", [packWrites(batch), Number(this.calls.waitsForReplicas)]);
  }

  /** The group's highest serial. */
  newest(): Promise<number> {
    const key = `${this.prefix}seq`;
    return this.calls.command("newest", async (redis) => Number(await redis.get(key) ?? 0));
  }

  /** Large actors take several scripts. */
  async load(
    ids: readonly ActorId[],
    { indexOnly = false, withoutLarge = false }: LoadOptions,
  ): Promise<readonly (Snapshot | undefined)[]> {
    const snapshots: (Snapshot | undefined)[] = [];
    while (snapshots.length < ids.length) {
      const asked = pack([
        ids.slice(snapshots.length),
        REDIS_READ_BYTES_MAX,
        indexOnly,
        withoutLarge && LARGE_LABEL,
      ]);
      const [records, apart, numbered] = await this.#run("load", "load", [asked]) as LoadAnswer;
      const bodies = byNumber(apart, (body) => body);
      const shapes = byNumber(numbered, shapeOf);
      const shape = (number: number) => shapes.get(number);
      records.forEach((packed, at) => {
        const id = ids[snapshots.length] as ActorId;
        const parts = { body: bodies.get(at), shape };
        snapshots.push(packed ? this.#snapshotOf(id, packed, parts) : undefined);
      });
    }
    return snapshots;
  }

  /** One page of a search, from behind serial `after` (-1: from the start). Large actors take several scripts. */
  async find(
    query: FindQuery,
    { after, bytesMax }: { readonly after: number; readonly bytesMax: number },
  ): Promise<FoundPart> {
    const { kind, labels, anyOf = [], fromMs = -1, toMs = -1, order, limit } = query;
    const { text = "", indexOnly = false } = query;
    const found: FoundPart["found"][number][] = [];
    for (let behind = after, bytesLeft = bytesMax;;) {
      const bytes = Math.min(bytesLeft, REDIS_READ_BYTES_MAX);
      const span = [fromMs, toMs, order === "newest", limit - found.length, behind];
      const answer = await this.#run("find", "find", [
        pack([kind, labels, ...span, REDIS_FIND_VISITS_MAX, anyOf, text, bytes, indexOnly]),
      ]);
      const [reached, read, ...fields] = answer as [number, number, ...(Uint8Array | null)[]];
      for (let at = 0; at < fields.length; at += 4) {
        const [id, packed, body, shapeText] = fields.slice(at, at + 4);
        const shape = () => shapeText ? shapeOf(shapeText) : undefined;
        const record = packed as Uint8Array;
        const name = TEXT.decode(id as Uint8Array) as ActorId;
        const snapshot = this.#snapshotOf(name, record, { body, shape });
        found.push({ serial: serialOf(record), snapshot });
      }
      bytesLeft -= read;
      if (reached < 0 || read < bytes || bytesLeft <= 0 || found.length === limit) {
        return { found, reached };
      }
      behind = reached;
    }
  }

  async labelCounts(
    { kind, prefix, limit, descending }: LabelsQuery,
  ): Promise<readonly (readonly [label: string, count: number])[]> {
    const counts = new Map<string, number>();
    const start = `${kind}\n${prefix}`;
    for (
      let next = [descending ? `${start}\u{10ffff}` : start, "0"];
      next[0] !== "" && counts.size <= limit;
    ) {
      const terms = [start, ...next, limit + 1, descending ? "down" : "up"];
      const answer = await this.#run("labelCounts", "labels", terms) as Uint8Array[];
      next = answer.slice(0, 2).map((part) => TEXT.decode(part));
      for (let at = 2; at < answer.length; at += 2) {
        const label = TEXT.decode(answer[at]).slice(kind.length + 1);
        counts.set(label, (counts.get(label) ?? 0) + Number(answer[at + 1]));
      }
    }
    return [...counts];
  }

  async tallies(kind: string): Promise<readonly (readonly [tally: string, count: number])[]> {
    const key = `${this.prefix}t:${kind}`;
    const found = await this.calls.command("tallies", (redis) => redis.hgetall(key));
    return Object.entries(found).map(([tally, count]) => [tally, Number(count)]);
  }

  /** Long lines take several scripts. */
  async journal(
    { id, stream, after, limit, bytesMax = Infinity }: JournalQuery,
  ): Promise<readonly JournalLine[]> {
    const lines: JournalLine[] = [];
    for (let bytesLeft = bytesMax; bytesLeft > 0 && lines.length < limit;) {
      const bytes = Math.min(bytesLeft, REDIS_READ_BYTES_MAX);
      const asked = [id, stream, lines.at(-1)?.n ?? after, limit - lines.length, bytes];
      const answer = await this.#run("journal", "journal", asked);
      const [first, read, ...texts] = answer as [number, number, ...Uint8Array[]];
      lines.push(...texts.map((line, at) => ({ n: first + at, text: TEXT.decode(line) })));
      if (read < bytes) break;
      bytesLeft -= read;
    }
    return lines;
  }

  /** The lanes without keys. */
  lanes(): Promise<readonly string[]> {
    return this.calls.command("lanes", (redis) => redis.hkeys(`${this.prefix}lanes`));
  }

  /** The lanes without keys that may have an actor of `shards` due by `untilMs`; and "" if a lane with a key may. */
  async dueLanes(untilMs: number, shards: readonly ShardId[]): Promise<readonly string[]> {
    const lanes: string[] = [];
    for (let left = shards; left.length > 0;) {
      const answer = await this.#run("lanes", "dueLanes", [
        pack([untilMs, left, REDIS_ENTRIES_MAX]),
      ]);
      const [dealtWith, ...found] = answer as [number, ...Uint8Array[]];
      lanes.push(...found.map((lane) => TEXT.decode(lane)));
      left = left.slice(dealtWith);
    }
    return lanes;
  }

  /** The answer of keyed_read.lua; null: it has repaired a part of what older versions have written instead. */
  readKeyed(op: string, query: readonly unknown[]): Promise<unknown> {
    return this.#run(op, "keyed", [pack(query)]);
  }

  async ranks(lane: string): Promise<readonly (readonly [rank: number, count: number])[]> {
    const key = `${this.prefix}r:${lane}`;
    const found = await this.calls.command("dueInLane", (redis) => redis.hgetall(key));
    return Object.entries(found).map(([rank, count]) => [Number(rank), Number(count)]);
  }

  async whole(
    { lane, rank }: Pick<PlacesQuery, "lane" | "rank">,
    shards: readonly ShardId[],
  ): Promise<Uint8Array | null> {
    const asked = [lane, rank, REDIS_SHORT_LANE_MAX, shards.join(" ")];
    return await this.#run("dueInLane", "shortLane", asked) as Uint8Array | null;
  }

  async places(
    { lane, rank, behind, untilMs, most }: PlacesQuery,
    shards: readonly ShardId[],
  ): Promise<readonly Uint8Array[]> {
    const query = [lane, rank, shards, behind.timeMs, behind.serial, untilMs, most];
    return await this.#run("dueInLane", "lane", [pack(query)]) as Uint8Array[];
  }

  async names(serials: readonly number[]): Promise<readonly (ActorId | undefined)[]> {
    const buckets = placesBy(serials, (serial) => Math.floor(serial / NAMES_BUCKET));
    const asked = [...buckets].map(([bucket, places]) => {
      return [`${bucket}`, ...places.map((at) => `${(serials[at] as number) % NAMES_BUCKET}`)];
    });
    const answer = await this.#run("dueInLane", "names", [pack(asked)]) as Uint8Array;
    const found = TEXT.decode(answer).split(" ") as ActorId[];
    const names = new Array<ActorId | undefined>(serials.length);
    let next = 0;
    for (const places of buckets.values()) {
      for (const place of places) names[place] = found[next++] || undefined;
    }
    return names;
  }

  /** Due actors of `shards` in `[fromMs, toMs)`, for as many shards as one script reads. */
  async dueBetween(
    { fromMs, toMs, most, keyed = false }: DueRequest,
    shards: readonly ShardId[],
  ): Promise<DuePart> {
    const query = [fromMs, toMs, most, shards, REDIS_PLACES_MAX, keyed];
    const answer = await this.#run("dueBetween", "due", [pack(query)]);
    const [dealtWith, completeToMs, ...fields] = answer as [number, number, ...Uint8Array[]];
    return { dealtWith, completeToMs, found: dueOf(fields) };
  }

  /** The expiry times of the first `most` actors that expire at or before `nowMs`. */
  async expired({ nowMs, most }: { nowMs: number; most: number }): Promise<readonly number[]> {
    return await this.#run("expired", "expired", [nowMs, most]) as number[];
  }

  async sweep(query: { nowMs: number; most: number }): Promise<number> {
    return await this.#run("sweep", "sweep", [query.nowMs, query.most]) as number;
  }

  async renew(
    { node, boot }: Claimant,
    { ttlMs, opening, contact }: RenewOptions,
  ): Promise<Renewal> {
    const asked = ["renew", node, boot, ttlMs, opening ? "1" : "0", contact ?? ""];
    const [kind, now] = await this.#run("renew", "sessions", asked) as [number, Uint8Array];
    return { kind: renewalOf(kind), storeNowMs: Number(TEXT.decode(now)) };
  }

  async leave({ node, boot }: Claimant): Promise<void> {
    await this.#run("leave", "sessions", ["leave", node, boot]);
  }

  async sessions(): Promise<readonly Session[]> {
    const rows = await this.#contacts.read(async (known) => {
      const answer = await this.#run("sessions", "ownership", ["sessions", ...known]);
      return (answer as SessionAnswer[]).map(([node, boot, until, digest, contact]) => ({
        session: {
          node: TEXT.decode(node) as NodeName,
          boot: TEXT.decode(boot) as InstanceId,
          leaseUntilMs: Number(TEXT.decode(until)),
        },
        digest: TEXT.decode(digest),
        value: contact && TEXT.decode(contact),
      }));
    });
    return rows.map(({ session, value: contact }) => contact ? { ...session, contact } : session);
  }

  async acquire({ node, boot }: Claimant, shards: readonly ShardId[]): Promise<AcquireOutcome[]> {
    const asked = ["acquire", node, boot, ...shards];
    const outcomes = await this.#run("acquire", "sessions", asked) as Uint8Array[];
    return outcomes.map((packed, at) => acquiredOf(shards[at] as ShardId, packed));
  }

  async release(
    { node, boot }: Claimant,
    shards: readonly ShardId[],
    reservation?: Reservation,
  ): Promise<void> {
    const reserved = reservation ? [reservation.for, reservation.forMs] : ["", 0];
    await this.#run("release", "sessions", ["release", node, boot, ...reserved, ...shards]);
  }

  async fences(): Promise<readonly Fence[]> {
    const rows = await this.#fences.read(async (known) => {
      const answer = await this.#run("fences", "ownership", ["fences", ...known]);
      const [digest, fields] = answer as [Uint8Array, Uint8Array[] | null];
      return [{ digest: TEXT.decode(digest), value: fields && fencesOf(fields) }];
    });
    return rows.flatMap(({ value }) => value);
  }

  /** The stand-in of a damaged record (prelude.lua) doesn't know its shard. */
  #snapshotOf(id: ActorId, packed: Uint8Array, apart: SeparateParts): Snapshot {
    const snapshot = snapshotOf(id, packed, apart);
    return snapshot.version === 0 ? { ...snapshot, shard: shardOf(id, this.shards) } : snapshot;
  }

  #run(op: string, name: ScriptName, args: readonly ScriptArgument[]): Promise<unknown> {
    return this.calls.script(op, { name, prefix: this.prefix }, args);
  }
}
