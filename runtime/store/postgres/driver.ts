/**
 * PostgresStore: the store in a schema of a PostgreSQL database, for one node or a cluster.
 *
 * Intuition: every call is one statement, which calls functions in sql/. So it is atomic, takes one round trip, and
 * works through a pooler. sql/tables.sql describes the layout. Times of sessions are by the server's clock.
 *
 * Invariants: store.S1 to store.S8 of the port.
 *
 * Known limit: durability is the server's. A failover to an asynchronous standby loses the last commits.
 * @module
 */
import type { ServerWatch } from "../server_watch.ts";
import type { ActorId, ShardId } from "../../ids.ts";
import {
  FIND_VISITS_MAX,
  JOURNAL_LINES_MAX,
  KEYED_VISITS_MAX,
  PAGE_BYTES_MAX,
  SWEEP_ACTORS_MAX,
} from "../../limits.ts";
import { type DueEntry, hasKey, LARGE_LABEL, RANK_MAX, type Snapshot } from "../../snapshot.ts";
import { checkBatch, checkFind, checkLimit, checkLoad, limitedCounts } from "../batch.ts";
import { decodeCursor, encodeCursor } from "../cursor.ts";
import { SESSION_LISTED_MS } from "../fence_table.ts";
import type { OpenRequest } from "../open_request.ts";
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
  Write,
  WriteOutcome,
} from "../port.ts";
import {
  dueEntryOf,
  escaped,
  escapedLabel,
  fenceOf,
  type FenceRow,
  FIELD,
  ROW,
  rowsOf,
  snapshotOf,
  unescaped,
  wholeMs,
} from "./codec.ts";
import { Commit } from "./commit.ts";
import { Database, type FunctionCall } from "./database.ts";
import { Folder } from "./folder.ts";
import { PostgresInbox } from "./inbox.ts";
import { LOAD_BYTES_MAX } from "./limits.ts";
import { OwnershipReader } from "./ownership_reader.ts";

const CALLS = {
  load: { op: "load", on: "commits", name: "store_load" },
  loadSmall: { op: "load", on: "commits", name: "store_load_small" },
  dueInLane: { op: "dueInLane", on: "commits", name: "store_due_in_lane" },
  dueBetween: { op: "dueBetween", on: "commits", name: "store_due_between" },
  lanes: { op: "lanes", on: "commits", name: "store_lanes" },
  laneGroups: { op: "lanes", on: "searches", name: "store_lane_groups" },
  keyedLanes: { op: "keyedLanes", on: "searches", name: "store_lanes_of_group" },
  dueInLanes: { op: "dueInLanes", on: "commits", name: "store_due_in_lanes" },
  find: { op: "find", on: "searches", name: "store_find" },
  tallies: { op: "tallies", on: "searches", name: "store_tallies" },
  labelCounts: { op: "labelCounts", on: "searches", name: "store_label_counts" },
  journal: { op: "journal", on: "searches", name: "store_journal" },
  sweep: { op: "sweep", on: "searches", name: "store_sweep", writes: true },
  renew: { op: "renew", on: "sessions", name: "store_renew_with_contact", writes: true },
  leave: { op: "leave", on: "sessions", name: "store_leave", writes: true },
  acquire: { op: "acquire", on: "sessions", name: "store_acquire", writes: true },
  release: { op: "release", on: "sessions", name: "store_release", writes: true },
} as const satisfies Record<string, FunctionCall>;

const BEFORE_ALL = { rank: RANK_MAX, wakeAtMs: 0 };

type Counts = [name: string, count: number][];

export class PostgresStore implements Store {
  readonly inbox: PostgresInbox;
  readonly server: ServerWatch;
  readonly #database: Database;
  readonly #folder: Folder;
  readonly #ownership: OwnershipReader;
  readonly #request: OpenRequest;
  /** At the last renewal: the connections so far, and when the server had started. */
  #last: { readonly connections: number; readonly server?: number };

  private constructor(database: Database, request: OpenRequest) {
    this.#database = database;
    this.server = database.watch;
    this.inbox = new PostgresInbox(database);
    this.#folder = new Folder(database);
    this.#ownership = new OwnershipReader(database);
    this.#request = request;
    this.#last = { connections: database.connections };
  }

  /** Connects, and creates or migrates the store; rejects with a `Fault` (`store.open`). */
  static async open(request: OpenRequest): Promise<PostgresStore> {
    const store = new PostgresStore(await Database.open(request), request);
    if (!request.onlyReads) await store.fold();
    return store;
  }

  readonly pipelineDepth = () => this.#database.pipelineDepth;

  async apply(batch: readonly Write[]): Promise<readonly WriteOutcome[]> {
    const { shards, durability } = this.#request;
    checkBatch(batch, shards);
    if (batch.length === 0) return [];
    const { schema } = this.#database;
    const commit = new Commit(batch, { schema, replicated: durability === "replicated" });
    const row = await this.#database.commit(commit);
    this.#folder.written();
    return commit.outcomes(row);
  }

  /** Folds the logs now, and not only some time after the next write. */
  fold(): Promise<void> {
    return this.#folder.fold();
  }

  async load(
    ids: readonly ActorId[],
    { indexOnly = false, withoutLarge }: LoadOptions = {},
  ): Promise<readonly (Snapshot | undefined)[]> {
    checkLoad(ids);
    const loaded: (Snapshot | undefined)[] = [];
    while (loaded.length < ids.length) {
      const rest = ids.slice(loaded.length).join(ROW);
      const text = withoutLarge
        ? await this.#database.call<string>(CALLS.loadSmall, [rest, LARGE_LABEL])
        : await this.#database.call<string>(CALLS.load, [rest, indexOnly, LOAD_BYTES_MAX]);
      for (const row of text.split(ROW)) loaded.push(row === "" ? undefined : snapshotOf(row));
    }
    return loaded;
  }

  async find(query: FindQuery): Promise<FoundPage> {
    checkFind(query);
    const { cursor, anyOf, text, fromMs = 0, toMs = Infinity } = query;
    const [step, start] = query.order === "newest" ? [-1, Number.MAX_SAFE_INTEGER] : [1, 0];
    const first = cursor === undefined ? start : decodeCursor(cursor) + step;
    if (anyOf?.length === 0) return { snapshots: [], cursor: null };
    const answer = await this.#database.call<string>(CALLS.find, [
      escaped(query.kind),
      query.labels.map(escapedLabel),
      anyOf?.map(escapedLabel),
      wholeMs(fromMs, Math.ceil),
      wholeMs(toMs, Math.ceil),
      text && escaped(text),
      query.indexOnly ?? false,
      first,
      step,
      query.limit,
      PAGE_BYTES_MAX,
      FIND_VISITS_MAX,
    ]);
    const [passed, ...rows] = answer.split(ROW);
    return {
      snapshots: rows.map(snapshotOf),
      cursor: passed ? encodeCursor(Number(passed)) : null,
    };
  }

  async tallies(kind: string): Promise<ReadonlyMap<string, number>> {
    return countsOf(await this.#database.call<Counts>(CALLS.tallies, [escaped(kind)]));
  }

  async labelCounts(query: LabelsQuery): Promise<ReadonlyMap<string, number>> {
    const { kind, prefix, limit, descending = false } = query;
    const values = [escaped(kind), escaped(prefix), limit, descending];
    const counts = await this.#database.call<Counts>(CALLS.labelCounts, values);
    return limitedCounts(countsOf(counts), query);
  }

  async journal(query: JournalQuery): Promise<readonly JournalLine[]> {
    const { id, stream, after, limit, bytesMax = Infinity } = query;
    checkLimit(limit, JOURNAL_LINES_MAX);
    const values = [id, escaped(stream), after, limit, wholeMs(bytesMax, Math.ceil)];
    return rowsOf(await this.#database.call<string>(CALLS.journal, values)).map((row) => {
      const [n, text] = row.split(FIELD) as [string, string];
      return { n: Number(n), text: unescaped(text) };
    });
  }

  async lanes({ after, limit, due }: LanesQuery): Promise<LanesPage> {
    if (after === null) {
      const { lanes, hasKeys } = await this.#database.call<{ lanes: string[]; hasKeys: boolean }>(
        CALLS.lanes,
        [wholeMs(due?.untilMs ?? Infinity, Math.floor)],
      );
      return { lanes: lanes.map(unescaped), next: hasKeys ? "" : null };
    }
    const found = await this.#database.call<string[]>(CALLS.laneGroups, [after, limit + 1]);
    const next = found.length > limit ? found[limit - 1] ?? null : null;
    return { lanes: found.slice(0, limit).map(unescaped), next };
  }

  async keyedLanes({ group, after, limit, untilMs, shards }: KeyedLanesQuery): Promise<LanesPage> {
    const { lanes, next } = await this.#database.call<LanesPage>(CALLS.keyedLanes, [
      escaped(group),
      after && escaped(after),
      wholeMs(untilMs, Math.floor),
      limit,
      this.#someShards(shards),
      KEYED_VISITS_MAX,
    ]);
    return { lanes: lanes.map(unescaped), next: next && unescaped(next) };
  }

  async dueInLanes({ lanes, untilMs, shards }: ManyLanesQuery): Promise<DueEntry[][]> {
    const asked = lanes.map(({ lane, from = BEFORE_ALL, limit }) =>
      [escaped(lane), from.rank, wholeMs(from.wakeAtMs, Math.ceil), limit].join(FIELD)
    );
    const values = [asked.join(ROW), wholeMs(untilMs, Math.floor), this.#someShards(shards)];
    const found = lanes.map((): DueEntry[] => []);
    for (const row of rowsOf(await this.#database.call<string>(CALLS.dueInLanes, values))) {
      const place = Number(row.slice(row.lastIndexOf(FIELD) + 1));
      found[place]!.push(dueEntryOf(row, lanes[place]!.lane));
    }
    return found;
  }

  async dueInLane(query: LaneQuery): Promise<readonly DueEntry[]> {
    const { lane, from = BEFORE_ALL } = query;
    const text = await this.#database.call<string>(CALLS.dueInLane, [
      escaped(lane),
      hasKey(lane),
      from.rank,
      wholeMs(from.wakeAtMs, Math.ceil),
      wholeMs(query.untilMs, Math.floor),
      query.limit,
      this.#someShards(query.shards),
    ]);
    return rowsOf(text).map((row) => dueEntryOf(row, lane));
  }

  async dueBetween({ keyed, fromMs, untilMs, limit, shards }: RangeQuery): Promise<DueRange> {
    const text = await this.#database.call<string>(CALLS.dueBetween, [
      keyed ?? false,
      wholeMs(fromMs, Math.ceil),
      wholeMs(untilMs, Math.ceil),
      limit + 1,
      this.#someShards(shards),
    ]);
    const found = rowsOf(text).map((row) => dueEntryOf(row));
    return { entries: found.slice(0, limit), completeToMs: found[limit]?.wakeAtMs ?? untilMs };
  }

  async sweep({ nowMs, limit }: { nowMs: number; limit: number }): Promise<number> {
    checkLimit(limit, SWEEP_ACTORS_MAX);
    const count = await this.#database.call<number>(CALLS.sweep, [
      wholeMs(nowMs, Math.floor),
      limit,
    ]);
    if (count > 0) this.#folder.written();
    return count;
  }

  async renew(
    { node, boot }: Claimant,
    { ttlMs, opening, contact }: RenewOptions,
  ): Promise<Renewal> {
    const { server, ...renewal } = await this.#database.call<Renewal & { server: number }>(
      CALLS.renew,
      [node, boot, ttlMs, opening, SESSION_LISTED_MS, contact ?? null],
    );
    const [last, { connections }] = [this.#last, this.#database];
    this.#last = { connections, server };
    this.server.saw([`${server}`]);
    const forgetful = connections !== last.connections || server !== (last.server ?? server);
    return forgetful ? { ...renewal, forgetful } : renewal;
  }

  async leave({ node, boot }: Claimant): Promise<void> {
    await this.#database.call(CALLS.leave, [node, boot]);
  }

  /** Not on the connection for commits, where it would wait behind large ones. */
  echo(text: string): Promise<string> {
    const statement = { op: "echo", text: "select $1::text", values: [text], writes: false };
    return this.#database.select("searches", statement);
  }

  sessions(): Promise<readonly Session[]> {
    return this.#ownership.sessions();
  }

  async acquire(
    { node, boot }: Claimant,
    shards: readonly ShardId[],
  ): Promise<readonly AcquireOutcome[]> {
    // The last owner may have vanished in the middle of a commit, which has locked these fences.
    this.#database.stalls?.lookSoon();
    const rows = await this.#database.call<FenceRow[]>(CALLS.acquire, [node, boot, `{${shards}}`]);
    const fences = new Map(rows.map(fenceOf).map((fence) => [fence.shard, fence]));
    return shards.map((shard) => {
      const fence = fences.get(shard) as Fence;
      return fence.owner?.node === node && fence.owner.boot === boot
        ? { kind: "acquired", shard, epoch: fence.epoch }
        : { kind: "held", shard, fence };
    });
  }

  async release(
    { node, boot }: Claimant,
    shards: readonly ShardId[],
    reservation?: Reservation,
  ): Promise<void> {
    const values = [node, boot, `{${shards}}`, reservation?.for, reservation?.forMs];
    await this.#database.call(CALLS.release, values);
  }

  fences(): Promise<readonly Fence[]> {
    return this.#ownership.fences();
  }

  close(): Promise<void> {
    this.#folder.close();
    return this.#database.close();
  }

  /** Null for all shards, which spares the server a comparison for each row. */
  #someShards(shards: readonly ShardId[] | undefined): string | null {
    return shards === undefined || shards.length === this.#request.shards ? null : `{${shards}}`;
  }
}

function countsOf(counts: Counts): Map<string, number> {
  return new Map(counts.map(([name, count]) => [unescaped(name), count]));
}
