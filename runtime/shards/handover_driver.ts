/**
 * Handover: releases shards that this node should no longer own, a few at a time, so that few actors pause and nothing
 * is lost.
 *
 * Intuition: first the shards' actors finish what they are doing, then this node stops owning the shards, then it
 * releases them in the store, which reserves each for its next owner for a moment, then it notifies that owner. If
 * anything fails on the way, the next owner only takes over later: by its own check, or when this node's session has
 * lapsed.
 *
 * Invariants:
 *   shards.HA1. A shard is released only after its loss was announced and no write of this node to it is under way; a
 *     write that hangs is waited for only so long, because the next owner's fence refuses it.
 *   shards.HA2. Every step can be repeated. A release that failed is repeated until it is done or the session has
 *       lapsed.
 *   shards.HA3. One hand-over at a time, of at most `HANDOVER_SHARDS_MAX` shards: the others go on. A slow node
 *     hands over all at once, because each round takes it long, and its shards are late as long as it has them.
 * @module
 */
import { reportIfBug } from "../caught_bug.ts";
import { deadline } from "../async.ts";
import type { Clock } from "../clock.ts";
import type { NodeName, ShardId } from "../ids.ts";
import {
  HANDOVER_FLUSH_MS,
  HANDOVER_QUIET_MS,
  HANDOVER_SHARDS_MAX,
  RESERVATION_MS,
  SLOW_STOP_MS,
} from "../limits.ts";
import type { Claimant, Store } from "../store/port.ts";
import type { OwnedShards } from "./owned_shards.ts";

/** The callbacks of a hand-over. */
export interface HandoverHooks {
  /** True while this node is excluded for being slow (shards.HA3). */
  readonly isSlow: () => boolean;
  /** Resolves once actors of these shards have finished what they were doing; they begin nothing more. */
  readonly releasing: (shards: readonly ShardId[]) => Promise<void>;
  /** This node no longer owns these shards. */
  readonly lost: (shards: readonly ShardId[]) => void;
  /** Resolves once no write of this node to these shards is under way. */
  readonly quiet: (shards: readonly ShardId[]) => Promise<void>;
  /** These shards were released; for a moment only `nextOwner` can take them. */
  readonly released?: (shards: readonly ShardId[], nextOwner: NodeName | null) => void;
}

/** What a hand-over needs of its node. */
export interface HandoverOptions extends HandoverHooks {
  readonly clock: Clock;
  readonly store: Pick<Store, "release">;
  readonly claimant: Claimant;
  readonly owned: OwnedShards;
  /** Called when more shards are to be released. */
  readonly more: () => void;
}

/** One per node. */
export class Handover {
  readonly #options: HandoverOptions;
  #busy = false;
  #closed = false;

  constructor(options: HandoverOptions) {
    this.#options = options;
  }

  /**
   * Begins to release some of the surplus, if there is any and no hand-over is under way (shards.HA3). Never rejects.
   */
  async begin(): Promise<void> {
    const { owned, more, isSlow } = this.#options;
    const shards = owned.surplus(isSlow() ? Infinity : HANDOVER_SHARDS_MAX);
    if (shards.length === 0 || this.#busy || this.#closed) return;
    this.#busy = true;
    let done = false;
    try {
      await this.rest(shards);
      done = await this.#release(shards);
    } catch (error) {
      reportIfBug(error);
      // The renewals report the store's health; the next one tries again (shards.HA2).
    }
    this.#busy = false;
    if (done && owned.surplus(1).length > 0) more();
  }

  /** Begins no more hand-overs, and releases nothing. */
  close(): void {
    this.#closed = true;
  }

  /** Waits for the shards' actors and writes, and gives the shards up (shards.HA1). */
  async rest(shards: readonly ShardId[]): Promise<void> {
    const { clock, owned, releasing, quiet, lost, isSlow } = this.#options;
    const endMs = isSlow() ? clock.monotonicMs() + SLOW_STOP_MS : Infinity;
    const waitFor = async (work: Promise<void>, limitMs: number) => {
      const leftMs = Math.min(limitMs, endMs - clock.monotonicMs());
      if (leftMs > 0) await deadline(work, leftMs, { clock }).catch(reportIfBug);
    };
    owned.beginRelease(shards);
    const present = shards.filter((shard) => owned.epochOf(shard) !== undefined);
    if (present.length > 0) {
      await waitFor(releasing(present), HANDOVER_FLUSH_MS);
    }
    const gone = this.#closed ? [] : owned.gone(shards);
    if (gone.length > 0) lost(gone);
    await waitFor(quiet(shards), HANDOVER_QUIET_MS);
  }

  /**
   * Releases shards in the store by their next owners, and notifies these; false when there was nothing left to
   * release.
   */
  async #release(shards: readonly ShardId[]): Promise<boolean> {
    const { store, claimant, owned, released, isSlow } = this.#options;
    if (this.#closed) return false;
    const byOwner = owned.unreleased(shards);
    // A slow node saves the round trips of the reservations: it claims nothing back, and the others agree who gets what.
    const parts = isSlow() && byOwner.size > 1
      ? new Map([[null, [...byOwner.values()].flat()]])
      : byOwner;
    for (const [nextOwner, part] of parts) {
      await store.release(
        claimant,
        part,
        nextOwner === null ? undefined : { for: nextOwner, forMs: RESERVATION_MS },
      );
      owned.released(part);
      released?.(part, nextOwner);
    }
    return parts.size > 0;
  }
}
