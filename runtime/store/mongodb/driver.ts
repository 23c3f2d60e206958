/**
 * MongoStore: the store in a MongoDB replica set, for one node or a cluster.
 *
 * Every write is a transaction that a majority of the members commits, so a failover loses nothing that was
 * acknowledged. Times of sessions are by the server's clock.
 *
 * Invariants: store.S1 to store.S8 of the port.
 *   mongodb.D1. Batches and changes of fences run one after the other, in the order of their calls, and a load waits
 *       for earlier batches with any of its actors (store.S5). Renewals wait for neither.
 * Not here: calls (connection.ts), the layout (documents.ts).
 * @module
 */
import { Fault } from "../../fault.ts";
import type { ActorId, ShardId } from "../../ids.ts";
import { JOURNAL_LINES_MAX, LANE_READS_MAX, SWEEP_ACTORS_MAX } from "../../limits.ts";
import type { DueEntry, Snapshot } from "../../snapshot.ts";
import { Turns } from "../../turns_driver.ts";
import { checkBatch, checkFind, checkLimit, checkLoad } from "../batch.ts";
import { decodeCursor } from "../cursor.ts";
import { DigestCache } from "../digest_cache_driver.ts";
import type * as Port from "../port.ts";
import { idsIn } from "./batch_plan.ts";
import type { Connection, Transaction } from "./connection.ts";
import { foldChanges, labelCounts, tallies } from "./counts.ts";
import { dueBetween, dueInLane, lanes } from "./due.ts";
import { dueInShortLanes, keyedLanes } from "./keyed.ts";
import { FOLD_EVERY_COMMITS } from "./limits.ts";
import { acquire, allFences, leave, release, renew, sessions } from "./ownership.ts";
import { journal, load } from "./reads.ts";
import { find } from "./search.ts";
import { applyBatch, deleteExpired, hasExpired } from "./writes.ts";

/** A batch under way. */
interface Pending {
  readonly ids: ReadonlySet<ActorId>;
  readonly done: Promise<unknown>;
}

export class MongoStore implements Port.Store {
  readonly #connection: Connection;
  readonly #shards: number;
  readonly #fences = new DigestCache<readonly Port.Fence[]>();
  readonly #contacts = new DigestCache<string>();
  #lastWrite: Promise<unknown> | undefined;
  #lastSweep: Promise<unknown> | undefined;
  #pending: readonly Pending[] = [];
  /** The first commit is followed by a fold, for the changes that earlier processes have left. */
  #commitsUntilFold = 1;
  #isFolding = false;

  constructor(connection: Connection, { shards }: Port.StoreParameters) {
    this.#connection = connection;
    this.#shards = shards;
  }

  async apply(batch: readonly Port.Write[]): Promise<readonly Port.WriteOutcome[]> {
    checkBatch(batch, this.#shards);
    const ids = idsIn(batch);
    const done = this.#inTurn("apply", (transaction) => applyBatch(transaction, batch, [...ids]));
    const pending = { ids, done };
    this.#pending = [...this.#pending, pending];
    try {
      const outcomes = await done;
      this.#committed();
      return outcomes;
    } finally {
      this.#pending = this.#pending.filter((other) => other !== pending);
    }
  }

  async load(
    ids: readonly ActorId[],
    options: Port.LoadOptions = {},
  ): Promise<readonly (Snapshot | undefined)[]> {
    checkLoad(ids);
    const earlier = this.#pending.findLast((batch) => ids.some((id) => batch.ids.has(id)));
    return await this.#connection.read(
      "load",
      (reader) => load(reader, ids, options),
      earlier?.done,
    );
  }

  async find(query: Port.FindQuery): Promise<Port.FoundPage> {
    checkFind(query);
    const passed = query.cursor === undefined ? null : decodeCursor(query.cursor);
    return await this.#connection.read("find", (reader) => find(reader, query, passed));
  }

  tallies(kind: string): Promise<ReadonlyMap<string, number>> {
    return this.#connection.read("tallies", (reader) => tallies(reader, kind));
  }

  labelCounts(query: Port.LabelsQuery): Promise<ReadonlyMap<string, number>> {
    return this.#connection.read("labelCounts", (reader) => labelCounts(reader, query));
  }

  async journal(query: Port.JournalQuery): Promise<readonly Port.JournalLine[]> {
    checkLimit(query.limit, JOURNAL_LINES_MAX);
    const earlier = this.#pending.findLast((batch) => batch.ids.has(query.id));
    return await this.#connection.read(
      "journal",
      (reader) => journal(reader, query),
      earlier?.done,
    );
  }

  lanes(query: Port.LanesQuery): Promise<Port.LanesPage> {
    return this.#connection.read("lanes", (reader) => lanes(reader, query));
  }

  dueInLane(query: Port.LaneQuery): Promise<readonly DueEntry[]> {
    return this.#connection.read("dueInLane", (reader) => dueInLane(reader, this.#narrowed(query)));
  }

  keyedLanes(query: Port.KeyedLanesQuery): Promise<Port.LanesPage> {
    return this.#connection.read("keyedLanes", (reader) => keyedLanes(reader, query));
  }

  async dueInLanes(query: Port.ManyLanesQuery): Promise<readonly (readonly DueEntry[])[]> {
    const { lanes, ...due } = this.#narrowed(query);
    const short = await this.#connection.read(
      "dueInLanes",
      (reader) => dueInShortLanes(reader, { lanes, ...due }),
    );
    const turns = new Turns(LANE_READS_MAX);
    return await Promise.all(
      lanes.map((one, at) => short[at] ?? turns.during(() => this.dueInLane({ ...one, ...due }))),
    );
  }

  dueBetween(query: Port.RangeQuery): Promise<Port.DueRange> {
    return this.#connection.read(
      "dueBetween",
      (reader) => dueBetween(reader, this.#narrowed(query)),
    );
  }

  async sweep({ nowMs, limit }: { nowMs: number; limit: number }): Promise<number> {
    checkLimit(limit, SWEEP_ACTORS_MAX);
    if (!await this.#connection.read("sweep", (reader) => hasExpired(reader, nowMs))) return 0;
    let swept = 0;
    for (let isCut = true; isCut;) {
      const rest = { nowMs, limit: limit - swept };
      // Two sweeps at once would pick the same actors.
      const done = this.#connection.write(
        "sweep",
        (one) => deleteExpired(one, rest),
        this.#lastSweep,
      );
      this.#lastSweep = done;
      const part = await done;
      this.#committed();
      swept += part.count;
      isCut = part.isCut;
    }
    return swept;
  }

  renew(
    claimant: Port.Claimant,
    options: Port.RenewOptions,
  ): Promise<Port.Renewal> {
    return this.#connection.write("renew", (transaction) => renew(transaction, claimant, options));
  }

  leave(claimant: Port.Claimant): Promise<void> {
    return this.#inTurn("leave", (transaction) => leave(transaction, claimant));
  }

  echo(text: string): Promise<string> {
    return this.#connection.read("echo", async ({ collections, options }) => {
      const stages = [{ $limit: 1 }, { $project: { text: { $literal: text } } }];
      const [found] = await collections.settings.aggregate<{ text: string }>(stages, options)
        .toArray();
      return found?.text ?? "";
    });
  }

  sessions(): Promise<readonly Port.Session[]> {
    return this.#connection.read("sessions", (reader) => sessions(reader, this.#contacts));
  }

  acquire(
    claimant: Port.Claimant,
    shards: readonly ShardId[],
  ): Promise<readonly Port.AcquireOutcome[]> {
    return this.#inTurn("acquire", (transaction) => acquire(transaction, claimant, shards));
  }

  release(
    claimant: Port.Claimant,
    shards: readonly ShardId[],
    reservation?: Port.Reservation,
  ): Promise<void> {
    return this.#inTurn("release", (one) => release(one, claimant, { shards, reservation }));
  }

  fences(): Promise<readonly Port.Fence[]> {
    return this.#connection.read("fences", (reader) => allFences(reader, this.#fences));
  }

  close(): Promise<void> {
    return this.#connection.close();
  }

  /** (mongodb.D1) */
  #inTurn<Answer>(
    op: string,
    work: (transaction: Transaction) => Promise<Answer>,
  ): Promise<Answer> {
    const done = this.#connection.write(op, work, this.#lastWrite);
    // A call that is refused at once must not let the next one pass those before it.
    this.#lastWrite = Promise.allSettled([this.#lastWrite, done]).then(() => {});
    return done;
  }

  /** Leaves out a list of all shards, which would only slow the query down. */
  #narrowed<Query extends { readonly shards?: readonly ShardId[] }>(query: Query): Query {
    return new Set(query.shards).size === this.#shards ? { ...query, shards: undefined } : query;
  }

  #committed(): void {
    if (--this.#commitsUntilFold > 0 || this.#isFolding) return;
    this.#commitsUntilFold = FOLD_EVERY_COMMITS;
    void this.#fold();
  }

  async #fold(): Promise<void> {
    this.#isFolding = true;
    try {
      while (await this.#connection.write("fold", foldChanges));
    } catch (error) {
      // The changes still count, and the next fold takes them.
      if (!(error instanceof Fault)) throw error;
    } finally {
      this.#isFolding = false;
    }
  }
}
