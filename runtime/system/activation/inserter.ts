/**
 * Inserter: creates actors, and tells the nodes that must wake them.
 * @module
 */
import type { Clock } from "../../clock.ts";
import { Fault } from "../../fault.ts";
import { shardOf } from "../../ids.ts";
import { WINDOW_RESCAN_MS } from "../../limits.ts";
import type { ShardOwnership } from "../../shards/shard_ownership_driver.ts";
import { type DueEntry, insertedEntry, type Snapshot } from "../../snapshot.ts";
import { type GroupCommit, isApplied } from "../../store/group_commit.ts";
import type { Insert } from "../../store/port.ts";
import type { WakeupsDriver } from "../../wakeups/wakeups_driver.ts";
import type { NewActor, OnCreated } from "../actor_system.ts";
import type { RemoteNodes } from "../remote_nodes.ts";
import type { UnreadableRecords } from "../unreadable_records.ts";
import type { SnapshotLoader } from "./snapshot_loader.ts";

/** What the inserter needs of its node. */
export interface InserterOptions {
  readonly clock: Pick<Clock, "wallMs">;
  /** Number of shards of the cluster. */
  readonly shards: number;
  readonly commits: Pick<GroupCommit, "submitAll">;
  readonly loader: Pick<SnapshotLoader, "expect" | "unexpect" | "remember">;
  readonly unreadable: Pick<UnreadableRecords, "assertInsertable">;
  readonly ownership: Pick<ShardOwnership, "epochOf">;
  readonly wakeups: Pick<WakeupsDriver, "scheduled">;
  readonly remoteNodes: Pick<RemoteNodes, "scheduled"> | undefined;
  readonly onInserted?: (snapshots: readonly Snapshot[]) => void;
}

/** An actor on its way to the store, and its place in its batch. */
interface Pending {
  readonly at: number;
  readonly snapshot: Snapshot;
}

/** One per node. */
export class Inserter {
  constructor(private readonly options: InserterOptions) {}

  /** See `ActorSystem.createAll`. */
  insert(drafts: readonly NewActor[], done: OnCreated): void {
    const { commits, loader, shards, unreadable } = this.options;
    const pending: Pending[] = [];
    const writes: Insert[] = [];
    drafts.forEach((actor, at) => {
      const { id, kind, createdAtMs, head, body, index, receipt } = actor;
      const shard = shardOf(id, shards);
      try {
        unreadable.assertInsertable(actor, shard);
      } catch (error) {
        return done(at, error as Error);
      }
      const draft: Snapshot = { id, shard, kind, version: 1, createdAtMs, index, head, body };
      loader.expect(id);
      pending.push({ at, snapshot: draft });
      writes.push(
        receipt === undefined ? { kind: "insert", draft } : { kind: "insert", draft, receipt },
      );
    });
    commits.submitAll(pending, writes, (answered, outcomes) => {
      const created: Snapshot[] = [];
      answered.forEach(({ snapshot }, place) => {
        if (isApplied(outcomes[place]!)) created.push(snapshot);
        else loader.unexpect(snapshot.id);
      });
      this.#inserted(created);
      answered.forEach(({ at, snapshot }, place) => {
        const outcome = outcomes[place]!;
        if (outcome instanceof Fault) done(at, outcome);
        else done(at, isApplied(outcome) ? { kind: "created", snapshot } : { kind: "exists" });
      });
    });
  }

  #inserted(snapshots: readonly Snapshot[]): void {
    const { clock, loader, ownership, wakeups, remoteNodes } = this.options;
    const soonMs = clock.wallMs() + WINDOW_RESCAN_MS;
    const own: DueEntry[] = [];
    for (const snapshot of snapshots) {
      const { id, shard, index: { wakeAtMs } } = snapshot;
      const isOwn = remoteNodes === undefined || ownership.epochOf(shard) !== undefined;
      if (isOwn && (wakeAtMs ?? Infinity) < soonMs) loader.remember(snapshot);
      else loader.unexpect(id);
      if (wakeAtMs === null) continue;
      if (isOwn) own.push(insertedEntry(snapshot, wakeAtMs));
      else remoteNodes.scheduled(insertedEntry(snapshot, wakeAtMs), shard);
    }
    wakeups.scheduled(own);
    this.options.onInserted?.(snapshots);
  }
}
