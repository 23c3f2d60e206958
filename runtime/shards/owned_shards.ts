/**
 * OwnedShards: the table of shards that this node owns, with their epochs, of those that it should own, and of those
 * being released.
 *
 * Intuition: what is owned was granted by the store; what is wanted may change at any time, and the difference between
 * both is the work to be done.
 *
 *     wanted, not ours ──took──▶ ours ──leave──▶ ours, leaving ──gone──▶ leaving ──released──▶ not ours
 *
 * Invariants: shards.HO1. An epoch is never replaced by an older one. shards.HO2. A shard being released is not claimed
 * before it was released, even when it is wanted again: its next owner may already have been notified. shards.HO3. A
 * shard lost while it was being released is not released: another node owns it, or this one will acquire it anew.
 * shards.HO4. A shard that the store says is this node's, though the acquisition was never answered, is released unless
 * it is wanted: no other node could take it while this one's session lives.
 * Not here: the store, and notifications (shard_ownership_driver.ts, handover_driver.ts).
 * @module
 */
import type { InstanceId, NodeName, ShardId } from "../ids.ts";
import type { AcquireOutcome, Fence } from "../store/port.ts";

/** The node that should own a shard which this one gives up; null: none is known. */
export type NextOwnerOf = (shard: ShardId) => NodeName | null;

/** Cost of the lists: O(shards). */
export class OwnedShards {
  readonly #epochs = new Map<ShardId, number>();
  /** Being released: still owned while writes end, then not owned and not yet released. */
  readonly #leaving = new Set<ShardId>();
  #wanted: ReadonlySet<ShardId>;
  #nextOwnerOf: NextOwnerOf = () => null;

  constructor(wanted: Iterable<ShardId>) {
    this.#wanted = new Set(wanted);
  }

  /** The epoch of the last acquisition of `shard`, while it is owned. */
  epochOf(shard: ShardId): number | undefined {
    return this.#epochs.get(shard);
  }

  /** Number of owned shards. */
  get count(): number {
    return this.#epochs.size;
  }

  /** The owned shards. */
  owned(): ShardId[] {
    return [...this.#epochs.keys()];
  }

  /** True when `shard` is owned or wanted. */
  concerns(shard: ShardId): boolean {
    return this.#epochs.has(shard) || this.#wanted.has(shard);
  }

  /** How many shards are wanted and not owned. */
  get missing(): number {
    let count = 0;
    this.#wanted.forEach((shard) => {
      if (!this.#epochs.has(shard)) count++;
    });
    return count;
  }

  /** Sets the wanted shards; true when that changes anything. */
  want(shards: Iterable<ShardId>, nextOwnerOf: NextOwnerOf): boolean {
    const before = this.#wanted;
    this.#wanted = new Set(shards);
    this.#nextOwnerOf = nextOwnerOf;
    return before.size !== this.#wanted.size || [...before].some((one) => !this.#wanted.has(one));
  }

  /** The shards to claim (shards.HO2). */
  claimable(): ShardId[] {
    return [...this.#wanted].filter((shard) =>
      !this.#epochs.has(shard) && !this.#leaving.has(shard)
    );
  }

  /** The shards to release, those that wait for their release first; at most `limit`. */
  surplus(limit: number): ShardId[] {
    const begun = [...this.#leaving];
    const unwanted = this.owned().filter((shard) =>
      !this.#wanted.has(shard) && !this.#leaving.has(shard)
    );
    return [...begun, ...unwanted].slice(0, limit);
  }

  /**
   * Stores what was acquired (shards.HO1); returns the newly gained shards. A shard that was owned before counts as
   * gained when epochs are missing in between: another node may have owned it since, and have left work in it.
   */
  noteAcquired(outcomes: readonly AcquireOutcome[]): ShardId[] {
    const gained: ShardId[] = [];
    for (const outcome of outcomes) {
      if (outcome.kind !== "acquired") continue;
      const known = this.#epochs.get(outcome.shard);
      if (known === undefined || this.skipsEpochs(outcome)) gained.push(outcome.shard);
      this.#epochs.set(outcome.shard, Math.max(known ?? 0, outcome.epoch));
    }
    return gained;
  }

  /** True for the acquisition of an owned shard with epochs missing since the last one. */
  skipsEpochs(outcome: AcquireOutcome): boolean {
    return outcome.kind === "acquired" &&
      outcome.epoch > (this.#epochs.get(outcome.shard) ?? Infinity) + 1;
  }

  /** Gives up `shard`; true when it was owned (shards.HO3). */
  lose(shard: ShardId): boolean {
    if (!this.#epochs.delete(shard)) return false;
    this.#leaving.delete(shard);
    return true;
  }

  /** Gives up all shards; returns those that were owned. */
  loseAll(): ShardId[] {
    const owned = this.owned();
    this.#epochs.clear();
    this.#leaving.clear();
    return owned;
  }

  /**
   * Gives up the shards whose fences now name another owner, and returns them. Fences may have been read before the
   * last acquisition. `doubtful`: the session was not open all the time, or the store may have lost data, so every
   * difference counts as a move; otherwise it means that an answer is still under way.
   */
  reconcile(
    fences: readonly Fence[],
    { boot, doubtful }: { readonly boot: InstanceId; readonly doubtful: boolean },
  ): ShardId[] {
    const writesEnded = doubtful ? this.#forgotten(fences) : [];
    for (const { shard, epoch, owner } of fences) {
      const known = this.#epochs.get(shard);
      if (known === undefined && owner?.boot === boot && !this.#wanted.has(shard)) {
        this.#leaving.add(shard); // (shards.HO4)
      }
      if (known === undefined || epoch < known) continue;
      if (owner?.boot === boot && (epoch === known || !doubtful)) continue;
      this.lose(shard);
      writesEnded.push(shard);
    }
    return writesEnded;
  }

  /** Takes over the epochs of acquisitions that this node, `boot`, never got the answers to. True if there were any. */
  takeOverEpochs(fences: readonly Fence[], boot: InstanceId): boolean {
    const missed = fences.filter(({ shard, epoch, owner }) =>
      owner?.boot === boot && epoch > (this.#epochs.get(shard) ?? Infinity)
    );
    for (const { shard, epoch } of missed) this.#epochs.set(shard, epoch);
    return missed.length > 0;
  }

  /** Gives up the shards that are missing from `fences`, or are there with an older epoch. */
  #forgotten(fences: readonly Fence[]): ShardId[] {
    const stored = new Map(fences.map(({ shard, epoch }) => [shard, epoch]));
    return [...this.#epochs]
      .filter(([shard, epoch]) => (stored.get(shard) ?? 0) < epoch && this.lose(shard))
      .map(([shard]) => shard);
  }

  /** Marks shards as being released. */
  beginRelease(shards: readonly ShardId[]): void {
    for (const shard of shards) this.#leaving.add(shard);
  }

  /** No write of this node to these shards is under way any more; returns those that it thereby stops owning. */
  gone(shards: readonly ShardId[]): ShardId[] {
    return shards.filter((shard) => this.#leaving.has(shard) && this.#epochs.delete(shard));
  }

  /** Those of `shards` that wait for their release, by their next owner. */
  unreleased(shards: readonly ShardId[]): Map<NodeName | null, ShardId[]> {
    const found = new Map<NodeName | null, ShardId[]>();
    for (const shard of shards) {
      if (!this.#leaving.has(shard) || this.#epochs.has(shard)) continue;
      const nextOwner = this.#nextOwnerOf(shard);
      const others = found.get(nextOwner);
      if (others) others.push(shard);
      else found.set(nextOwner, [shard]);
    }
    return found;
  }

  /** These were released. */
  released(shards: readonly ShardId[]): void {
    for (const shard of shards) this.#leaving.delete(shard);
  }

  /** The session has lapsed: shards that waited for their release are thereby free. */
  lapsed(): void {
    for (const shard of this.#leaving) if (!this.#epochs.has(shard)) this.#leaving.delete(shard);
  }
}
