/**
 * Inserter: creates actors, and tells the nodes that must wake them.
 *
 * Intuition: a due actor of this node joins the wake-ups before its insert is sent, behind all that came earlier. If it
 * gets capacity at once, it handles its wake-up, and one write stores it with that change.
 *
 * Invariants: system.I1. Inserts are sent in the order of the calls; only one that was fenced is sent again, without its
 * transition. system.I2. A creation is answered with version 1, before the effects of the wake-up are performed.
 * @module
 */
import type { Clock } from "../../clock.ts";
import { Fault } from "../../fault.ts";
import { shardOf } from "../../ids.ts";
import { WINDOW_RESCAN_MS } from "../../limits.ts";
import { filtered, pushed } from "../../memory/short_lists.ts";
import type { Mutable } from "../../mutable.ts";
import type { ShardOwnership } from "../../shards/shard_ownership_driver.ts";
import { type DueEntry, insertedEntry, type Snapshot } from "../../snapshot.ts";
import { type GroupCommit, isApplied } from "../../store/group_commit.ts";
import type { Insert, Transition, WriteOutcome } from "../../store/port.ts";
import type { WakeupsDriver } from "../../wakeups/wakeups_driver.ts";
import type { NewActor, OnCreated } from "../actor_system.ts";
import type { FirstWrite } from "../cell_host.ts";
import type { Directory } from "../directory.ts";
import type { InsertNotice, RemoteNodes } from "../remote_nodes.ts";
import type { RoundMember, Rounds } from "../rounds.ts";
import type { UnreadableRecords } from "../unreadable_records.ts";
import type { EarlyWakeups } from "./early_wakeups.ts";
import { charsOf } from "./snapshot_cache.ts";
import type { SnapshotLoader } from "./snapshot_loader.ts";

/** What the inserter needs of its node. */
export interface InserterOptions {
  readonly clock: Pick<Clock, "wallMs">;
  /** Number of shards of the cluster. */
  readonly shards: number;
  readonly commits: Pick<GroupCommit, "submitAll">;
  readonly loader: Pick<SnapshotLoader, "expect" | "unexpect" | "remember" | "forget">;
  readonly directory: Pick<Directory, "activateUnstored"> & {
    readonly rounds: Pick<Rounds, "run" | "applied">;
  };
  readonly unreadable: Pick<UnreadableRecords, "assertInsertable">;
  readonly ownership: Pick<ShardOwnership, "epochOf" | "fenced">;
  readonly early: Pick<EarlyWakeups, "propose" | "admit" | "wake">;
  readonly wakeups: Pick<WakeupsDriver, "scheduled" | "settle">;
  readonly remoteNodes: Pick<RemoteNodes, "scheduled"> | undefined;
  readonly onInserted: (snapshots: readonly Snapshot[]) => void;
}

/** So many inserts are sent at once, without wake-ups, so that the store works while the rest of a bulk is made. */
const BULK_INSERTS_MIN = 128;

/** An actor on its way to the store. */
interface Pending {
  readonly snapshot: Snapshot;
  readonly receipt: number | undefined;
  /** Its place in its batch. */
  readonly at: number;
  readonly needsRoom: false | undefined;
  readonly staysWithNext: true | undefined;
  readonly done: OnCreated;
  /** Its provisional entry among the wake-ups. */
  proposed: DueEntry | undefined;
  /** `turn`: its place in the order of the wake-ups. */
  firstWrite: FirstWrite & { readonly turn: number } | undefined;
}

/** One per node. */
export class Inserter {
  /** Waits until the running code has ended, because that may be a match or a round. */
  #unsent: Pending[] = [];
  #turns = 0;

  constructor(private readonly options: InserterOptions) {}

  /** See `ActorSystem.createAll`. */
  insert(drafts: readonly NewActor[], done: OnCreated): void {
    const { shards, unreadable } = this.options;
    drafts.forEach((actor, at) => {
      const { id, kind, createdAtMs, head, body, index, receipt, needsRoom, staysWithNext } = actor;
      const shard = shardOf(id, shards);
      try {
        unreadable.assertInsertable(actor, shard);
      } catch (error) {
        return done(at, error as Error);
      }
      const snapshot: Snapshot = { id, shard, kind, version: 1, createdAtMs, index, head, body };
      const pending = {
        snapshot,
        receipt,
        needsRoom,
        staysWithNext,
        at,
        done,
        proposed: undefined,
        firstWrite: undefined,
      };
      this.#unsent = pushed(this.#unsent, pending);
      if (this.#unsent.length === 1) queueMicrotask(() => this.#flush({ mayWake: true }));
    });
    if (this.#unsent.length >= BULK_INSERTS_MIN) this.#flush({ mayWake: false });
  }

  #flush({ mayWake }: { readonly mayWake: boolean }): void {
    const batch = this.#unsent;
    this.#unsent = [];
    const nowMs = this.options.clock.wallMs();
    const proposed = filtered(batch, (pending) => this.#propose(pending, nowMs));
    if (mayWake && proposed.length > 0 && !repeatsId(batch)) this.#wake(proposed);
    this.#send(batch);
  }

  #propose(pending: Pending, nowMs: number): boolean {
    pending.proposed = this.options.early.propose(pending.snapshot, nowMs);
    return pending.proposed !== undefined;
  }

  /** Lets those that get capacity now handle their wake-up. */
  #wake(proposed: readonly Pending[]): void {
    const { directory, early } = this.options;
    const admitted = early.admit(proposed, ({ snapshot }) => snapshot.id);
    if (admitted.length === 0) return;
    for (const pending of admitted) {
      const onWrite = ({ transition, member, notApplied }: FirstWrite) =>
        pending.firstWrite = { transition, member, notApplied, turn: ++this.#turns };
      if (directory.activateUnstored(pending.snapshot, onWrite)) early.wake(pending.snapshot.id);
    }
    directory.rounds.run();
  }

  #send(batch: readonly Pending[]): void {
    const { commits, loader } = this.options;
    for (const { snapshot: { id }, firstWrite } of batch) {
      if (firstWrite === undefined) loader.expect(id);
      else loader.forget(id);
    }
    commits.submitAll(batch, batch.map(writeOf), this.#answered);
  }

  /** (system.I2) */
  readonly #answered = (
    batch: readonly Pending[],
    outcomes: readonly (WriteOutcome | Fault)[],
  ): void => {
    const { loader, wakeups } = this.options;
    const created = filtered(batch, (_, place) => isApplied(outcomes[place]!));
    this.#inserted(created);
    for (const { at, done, snapshot } of created) done(at, { kind: "created", snapshot });
    this.#concludeWakeUps(created);
    batch.forEach((pending, place) => {
      const outcome = outcomes[place]!;
      if (isApplied(outcome)) return;
      loader.unexpect(pending.snapshot.id);
      if (pending.proposed) wakeups.settle(pending.proposed, false);
      this.#refused(pending, outcome);
    });
  };

  #concludeWakeUps(created: readonly Pending[]): void {
    const woken = filtered(created, ({ firstWrite }) => firstWrite !== undefined)
      .toSorted((one, other) => one.firstWrite!.turn - other.firstWrite!.turn);
    let moved: RoundMember[] = [];
    for (const pending of woken) {
      if (transitionIn(pending)) moved = pushed(moved, pending.firstWrite!.member);
      else pending.firstWrite!.notApplied("left-out");
    }
    if (moved.length > 0) this.options.directory.rounds.applied(moved);
  }

  #refused(pending: Pending, outcome: WriteOutcome | Fault): void {
    const { at, done, firstWrite } = pending;
    const transition = transitionIn(pending);
    firstWrite?.notApplied(
      transition && outcome instanceof Fault && outcome.ambiguous ? "unknown" : "refused",
    );
    if (outcome instanceof Fault) return done(at, outcome);
    if (outcome.kind !== "fenced" || !transition) return done(at, { kind: "exists" });
    this.options.ownership.fenced(transition.shard, transition.epoch);
    this.#send([{ ...pending, proposed: undefined, firstWrite: undefined }]); // (system.I1)
  }

  #inserted(created: readonly Pending[]): void {
    const { clock, loader, ownership, wakeups, remoteNodes } = this.options;
    const soonMs = clock.wallMs() + WINDOW_RESCAN_MS;
    const own: DueEntry[] = [];
    for (const { snapshot, proposed, firstWrite } of created) {
      const { id, shard, index: { wakeAtMs } } = snapshot;
      const isOwn = remoteNodes === undefined || ownership.epochOf(shard) !== undefined;
      if (isOwn && !firstWrite && (wakeAtMs ?? Infinity) < soonMs) loader.remember(snapshot);
      else loader.unexpect(id);
      if (wakeAtMs === null) continue;
      if (proposed) wakeups.settle(proposed, isOwn);
      if (!isOwn) {
        const notice: Mutable<InsertNotice> = insertedEntry(snapshot, wakeAtMs);
        notice.chars = charsOf(snapshot);
        remoteNodes.scheduled(notice, shard);
      } else if (!proposed) own.push(insertedEntry(snapshot, wakeAtMs));
    }
    wakeups.scheduled(own);
    this.options.onInserted(created.map(({ snapshot }) => snapshot));
  }
}

/** If the first of two such inserts were fenced, the second would get the id (system.I1). */
function repeatsId(batch: readonly Pending[]): boolean {
  return batch.length > 1 && new Set(batch.map(({ snapshot }) => snapshot.id)).size < batch.length;
}

/** The transition that goes with the insert. One that changes more than head and index follows it. */
function transitionIn({ firstWrite }: Pending): Transition | undefined {
  const transition = firstWrite?.transition;
  return transition?.carries || transition?.skippedVersions ? undefined : transition;
}

function writeOf(pending: Pending): Insert {
  const write: Mutable<Insert> = { kind: "insert", draft: pending.snapshot };
  const transition = transitionIn(pending);
  if (pending.receipt !== undefined) write.receipt = pending.receipt;
  if (pending.needsRoom === false) write.needsRoom = false;
  if (pending.staysWithNext) write.staysWithNext = true;
  if (transition !== undefined) write.transition = transition;
  return write;
}
