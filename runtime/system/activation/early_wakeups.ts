/**
 * EarlyWakeups: lets an actor handle its wake-up before the write that makes it due is sent, so that one commit stores
 * both. That write is an insert (inserter.ts) or a transition (due_transitions.ts).
 *
 * Intuition: the actor joins the wake-ups with a provisional entry, behind all that came earlier. So it gets capacity
 * only if a stored actor in its place would.
 * @module
 */
import type { ActorId } from "../../ids.ts";
import type { ShardOwnership } from "../../shards/shard_ownership_driver.ts";
import { type Draft, type DueEntry, insertedEntry } from "../../snapshot.ts";
import type { WakeupsDriver } from "../../wakeups/wakeups_driver.ts";

export interface EarlyWakeupsOptions {
  readonly ownership: Pick<ShardOwnership, "epochOf">;
  readonly wakeups: Pick<WakeupsDriver, "propose" | "admit" | "wakeUnstored">;
}

/** One per node. */
export class EarlyWakeups {
  readonly #kinds = new Set<string>();

  constructor(private readonly options: EarlyWakeupsOptions) {}

  /** See `Behaviour.wakesEarly`. */
  allow(kind: string): void {
    this.#kinds.add(kind);
  }

  /** Returns the provisional entry of a new actor, if it is due and this node's. The caller must settle it. */
  propose(draft: Draft, nowMs: number): DueEntry | undefined {
    const { ownership, wakeups } = this.options;
    const { kind, shard, index: { wakeAtMs } } = draft;
    if (wakeAtMs === null || wakeAtMs > nowMs || !this.#kinds.has(kind)) return undefined;
    if (ownership.epochOf(shard) === undefined) return undefined;
    const entry = insertedEntry(draft, wakeAtMs);
    return wakeups.propose(entry) ? entry : undefined;
  }

  /** Matches now, and returns those of `proposed` that get capacity, in their turn. */
  admit<Proposed>(proposed: readonly Proposed[], idOf: (one: Proposed) => ActorId): Proposed[] {
    const admitted = this.options.wakeups.admit();
    if (admitted.length === 0) return [];
    const byId = new Map(proposed.map((one) => [idOf(one), one]));
    // The writes of the others are under way.
    return admitted.map((id) => byId.get(id)).filter((one) => one !== undefined);
  }

  /** Sends one of those its wake-up. It must be in memory. */
  wake(id: ActorId): void {
    this.options.wakeups.wakeUnstored(id);
  }
}
