/**
 * RedisStore: the store of a cluster, in Redis.
 *
 * Intuition: every call is one script for each storage group that it concerns, so that its reads and writes there are
 * atomic. A batch of writes is one script call and one entry of the append-only file: throughput comes from batching.
 * Times of sessions are by Redis's own clock.
 *
 * Invariants: store.S1 to store.S7 of the port, store.S5 for what lies in one group. redis.RS1 and redis.RS2: see
 * calls.ts. redis.RS3: see connection.ts.
 * redis.RS4. A node that can't renew its session in one group renews it in none: it would hold shards without use.
 *
 * Known limit: durability is the server's: with `appendfsync everysec`, Redis's default, a crash of its machine can
 * lose the last second; `appendfsync always` loses nothing that was acknowledged.
 * @module
 */
import type { ServerWatch } from "../server_watch.ts";
import { PingConnection } from "./link/ping_connection.ts";
import { Primaries } from "./link/primaries_driver.ts";
import type { Redis } from "../../deps.ts";
import { Fault } from "../../fault.ts";
import type { ActorId, ShardId } from "../../ids.ts";
import {
  JOURNAL_LINES_MAX,
  PAGE_BYTES_MAX,
  REDIS_COMMIT_WRITES_MAX,
  REDIS_DUE_MAX,
  REDIS_GROUPS_MAX,
  REDIS_SWEEP_MAX,
  SWEEP_ACTORS_MAX,
} from "../../limits.ts";
import type { DueEntry, Snapshot } from "../../snapshot.ts";
import {
  checkBatch,
  checkFind,
  checkLimit,
  checkLoad,
  insertsOf,
  limitedCounts,
  needsRoom,
} from "../batch.ts";
import { decodeCursor, encodeCursor } from "../cursor.ts";
import { newWorkRefused } from "../../data_loss.ts";
import type {
  AcquireOutcome,
  Claimant,
  DueRange,
  Fence,
  FindQuery,
  FoundPage,
  JournalLine,
  JournalQuery,
  KeyedLanesQuery,
  LabelsQuery,
  LaneQuery,
  LanesPage,
  LanesQuery,
  LoadOptions,
  ManyLanesQuery,
  RangeQuery,
  Renewal,
  RenewOptions,
  Reservation,
  Session,
  Store,
  StoreParameters,
  Write,
  WriteOutcome,
} from "../port.ts";
import { parseRedisUrl } from "./link/address.ts";
import { RedisCalls } from "./link/calls.ts";
import type { NumberedWrite } from "./codec.ts";
import { ConfirmedReads } from "./link/confirmed_reads.ts";
import { askAside, clientFor, connectAll, type RedisClient } from "./link/connection.ts";
import type { CredentialFiles, Durability } from "../kind.ts";
import { credentialOptions } from "./link/credentials.ts";
import { byWake, type Due } from "./due_parts.ts";
import { faultOf } from "./link/faults.ts";
import { rewriteAppendOnlyFiles } from "./link/old_data.ts";
import { pageOf, serialBehind, summed } from "./found_parts.ts";
import { KeyedReader } from "./keyed_reader.ts";
import { LaneReader } from "./lane_reader.ts";
import { ReplicatedCommits, waitsForReplicas } from "./link/replicated_commits.ts";
import { SentinelWatch } from "./link/sentinel_watch.ts";
import { LossWatch } from "./link/loss_watch.ts";
import { checkParameters, checkServers } from "./link/store_check.ts";
import { StorageGroup } from "./storage_group.ts";
import {
  allOf,
  GroupMapping,
  type GroupPart,
  groupPrefixes,
  inPlace,
  slotOf,
} from "./group_mapping.ts";

export interface RedisOptions extends StoreParameters {
  /** See address.ts. */
  readonly url: string;
  readonly credentials?: CredentialFiles;
  /** Default `auto`. */
  readonly durability?: Durability;
  /** Storage groups that the shards are spread over, for a Redis Cluster; 1 (default) to `REDIS_GROUPS_MAX`. */
  readonly groups?: number;
  /** Servers that can lose jobs are used all the same. */
  readonly acceptDataLoss?: boolean;
  /** It is only read, so nothing can be lost by using it. */
  readonly onlyReads?: boolean;
  /** Called with problems that don't keep the store from working. */
  readonly warn: (message: string) => void;
}

export class RedisStore implements Store {
  readonly commitWritesMax: number;
  readonly #options: RedisOptions;
  readonly #calls: RedisCalls;
  readonly #groups: readonly StorageGroup[];
  readonly #laneReader: LaneReader;
  readonly #keyedReader: KeyedReader;
  readonly #spread: GroupMapping;
  readonly #shards: readonly ShardId[];
  /** The highest known serial. */
  #newest = 0;
  /** The group whose renewal failed last (redis.RS4). */
  #doubtful = 0;

  /** The number of connections at the last renewal of a session. */
  #connections: number;
  readonly #primaries: Primaries;
  readonly #pings: PingConnection;
  readonly #losses: LossWatch | undefined;
  #sentinels: SentinelWatch | undefined;
  readonly server: ServerWatch;
  readonly beginReads: Store["beginReads"];

  private constructor(redis: RedisClient, calls: RedisCalls, options: RedisOptions) {
    const { shards, groups = 1 } = options;
    this.#calls = calls;
    this.#primaries = new Primaries(redis);
    this.server = this.#primaries.watch;
    this.#losses = options.onlyReads ? undefined : new LossWatch(redis, options);
    this.#pings = new PingConnection(redis, slotOf(groupPrefixes(groups)[0]!.slice(1, -1)));
    this.#connections = calls.connections;
    this.#options = options;
    this.#groups = groupPrefixes(groups).map((prefix) => new StorageGroup(calls, prefix, shards));
    this.#laneReader = new LaneReader(this.#groups);
    this.#spread = new GroupMapping(shards, groups);
    this.#keyedReader = new KeyedReader(
      this.#groups,
      this.#spread,
      (query) => this.dueInLane(query),
      options.warn,
    );
    this.#shards = Array.from({ length: shards }, (_, shard) => shard as ShardId);
    this.commitWritesMax = REDIS_COMMIT_WRITES_MAX * groups;
    if (calls.waitsForReplicas) {
      const confirm = async () => void await this.#inAll("confirm", (group) => group.confirm());
      this.beginReads = new ConfirmedReads(calls, confirm).begin;
    }
  }

  /**
   * Connects, and checks that the servers are suitable and the store belongs to this cluster; rejects with a `Fault`
   * (`store.open`).
   */
  static async open(options: RedisOptions): Promise<RedisStore> {
    const { url, shards, warn, durability = "auto", groups = 1 } = options;
    const address = parseRedisUrl(url);
    if (groups < 1 || groups > REDIS_GROUPS_MAX) {
      const message = `store.groups is 1 to ${REDIS_GROUPS_MAX}, not ${groups}`;
      throw new Fault("store.open", "mismatch", { message });
    }
    const fromFiles = credentialOptions(options.credentials ?? {}, warn);
    const redis = clientFor(address, fromFiles);
    const replicated = waitsForReplicas(address, durability)
      ? new ReplicatedCommits(clientFor(address, fromFiles), {
        reading: redis,
        requiresReplica: durability === "replicated",
        warn,
      })
      : null;
    const clients = replicated === null ? [redis] : [redis, replicated.redis];
    const calls = new RedisCalls(redis, replicated);
    let sentinels: SentinelWatch | undefined;
    try {
      await connectAll(clients);
      await checkServers(redis);
      if (address.kind === "sentinel") sentinels = new SentinelWatch(clients as Redis[]);
      await replicated?.begin(sentinels?.reports);
      const store = new RedisStore(redis, calls, options);
      store.#sentinels = sentinels;
      await store.#losses?.begin();
      await checkParameters(redis, { shards, groups });
      await store.#primaries.begin();
      store.#newest = Math.max(...await store.#inAll("open", (group) => group.newest()));
      return store;
    } catch (error) {
      sentinels?.close();
      calls.close();
      throw faultOf("store.open", error instanceof Fault ? error : calls.refusal ?? error, {
        writes: false,
      });
    }
  }

  /** A wait for the replica holds up the commits behind it. */
  readonly pipelineDepth = () => this.#calls.isWaiting ? 2 : Infinity;

  async apply(batch: readonly Write[]): Promise<readonly WriteOutcome[]> {
    checkBatch(batch, this.#spread.shards);
    const risk = this.#losses?.refusal;
    if (risk !== undefined && batch.some(needsRoom)) throw newWorkRefused(risk);
    if (this.#groups.length === 1 && batch.length > 0) {
      return (await this.#group(0).apply(batch.map((write) => ({ write, serial: 0 })))).outcomes;
    }
    return await this.#applyInGroups(batch);
  }

  #applyInGroups(batch: readonly Write[]): Promise<readonly WriteOutcome[]> {
    const parts = this.#spread.parts(this.#numbered(batch), ({ write }) => {
      return this.#spread.ofShard(write.kind === "insert" ? write.draft.shard : write.shard);
    });
    return this.#byGroup("apply", parts, async (group, writes) => {
      const { outcomes, newest } = await group.apply(writes);
      this.#newest = Math.max(this.#newest, newest);
      return outcomes;
    });
  }

  /** Gives inserts their serials, later than all known ones (redis.SG3). */
  #numbered(batch: readonly Write[]): NumberedWrite[] {
    return batch.map((write) => {
      const [inserts, serial] = [insertsOf(write), this.#newest + 1];
      this.#newest += inserts;
      return { write, serial: inserts === 0 ? 0 : serial };
    });
  }

  async load(
    ids: readonly ActorId[],
    options: LoadOptions = {},
  ): Promise<readonly (Snapshot | undefined)[]> {
    checkLoad(ids);
    const parts = this.#spread.parts(ids, (id) => this.#spread.ofActor(id));
    return await this.#byGroup("load", parts, (group, some) => group.load(some, options));
  }

  async find(query: FindQuery): Promise<FoundPage> {
    const { order, cursor } = query;
    checkFind(query);
    if (query.anyOf?.length === 0) return { snapshots: [], cursor: null };
    const place = cursor === undefined ? null : decodeCursor(cursor);
    const groups = this.#groups.length;
    const { snapshots, reached } = pageOf(
      await this.#inAll("find", (one, group) => {
        const after = place === null ? -1 : serialBehind(place, { group, groups, order });
        return one.find(query, { after, bytesMax: Math.ceil(PAGE_BYTES_MAX / groups) });
      }),
      query,
    );
    return { snapshots, cursor: reached === null ? null : encodeCursor(reached) };
  }

  async tallies(kind: string): Promise<ReadonlyMap<string, number>> {
    return summed(await this.#inAll("tallies", (one) => one.tallies(kind)));
  }

  async labelCounts(query: LabelsQuery): Promise<ReadonlyMap<string, number>> {
    const sums = summed(await this.#inAll("labelCounts", (one) => one.labelCounts(query)));
    return limitedCounts(sums, query);
  }

  async journal(
    query: JournalQuery,
  ): Promise<readonly JournalLine[]> {
    checkLimit(query.limit, JOURNAL_LINES_MAX);
    return await this.#group(this.#spread.ofActor(query.id)).journal(query);
  }

  async lanes({ after, limit, due }: LanesQuery): Promise<LanesPage> {
    if (after === null && due !== undefined) {
      const asked = this.#shardParts(due.shards ?? this.#shards)
        .map(({ group, items }) => this.#group(group).dueLanes(due.untilMs, items));
      const lanes = new Set((await allOf("lanes", asked, { writes: false })).flat());
      const hasKeys = lanes.delete("");
      return { lanes: [...lanes], next: hasKeys ? "" : null };
    }
    if (after === null) {
      const lanes = new Set((await this.#inAll("lanes", (group) => group.lanes())).flat());
      return { lanes: [...lanes], next: "" };
    }
    return await this.#keyedReader.laneGroups(after, limit);
  }

  keyedLanes(query: KeyedLanesQuery): Promise<LanesPage> {
    return this.#keyedReader.lanes(query);
  }

  dueInLanes(query: ManyLanesQuery): Promise<(readonly DueEntry[])[]> {
    return this.#keyedReader.entries(query);
  }

  dueInLane(query: LaneQuery): Promise<readonly DueEntry[]> {
    return this.#laneReader.first(query, this.#shardParts(query.shards ?? this.#shards));
  }

  async dueBetween({ fromMs, untilMs, limit, shards, keyed }: RangeQuery): Promise<DueRange> {
    // Fewer than asked for is valid: the answer says how far it reaches.
    const most = Math.min(limit, REDIS_DUE_MAX);
    let found: Due[] = [];
    let completeToMs = untilMs;
    for (const { group, items } of this.#shardParts(shards ?? this.#shards)) {
      for (let left = items; left.length > 0;) {
        // Actors with equal wake times are ordered by age: also those at the end of the range so far.
        const toMs = Math.min(untilMs, completeToMs + 1);
        const part = await this.#group(group).dueBetween({ fromMs, toMs, most, keyed }, left);
        left = left.slice(part.dealtWith);
        found = [...found, ...part.found].sort(byWake);
        completeToMs = Math.min(
          part.completeToMs < toMs ? part.completeToMs : completeToMs,
          found[most]?.entry.wakeAtMs ?? Infinity,
          completeToMs,
        );
        found = found.slice(0, most);
      }
    }
    return { entries: found.map(({ entry }) => entry), completeToMs };
  }

  async sweep({ nowMs, limit }: { nowMs: number; limit: number }): Promise<number> {
    checkLimit(limit, SWEEP_ACTORS_MAX);
    let swept = 0;
    for (const untilMs of await this.#sweepsUntil({ nowMs, limit })) {
      for (const group of this.#groups) {
        while (swept < limit) {
          const most = Math.min(REDIS_SWEEP_MAX, limit - swept);
          const count = await group.sweep({ nowMs: untilMs, most });
          swept += count;
          if (count < most) break;
        }
      }
    }
    return swept;
  }

  /** The times up to which to delete, one after the other, so that the longest expired actors of all groups go first. */
  async #sweepsUntil({ nowMs, limit }: { nowMs: number; limit: number }): Promise<number[]> {
    if (this.#groups.length === 1) return [nowMs];
    const expired = await this.#inAll("sweep", (group) => group.expired({ nowMs, most: limit }));
    const firstToStay = expired.flat().sort((one, other) => one - other)[limit];
    return firstToStay === undefined ? [nowMs] : [firstToStay - 1, firstToStay];
  }

  async renew(
    claimant: Claimant,
    options: RenewOptions,
  ): Promise<Renewal> {
    const { connections } = this.#calls;
    // Sessions are also gone when a store was emptied.
    if (options.opening) await this.#checkParameters();
    const renewal = await this.#renewInAll(claimant, options);
    void this.#primaries.identify();
    void this.#losses?.check();
    const forgetful = connections !== this.#connections;
    this.#connections = connections;
    return forgetful ? { ...renewal, forgetful } : renewal;
  }

  async #checkParameters(): Promise<void> {
    const { shards, groups = 1, warn } = this.#options;
    const emptied = await this.#calls.command("renew", (redis) => {
      return checkParameters(redis, { shards, groups });
    });
    if (emptied) {
      warn(
        "Redis was emptied: its jobs are gone, and the cluster starts again with an empty store",
      );
    }
  }

  /** By the clock of the first group, as in `sessions`. */
  async #renewInAll(
    claimant: Claimant,
    options: RenewOptions,
  ): Promise<Renewal> {
    const renewIn = async (at: number): Promise<readonly [number, Renewal]> => {
      try {
        return [at, await this.#group(at).renew(claimant, options)];
      } catch (error) {
        this.#doubtful = at;
        throw error;
      }
    };
    const others = [...this.#groups.keys()].filter((at) => at !== this.#doubtful);
    const doubtful = await renewIn(this.#doubtful); // (redis.RS4)
    const rest = await allOf("renew", others.map(renewIn), { writes: true });
    const renewals = new Map([doubtful, ...rest]);
    const kinds = new Set([...renewals.values()].map(({ kind }) => kind));
    const { storeNowMs } = renewals.get(0) as Renewal;
    for (const kind of ["replaced", "lapsed"] as const) {
      if (kinds.has(kind)) return { kind, storeNowMs };
    }
    return { kind: "live", storeNowMs };
  }

  async leave(claimant: Claimant): Promise<void> {
    await this.#inAll("leave", (group) => group.leave(claimant), { writes: true });
  }

  /** As a script, because a user that may run the store's needn't have the right to `ECHO`. */
  async echo(text: string, { isAside = false } = {}): Promise<string> {
    const ask = (redis: RedisClient) => redis.eval("return ARGV[1]", 0, text);
    return await this.#calls.command(
      "echo",
      (redis) => isAside ? askAside(redis, ask) : ask(redis),
    ) as string;
  }

  ping(): Promise<void> {
    return this.#calls.command("ping", () => this.#pings.ping());
  }

  sessions(): Promise<readonly Session[]> {
    return this.#group(0).sessions();
  }

  async acquire(
    claimant: Claimant,
    shards: readonly ShardId[],
  ): Promise<readonly AcquireOutcome[]> {
    return await this.#byGroup("acquire", this.#shardParts(shards), (group, some) => {
      return group.acquire(claimant, some);
    });
  }

  async release(
    claimant: Claimant,
    shards: readonly ShardId[],
    reservation?: Reservation,
  ): Promise<void> {
    const released = this.#shardParts(shards).map(({ group, items }) => {
      return this.#group(group).release(claimant, items, reservation);
    });
    await allOf("release", released, { writes: true });
  }

  async fences(): Promise<readonly Fence[]> {
    return (await this.#inAll("fences", (group) => group.fences())).flat()
      .sort((one, other) => one.shard - other.shard);
  }

  /** Only on request: the store has no record of earlier rewrites, and Redis also makes them by itself. */
  readonly eraseOldData = async ({ again }: { readonly again: boolean }): Promise<void> => {
    if (again) await this.#calls.command("erase", rewriteAppendOnlyFiles);
  };

  close(): Promise<void> {
    this.#sentinels?.close();
    this.#pings.close();
    this.#calls.close();
    return Promise.resolve();
  }

  #group(at: number): StorageGroup {
    return this.#groups[at] as StorageGroup;
  }

  #shardParts(shards: readonly ShardId[]): GroupPart<ShardId>[] {
    return this.#spread.parts(shards, (shard) => this.#spread.ofShard(shard));
  }

  #inAll<Answer>(
    op: string,
    ask: (group: StorageGroup, at: number) => Promise<Answer>,
    { writes }: { readonly writes: boolean } = { writes: false },
  ): Promise<Answer[]> {
    return allOf(op, this.#groups.map((group, at) => ask(group, at)), { writes });
  }

  /** Asks each group for its items; the answers are in the items' order. */
  async #byGroup<Item, Answer>(
    op: string,
    parts: readonly GroupPart<Item>[],
    ask: (group: StorageGroup, items: readonly Item[]) => Promise<readonly Answer[]>,
  ): Promise<Answer[]> {
    const asked = parts.map(({ group, items }) => ask(this.#group(group), items));
    return inPlace(parts, await allOf(op, asked, { writes: op !== "load" }));
  }
}
